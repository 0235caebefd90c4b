import assert from 'node:assert/strict';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { after, test } from 'node:test';
import type { Int64 } from 'jute-ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { create, txn } from '../../../storage/tree-txns.ts';
import { entryOf, logFileOf, txnOf, zxid } from '../../../storage/txn-log-fixtures.ts';
import { encoded, VECTORS } from '../tool-fixtures.ts';

const dir = await makeTempDir('txnlog-verify');
after(() => dir.remove());

/** Returns valid txns with the counters `from` to `to` of an epoch. */
function range(from: number, to: number, epoch = 0): Buffer[] {
  return Array.from({ length: to - from + 1 }, (_, i) => created(zxid(from + i, epoch)));
}

function created(id: Int64): Buffer {
  const bytes = encoded(txn(1, create(`/n${id.lo}`)));
  bytes.writeInt32BE(id.hi, 12);
  bytes.writeInt32BE(id.lo, 16);
  return bytes;
}

/** Writes files to a new directory and verifies it. */
async function verify(name: string, files: Record<string, Buffer>): Promise<string[]> {
  const place = path.join(dir.path, name);
  await mkdir(place);
  for (const [file, bytes] of Object.entries(files)) await writeFile(path.join(place, file), bytes);
  const run = await runOkapiTool(['txnlog', 'verify', place]);
  assert.deepEqual(run.errors, []);
  const lines = run.out.map((line) => line.replaceAll(`${place}/`, ''));
  return [...lines, `exit ${run.exitCode}`];
}

test('okapi txnlog verify finds no problems in intact logs across files and epochs', async () => {
  const lines = await verify('whole', {
    'log.1': logFileOf(range(1, 3), 5000),
    'log.4': logFileOf(range(4, 4)),
    'log.200000001': logFileOf(range(1, 2, 2)),
  });
  assert.deepEqual(lines, [
    'file           txns  first        last         digests   used  end',
    'log.1             3  0x1          0x3          none     280 B  clean, 5.0 kB of zeros after it',
    'log.4             1  0x4          0x4          none     104 B  clean',
    'log.200000001     2  0x200000001  0x200000002  none     192 B  clean',
    '',
    '3 files, 6 txns: no problems found',
    'exit 0',
  ]);
});

test('okapi txnlog verify prints file, offset, reason and remedy of each problem', async () => {
  const flipped = logFileOf(range(1, 3));
  flipped[60]! ^= 1;
  const cases: readonly [name: string, files: Record<string, Buffer>, wrong: RegExp][] = [
    [
      'checksum',
      { 'log.1': flipped },
      /^ {2}log\.1 at offset 16: the checksum of the entry is [0-9a-f]{16}, that of its 75 bytes is [0-9a-f]{16}, and it is not the end of the log: the entry at 104 is intact; restore the file/,
    ],
    [
      'gap within',
      { 'log.1': logFileOf([...range(1, 2), ...range(5, 5)]) },
      /^ {2}log\.1 at offset 192: expected 0x3, found 0x5: the txns between them are missing; restore the log file that contains them/,
    ],
    [
      'gap between',
      { 'log.1': logFileOf(range(1, 2)), 'log.4': logFileOf(range(4, 4)) },
      /^ {2}log\.4 at offset 16: expected 0x3, found 0x4/,
    ],
    [
      'epoch',
      { 'log.1': logFileOf(range(1, 2)), 'log.200000002': logFileOf(range(2, 2, 2)) },
      /^ {2}log\.200000002 at offset 16: expected 0x3, found 0x200000002/,
    ],
    [
      'no log',
      { 'log.1': Buffer.from('dataDir=/var/lib/zookeeper') },
      /^ {2}log\.1 at offset 0: the header is [0-9a-f]{16}, not 5a4b4c4700000002 \(ZKLG, version 2\); if this is a log of ZooKeeper, it is damaged: restore it; otherwise move it/,
    ],
    [
      'empty file before others',
      { 'log.1': Buffer.alloc(0), 'log.2': logFileOf(range(2, 2)) },
      /^ {2}log\.1 at offset 0: the file contains no txn, but later files follow/,
    ],
    [
      'name',
      { 'log.3': logFileOf(range(2, 3)) },
      /^ {2}log\.3 at offset 16: the first txn is 0x2, below the zxid in the file name, .*; rename the file to log\.2/,
    ],
    [
      'unreadable',
      { 'log.1': logFileOf([txnOf(zxid(1))]) },
      /^ {2}log\.1 at offset 16: txn 0x1 is intact, but cannot be decoded \(.*\); if a later version of the server wrote it/,
    ],
  ];
  for (const [name, files, wrong] of cases) {
    const lines = await verify(name, files);
    const at = lines.indexOf('problems:');
    assert.match(lines[at + 1] ?? '', wrong, name);
    assert.match(lines.at(-2)!, /: 1 problem$/, name);
    assert.equal(lines.at(-1), 'exit 1', name);
  }
});

