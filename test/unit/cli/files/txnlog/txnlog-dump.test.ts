import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { after, test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import {
  closeSession,
  create,
  createTtl,
  error,
  multi,
  READ_ONLY,
  remove,
  setAcl,
  setData,
  txn,
} from '../../../storage/tree-txns.ts';
import { encodedLog, VECTORS } from '../tool-fixtures.ts';

const dir = await makeTempDir('txnlog-dump');
after(() => dir.remove());

const log = path.join(dir.path, 'log.1');
await writeFile(
  log,
  encodedLog([
    txn(1, { type: OpCode.createSession, body: { timeOut: 30_000 } }),
    txn(2, create('/app', { data: Buffer.from('hi\n') })),
    txn(3, create('/app/a b', { data: null, acl: READ_ONLY, ephemeral: true })),
    txn(4, multi(setData('/app', Buffer.of(0, 255), 1), remove('/apple'))),
    txn(5, createTtl('/ttl', 5000)),
    txn(6, multi(error(0), error(-101))),
    txn(7, setAcl('/app', [], 3)),
    txn(8, closeSession(['/app/a b'])),
  ]),
);

/** Returns the lines without time and session, which are always the same. */
function short(lines: readonly string[]): string[] {
  return lines.map((line) =>
    line.replace(/^\d{4}-\d\d-\d\dT[\d:.]+Z {2}/, '').replace(/0x100000000000001 +cxid 1 +/, ''),
  );
}

test('okapi txnlog dump prints a line for each txn and each operation of a multi', async () => {
  const { exitCode, out, errors } = await runOkapiTool(['txnlog', 'dump', log]);
  assert.deepEqual(short(out), [
    '0x1           createSession    timeout 30000 ms',
    '0x2           create           /app  3 B',
    '0x3           create           "/app/a b"  null  acl world:anyone:r  ephemeral',
    '0x4           multi            2 operations',
    '     1. setData          /app  2 B  version 1',
    '     2. delete           /apple',
    '0x5           createTTL        /ttl  0 B  ttl 5000 ms',
    '0x6           multi            2 operations',
    '     1. error            OK (0)',
    '     2. error            NONODE (-101)',
    '0x7           setACL           /app  acl none  version 3',
    '0x8           closeSession     deletes "/app/a b"',
    '8 txns in 1 file',
  ]);
  assert.deepEqual(errors, []);
  assert.equal(exitCode, 0);
});

test('okapi txnlog dump --data prints text, or base64 for binary data', async () => {
  const { out } = await runOkapiTool(['txnlog', 'dump', log, '--data', '--to', '0x4']);
  assert.deepEqual(
    short(out).filter((line) => line.includes(' B ')),
    [
      '0x2           create           /app  3 B  "hi\\n"',
      '     1. setData          /app  2 B  base64:AP8=  version 1',
    ],
  );
});

test('okapi txnlog dump prints only the selected txns', async () => {
  const cases: readonly [filter: string, zxids: string][] = [
    ['--from 0x7', '7 8'],
    ['--from 3 --to 0x5', '3 4 5'],
    ['--since 2023-11-14T22:13:20.003Z --until 0x5', '3 4 5'],
    ['--since 0x7 --until 1h', '7 8'],
    ['--since 1h', ''],
    ['--path /app', '2 3 4 7 8'],
    ['--path /apple', '4'],
    ['--path /', '2 3 4 5 7 8'],
    ['--type error', '6'],
    ['--type create,closeSession', '2 3 8'],
    ['--session 0x1', ''],
    ['--session 100000000000001 --type multi', '4 6'],
  ];
  for (const [filter, zxids] of cases) {
    const { out } = await runOkapiTool(['txnlog', 'dump', log, '--json', ...filter.split(' ')]);
    const found = out.map((line) => (JSON.parse(line) as { zxid: string }).zxid.slice(2));
    assert.equal(found.join(' '), zxids, filter);
  }
});

test('okapi txnlog dump --json prints one object on each line, with file and offset', async () => {
  const { out } = await runOkapiTool(['txnlog', 'dump', log, '--json', '--data', '--from', '3']);
  const [first, second] = out.map((line) => JSON.parse(line));
  assert.deepEqual(first, {
    time: '2023-11-14T22:13:20.003Z',
    zxid: '0x3',
    session: '0x100000000000001',
    cxid: 1,
    type: 'create',
    path: '/app/a b',
    dataBytes: null,
    data: null,
    acl: 'world:anyone:r',
    ephemeral: true,
    parentCVersion: -1,
    digest: null,
    file: log,
    offset: 157,
    bytes: 80,
  });
  assert.deepEqual(second.ops, [
    { type: 'setData', path: '/app', dataBytes: 2, dataBase64: 'AP8=', version: 1 },
    { type: 'delete', path: '/apple' },
  ]);
});

test("okapi txnlog dump reads Apache's logs from a file, a data directory, version-2 and zoo.cfg", async () => {
  const data = path.join(VECTORS, 'apache-3.9.5/data');
  const config = path.join(dir.path, 'zoo.cfg');
  await writeFile(config, `dataDir=${data}\nclientPort=2181\n`);
  for (const place of [data, `${data}/version-2`, `${data}/version-2/log.1`, config]) {
    const { exitCode, out } = await runOkapiTool(['txnlog', 'dump', place]);
    assert.equal(exitCode, 0, place);
    assert.equal(out.at(-1), '70 txns in 1 file', place);
    assert.match(out[1]!, /0x2 .* create +\/a {2}5 B$/);
  }
});

test('okapi txnlog dump prints a note when a log ends with an incomplete write', async () => {
  const torn = path.join(dir.path, 'log.9');
  const whole = encodedLog([txn(9, remove('/a')), txn(10, remove('/b'))]);
  await writeFile(torn, Buffer.concat([whole.subarray(0, -7), Buffer.alloc(4096)]));
  const { exitCode, out } = await runOkapiTool(['txnlog', 'dump', torn]);
  assert.equal(exitCode, 0);
  assert.deepEqual(short(out), [
    '0x9           delete           /a',
    `${torn} ends with an incomplete write at offset 67: the entry of 38 bytes does not end with 42 ("B") (a write that a crash interrupted, or that is in progress)`,
    '1 txn in 1 file',
  ]);
});

test('okapi txnlog dump ends with 2 when its arguments are invalid, and with 1 when a file is', async () => {
  const cases: readonly [args: string[], exitCode: number, message: RegExp][] = [
    [[log, '--from', 'x1'], 2, /--from x1: expected a zxid in hexadecimal/],
    [[log, '--type', 'makes'], 2, /--type makes is unknown; choose from create, /],
    [[log, '--path', 'app'], 2, /--path app: a path begins with a slash, as in --path \/app/],
    [[log, '--session', '0xg'], 2, /expected a session id in hexadecimal/],
    [[log, log], 2, /too many arguments/],
    [[], 2, /okapi txnlog dump <log>: <log> is missing: a log file, a directory/],
    [['/no/such/place'], 1, /\/no\/such\/place does not exist; name zoo\.cfg or/],
    [[VECTORS], 1, /contains no log files \(log\.<zxid>\)/],
    [[`${VECTORS}/apache-3.9.5/data/version-2/snapshot.45`], 1, /is a snapshot, not a txn log/],
    [[`${VECTORS}/snapshots/mixed.raw`], 1, /is not a zoo\.cfg; name zoo\.cfg, or/],
  ];
  for (const [args, exitCode, message] of cases) {
    const run = await runOkapiTool(['txnlog', 'dump', ...args]);
    assert.match(run.errors.join('\n'), message, args.join(' '));
    assert.equal(run.exitCode, exitCode, args.join(' '));
    assert.deepEqual(run.out, []);
  }
});
