import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_EPOCH_IDS } from '../../../../../election/membership/lineage.ts';
import { Epochs } from '../../../../../server/replica/store/epochs.ts';
import { readEpochs, readValue } from '../../../../../storage/metadata/replica-metadata.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { diskError, SimDisk } from '../../../../sim/disk.ts';
import { SimLog } from '../../../../sim/in-process-server.ts';
import { Random } from '../../../../support/random.ts';

async function start(
  opened: { readonly source?: 'files' } = {},
): Promise<{ disk: SimDisk; epochs: Epochs; errors: Error[] }> {
  const disk = new SimDisk({ random: new Random(1) });
  await disk.run(disk.makeDirectory('/data/version-2'));
  const errors: Error[] = [];
  const onFatal = (error: Error): void => {
    errors.push(error);
  };
  const ports = { disk, onFatal, clock: new SimClock(), log: new SimLog() };
  const epochs = new Epochs('/data/version-2', { accepted: 1, current: 1, ...opened }, ports);
  return { disk, epochs, errors };
}

test('Epochs reports an epoch only when it is durable', async () => {
  const { disk, epochs } = await start();
  const done: string[] = [];
  epochs.accept(2, NO_EPOCH_IDS, () => done.push('accepted'));
  epochs.enter(2, NO_EPOCH_IDS, () => done.push('current'));
  assert.deepEqual([epochs.accepted, epochs.current, done.length], [1, 1, 0]);
  await disk.run(epochs.settled());
  assert.deepEqual([epochs.accepted, epochs.current], [2, 2]);
  assert.deepEqual(done, ['accepted', 'current']);
  const after = disk.crash();
  const read = await after.run(readEpochs('/data/version-2', after));
  assert.deepEqual([read.accepted, read.current], [2, 2]);
});

test('Epochs keeps its promise when a server claims an earlier epoch for its data', async () => {
  const { disk, epochs } = await start();
  epochs.accept(5, NO_EPOCH_IDS, () => {});
  epochs.accept(3, NO_EPOCH_IDS, () => {});
  epochs.enter(3, NO_EPOCH_IDS, () => {});
  await disk.run(epochs.settled());
  assert.deepEqual([epochs.accepted, epochs.current], [5, 3]);
  const after = disk.crash();
  const read = await after.run(readEpochs('/data/version-2', after));
  assert.deepEqual([read.accepted, read.current], [5, 3]);
});

test('Epochs does not report an epoch when it cannot be written', async () => {
  const { disk, epochs, errors } = await start();
  epochs.accept(2, NO_EPOCH_IDS, () => {});
  await disk.run(epochs.settled());
  disk.failAt(disk.steps, diskError('EIO', 'simulated'));
  epochs.accept(3, NO_EPOCH_IDS, () => assert.fail('it was not written'));
  await disk.run(epochs.settled());
  assert.equal(epochs.accepted, 2);
  assert.equal(errors.length, 1);
});

test('Epochs leaves the current epoch in currentEpoch.tmp before a later one is accepted', async () => {
  const { disk, epochs } = await start();
  const spare = (): string | undefined =>
    disk.contentOf('/data/version-2/currentEpoch.tmp')?.toString();
  const seen: (string | undefined)[] = [];
  epochs.accept(4, NO_EPOCH_IDS, () => seen.push(spare()));
  epochs.enter(4, NO_EPOCH_IDS, () => seen.push(spare()));
  await disk.run(epochs.settled());
  assert.deepEqual([...seen, spare()], ['1', '1', '4']);
});

test('the epoch record is never above the epoch files, wherever a power failure comes', async () => {
  const { disk, epochs } = await start();
  const random = new Random(1);
  epochs.accept(3, NO_EPOCH_IDS, () => {});
  epochs.enter(3, NO_EPOCH_IDS, () => {});
  epochs.enter(2, NO_EPOCH_IDS, () => {});
  const seen = new Set<string>();
  do {
    await new Promise(setImmediate);
    const image = disk.imageAfter('crash', { random, tearMode: 'prefix' });
    const { accepted, current } = await readEpochs('/data/version-2', image);
    const record = await readValue('/data/version-2', 'epochs', image);
    if (record === null) continue;
    assert(record.accepted <= accepted! && record.current <= (current ?? 1));
    seen.add(`${record.accepted} ${record.current}`);
  } while (disk.step());
  assert.equal([...seen].at(-1), '3 2');
});

test('the epoch record lacks a current epoch that is only derived from copied data', async () => {
  const { disk, epochs } = await start({ source: 'files' });
  epochs.accept(2, NO_EPOCH_IDS, () => {});
  await disk.run(epochs.settled().then(() => epochs.close()));
  assert.deepEqual(await readValue('/data/version-2', 'epochs', disk), { accepted: 2, current: 0 });
});
