import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseArguments } from '../../../../../cli/command/io/yargs-parser.ts';
import { backup } from '../../../../../cli/files/backup/backup.ts';
import { int64ToHex } from '../../../../../protocol/int64.ts';
import { zxidOfLogFile } from '../../../../../storage/files/log-file-name.ts';
import type { SimDisk } from '../../../../sim/disk.ts';
import * as make from '../../../storage/tree-txns.ts';
import { encodedLog } from '../tool-fixtures.ts';
import {
  assertRestores,
  backUp,
  drive,
  FOLDER,
  newDisk,
  runBackupTool,
  runOnSim,
  SOURCE,
  SOURCE_VERSION,
  SourceServer,
} from './backup-fixtures.ts';

const VERIFY = parseArguments([FOLDER, '--verify'], backup);

function serverWith(seed: number): { disk: SimDisk; server: SourceServer } {
  const disk = newDisk(seed);
  return { disk, server: new SourceServer(disk, seed) };
}

function filesIn(disk: SimDisk, dir = `${FOLDER}/version-2`): string[] {
  return disk.paths
    .filter((path) => path.startsWith(`${dir}/`))
    .map((path) => path.slice(dir.length + 1));
}

async function verify(disk: SimDisk): Promise<readonly string[]> {
  const { exitCode, out, errors } = await runOnSim(['backup', '--verify', FOLDER], disk);
  assert.deepEqual([exitCode, errors], [0, []], out.join('\n'));
  return out;
}

test('okapi backup copies the whole history to a data directory when the folder is new', async () => {
  const { disk, server } = serverWith(1);
  server.write(20);
  server.roll();
  server.snapshot();
  server.write(10);
  disk.putFile(`${SOURCE}/myid`, Buffer.from('3\n'));
  disk.putFile(`${SOURCE_VERSION}/currentEpoch`, Buffer.from('1'));
  const { out } = await backUp(disk);
  const last = int64ToHex(server.last);
  assert.match(out[0]!, new RegExp(`^backed up to zxid 0x${last}: 3 files written`));
  assert.equal(out[1], `restorable: every zxid from 0x0 to 0x${last}`);
  assert.equal(disk.contentOf(`${FOLDER}/myid`)?.toString(), '3\n');
  assert.equal(disk.contentOf(`${FOLDER}/version-2/currentEpoch`)?.toString(), '1');
  for (const { txn } of server.history.txns) {
    await assertRestores(disk, FOLDER, server.history, txn.header.zxid);
  }
  await verify(disk);
});

test('okapi backup copies only new txns when the folder has a backup', async () => {
  const { disk, server } = serverWith(2);
  server.write(20);
  server.roll();
  server.write(20);
  await backUp(disk);
  const before = new Map(
    filesIn(disk).map((name) => [name, disk.contentOf(`${FOLDER}/version-2/${name}`)]),
  );
  const nothing = await backUp(disk);
  assert.match(nothing.out[0]!, /^nothing new; the backup is at zxid/);
  server.write(5);
  const { out } = await backUp(disk);
  assert.match(out[0]!, /: 1 file written/);
  const [first, second] = [...before.keys()].sort();
  assert.deepEqual(disk.contentOf(`${FOLDER}/version-2/${first}`), before.get(first!));
  const grown = disk.contentOf(`${FOLDER}/version-2/${second}`)!;
  assert.deepEqual(grown.subarray(0, before.get(second!)!.length), before.get(second!));
  assert.deepEqual(filesIn(disk), [...before.keys()]);
  await assertRestores(disk, FOLDER, server.history, server.last);
  await verify(disk);
});

