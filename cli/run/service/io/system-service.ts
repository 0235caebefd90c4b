import { execFile, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { nullIfMissing } from '../../../../lib/error-code.ts';
import { CommandError, InvocationError } from '../../../command/exit.ts';
import type { ServiceMachine } from '../install-service.ts';

/** systemd of this machine. */
export const SYSTEM_SERVICES: ServiceMachine = {
  // The test of sd_booted.
  hasSystemd: existsSync('/run/systemd/system'),
  isRoot: process.getuid?.() === 0,
  unitPath: (name) => `/etc/systemd/system/${name}.service`,
  read: (path) => readFile(path, 'utf8').catch(nullIfMissing),
  write: (path, text) => writeFile(path, text),
  remove: (path) => rm(path, { force: true }),
  systemctl: (...args) => runProgram('systemctl', args),
};

/** Whether systemd starts a service at boot. */
export function startsAtBoot(name: string): Promise<boolean> {
  return promisify(execFile)('systemctl', ['is-enabled', name]).then(
    ({ stdout }) => stdout.trim() === 'enabled',
    () => false,
  );
}

/** User and group that run a program. */
type UserIds = { readonly uid: number; readonly gid: number };

/**
 * Runs a program whose output the user sees. Resolves with its exit code.
 *
 * @throws CommandError if it cannot be run
 */
export function runProgram(
  program: string,
  args: readonly string[],
  ids: UserIds | null = null,
): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: 'inherit', ...ids });
    child.on('error', (error) => {
      const who = ids === null ? '' : ` as user ${ids.uid}`;
      const remedy = 'install it where every user can run it';
      reject(new CommandError(`cannot run ${program}${who}: ${error.message}; ${remedy}`));
    });
    child.on('exit', (code) => resolve(code ?? 1));
  });
}

/** Returns the ids of a user. @throws InvocationError if there is no such user */
export async function idsOf(user: string): Promise<UserIds> {
  try {
    return { uid: Number(await runId('-u', user)), gid: Number(await runId('-g', user)) };
  } catch {
    throw new InvocationError(
      `there is no user ${user}; create it, as with useradd --system ${user}, or choose another --user`,
    );
  }
}

/** Runs `id`, and returns its output. */
export async function runId(...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)('id', args)).stdout.trim();
}
