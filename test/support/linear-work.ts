import assert from 'node:assert/strict';

/** Prepares an input of a size, and returns the function that processes it. */
export type Workload = (size: number) => (() => unknown) | Promise<() => unknown>;

/** The small input is this part of the large one. It is also the ratio of quadratic work. */
const PARTS = 30;
/** Ratio of the work for each unit of input that counts as linear. Caches favour small inputs. */
const MAX_RATIO = 5;
/** Processor time that cannot be told from noise, in µs. */
const NOISE_MICROS = 30_000;
/** Windows counts CPU time in ticks, so a measurement can be too low by this many µs. */
const TICK_MICROS = process.platform === 'win32' ? 15_625 : 0;
/** Compilation and garbage collection add time to some rounds, so the best one counts. */
const ROUNDS = 5;

/**
 * Asserts that an input of `size` needs about as much work as 30 inputs that have this size
 * together. It compares processor times, so neither the speed nor the load of the machine matters.
 */
export async function assertLinear(size: number, workload: Workload): Promise<void> {
  let small = Number.POSITIVE_INFINITY;
  for (let round = 0; round < ROUNDS; round++) {
    small = Math.min(small, await microsOf(workload, Math.floor(size / PARTS)));
  }
  const large: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    large.push(await microsOf(workload, size));
    if (Math.min(...large) <= MAX_RATIO * PARTS * (small + TICK_MICROS) + NOISE_MICROS) return;
  }
  assert.fail(`1/${PARTS} of the input took ${small} µs, all of it ${large.join(', ')} µs`);
}

async function microsOf(workload: Workload, size: number): Promise<number> {
  const run = await workload(size);
  const before = process.cpuUsage();
  await run();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}