test('okapi backup writes new txns to a new file when the last log is long', async () => {
  const disk = newDisk(3);
  const data = Buffer.alloc(5000, 'x');
  const txns = Array.from({ length: 303 }, (_, i) =>
    make.txn(i + 1, make.create(`/${i}`, { data })),
  );
  disk.putFile(`${SOURCE_VERSION}/log.1`, encodedLog(txns.slice(0, 300)));
  await backUp(disk);
  const bytes = disk.contentOf(`${FOLDER}/version-2/log.1`)!;
  assert.ok(bytes.length > 1 << 20, `${bytes.length}`);
  disk.putFile(`${SOURCE_VERSION}/log.1`, encodedLog(txns));
  const { out } = await backUp(disk);
  assert.match(out[0]!, /: 1 file written \(15 kB\), 2 in all/);
  assert.deepEqual(filesIn(disk), ['log.1', 'log.12d']);
  assert.deepEqual(disk.contentOf(`${FOLDER}/version-2/log.1`), bytes);
  assert.deepEqual(disk.contentOf(`${FOLDER}/version-2/log.12d`), encodedLog(txns.slice(300)));
  await verify(disk);
});

test('okapi backup reports a gap when the server has purged txns, and both sides are restorable', async () => {
  const { disk, server } = serverWith(4);
  server.write(20);
  await backUp(disk);
  const end = server.last;
  server.roll();
  server.write(10);
  server.roll();
  server.snapshot();
  server.write(10);
  const base = server.last;
  server.roll();
  server.snapshot();
  server.write(10);
  await server.purge(1);
  const run = await runOnSim(['backup', SOURCE, FOLDER], disk);
  assert.equal(run.exitCode, 0);
  assert.match(
    run.errors[0]!,
    new RegExp(`^gap: .*; the backup continues from 0x${int64ToHex(base)}$`),
  );
  assert.deepEqual(run.out.slice(1), [
    `restorable: every zxid from 0x0 to 0x${int64ToHex(end)}`,
    `restorable: every zxid from 0x${int64ToHex(base)} to 0x${int64ToHex(server.last)}`,
  ]);
  await assertRestores(disk, FOLDER, server.history, end);
  await assertRestores(disk, FOLDER, server.history, base);
  await assertRestores(disk, FOLDER, server.history, server.last);
  await verify(disk);
  server.write(3);
  await backUp(disk);
  const inGap = await runOnSim(
    ['restore', FOLDER, '/new', '--to', `0x${int64ToHex({ hi: base.hi, lo: base.lo - 1 })}`],
    disk,
  );
  assert.match(
    inGap.errors[0]!,
    /is not in the backup \/backup; restorable: every zxid from 0x0 to/,
  );
});

test('okapi backup fails when the history of the server has changed', async () => {
  const { disk, server } = serverWith(5);
  server.write(20);
  await backUp(disk);
  const other = new SourceServer(disk, 6);
  other.write(25);
  const run = await runOnSim(['backup', SOURCE, FOLDER], disk);
  assert.equal(run.exitCode, 1);
  assert.match(run.errors[0]!, /txn 0x\w+ of the server differs|the server does not have txn 0x/);
  assert.match(run.errors[0]!, /back up to a new directory/);
  await assertRestores(disk, FOLDER, server.history, server.last);
});

test('okapi backup --keep removes the oldest snapshots and the logs before them', async () => {
  const { disk, server } = serverWith(7);
  for (let i = 0; i < 5; i++) {
    server.write(10);
    server.roll();
    server.snapshot();
    await backUp(disk, '--keep', '2');
  }
  const names = filesIn(disk);
  assert.equal(names.filter((name) => name.startsWith('snapshot.')).length, 2);
  const base = names.filter((name) => name.startsWith('snapshot.'))[0]!.slice('snapshot.'.length);
  server.write(4);
  const { out } = await backUp(disk, '--keep', '2');
  assert.equal(out[1], `restorable: every zxid from 0x${base} to 0x${int64ToHex(server.last)}`);
  const kept = server.history.txns.filter(
    ({ txn }) => int64ToHex(txn.header.zxid).padStart(16, '0') >= base.padStart(16, '0'),
  );
  assert.equal(kept.length, 15);
  for (const { txn } of kept) await assertRestores(disk, FOLDER, server.history, txn.header.zxid);
  await verify(disk);
});

