import { appendFileSync } from 'node:fs';

/** The variable by which `bench all` names the file that receives the samples of a benchmark. */
export const SAMPLES_VARIABLE = 'OKAPI_BENCH_SAMPLES';

/** Whether `bench all` has started this benchmark. */
export function isRecording(): boolean {
  return process.env[SAMPLES_VARIABLE] !== undefined;
}

/**
 * Hands one measurement to `bench all`, as a line of JSON. Does nothing in a benchmark that was
 * started by itself. Each round adds one value to the same `name`.
 */
export function record(name: readonly (string | number)[], value: number): void {
  const file = process.env[SAMPLES_VARIABLE];
  if (file !== undefined) appendFileSync(file, `${JSON.stringify([name.join('/'), value])}\n`);
}
