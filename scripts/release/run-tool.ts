import { spawnSync } from 'node:child_process';

/** A release cannot be made on this machine, or with these options. */
export class ReleaseError extends Error {}

/** Runs a program, and returns its output. @throws ReleaseError if it is missing or fails */
export function runTool(program: string, args: readonly string[], { cwd = '.' } = {}): string {
  // Bytecode is valid only for the options of V8 with which it was made. Some output is parsed.
  const env = { ...process.env, NODE_OPTIONS: undefined, LC_ALL: 'C' };
  const { error, status, stdout, stderr } = spawnSync(program, args, {
    cwd,
    env,
    encoding: 'utf8',
    maxBuffer: Infinity,
  });
  if (error !== undefined) {
    throw new ReleaseError(
      `cannot run ${program}: ${error.message}; see docs/internals/releasing.md`,
    );
  }
  if (status !== 0) throw new ReleaseError(`${program} ${args.join(' ')} failed:\n${stderr}`);
  return stdout;
}
