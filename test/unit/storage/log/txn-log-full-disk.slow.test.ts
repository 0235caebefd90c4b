import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { INT64_ZERO } from '../../../../protocol/int64.ts';
import { findDataFiles } from '../../../../storage/files/data-directories.ts';
import { LogReplay } from '../../../../storage/log/log-replay.ts';
import type { TxnLog, TxnLogOptions } from '../../../../storage/log/txn-log.ts';
import { SILENT_PROGRESS } from '../../../../storage/ports.ts';
import { diskError, SimDisk } from '../../../sim/disk.ts';
import { Random } from '../../../support/random.ts';
import {
  assertHolds,
  DIR,
  logFileOf,
  type ManualClock,
  type NotedEvents,
  NotedLog,
  openLog,
  txnOf,
  txnRange,
  zxid,
} from '../txn-log-fixtures.ts';

const TOTAL_BYTES = 1 << 20;
const RETRY_MS = 250;
const FOUR_BATCHES = 16;
/** Disables preallocation, because a batch would fit in the space that the log already has. */
const EXACT: Partial<TxnLogOptions> = { preAllocBytes: 0 };

type Opened = {
  readonly disk: SimDisk;
  readonly log: TxnLog;
  readonly events: NotedEvents;
  readonly clock: ManualClock;
};

async function open(options: Partial<TxnLogOptions> = {}, seed = 1): Promise<Opened> {
  const disk = new SimDisk({ random: new Random(seed), totalBytes: TOTAL_BYTES });
  await disk.run(disk.makeDirectory(DIR));
  return { disk, ...openLog(disk, options) };
}

function appendRange(log: TxnLog, from: number, to: number): void {
  for (let lo = from; lo <= to; lo++) log.append(zxid(lo), txnOf(zxid(lo)));
  log.flush();
}

/**
 * Completes all pending operations of the disk, including removals of leftover files, which are
 * promises.
 */
async function settle(disk: SimDisk): Promise<void> {
  do {
    while (disk.step()) {
      // until nothing is pending
    }
    await new Promise(setImmediate);
  } while (disk.pendingCount > 0);
}

async function pass({ disk, clock }: Opened, ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= RETRY_MS) {
    clock.advance(Math.min(left, RETRY_MS));
    await settle(disk);
  }
}

/**
 * Appends two batches, starts a new file, and appends two more, so that every kind of step occurs.
 */
async function appendFourBatches({ disk, log }: Opened): Promise<void> {
  for (let lo = 1; lo <= FOUR_BATCHES; lo += 4) {
    if (lo === 9) log.roll();
    appendRange(log, lo, lo + 3);
    await settle(disk);
  }
}

/** Returns the txns that a recovery finds, in order. */
async function recovered(disk: SimDisk): Promise<Buffer[]> {
  const { logs } = await findDataFiles({ logDir: DIR, snapDir: DIR }, disk);
  const found: Buffer[] = [];
  const replay = new LogReplay(
    { logs, afterZxid: INT64_ZERO, mayBeginWith: 'the first txn' },
    { disk, log: new NotedLog(), progress: SILENT_PROGRESS },
    (txn) => found.push(Buffer.from(txn)),
  );
  await replay.run();
  await disk.run(replay.cleanEnd({ isDamaged: false }));
  return found;
}

async function stepsOfFourBatches(): Promise<number> {
  const clean = await open();
  const before = clean.disk.steps;
  await appendFourBatches(clean);
  return clean.disk.steps - before;
}

