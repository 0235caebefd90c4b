import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Database } from '../../../../storage/database.ts';
import { SnapshotCut, type SnapshotCutOptions } from '../../../../storage/snapshot/snapshot-cut.ts';
import { SnapshotLoader } from '../../../../storage/snapshot/snapshot-loader.ts';
import { settingsFor, whyApacheRefuses } from '../../../sim/checkers/apache-snapshot.ts';
import { encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { randomDatabaseTxn } from '../checkpoint-fixtures.ts';
import {
  describeDatabase,
  newDatabase,
  readSnapshot,
  TREE_OPTIONS,
  vector,
} from '../snapshot-fixtures.ts';
import * as make from '../tree-txns.ts';

const OPTIONS: SnapshotCutOptions = { namesLastZxid: true };

/**
 * Applies `txnCount` txns to a database while cuts are in progress, and checks the result of each
 * cut.
 */
class History {
  readonly database: Database = newDatabase();
  readonly #random: Random;
  #zxid = 0;
  checked = 0;

  constructor(seed: number) {
    this.#random = Random.withState(seed);
  }

  change(txnCount: number): void {
    for (let i = 0; i < txnCount; i++) {
      this.database.apply(encoded(randomDatabaseTxn(this.#random, ++this.#zxid, this.database)));
    }
  }

  /** Runs a cut with txns between its steps. */
  cut(): void {
    const { database } = this;
    const random = this.#random;
    const expected = describeDatabase(database);
    const zxid = database.lastProcessedZxid;
    const chunks: Buffer[] = [];
    const form = random.pick(['file', 'body'] as const);
    const options = { ...OPTIONS, form, chunkBytes: random.pick([256, 5000, 1 << 18]) };
    const cut = new SnapshotCut(database, (chunk) => chunks.push(chunk), options);
    this.change(random.below(20));
    while (!cut.step(1 + random.below(10))) this.change(random.below(6));
    const bytes = Buffer.concat(chunks);
    assert.equal(cut.bytes, bytes.length);
    const copy = new Database(TREE_OPTIONS);
    const load = { file: 'the snapshot', zxid, form, logsFollow: false };
    const loader = new SnapshotLoader(copy, load);
    loader.push(bytes);
    const { digest } = loader.end();
    assert.deepEqual(describeDatabase(copy), expected);
    if (form === 'file' && this.#zxid > 0) assert.equal(digest.kind, 'equal');
    this.checked++;
  }
}

for (let seed = 1; seed <= 5; seed++) {
  test(`a snapshot equals the database at the zxid of the cut when it changes meanwhile (seed ${seed})`, () => {
    const history = new History(seed);
    history.change(200);
    for (let round = 0; round < 6; round++) {
      history.change(40);
      history.cut();
    }
    assert.equal(history.checked, 6);
  });
}

test('a snapshot has the sessions and ACLs of the cut when others are added before the first step', () => {
  const database = newDatabase();
  const acl = [{ perms: 31, id: { scheme: 'digest', id: 'a:b' } }];
  const session = { hi: 0, lo: 77 };
  database.apply(encoded(make.txn(1, { type: -10, body: { timeOut: 5000 } }, session)));
  database.apply(encoded(make.txn(2, make.create('/a', { acl }))));
  const chunks: Buffer[] = [];
  const cut = new SnapshotCut(database, (chunk) => chunks.push(chunk), OPTIONS);
  database.apply(encoded(make.txn(3, make.setAcl('/a', make.READ_ONLY, 1))));
  database.apply(encoded(make.txn(4, make.closeSession(null), session)));
  while (!cut.step(1));
  const read = readSnapshot(Buffer.concat(chunks));
  assert.deepEqual(read.sessions, [{ id: session, timeoutMs: 5000 }]);
  assert.deepEqual(
    read.acls.map((entry) => entry.acl),
    // The first ACL is that of /zookeeper/config.
    [make.READ_ONLY, acl],
  );
  const node = read.nodes.find(({ path }) => path === '/a');
  assert.equal(node?.aclKey, read.acls[1]!.key);
  assert.deepEqual(read.trailer.lastProcessedZxid, { hi: 0, lo: 2 });
});

test('the snapshot of an empty database equals the one that Apache writes at its first start', () => {
  const apache = readSnapshot(vector('apache-3.9.5/data/version-2/snapshot.0'));
  const chunks: Buffer[] = [];
  const cut = new SnapshotCut(newDatabase(), (chunk) => chunks.push(chunk), OPTIONS);
  while (!cut.step(100));
  const ours = readSnapshot(Buffer.concat(chunks));
  const byPath = (read: typeof ours): object =>
    Object.fromEntries(read.nodes.map((node) => [node.path, node]));
  assert.deepEqual(byPath(ours), byPath(apache));
  assert.deepEqual(ours.trailer, apache.trailer);
  assert.equal(
    Buffer.concat(chunks).length,
    vector('apache-3.9.5/data/version-2/snapshot.0').length,
  );
});

type TrailerCase = {
  readonly digestEnabled: boolean;
  readonly isConsistent: boolean;
  readonly namesLastZxid: boolean;
  /** The zxid of the digest. Undefined if the section is missing. */
  readonly digestZxid?: number;
  readonly hasLastZxid: boolean;
};

const TRAILERS: readonly TrailerCase[] = [
  {
    digestEnabled: true,
    isConsistent: true,
    namesLastZxid: true,
    digestZxid: 1,
    hasLastZxid: true,
  },
  {
    digestEnabled: true,
    isConsistent: true,
    namesLastZxid: false,
    digestZxid: 1,
    hasLastZxid: false,
  },
  // The snapshot of a leader, until all txns are applied of which it has parts.
  {
    digestEnabled: true,
    isConsistent: false,
    namesLastZxid: true,
    digestZxid: 0,
    hasLastZxid: true,
  },
  {
    digestEnabled: true,
    isConsistent: false,
    namesLastZxid: false,
    digestZxid: 0,
    hasLastZxid: false,
  },
  { digestEnabled: false, isConsistent: true, namesLastZxid: true, hasLastZxid: false },
  { digestEnabled: false, isConsistent: true, namesLastZxid: false, hasLastZxid: false },
  { digestEnabled: false, isConsistent: false, namesLastZxid: true, hasLastZxid: false },
  { digestEnabled: false, isConsistent: false, namesLastZxid: false, hasLastZxid: false },
];

for (const { digestEnabled, isConsistent, namesLastZxid, digestZxid, hasLastZxid } of TRAILERS) {
  const what = JSON.stringify({ digestEnabled, isConsistent, namesLastZxid });
  test(`Apache's server reads a snapshot file when the settings are ${what}`, () => {
    const database = new Database({ ...TREE_OPTIONS, digestEnabled });
    database.apply(encoded(make.txn(1, make.create('/a'))));
    database.isConsistent = isConsistent;
    const chunks: Buffer[] = [];
    const cut = new SnapshotCut(database, (chunk) => chunks.push(chunk), { namesLastZxid });
    while (!cut.step(100));
    const bytes = Buffer.concat(chunks);
    for (const settings of settingsFor({ digestEnabled })) {
      assert.equal(whyApacheRefuses(bytes, settings), null, JSON.stringify(settings));
    }
    const { digest, lastProcessedZxid } = readSnapshot(bytes).trailer;
    assert.equal(digest?.zxid.lo, digestZxid);
    assert.deepEqual(lastProcessedZxid, hasLastZxid ? { hi: 0, lo: 1 } : null);
  });
}

test('a new cut can begin when the previous one was cancelled', () => {
  const database = newDatabase();
  for (let i = 1; i <= 50; i++) database.apply(encoded(make.txn(i, make.create(`/n${i}`))));
  const cut = new SnapshotCut(database, () => {}, OPTIONS);
  cut.step(5);
  cut.cancel();
  const next = new SnapshotCut(database, () => {}, OPTIONS);
  while (!next.step(7));
});
