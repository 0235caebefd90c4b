import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type FileHistory,
  type FileHistoryOptions,
  openFileHistory,
} from '../../../../history/files/file-history.ts';
import { HistoryError } from '../../../../history/files/history-error.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { bytesOfTxn } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { seedCount } from '../../../support/seed-count.ts';
import * as make from '../../storage/tree-txns.ts';
import { DIR, logFileOf } from '../../storage/txn-log-fixtures.ts';
import { collect } from './history-model.ts';

const START = 1_800_000_000;

/** Opens a log whose transactions 1, 2, … have these timestamps. */
function open(
  seconds: readonly number[],
  options: Partial<FileHistoryOptions> = {},
): Promise<FileHistory> {
  const txns = seconds.map((second, index) => {
    const txn = make.txn(index + 1, make.create(`/n${index}`));
    return bytesOfTxn({ ...txn, header: { ...txn.header, time: int64FromNumber(second * 1000) } });
  });
  const disk = new SimDisk({ random: new Random(1) }, [DIR]);
  disk.putFile(`${DIR}/log.1`, logFileOf(txns));
  return openFileHistory(
    { directories: { logDir: DIR, snapDir: DIR }, ...options },
    { disk, gzip: SIM_GZIP },
  );
}

async function placesOf(storedHistory: FileHistory, second: number): Promise<number[]> {
  return (await storedHistory.searchTime(second * 1000)).map(({ before }) => before?.zxid.lo ?? 0);
}

for (const [title, seconds, asked, expected] of [
  ['ordered timestamps', [10, 20, 20, 30], 20, [3]],
  ['an earlier one that is ahead', [10, 9000, 20, 30], 25, [1, 3]],
  ['a later one that is ahead', [10, 20, 9000, 30], 15, [1]],
  ['a neighbour that is ahead', [10, 9000, 30], 20, [1, 2]],
  ['a neighbour that is behind', [10, 0, 30], 20, [1, 2]],
  ['a first one that is ahead', [9000, 10, 30], 20, [0, 2]],
  ['a last one that is ahead of the present', [10, 9000], 20, [1, 2]],
  ['a last one that is behind', [10, 30, 0], 20, [1, 3]],
  ['a small skew beside it', [10, 9, 31, 30], 20, [2]],
  ['a small skew across it', [10, 21, 20, 30], 20, [1, 3]],
] as const) {
  test(`the places of a time with ${title}`, async () => {
    assert.deepEqual(await placesOf(await open(seconds, { nowMs: 100_000 }), asked), expected);
  });
}

test('of many choices, the refusal lists the nearest', async () => {
  const spikes = Array.from({ length: 20 }, (_, i) => [10 + i, 9000]).flat();
  const storedHistory = await open([...spikes, 50, 60, 0, 70]);
  await assert.rejects(
    storedHistory.resolve({ kind: 'time', wallMs: 55_000 }),
    /clock.* 0x29 .* or 16 more;/,
  );
});

/** Judges each place on its own. */
function modelPlaces(seconds: readonly number[], asked: number): number[] {
  const leading = (all: number[], isLater: boolean): number[] =>
    all.filter((_, i) => all.slice(0, i + 1).every((it) => it > asked === isLater));
  return [...seconds.keys(), seconds.length].filter((place) => {
    const [left, right] = [seconds.slice(0, place).reverse(), seconds.slice(place)];
    const [before, later] = [left[0] ?? -Infinity, right[0] ?? Infinity];
    if (before <= asked && later > asked) return true;
    const [back, on] = [leading(left, before > asked), leading(right, before > asked)];
    if (back.length === 0 || on.length === 0) return false;
    return before > asked
      ? later < Math.min(...back) && later === Math.min(...on) && back.at(-1)! - later > 2
      : before > Math.max(...on) && before === Math.max(...back) && before - on.at(-1)! > 2;
  });
}

test('with any clock steps, the search agrees with a model, and a listing loses nothing', async () => {
  const counts = { unique: 0, ambiguous: 0 };
  for (let seed = 1; seed <= seedCount(40, 400); seed++) {
    const random = new Random(seed);
    let offset = 0;
    const seconds = Array.from({ length: 24 }, (_, i) => {
      if (random.chance(offset === 0 ? 10 : 40))
        offset = random.pick([0, 0, 0, 1, -3, 9, -9, 7200, 1e9, -START]);
      return START + 2 * i + offset;
    });
    const storedHistory = await open(seconds, {
      limits: { blockBytes: random.pick([1, 300, 1 << 20]) },
    });
    for (const asked of seconds.map((it) => it + random.pick([-1, 0, 1]))) {
      const [expected, label] = [modelPlaces(seconds, asked), `seed ${seed}, second ${asked}`];
      assert.deepEqual(await placesOf(storedHistory, asked), expected, label);
      const moment = { kind: 'time', wallMs: asked * 1000 } as const;
      const result = await storedHistory.resolve(moment).catch((it: unknown) => it);
      const isRefused = result instanceof HistoryError && result.problem.code === 'AMBIGUOUS_TIME';
      assert.equal(isRefused, expected.length > 1, label);
      counts[isRefused ? 'ambiguous' : 'unique']++;
      const countOf = async (range: object): Promise<number> =>
        (await collect(storedHistory.changes({ path: '/', isRecursive: true, ...range }))).length;
      assert.equal(await countOf({ since: moment }), seconds.length - expected[0]!, label);
      assert.equal(await countOf({ until: moment }), expected.at(-1), label);
    }
  }
  assert(counts.unique > 100 && counts.ambiguous > 100, JSON.stringify(counts));
});

test('after a period with a wrong clock, the true state is never outside the choices', async () => {
  const real = [0, 10, 20, 30, 40, 50].map((it) => START + it);
  for (const offset of [7200, -7200, 1e9, -START]) {
    for (let from = 1; from < real.length; from++) {
      for (let to = from; to < real.length; to++) {
        const seconds = real.map((it, i) => (i >= from && i <= to ? it + offset : it));
        const storedHistory = await open(seconds, { nowMs: (START + 60) * 1000 });
        for (const [index, second] of real.entries()) {
          const places = await placesOf(storedHistory, second + 5);
          assert(
            places[0]! <= index + 1 && index + 1 <= places.at(-1)!,
            `${seconds} at ${second + 5}`,
          );
        }
      }
    }
  }
});
