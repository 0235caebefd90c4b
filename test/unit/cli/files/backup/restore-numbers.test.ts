/** What `okapi restore` takes from the history after the restored state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SEQUENCE_MARGIN } from '../../../../../backup/restore/new-history.ts';
import { restoreWaitMs } from '../../../../../backup/restore/restore-session.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { Database } from '../../../../../storage/database.ts';
import { loadSnapshotFile } from '../../../../../storage/snapshot/snapshot-loader.ts';
import type { Txn } from '../../../../../storage/txn/txn-codec.ts';
import type { SimDisk } from '../../../../sim/disk.ts';
import { SIM_GZIP } from '../../../../sim/sim-gzip.ts';
import { encoded } from '../../../../support/encode-txn.ts';
import { snapshotOf, writeSnapshot } from '../../../storage/snapshot-fixtures.ts';
import * as make from '../../../storage/tree-txns.ts';
import { logFileOf } from '../../../storage/txn-log-fixtures.ts';
import {
  backUp,
  drive,
  FOLDER,
  newDisk,
  runOnSim,
  SOURCE,
  SOURCE_VERSION,
  TREE,
  withDigest,
} from './backup-fixtures.ts';

const MAX = 0x7fff_ffff;
/** Far beyond any margin. */
const LATER = 50 * SEQUENCE_MARGIN + 7;
const ACL = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];

type Op = Parameters<typeof make.txn>[1];

function create(path: string, parentCVersion = 1, type: number = OpCode.create): Op {
  return { type, body: { path, data: null, acl: ACL, ephemeral: false, parentCVersion } } as Op;
}

function session(timeOut: number): Op {
  return { type: OpCode.createSession, body: { timeOut } } as Op;
}

/** The files of a server. Each call of `log` begins a file. */
class Files {
  readonly disk: SimDisk = newDisk();
  readonly #database = new Database(TREE);
  #count = 0;

  /** Returns the options that restore the state after these txns. */
  log(ops: readonly Op[], { isPurged = false } = {}): string[] {
    const name = `log.${(this.#count + 1).toString(16)}`;
    const txns = ops.map((op) => {
      const txn: Txn = make.txn(++this.#count, op);
      this.#database.apply(encoded(txn));
      return withDigest(txn, this.#database);
    });
    const last = this.#count.toString(16);
    const [file, bytes] = isPurged
      ? [`snapshot.${last}`, writeSnapshot(snapshotOf(this.#database))]
      : [name, logFileOf(txns, 0)];
    this.disk.putFile(`${SOURCE_VERSION}/${file}`, bytes);
    return ['--to', `0x${last}`];
  }

  async restore(from: string, ...options: readonly string[]) {
    const { disk } = this;
    const line = ['restore', from, `/new${disk.paths.length}`, ...options, '--json'];
    const { out, errors } = await runOnSim(line, disk);
    assert.deepEqual(errors, []);
    const result = JSON.parse(out.join(''));
    const database = new Database(TREE, 'none');
    const ports = { disk, gzip: SIM_GZIP };
    const loading = loadSnapshotFile(database, result.file, ports, { logsFollow: false });
    assert.equal((await drive(disk, loading)).digest.kind, 'equal');
    const { tree } = database;
    return { result, database, next: (path: string) => tree.cversion(tree.find(path)) };
  }
}

for (const from of [FOLDER, SOURCE]) {
  test(`numbers continue beyond the txns after --to, and versions stay (${from})`, async () => {
    const files = new Files();
    const to = files.log([create('/a'), create('/b', 2), create('/leaf', 3), create('/a/1')]);
    files.log([
      create('/a/2', LATER),
      make.setData('/a', Buffer.from('later'), 1),
      { type: OpCode.multi, body: { ops: [create('/b/1', LATER)] } } as Op,
      ...['/b/1', '/b'].map((path) => ({ type: OpCode.delete, body: { path } }) as Op),
    ]);
    await backUp(files.disk);
    const { next, database } = await files.restore(from, ...to);
    for (const path of ['/a', '/b']) assert.ok(next(path) >= LATER + SEQUENCE_MARGIN, path);
    for (const path of ['/', '/leaf', '/a/1']) assert.equal(next(path), 2 * SEQUENCE_MARGIN, path);
    assert.equal(database.tree.version(database.tree.find('/a')), 0);
    assert.equal((await files.restore(from, ...to, '--exact')).next('/a'), 1);
    assert.equal((await files.restore(from, ...to, '--path', '/a')).next('/a'), next('/a'));
  });
}

test('a snapshot after a gap counts, and members agree although the backup has grown', async () => {
  const files = new Files();
  const to = files.log([create('/a'), create('/b', 2)]);
  await backUp(files.disk);
  files.log([create('/a/1', LATER)], { isPurged: true });
  files.log([create('/b/1')]);
  await runOnSim(['backup', SOURCE, FOLDER], files.disk);
  const first = await files.restore(FOLDER, ...to);
  assert.ok(first.next('/a') > LATER);
  files.log([create('/a/2', LATER + 1), create('/b/2', 2), session(90_000)]);
  await backUp(files.disk);
  const second = await files.restore(FOLDER, ...to, '--clients-stopped');
  assert.equal(second.result.newHistory.zxid, first.result.newHistory.zxid);
});

test('a damaged later log is named, and does not prevent the restore', async () => {
  const files = new Files();
  const to = files.log([create('/a')]);
  files.log([create('/a/1'), create('/a/2', 2), create('/a/3', 3)]);
  files.log([create('/a/4', LATER)]);
  const bytes = Buffer.from(files.disk.contentOf(`${SOURCE_VERSION}/log.2`)!);
  bytes[bytes.indexOf('/a/2')]! ^= 1;
  files.disk.putFile(`${SOURCE_VERSION}/log.2`, bytes);
  const { result, next } = await files.restore(SOURCE, ...to);
  assert.match(result.notes.join(), /^log\.2 is damaged/);
  assert.ok(next('/a') > LATER);
});

test('unused containers, the limit of the counter and an earlier restore are respected', async () => {
  const files = new Files();
  files.log([
    ...['/unused', '/used'].map((path) => create(path, 1, OpCode.createContainer)),
    ...['/high', '/full'].map((path) => create(path)),
    create('/used/1'),
    create('/high/1', MAX - 1000),
    create('/full/1', MAX),
  ]);
  const { next, result } = await files.restore(SOURCE);
  const paths = ['/unused', '/used', '/high', '/full', '/zookeeper/quota'];
  assert.deepEqual(paths.map(next), [0, 2 * SEQUENCE_MARGIN, MAX - 900, MAX, 0]);
  const again = await files.restore(SOURCE, '--after-epoch', `${result.newHistory.epoch}`);
  assert.equal(again.next('/used'), 3 * SEQUENCE_MARGIN);
});

test('the wait covers the sessions before and after --to, and those that the backup lacks', async () => {
  const files = new Files();
  const before = files.log([create('/a')]);
  const waitOf = async (maxSessionTimeoutMs: number, ...options: string[]) =>
    restoreWaitMs((await files.restore(SOURCE, ...options)).database, { maxSessionTimeoutMs });
  assert.deepEqual([await waitOf(40_000), await waitOf(60_000_000)], [40_000, 60_000]);
  files.log([session(90_000)]);
  assert.deepEqual([await waitOf(40_000), await waitOf(40_000, ...before)], [90_000, 90_000]);
  assert.equal(await waitOf(40_000, '--clients-stopped'), 0);
  assert.equal(await waitOf(40_000, ...before, '--exact'), null);
});