test('okapi backup reports a damaged log and copies the txns before the damage', async () => {
  const { disk, server } = serverWith(8);
  server.write(20);
  server.roll();
  server.write(20);
  const log = disk.paths.filter((path) => path.startsWith(`${SOURCE_VERSION}/log.`)).at(-1)!;
  const whole = disk.contentOf(log)!;
  const bytes = Buffer.from(whole);
  bytes[bytes.length - 4000 - 50]! ^= 0xff;
  disk.putFile(log, bytes);
  const run = await runOnSim(['backup', SOURCE, FOLDER], disk);
  assert.equal(run.exitCode, 1);
  assert.match(
    run.errors[0]!,
    new RegExp(`^${log} at offset \\d+: .*restore the file from a backup`),
  );
  const [first] = run.out;
  const at = /zxid (0x[0-9a-f]+):/.exec(first!)![1]!;
  assert.notEqual(at, `0x${int64ToHex(server.last)}`);
  await assertRestores(disk, FOLDER, server.history, zxidOfLogFile(`log.${at.slice(2)}`)!);
  await verify(disk);
  disk.putFile(log, whole);
  await backUp(disk);
  await assertRestores(disk, FOLDER, server.history, server.last);
});

test('okapi backup continues from the next snapshot after damage in a log', async () => {
  const { disk, server } = serverWith(12);
  server.write(20);
  server.roll();
  const from = server.last;
  server.write(10);
  server.roll();
  server.snapshot();
  const base = server.last;
  server.write(10);
  const log = `${SOURCE_VERSION}/log.${int64ToHex(server.history.txns[20]!.txn.header.zxid)}`;
  const bytes = disk.contentOf(log)!;
  bytes[100]! ^= 0xff;
  disk.putFile(log, bytes);
  const run = await runOnSim(['backup', SOURCE, FOLDER], disk);
  assert.equal(run.exitCode, 1);
  assert.ok(run.errors[0]!.startsWith(`${log} at offset `), run.errors[0]);
  assert.equal(
    run.out.at(-1),
    `restorable: every zxid from 0x${int64ToHex(base)} to 0x${int64ToHex(server.last)}`,
  );
  await assertRestores(disk, FOLDER, server.history, from);
  await assertRestores(disk, FOLDER, server.history, server.last);
  server.write(2);
  // The next run does not report the damage again, because it continues after it.
  await backUp(disk);
  await verify(disk);
});

test('okapi backup reports a damaged snapshot and does not copy it', async () => {
  const { disk, server } = serverWith(9);
  server.write(20);
  server.roll();
  const good = server.snapshot();
  server.write(20);
  server.roll();
  const bad = server.snapshot();
  const bytes = disk.contentOf(bad)!;
  bytes[bytes.length >> 1]! ^= 0xff;
  disk.putFile(bad, bytes);
  const run = await runOnSim(['backup', SOURCE, FOLDER], disk);
  assert.equal(run.exitCode, 1);
  assert.ok(run.errors[0]!.startsWith(bad), run.errors[0]);
  assert.deepEqual(
    filesIn(disk).filter((name) => name.includes('snapshot')),
    [good.slice(SOURCE_VERSION.length + 1)],
  );
  await assertRestores(disk, FOLDER, server.history, server.last);
});

