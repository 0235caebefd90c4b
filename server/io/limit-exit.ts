import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';

const SHELL = '/bin/sh';
/**
 * Kills its parent after `$1` seconds. The end of the parent closes its input, and then it ends its
 * own process group instead.
 */
const KILLER = '{ sleep "$1" && kill -9 $PPID; } & read _; kill 0';

/**
 * Makes every exit of this process end in time. `process.exit` waits for all worker threads and for
 * libuv's pool. It interrupts JavaScript, but not a thread that a disk or a debugger holds, and no
 * timer runs any more. So another process kills this one if that takes too long.
 *
 * @param limitSeconds asked when the exit begins
 */
export function limitExit(limitSeconds: () => number): void {
  if (!existsSync(SHELL)) return;
  process.prependOnceListener('exit', (code) => {
    // No signal from inside a container kills its first process.
    if (process.pid === 1 || !startKiller(limitSeconds())) exitWithoutWaiting(code);
  });
}

/** Returns false if the system has no memory, process or file descriptor for it. */
function startKiller(seconds: number): boolean {
  try {
    const killer = spawn(SHELL, ['-c', KILLER, 'okapi-exit', String(seconds)], {
      detached: true,
      env: { PATH: `/usr/bin:/bin:${process.env['PATH'] ?? ''}` },
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    return killer.pid !== undefined;
  } catch {
    return false;
  }
}

/**
 * Replaces the program by one that only exits; the system then ends all threads. Returns if Node.js
 * cannot do that (before 22.15).
 */
function exitWithoutWaiting(code: number): void {
  const { execve } = process as { execve?: (file: string, args: string[]) => never };
  if (execve === undefined) return;
  // The other listeners write the last lines of the logs.
  process.emit('exit', code);
  try {
    execve(SHELL, [SHELL, '-c', `exit ${code}`]);
  } catch {
    // Standard input or output is closed. The exit continues, without a limit.
  }
}
