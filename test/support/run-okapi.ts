/** The command `okapi` as a process. `in-process-cli.ts` runs it in the process of the test. */
import assert from 'node:assert/strict';
import { OKAPI_MAIN } from './okapi-server.ts';
import { type Program, type ProgramResult, runProgram } from './program.ts';

export type RunOptions = Partial<Omit<Program, 'command' | 'args'>>;

/** Only turns a hang into a message. A rolling restart takes longest. */
const TIMEOUT_MS = 120_000;

/** Runs `okapi` without a terminal, until it exits. */
export function runOkapi(
  args: readonly string[],
  options: RunOptions = {},
): Promise<ProgramResult> {
  const program = { command: process.execPath, args: [OKAPI_MAIN, ...args] };
  return runProgram({ timeoutMs: TIMEOUT_MS, ...options, ...program });
}

/** Runs `okapi`, requires the exit code 0, and resolves with its standard output. */
export async function okapiOutput(args: readonly string[], options?: RunOptions): Promise<string> {
  const { exitCode, stdout, stderr } = await runOkapi(args, options);
  assert.equal(exitCode, 0, `okapi ${args.join(' ')}: ${stdout}${stderr}`);
  return stdout;
}
