import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  EpochFileError,
  type Epochs,
  startEpochs,
  writeEpoch,
} from '../../../../storage/metadata/epoch-files.ts';
import { readEpochs } from '../../../../storage/metadata/replica-metadata.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { Random } from '../../../support/random.ts';
import { DIR, zxid } from '../txn-log-fixtures.ts';

function emptyDisk(seed = 1): SimDisk {
  return new SimDisk({ random: new Random(seed) }, ['', '/data', DIR]);
}

test('readEpochs returns each epoch that was written', async () => {
  const disk = emptyDisk();
  assert.deepEqual(await disk.run(readEpochs(DIR, disk)), { accepted: null, current: null });
  await disk.run(writeEpoch(DIR, 'acceptedEpoch', 7, disk));
  assert.deepEqual(await disk.run(readEpochs(DIR, disk)), { accepted: 7, current: null });
  await disk.run(writeEpoch(DIR, 'currentEpoch', 6, disk));
  assert.deepEqual(await disk.run(readEpochs(DIR, disk)), { accepted: 7, current: 6 });
  assert.equal(disk.contentOf(`${DIR}/currentEpoch`)?.toString(), '6', 'as Apache writes it');
});

test('an epoch file has the old or the new epoch after a power failure, and the new one once it is written', async () => {
  const seen = new Set<number | null>();
  for (let seed = 1; seed <= 100; seed++) {
    const random = new Random(seed);
    const disk = emptyDisk(seed);
    await disk.run(writeEpoch(DIR, 'acceptedEpoch', 9, disk));
    let isDone = false;
    const writing = writeEpoch(DIR, 'acceptedEpoch', 10, disk).then(() => {
      isDone = true;
    });
    for (;;) {
      const wasDone = isDone;
      const image = disk.imageAfter('crash', { random: random.fork(), tearMode: 'prefix' });
      const { accepted } = await image.run(readEpochs(DIR, image));
      assert(accepted === 10 || (accepted === 9 && !wasDone), `seed ${seed}: ${accepted}`);
      seen.add(accepted);
      if (wasDone) break;
      disk.step();
      await new Promise(setImmediate);
    }
    await writing;
  }
  assert.deepEqual([...seen].sort(), [10, 9]);
});

test('readEpochs accepts a number that was written by hand, with a byte order mark or in UTF-16', async () => {
  const disk = emptyDisk();
  disk.putFile(`${DIR}/acceptedEpoch`, Buffer.from('\uFEFF5\r\n'));
  disk.putFile(`${DIR}/currentEpoch`, Buffer.from('\uFEFF5\r\n', 'utf16le'));
  assert.deepEqual(await disk.run(readEpochs(DIR, disk)), { accepted: 5, current: 5 });
});

test('readEpochs reports damage when a file does not contain a number', async () => {
  const disk = emptyDisk();
  disk.putFile(`${DIR}/currentEpoch`, Buffer.from('seven'));
  await assert.rejects(disk.run(readEpochs(DIR, disk)), EpochFileError);
});

/** The epochs in the files, the epoch of the last txn, and the epochs that a server starts with. */
const STARTS: readonly (readonly [
  what: string,
  Epochs,
  history: number,
  accepted: number,
  current: number,
])[] = [
  ['a new server', { accepted: null, current: null }, 0, 0, 0],
  ['a server that was standalone', { accepted: null, current: null }, 3, 3, 3],
  ['all is as it should be', { accepted: 5, current: 4 }, 4, 5, 4],
  ['nothing was written in this epoch', { accepted: 5, current: 5 }, 3, 5, 5],
  ['the history of a leader that was not acknowledged', { accepted: 5, current: 3 }, 5, 5, 3],
  ['only the accepted epoch is there', { accepted: 5, current: null }, 4, 5, 4],
  ['only the current epoch is there', { accepted: null, current: 5 }, 4, 5, 5],
];

for (const [what, epochs, history, accepted, current] of STARTS) {
  test(`epochs at the start: ${what}`, () => {
    assert.deepEqual(startEpochs(epochs, zxid(9, history)), { accepted, current });
  });
}

test('startEpochs returns 0 when the history is unknown', () => {
  assert.deepEqual(startEpochs({ accepted: null, current: null }, zxid(-1, -1)), {
    accepted: 0,
    current: 0,
  });
});

test('startEpochs fails when the epochs contradict each other or the history', () => {
  assert.throws(() => startEpochs({ accepted: 3, current: 4 }, zxid(1, 3)), {
    name: 'EpochFileError',
    message: /acceptedEpoch is 3, which is less than currentEpoch, 4/,
  });
  assert.throws(() => startEpochs({ accepted: 3, current: 3 }, zxid(1, 4)), {
    name: 'EpochFileError',
    message: /the last txn, 0x400000001, is of a later epoch/,
  });
});
