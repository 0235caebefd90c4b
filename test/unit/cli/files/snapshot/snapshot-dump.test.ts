import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { type PlainNode, vector, writeSnapshot } from '../../../storage/snapshot-fixtures.ts';
import { VECTORS } from '../tool-fixtures.ts';

const dir = await makeTempDir('snapshot-dump');
after(() => dir.remove());

const APACHE = 'apache-3.9.5/data/version-2/snapshot.45';
const EPOCH = '1970-01-01T00:00:00.000Z';
const ZERO = { hi: 0, lo: 0 };

function node(name: string, more: Partial<PlainNode> = {}, owner = ZERO): PlainNode {
  const stat = { czxid: ZERO, mzxid: ZERO, ctime: ZERO, mtime: ZERO, pzxid: ZERO };
  const versions = { version: 1, cversion: 2, aversion: 3 };
  return {
    path: name,
    data: Buffer.alloc(0),
    aclKey: -1,
    stat: { ...stat, ...versions, ephemeralOwner: owner },
    ...more,
  };
}

const SESSION = { hi: 0x0100_0001, lo: 5 };
/** Id of a session that could also encode a TTL. */
const ODD_SESSION = { hi: -0x0100_0000, lo: 7 };
const file = path.join(dir.path, 'snapshot.a');
await writeFile(
  file,
  writeSnapshot({
    sessions: [
      { id: SESSION, timeoutMs: 4000 },
      { id: ODD_SESSION, timeoutMs: 6000 },
    ],
    acls: [{ key: 3, acl: [{ perms: 1, id: { scheme: 'ip', id: '10.0.0.1' } }] }],
    nodes: [
      node(''),
      node('/app', { data: Buffer.from('hi\n'), aclKey: 3 }),
      node('/app/ephemeral', {}, SESSION),
      node('/app/gone', {}, { hi: 1, lo: 1 }),
      node('/apple', { data: null }, ODD_SESSION),
      node('/a b', { data: Buffer.of(0, 255) }, { hi: -0x8000_0000, lo: 0 }),
      node('/ttl', { aclKey: 99 }, { hi: -0x0100_0000, lo: 5000 }),
    ],
    trailer: { digest: null, lastProcessedZxid: null },
  }),
);

const STAT = 'version 1  cversion 2  aversion 3  czxid 0x0  mzxid 0x0  pzxid 0x0';
const TIMES = `ctime ${EPOCH}  mtime ${EPOCH}`;

test('okapi snapshot dump prints a line for each session and znode', async () => {
  const { out, errors, exitCode } = await runOkapiTool(['snapshot', 'dump', file]);
  assert.deepEqual(errors, []);
  assert.deepEqual(
    out.slice(0, -1).map((line) => line.replace(`  ${STAT}  ${TIMES}`, ' ...')),
    [
      'session 0x100000100000005  timeout 4000 ms',
      'session 0xff00000000000007  timeout 6000 ms',
      '/  0 B ...',
      '/app  3 B ...  acl ip:10.0.0.1:r',
      '/app/ephemeral  0 B  ephemeral of 0x100000100000005 ...',
      '/app/gone  0 B  ephemeral of 0x100000001, which does not exist ...',
      '/apple  null  ephemeral of 0xff00000000000007 ...',
      '"/a b"  2 B  container ...',
      '/ttl  0 B  ttl 5000 ms ...  acl not in the snapshot (key 99)',
      '7 znodes, 2 sessions, 1 ACL list',
    ],
  );
  assert.match(out.at(-1)!, /^digest 0x[0-9a-f]+; the snapshot contains none to compare it with/);
  assert.equal(exitCode, 0);
});

test('okapi snapshot dump --path prints only the subtree, and --data prints data', async () => {
  const { out } = await runOkapiTool(['snapshot', 'dump', file, '--path', '/app/', '--data']);
  assert.deepEqual(
    out.slice(0, -1).map((line) => line.replace(/ {2}version .*mtime [^ ]+/, '')),
    [
      '/app  3 B  acl ip:10.0.0.1:r  data "hi\\n"',
      '/app/ephemeral  0 B  ephemeral of 0x100000100000005  data ""',
      '/app/gone  0 B  ephemeral of 0x100000001, which does not exist  data ""',
      '3 of 7 znodes, 2 sessions, 1 ACL list',
    ],
  );
  const wrong = await runOkapiTool(['snapshot', 'dump', file, '--path', 'app']);
  assert.equal(wrong.exitCode, 2);
  assert.match(wrong.errors.join(), /--path app: a path begins with a slash/);
});

