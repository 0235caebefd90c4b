import assert from 'node:assert/strict';

/** Prepares an input of a size, and returns the function that processes it. */
export type Workload = (size: number) => (() => unknown) | Promise<() => unknown>;

/** Ratio to ten small inputs that counts as proportional. Quadratic work has the ratio 10. */
const MAX_RATIO = 4;
/** Processor time that cannot be told from noise, in µs. */
const NOISE_MICROS = 20_000;
/** Compilation and garbage collection add time to some rounds. Quadratic work fails in all. */
const ROUNDS = 4;

/**
 * Asserts that an input of `size` needs about as much work as ten inputs of a tenth of that size.
 * It compares processor times, so neither the speed nor the load of the machine matters.
 */
export async function assertLinear(size: number, workload: Workload): Promise<void> {
  const rounds: string[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const small = await microsOf(workload, Math.floor(size / 10));
    const large = await microsOf(workload, size);
    if (large <= MAX_RATIO * 10 * small + NOISE_MICROS) return;
    rounds.push(`${small} µs and ${large} µs`);
  }
  assert.fail(`a tenth of the input and all of it took ${rounds.join(', ')}`);
}

async function microsOf(workload: Workload, size: number): Promise<number> {
  const run = await workload(size);
  const before = process.cpuUsage();
  await run();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}
