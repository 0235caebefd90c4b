import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WitnessPosition } from '../../../../../server/replica/store/witness-position.ts';
import type { HistoryPosition } from '../../../../../server/server-status.ts';
import { readValue } from '../../../../../storage/metadata/replica-metadata.ts';
import { WitnessFileError } from '../../../../../storage/metadata/witness-files.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { SimDisk } from '../../../../sim/disk.ts';
import { SimLog } from '../../../../sim/in-process-server.ts';
import { Random } from '../../../../support/random.ts';

const DIR = '/data/version-2';

function at(epoch: number, lo: number): HistoryPosition {
  return { epoch, zxid: { hi: epoch, lo } };
}

async function open(disk: SimDisk, position: HistoryPosition): Promise<WitnessPosition> {
  const onFatal = (error: Error): void => assert.fail(error);
  const ports = { disk, onFatal, clock: new SimClock(), log: new SimLog() };
  return disk.run(WitnessPosition.open(DIR, position, ports));
}

async function emptyDisk(seed: number): Promise<SimDisk> {
  const disk = new SimDisk({ random: new Random(seed) });
  await disk.run(disk.makeDirectory(DIR));
  return disk;
}

test('WitnessPosition keeps what it has reported, wherever a power failure interrupts it', async () => {
  for (let seed = 1; seed <= 100; seed++) {
    const random = new Random(seed);
    let disk = await emptyDisk(seed);
    let reported = at(1, 0);
    for (let start = 0; start < 3; start++) {
      const position = await open(disk, reported);
      for (let lo = reported.zxid.lo + 1; lo < reported.zxid.lo + 5; lo++) {
        const next = at(1, lo);
        position.advance(next, () => {
          reported = next;
        });
        for (let steps = random.below(3); steps > 0; steps--) {
          disk.step();
          await new Promise((resolve) => setImmediate(resolve));
        }
      }
      disk = disk.crash();
      const stored = await disk.run(readValue(DIR, 'witness', disk));
      assert.ok(stored !== null && stored.zxid.lo >= reported.zxid.lo, `seed ${seed}`);
    }
  }
});

test('WitnessPosition never goes back, and stores positions that arrive during a write together', async () => {
  const disk = await emptyDisk(1);
  const position = await open(disk, at(2, 7));
  const done: number[] = [];
  const before = disk.steps;
  for (const lo of [8, 9, 10, 3]) position.advance(at(2, lo), () => done.push(lo));
  await disk.run(position.settled());
  assert.deepEqual(done, [8, 9, 10, 3]);
  assert.deepEqual(position.current, at(2, 10));
  assert.equal(disk.steps - before, 2);
});

test('readWitnessPosition rejects a damaged file, because nothing else knows the position', async () => {
  const disk = await emptyDisk(1);
  assert.equal(await disk.run(readValue(DIR, 'witness', disk)), null);
  disk.putFile(`${DIR}/witness.1`, Buffer.from('2 0x200000007 00000000\n'));
  await assert.rejects(disk.run(readValue(DIR, 'witness', disk)), WitnessFileError);
});

test('a flipped bit does not take a witness back, and a lost block is damage', async () => {
  const disk = await emptyDisk(1);
  const position = await open(disk, at(2, 7));
  position.advance(at(2, 8), () => {});
  await disk.run(position.settled());
  const path = `${DIR}/witness.1`;
  const bytes = disk.contentOf(path)!;
  bytes[0]! ^= 1;
  disk.putFile(path, bytes);
  assert.deepEqual(await readValue(DIR, 'witness', disk), at(2, 8));
  disk.putFile(path, bytes.fill(0, 0, 4096));
  await assert.rejects(readValue(DIR, 'witness', disk), WitnessFileError);
});