test('okapi backup --verify finds each changed byte', async () => {
  const { disk, server } = serverWith(10);
  server.write(6);
  server.roll();
  server.snapshot();
  server.write(4);
  await backUp(disk);
  for (const name of filesIn(disk)) {
    const path = `${FOLDER}/version-2/${name}`;
    const whole = disk.contentOf(path)!;
    for (let at = 0; at < whole.length; at += 1 + Math.floor(whole.length / 60)) {
      const bytes = Buffer.from(whole);
      bytes[at]! ^= 1;
      disk.putFile(path, bytes);
      const { exitCode, out } = await runBackupTool(disk, VERIFY);
      assert.equal(exitCode, 1, `${name} at ${at}`);
      assert.ok(
        out.some((line) => line.includes(path)),
        out.join('\n'),
      );
    }
    disk.putFile(path, whole.subarray(0, whole.length - 1));
    assert.equal((await runOnSim(['backup', '--verify', FOLDER], disk)).exitCode, 1);
    disk.putFile(path, whole);
  }
  await verify(disk);
});

test('okapi backup --verify reports an empty backup, as after a first run on a full disk', async () => {
  const { disk, server } = serverWith(1);
  server.write(20);
  await backUp(disk);
  const manifest = JSON.parse(disk.contentOf(`${FOLDER}/okapi-backup.json`)!.toString());
  const empty = { ...manifest, files: [], pieces: [], newestZxid: null, digest: null };
  disk.putFile(`${FOLDER}/okapi-backup.json`, Buffer.from(JSON.stringify(empty)));
  const { exitCode, out } = await runOnSim(['backup', '--verify', FOLDER], disk);
  assert.match(out.join('\n'), /the backup is empty: no run has completed/);
  assert.equal(exitCode, 1);
});

test('okapi backup changes nothing when its arguments are invalid', async () => {
  const { disk, server } = serverWith(11);
  server.write(3);
  disk.putFile('/other/version-2/log.1', Buffer.from('x'));
  await drive(disk, disk.makeDirectory('/other/version-2'));
  const cases: readonly [args: string, exitCode: number, message: RegExp][] = [
    [`${SOURCE}`, 2, /<directory> is missing/],
    [
      `${SOURCE} ${SOURCE}/backup`,
      2,
      /is within \/server, a directory of the server; name a directory elsewhere/,
    ],
    [`${SOURCE} /other`, 1, /\/other is not a backup directory: it is not empty/],
    [`${SOURCE} ${FOLDER} --keep 0`, 2, /--keep 0: the minimum is 1/],
    [`--verify ${FOLDER}`, 1, /is not a backup: it has no okapi-backup.json/],
    [`--verify ${SOURCE} ${FOLDER}`, 2, /--verify takes only the backup directory/],
  ];
  const before = disk.paths;
  for (const [args, exitCode, message] of cases) {
    const run = await runOnSim(['backup', ...args.split(' ')], disk);
    assert.match(run.errors.join('\n'), message, args);
    assert.equal(run.exitCode, exitCode, args);
  }
  assert.deepEqual(disk.paths, before);
});

test('okapi backup --verify finds a damaged file of authors, but accepts a torn end', async () => {
  const { disk, server } = serverWith(1);
  server.write(5);
  await backUp(disk);
  await drive(disk, disk.makeDirectory(`${FOLDER}/version-2/authors`));
  const path = `${FOLDER}/version-2/authors/authors.1.1`;
  const text =
    '["okapi-authors",1]\n["client","5","1",7,"::1",9,["digest:é"]]\n["unknown","5","2"]\n["through","3"]\n';
  // A backup can copy a file while the server appends to it.
  for (const whole of [text, `${text}["thr`, text.slice(0, 5)]) {
    disk.putFile(path, Buffer.from(whole));
    await verify(disk);
  }
  for (const [from, to, line] of [
    ['okapi', 'okapX', 1],
    [',7,', ',x,', 2],
    ['unknown', 'unk\0own', 3],
    ['"3"', '"z"', 4],
  ] as const) {
    disk.putFile(path, Buffer.from(text.replace(from, to)));
    const { exitCode, out } = await runOnSim(['backup', '--verify', FOLDER], disk);
    assert.equal(exitCode, 1);
    assert.match(out.join('\n'), new RegExp(`authors.1.1 is damaged in line ${line}, .*data`));
  }
});
