import path from 'node:path';
import type { ProcessCheck } from '../config/model.ts';
import type { ProcessFacts } from './observer.ts';

/** Length to which the kernel cuts the name of a process. */
const MAX_NAME_LENGTH = 15;

/** Returns whether a process is one of those that a `vrrp_track_process` counts. */
export function matchesProcess(
  check: Pick<ProcessCheck, 'process' | 'args' | 'match'>,
  { name, commandLine }: ProcessFacts,
): boolean {
  const [program = '', ...args] = commandLine;
  return matchesProgram(check.process, name, program) && matchesArgs(check, args);
}

function matchesProgram(wanted: string, name: string, program: string): boolean {
  // Two programs can have the same name in different folders. Programs such as nginx replace their
  // command line by a title, and then only the name is left.
  if (wanted.startsWith('/') && program.startsWith('/')) return program === wanted;
  const base = path.posix.basename(wanted);
  return name === base.slice(0, MAX_NAME_LENGTH) || path.posix.basename(program) === base;
}

function matchesArgs(
  { args: wanted, match }: Pick<ProcessCheck, 'args' | 'match'>,
  args: readonly string[],
): boolean {
  if (match === 'name') return true;
  if (match === 'exact' && args.length !== wanted.length) return false;
  return wanted.every((text, at) => {
    const isCut = match === 'partial' && at === wanted.length - 1;
    return isCut ? args[at]?.startsWith(text) === true : args[at] === text;
  });
}