for (const code of ['ENOSPC', 'EDQUOT'] as const) {
  test(`TxnLog retries any step that fails with ${code}, and loses nothing`, async () => {
    const stepCount = await stepsOfFourBatches();
    ok(stepCount >= 12, `${stepCount} steps`);
    for (let step = 0; step < stepCount; step++) {
      // With some of the seeds, a part of the failed create remains.
      for (let seed = 1; seed <= 4; seed++) {
        const opened = await open({}, seed);
        const { disk, log, events } = opened;
        disk.failAt(disk.steps + step, diskError(code, `step ${step}`));
        await appendFourBatches(opened);
        const at = `step ${step}, seed ${seed}: ${events.notes}`;
        // The close of a file is the exception: its error concerns writes that were reported as
        // done.
        if (events.notes.includes(`failed ${code}`)) {
          equal(events.notes.at(-1), `failed ${code}`, at);
          ok(!events.notes.includes(`held ${code}`), at);
          continue;
        }
        ok(events.notes.includes(`held ${code}`), at);
        await pass(opened, RETRY_MS);
        equal(events.notes.filter((note) => note === 'resumed 250').length, 1, at);
        equal(events.durable.lo, FOUR_BATCHES, at);
        await disk.run(log.close());
        deepEqual(await recovered(disk), txnRange(1, FOUR_BATCHES), at);
      }
    }
  });
}

test('TxnLog fails on ENOSPC only when it closes a file', async () => {
  const stepCount = await stepsOfFourBatches();
  let failed = 0;
  for (let step = 0; step < stepCount; step++) {
    const opened = await open();
    opened.disk.failAt(opened.disk.steps + step, diskError('ENOSPC', `step ${step}`));
    await appendFourBatches(opened);
    if (opened.events.notes.includes('failed ENOSPC')) failed++;
  }
  equal(failed, 1);
});

test('TxnLog acknowledges nothing while the disk is full, and then everything in order', async () => {
  const stepCount = await stepsOfFourBatches();
  for (let step = 0; step < stepCount; step++) {
    const opened = await open(EXACT);
    const { disk, log, events } = opened;
    const end = disk.steps + step;
    for (let lo = 1; lo <= FOUR_BATCHES; lo++) {
      appendRange(log, lo, lo);
      if (lo === FOUR_BATCHES / 2) log.roll();
      while (disk.steps < end && disk.step()) {
        // up to the moment
      }
      if (disk.steps === end) break;
    }
    disk.alienBytes = TOTAL_BYTES;
    await settle(disk);
    const durable = events.durable.lo;
    appendRange(log, 100, 120);
    await settle(disk);
    await pass(opened, 10 * 60_000);
    equal(events.durable.lo, durable, `step ${step}`);
    deepEqual(
      events.notes.filter((note) => note.startsWith('held')),
      ['held ENOSPC'],
      `step ${step}: it is said once`,
    );
    ok(log.pausedMs >= 10 * 60_000);
    disk.alienBytes = 0;
    await pass(opened, RETRY_MS);
    equal(events.durable.lo, 120, `step ${step}`);
    equal(log.pausedMs, 0);
    equal(log.queuedBytes, 0);
    deepEqual(
      events.notes.filter((note) => /failed|slow/.test(note)),
      [],
    );
  }
});

test('the log has every acknowledged txn and a prefix after a crash or a kill on a full disk', async () => {
  const stepCount = await stepsOfFourBatches();
  for (let step = 0; step < stepCount; step++) {
    for (let seed = 1; seed <= 12; seed++) {
      const opened = await open(seed % 2 === 0 ? EXACT : {}, seed);
      const { disk, log, events } = opened;
      const end = disk.steps + step;
      for (let lo = 1; lo <= FOUR_BATCHES; lo += 2) {
        appendRange(log, lo, lo + 1);
        if (lo === 7) log.roll();
        while (disk.steps < end && disk.step()) {
          // up to the moment
        }
      }
      // A little space is free, so that a part of a batch is written.
      disk.alienBytes = TOTAL_BYTES - disk.freeBytes - 40 * (seed % 4);
      await settle(disk);
      for (let tries = seed % 3; tries > 0; tries--) await pass(opened, RETRY_MS);
      const after = seed % 4 < 2 ? disk.crash() : disk.kill();
      after.alienBytes = 0;
      const found = await recovered(after);
      const at = `step ${step}, seed ${seed}`;
      ok(found.length >= events.durable.lo, at);
      deepEqual(found, txnRange(1, found.length), at);
    }
  }
});