test('okapi snapshot dump --json prints an object for each session and znode, and a summary', async () => {
  const { out } = await runOkapiTool(['snapshot', 'dump', file, '--json', '--data']);
  const objects = out.map((line) => JSON.parse(line) as Record<string, unknown>);
  const stat = {
    version: 1,
    cversion: 2,
    aversion: 3,
    czxid: '0x0',
    mzxid: '0x0',
    pzxid: '0x0',
    ctime: EPOCH,
    mtime: EPOCH,
  };
  assert.deepEqual(objects[0], { session: '0x100000100000005', timeoutMs: 4000 });
  assert.deepEqual(objects[3], {
    path: '/app',
    kind: 'persistent',
    dataBytes: 3,
    data: 'hi\n',
    ...stat,
    ephemeralOwner: '0x0',
    acl: 'ip:10.0.0.1:r',
  });
  assert.deepEqual(objects[8], {
    path: '/ttl',
    kind: 'ttl',
    ttlMs: 5000,
    dataBytes: 0,
    data: '',
    ...stat,
    ephemeralOwner: '0xff00000000001388',
    acl: null,
  });
  const total = objects.at(-1)!;
  assert.equal(total['digestVerdict'], 'none');
  assert.equal(total['znodes'], 7);
  assert.equal(total['zxid'], '0xa');
});

test("okapi snapshot dump reads Apache's files with any compression and name", async () => {
  const plain = await runOkapiTool(['snapshot', 'dump', path.join(VECTORS, APACHE), '--data']);
  assert.equal(plain.exitCode, 0);
  assert.equal(
    plain.out.at(-1),
    'digest 0xb1c0051fb, which matches the one in the snapshot, of zxid 0x45',
  );
  assert.equal(plain.out.at(-2), '31 znodes, 6 sessions, 5 ACL lists');
  for (const kind of ['gz', 'snappy']) {
    const renamed = path.join(dir.path, `${kind}-of-another-name`);
    await writeFile(renamed, vector(`snapshots/snapshot.45.${kind}`));
    const { out, exitCode } = await runOkapiTool(['snapshot', 'dump', renamed, '--data']);
    assert.equal(exitCode, 0);
    assert.deepEqual(out.slice(0, -1).sort(), plain.out.slice(0, -1).sort());
  }
});

test('okapi snapshot dump ends with 1 when the digest does not match the znodes', async () => {
  const digest = { zxid: { hi: 0, lo: 0xa }, version: 2, value: { hi: 1, lo: 2 } };
  const snapshot = { sessions: [], acls: [], nodes: [node('')] };
  const cases = [
    ['snapshot.a', 1, /^digest 0x[0-9a-f]+, but the snapshot contains 0x100000002 of zxid 0xa/],
    ['snapshot.9', 0, /^digest .* it must match after the logs are replayed/],
    ['snapshot.b', 0, /^digest .* cannot be compared with it/],
  ] as const;
  for (const [name, exit, says] of cases) {
    const other = path.join(dir.path, `of-${name}`);
    const named = path.join(dir.path, 'digest', name);
    await mkdir(path.dirname(named), { recursive: true });
    const bytes = writeSnapshot({ ...snapshot, trailer: { digest, lastProcessedZxid: null } });
    await writeFile(named, bytes);
    await writeFile(other, bytes);
    const { out, exitCode } = await runOkapiTool(['snapshot', 'dump', named]);
    assert.match(out.at(-1)!, says, name);
    assert.equal(exitCode, exit, name);
    // Without a zxid in the file name, the digest cannot be compared.
    assert.equal((await runOkapiTool(['snapshot', 'dump', other])).exitCode, 0);
  }
});

test('okapi snapshot dump prints a remedy when the file is not a snapshot', async () => {
  const log = path.join(VECTORS, 'apache-3.9.5/data/version-2/log.1');
  const text = path.join(dir.path, 'text');
  await writeFile(text, 'dataDir=/var/lib/zookeeper\nclientPort=2181\n');
  await writeFile(path.join(dir.path, 'snapshot.empty'), '');
  const cases: readonly [place: string, says: RegExp][] = [
    [log, /is a txn log, not a snapshot; use okapi txnlog dump /],
    [path.join(dir.path, 'missing'), /missing does not exist/],
    [
      path.join(dir.path, 'snapshot.empty'),
      /snapshot\.empty at offset 0: the snapshot ends after 0 bytes/,
    ],
  ];
  for (const [place, says] of cases) {
    const { out, errors, exitCode } = await runOkapiTool(['snapshot', 'dump', place]);
    assert.deepEqual(out, []);
    assert.match(errors.join('\n'), says);
    assert.equal(exitCode, 1);
  }
});
