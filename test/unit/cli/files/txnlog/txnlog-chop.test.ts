import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { after, test } from 'node:test';
import { FileDisk } from '../../../../../storage/io/file-disk.ts';
import { encodeCommitRecord } from '../../../../../storage/metadata/commit-record.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { logFileOf, txnRange } from '../../../storage/txn-log-fixtures.ts';

const dir = await makeTempDir('txnlog-chop');
after(() => dir.remove());

const WHOLE = logFileOf(txnRange(1, 6), 3000);

async function freshLog(name: string): Promise<string> {
  const place = path.join(dir.path, name);
  await mkdir(place);
  await writeFile(path.join(place, 'log.1'), WHOLE);
  return path.join(place, 'log.1');
}

test('okapi txnlog chop writes a new file that ends with --after, and keeps the log', async () => {
  const log = await freshLog('new');
  const { out, exitCode } = await runOkapiTool(['txnlog', 'chop', log, '--after', '0x4']);
  const chopped = path.join(path.dirname(log), 'chopped.log.1');
  assert.deepEqual(out, [`${chopped} ends with zxid 0x4: 4 txns kept, 2 dropped`]);
  assert.equal(exitCode, 0);
  assert.deepEqual(await readFile(chopped), logFileOf(txnRange(1, 4)));
  assert.deepEqual(await readFile(log), WHOLE);
});

test('okapi txnlog chop --out sets the name of the new file', async () => {
  const log = await freshLog('out');
  const target = path.join(dir.path, 'log.1');
  const args = ['txnlog', 'chop', log, '--after', '6', '--out', target, '--json'];
  const { out } = await runOkapiTool(args);
  assert.deepEqual(JSON.parse(out[0]!), {
    file: target,
    keptTxns: 6,
    droppedTxns: 0,
    copy: null,
    later: [],
  });
  assert.deepEqual(await readFile(target), logFileOf(txnRange(1, 6)));
});

test('okapi txnlog chop --in-place truncates the log, keeps a copy, and lists files with later txns', async () => {
  const log = await freshLog('in-place');
  const place = path.dirname(log);
  for (const name of ['log.7', 'snapshot.2', 'snapshot.5.gz']) {
    await writeFile(path.join(place, name), '');
  }
  await mkdir(path.join(place, 'checkpoint'));
  const record = { kind: 'stopped', epoch: 0, id: undefined, zxid: { hi: 0, lo: 6 } } as const;
  await writeFile(path.join(place, 'committed'), encodeCommitRecord(record));
  const { out } = await runOkapiTool(['txnlog', 'chop', log, '--after', '2', '--in-place']);
  assert.deepEqual(
    out.map((line) => line.replaceAll(`${place}/`, '')),
    [
      'log.1 ends with zxid 0x2: 2 txns kept, 4 dropped',
      'before-chop.log.1 is a copy of the original log',
      'These files contain later txns. Move them away before a server starts here:',
      '  checkpoint',
      '  committed',
      '  log.7',
      '  snapshot.5.gz',
    ],
  );
  assert.deepEqual(await readFile(log), logFileOf(txnRange(1, 2)));
  assert.deepEqual(await readFile(path.join(place, 'before-chop.log.1')), WHOLE);
});

test('okapi txnlog chop changes nothing when its arguments are invalid', async () => {
  const log = await freshLog('refused');
  const place = path.dirname(log);
  await writeFile(path.join(place, 'taken'), '');
  const cases: readonly [args: string, exitCode: number, message: RegExp][] = [
    ['%/log.1', 2, /--after <zxid> is missing: the last transaction to keep/],
    ['%/log.1 --after 0x3 --in-place --out x', 2, /exclude each other; omit one of them/],
    ['%/log.1 --after 0x9', 1, /log\.1 does not contain zxid 0x9: it has 0x1 to 0x6/],
    ['%/log.1 --after 0x3 --out %/taken', 1, /it already exists; name another one/],
    ['% --after 0x3', 1, /is a directory; name a log file/],
    ['%/taken --after 0x3', 1, /is not a txn log: it does not begin with ZKLG/],
    ['%/log.2 --after 0x3', 1, /log\.2 does not exist; name a log file/],
  ];
  for (const [args, exitCode, message] of cases) {
    const words = args.split(' ').map((word) => word.replace('%', place));
    const run = await runOkapiTool(['txnlog', 'chop', ...words]);
    assert.match(run.errors.join('\n'), message, args);
    assert.equal(run.exitCode, exitCode, args);
  }
  assert.deepEqual((await readdir(place)).sort(), ['log.1', 'taken']);
  assert.deepEqual(await readFile(log), WHOLE);
});

test('okapi txnlog chop --in-place fails when a server uses the directory', async () => {
  const log = await freshLog('locked');
  const server = new FileDisk();
  await server.lockDirectory(path.dirname(log));
  const args = ['txnlog', 'chop', log, '--after', '2', '--in-place'];
  const { errors, exitCode } = await runOkapiTool(args);
  assert.match(errors[0]!, /is in use by a server \(.*\); stop it first, or write a new file/);
  assert.equal(exitCode, 1);
  assert.deepEqual(await readFile(log), WHOLE);
  await new Promise((done) => server.unlockDirectory(path.dirname(log), done));
});

test('okapi txnlog chop truncates a damaged log before the damage', async () => {
  const log = await freshLog('damaged');
  const bytes = Buffer.from(WHOLE);
  bytes[16 + 65 * 4 + 20]! ^= 1;
  await writeFile(log, bytes);
  const beyond = await runOkapiTool(['txnlog', 'chop', log, '--after', '6']);
  assert.match(beyond.errors[0]!, /it has 0x1 to 0x4; .*The rest is unreadable: .* offset 276/);
  const { exitCode } = await runOkapiTool(['txnlog', 'chop', log, '--after', '3']);
  assert.equal(exitCode, 0);
});