test('TxnLog does not preallocate when only the entries fit on the disk', async () => {
  const opened = await open();
  const { disk, log, events } = opened;
  const bytes = logFileOf(txnRange(1, 4));
  disk.alienBytes = TOTAL_BYTES - bytes.length;
  appendRange(log, 1, 4);
  await settle(disk);
  deepEqual(events.notes, ['roll log.1', 'held ENOSPC']);
  await pass(opened, RETRY_MS);
  equal(events.durable.lo, 4);
  equal(disk.freeBytes, 0);
  await assertHolds(disk, `${DIR}/log.1`, txnRange(1, 4));
});

test('TxnLog fails when another error occurs while the disk is full', async () => {
  const opened = await open();
  const { disk, log, events } = opened;
  disk.alienBytes = TOTAL_BYTES;
  appendRange(log, 1, 4);
  await settle(disk);
  disk.failAt(disk.steps, diskError('EIO', 'create'));
  await pass(opened, RETRY_MS);
  deepEqual(events.notes, ['roll log.1', 'held ENOSPC', 'failed EIO']);
  equal(disk.pendingCount, 0);
});

test('TxnLog does not change a file with content that appears while the disk is full', async () => {
  const opened = await open();
  const { disk, log, events } = opened;
  disk.alienBytes = TOTAL_BYTES;
  appendRange(log, 1, 4);
  await settle(disk);
  disk.putFile(`${DIR}/log.1`, logFileOf(txnRange(1, 3)));
  await pass(opened, RETRY_MS);
  deepEqual(events.notes, ['roll log.1', 'held ENOSPC', 'failed EEXIST']);
  await assertHolds(disk, `${DIR}/log.1`, txnRange(1, 3));
});

test('close fails after five seconds when the disk stays full, and keeps all acknowledged txns', async () => {
  const opened = await open(EXACT);
  const { disk, log, events } = opened;
  appendRange(log, 1, 4);
  await settle(disk);
  disk.alienBytes = disk.freeBytes + 30;
  appendRange(log, 5, 8);
  await settle(disk);
  appendRange(log, 9, 9);
  log.roll();
  appendRange(log, 10, 12);
  let isClosed = false;
  const closed = log.close().then(() => {
    isClosed = true;
  });
  await pass(opened, 5000 - RETRY_MS);
  ok(!isClosed, 'there may be room yet');
  await pass(opened, 2 * RETRY_MS);
  ok(isClosed);
  await closed;
  const [rolled, durable, ...rest] = events.notes;
  deepEqual([rolled, durable], ['roll log.1', 'durable 4']);
  deepEqual(rest, ['held ENOSPC', 'abandoned 8: 5 to c']);
  await assertHolds(disk, `${DIR}/log.1`, txnRange(1, 4));
  await disk.run(disk.lockDirectory(DIR));
});

test('close writes everything when disk space is free again within five seconds', async () => {
  const opened = await open();
  const { disk, log, events } = opened;
  disk.alienBytes = TOTAL_BYTES;
  appendRange(log, 1, 4);
  await settle(disk);
  const closed = log.close();
  await pass(opened, 2000);
  disk.alienBytes = 0;
  await pass(opened, RETRY_MS);
  await closed;
  deepEqual(events.notes, ['roll log.1', 'held ENOSPC', 'resumed 2250', 'durable 4']);
  await assertHolds(disk, `${DIR}/log.1`, txnRange(1, 4));
});

test('TxnLog also retries on a full disk when forceSync is disabled', async () => {
  const opened = await open({ forceSync: false });
  const { disk, log, events } = opened;
  disk.alienBytes = TOTAL_BYTES;
  appendRange(log, 1, 4);
  await pass(opened, 5 * RETRY_MS);
  deepEqual(events.notes, ['roll log.1', 'held ENOSPC']);
  disk.alienBytes = 0;
  await pass(opened, RETRY_MS);
  equal(events.durable.lo, 4);
});