test('okapi txnlog verify prints notes on unusual logs without a problem', async () => {
  const torn = logFileOf(range(1, 2)).subarray(0, -1);
  const cases: readonly [name: string, files: Record<string, Buffer>, note: RegExp][] = [
    [
      'torn before others',
      { 'log.1': torn, 'log.2': logFileOf(range(2, 3)) },
      /log\.1 ends with an incomplete write/,
    ],
    [
      'twice',
      { 'log.1': logFileOf([...range(1, 2), ...range(2, 2)]) },
      /1 of its txns are repetitions/,
    ],
    [
      'snapshot for a gap',
      {
        'log.1': logFileOf(range(1, 2)),
        'snapshot.5': Buffer.alloc(0),
        'log.6': logFileOf(range(6, 6)),
      },
      /expected 0x3, found 0x6; snapshot\.5 contains the txns between them/,
    ],
    [
      'no snapshot before',
      { 'log.5': logFileOf(range(5, 6)), 'snapshot.0': Buffer.alloc(0) },
      /the logs begin with 0x5, and there is no snapshot of the state before/,
    ],
  ];
  for (const [name, files, note] of cases) {
    const lines = await verify(name, files);
    assert.match(lines[lines.indexOf('notes:') + 1] ?? '', note, name);
    assert.equal(lines.at(-1), 'exit 0', name);
  }
});

test('okapi txnlog verify accepts an incomplete write at the end of a log', async () => {
  const lines = await verify('torn', { 'log.1': logFileOf(range(1, 2)).subarray(0, -1) });
  assert.equal(
    lines[1],
    'log.1     1  0x1    0x1   none     104 B  torn at offset 104: a write that a crash interrupted, or that is in progress',
  );
  assert.equal(lines.at(-1), 'exit 0');
});

test("okapi txnlog verify --json prints an object for each of Apache's logs and a summary", async () => {
  const data = path.join(dir.path, 'apache');
  await cp(path.join(VECTORS, 'apache-3.9.5/data'), data, { recursive: true });
  const { out, exitCode } = await runOkapiTool(['txnlog', 'verify', data, '--json']);
  assert.equal(exitCode, 0);
  const file = path.join(data, 'version-2/log.1');
  assert.deepEqual(
    out.map((line) => JSON.parse(line)),
    [
      {
        file,
        txns: 70,
        firstZxid: '0x1',
        lastZxid: '0x45',
        digests: 48,
        repeated: 1,
        usedBytes: 6046,
        fileBytes: 6046,
        end: 'clean',
        problems: [],
        notes: [`${file}: 1 of its txns are repetitions; servers skip them`],
      },
      { total: true, files: 1, txns: 70, problems: 0 },
    ],
  );
});

test('okapi txnlog verify reads a log that grows meanwhile', async () => {
  const { FileDisk } = await import('../../../../../storage/io/file-disk.ts');
  const disk = new FileDisk();
  const growing = path.join(dir.path, 'log.1');
  const more = range(1, 8).map(entryOf);
  await writeFile(growing, Buffer.concat([logFileOf([]), Buffer.alloc(100_000)]));
  let written = 16;
  // After each read of a part of the file, an entry is appended.
  const open = disk.openForReading.bind(disk);
  disk.openForReading = async (file) => {
    const opened = await open(file);
    return {
      bytes: opened.bytes,
      close: () => opened.close(),
      read: async (...args: Parameters<typeof opened.read>) => {
        const bytes = await opened.read(...args);
        const entry = args[3] > 0 ? more.shift() : undefined;
        if (entry !== undefined) {
          const { open: openFile } = await import('node:fs/promises');
          const handle = await openFile(growing, 'r+');
          await handle.write(entry, 0, entry.length, written);
          await handle.close();
          written += entry.length;
        }
        return bytes;
      },
    };
  };
  const { out, exitCode } = await runOkapiTool(['txnlog', 'verify', growing], { disk });
  assert.deepEqual([out.at(-1), exitCode], ['1 file, 8 txns: no problems found', 0]);
});
