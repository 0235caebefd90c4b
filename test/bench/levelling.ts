import { median } from '../../cli/bench/figures.ts';
import { readThreadName, readThreadTimes } from '../../cli/bench/io/usage-meter.ts';

/** A period of a warm-up. */
export type Period = {
  readonly opsPerSecond: number;
  /** Share of the servers' CPU time that went to the JVM's compiler threads. */
  readonly compilerShare: number;
};

/** A standalone server or an ensemble, with its load. */
export type Loaded = {
  readonly name: string;
  readonly pids: readonly number[];
  /** Runs for so many seconds, and resolves with the operations per second. */
  load(seconds: number): Promise<number>;
};

const PERIOD_SECONDS = 3;
/** Periods whose median is compared, so that one checkpoint or collection decides nothing. */
const COMPARED_PERIODS = 3;
const MAX_GROWTH = 1.05;
/** A decline is no cold code, but a large one is a disturbance, or a server that degrades. */
const MIN_GROWTH = 0.8;
/** Noise can hide a slow rise of the throughput, but not the compiler's work that causes it. */
const MAX_COMPILER_SHARE = 0.02;
/** As the kernel shortens the names of HotSpot's threads. */
const COMPILER_THREAD = /^C[12] CompilerThre/;

/** Returns whether the throughput is steady, and the JVM has stopped compiling. */
export function hasLevelledOff(periods: readonly Period[]): boolean {
  if (periods.length < 2 * COMPARED_PERIODS) return false;
  const latest = periods.slice(-COMPARED_PERIODS);
  const before = periods.slice(-2 * COMPARED_PERIODS, -COMPARED_PERIODS);
  const rateOf = (some: readonly Period[]): number => median(some.map((it) => it.opsPerSecond));
  const growth = rateOf(latest) / rateOf(before);
  return (
    growth >= MIN_GROWTH &&
    growth <= MAX_GROWTH &&
    median(latest.map((it) => it.compilerShare)) <= MAX_COMPILER_SHARE
  );
}

/**
 * Loads servers in turn until all have levelled off at the same time, and prints the throughput of
 * each period. None is idle for long meanwhile, because V8 would discard compiled code.
 *
 * @param maxSeconds load of each server after which the warm-up fails; 0 for no warm-up
 */
export async function levelOff(
  servers: readonly Loaded[],
  maxSeconds: number,
  say: (line: string) => unknown = (line) => process.stdout.write(`${line}\n`),
): Promise<void> {
  if (maxSeconds === 0) return;
  const leastSeconds = 2 * COMPARED_PERIODS * PERIOD_SECONDS;
  if (!(maxSeconds >= leastSeconds)) {
    throw new Error(`--warm-up ${maxSeconds} is too short; write ${leastSeconds} or more, or 0`);
  }
  const runs = servers.map((server) => ({ server, periods: [] as Period[] }));
  const report = ({ server, periods }: (typeof runs)[number]): string => {
    const state = hasLevelledOff(periods) ? 'has levelled off' : 'has not levelled off';
    const rates = periods.map((it) => Math.round(it.opsPerSecond)).join(' ');
    return `${server.name} ${state} in ${periods.length * PERIOD_SECONDS} s (op/s: ${rates})`;
  };
  for (
    let seconds = 0;
    !runs.every((it) => hasLevelledOff(it.periods));
    seconds += PERIOD_SECONDS
  ) {
    if (seconds >= maxSeconds) {
      const remedy = 'stop other programs, or raise --warm-up';
      throw new Error(
        `the warm-up exceeds ${maxSeconds} s; ${remedy}\n${runs.map(report).join('\n')}`,
      );
    }
    for (const { server, periods } of runs) periods.push(await measurePeriod(server));
  }
  for (const run of runs) say(report(run));
}

async function measurePeriod({ pids, load }: Loaded): Promise<Period> {
  const before = new Map(threadsOf(pids).map(({ id, ms }) => [id, ms]));
  const opsPerSecond = await load(PERIOD_SECONDS);
  let [compilerMs, totalMs] = [0, 0];
  for (const { id, ms, isCompiler } of threadsOf(pids)) {
    const usedMs = ms - (before.get(id) ?? 0);
    totalMs += usedMs;
    if (isCompiler) compilerMs += usedMs;
  }
  return { opsPerSecond, compilerShare: totalMs === 0 ? 0 : compilerMs / totalMs };
}

type Thread = { readonly id: number; readonly ms: number; readonly isCompiler: boolean };

function threadsOf(pids: readonly number[]): readonly Thread[] {
  return pids.flatMap((pid) => {
    const times = readThreadTimes(`/proc/${pid}`);
    if (times.kind !== 'times') throw new Error(times.why);
    const threads = [...times.threadMs].map(([id, ms]) => ({
      id,
      ms,
      isCompiler: COMPILER_THREAD.test(readThreadName(`/proc/${pid}`, id)),
    }));
    if (readThreadName(`/proc/${pid}`, pid) === 'java' && !threads.some((it) => it.isCompiler)) {
      throw new Error('the compiler threads of this JVM are unknown; use one with HotSpot');
    }
    return threads;
  });
}
