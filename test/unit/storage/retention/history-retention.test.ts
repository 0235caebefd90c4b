import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { listFileSizes } from '../../../../storage/retention/file-listing.ts';
import { historyReachMs } from '../../../../storage/retention/history-retention.ts';
import { Purger } from '../../../../storage/retention/purge.ts';
import type { HistoryRule, RetentionRule } from '../../../../storage/retention/retention.ts';
import { SNAPSHOT_MARK } from '../../../../storage/snapshot/snapshot-format.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { Random } from '../../../support/random.ts';
import { ManualClock, NotedLog } from '../txn-log-fixtures.ts';

const DIR = '/data/version-2';
const DIRECTORIES = { snapDir: DIR, logDir: DIR };
const HOUR_MS = 3_600_000;
const NOW_MS = 1000 * HOUR_MS;
const DISK_BYTES = 100_000;

/** Snapshots of 100 bytes at 0, 10, ... each followed by a log of 900 bytes of the given age. */
function scene(agesInHours: readonly number[]) {
  const disk = new SimDisk({ random: new Random(1), totalBytes: DISK_BYTES }, ['', '/data', DIR]);
  for (const [index, hours] of agesInHours.entries()) {
    const log = Buffer.alloc(900);
    log.writeBigInt64BE(BigInt(NOW_MS - hours * HOUR_MS), 48);
    disk.putFile(`${DIR}/log.${index.toString(16)}1`, log);
    disk.putFile(
      `${DIR}/snapshot.${index.toString(16)}0`,
      Buffer.concat([Buffer.alloc(95), SNAPSHOT_MARK]),
    );
  }
  const clock = Object.assign(new ManualClock(), { wallMs: () => NOW_MS });
  const purger = new Purger(DIRECTORIES, { disk, clock, log: new NotedLog() });
  /** Purges, and returns the index of the oldest snapshot that is left. */
  const purge = async (rule: RetentionRule): Promise<number> => {
    await disk.run(purger.purge(rule, null));
    const { snapshots, logs } = await listFileSizes(DIRECTORIES, disk);
    const oldest = snapshots[0]!.zxid.lo / 16;
    equal(
      logs[0]!.name,
      `log.${Math.max(oldest - 1, 0).toString(16)}1`,
      'the logs begin with the snapshot',
    );
    return oldest;
  };
  return { disk, purger, purge };
}

function ruleWith(history: Partial<HistoryRule> = {}, retainBytes: number | null = null) {
  const defaults = { retainMs: 24 * HOUR_MS, maxBytes: null, lowWaterBytes: 1000 };
  return { snapRetainCount: 1, retainBytes, history: { ...defaults, ...history } };
}

test('a purge keeps the snapshot and the logs that reach back over the period', async () => {
  for (const [ages, oldest, why] of [
    [[50, 40, 30, 20, 10], 2, 'the log of 30 hours ago has the beginning of the period'],
    [[5, 4, 3], 0, 'all are young'],
    [[500, 400, 170], 2, 'a quiet server has one log for a week'],
    [[50, 40, 2, 30, 1], 1, 'the clock has stepped back'],
    [[50, 40, -100, 1], 1, 'a time is in the future'],
  ] as const) {
    const { disk, purge } = scene(ages);
    equal(await purge(ruleWith()), oldest, why);
    const reachMs = await historyReachMs(await listFileSizes(DIRECTORIES, disk), disk);
    equal(reachMs, NOW_MS - ages[oldest]! * HOUR_MS, why);
  }
});

test('the history fits its limit, a tenth of the disk, and the limit of all files', async () => {
  const ages = new Array<number>(20).fill(1);
  equal(await scene(ages).purge(ruleWith({ maxBytes: 3500 })), 16);
  equal(await scene(ages).purge(ruleWith()), 9);
  equal(await scene(ages).purge(ruleWith({}, 4000)), 17);
  equal(await scene(ages).purge(ruleWith({ maxBytes: 1 })), 19);
  equal(await scene(ages).purge({ ...ruleWith({ maxBytes: 1 }), snapRetainCount: 5 }), 15);
});

test('the history yields to a disk that fills up, as far as necessary', async () => {
  const { disk, purger, purge } = scene([6, 5, 4, 3, 2, 1]);
  const rule = ruleWith();
  deepEqual([await purge(rule), await purger.mustYield(rule)], [0, false]);
  // The reserve is the low-water mark, a fifth of the disk and two snapshots: 21,200 bytes.
  disk.putFile('/data/other', Buffer.alloc(disk.freeBytes - 19_500));
  equal(await purger.mustYield(rule), true);
  deepEqual([await purge(rule), await purger.mustYield(rule)], [3, false]);
  disk.putFile('/data/more', Buffer.alloc(disk.freeBytes - 2000));
  deepEqual([await purge(rule), purger.hasHistoryFiles], [5, false]);
});

test('a log that cannot be read stops no purge', async () => {
  const { disk, purge } = scene([50, 40, 30, 20, 10]);
  disk.spoil(`${DIR}/log.01`, 48);
  equal(await purge(ruleWith()), 2);
});
