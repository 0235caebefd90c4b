import { readFileSync, rmSync, writeFileSync } from 'node:fs';

export const DEFAULT_PID_FILE = '/run/keepalived.pid';

/**
 * Writes the id of this process into keepalived's pid file, by which scripts find and signal the
 * agent, unless the file belongs to a running keepalived or to another agent. Returns why it is not
 * written, or null.
 */
export function takePidFile(file: string): string | null {
  try {
    const text = readIfPresent(file);
    if (text === `${process.pid}\n`) return null;
    if (text !== null) {
      const owner = findOwner(text);
      if (owner !== null) {
        return `${file} is not written: it belongs to ${owner}; reload after that has ended`;
      }
      rmSync(file, { force: true });
    }
    // Fails if keepalived was faster, and follows no link.
    writeFileSync(file, `${process.pid}\n`, { flag: 'wx', mode: 0o644 });
    return null;
  } catch (error) {
    return `${file} is not written: ${(error as Error).message}; if scripts need a pid file, name another one with --pid`;
  }
}

/** Removes the file if it names this process. */
export function releasePidFile(file: string): void {
  try {
    if (readIfPresent(file) === `${process.pid}\n`) rmSync(file);
  } catch {
    // The next start recognizes a stale file.
  }
}

/**
 * Gives this process the name that `killall keepalived` and `pkill keepalived` look for. Its
 * command line stays as it is. Returns why that fails, or null.
 */
export function takeKeepalivedName(): string | null {
  try {
    writeFileSync('/proc/self/comm', 'keepalived');
    return null;
  } catch (error) {
    return `cannot take the process name keepalived: ${(error as Error).message}; let scripts use the pid file`;
  }
}

/** Returns who may use a pid file with this text; null if the file is stale. */
function findOwner(text: string): string | null {
  const pid = text.trim();
  // keepalived creates the file before it writes the number.
  if (!/^[1-9]\d*$/.test(pid)) return 'an unknown process';
  try {
    process.kill(Number(pid), 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return null;
  }
  // The id can have passed to another program. /proc can hide the processes of other users.
  const command = readIfPresent(`/proc/${pid}/cmdline`);
  return command === null || /keepalived|[\0 ]vip\b/.test(command) ? `process ${pid}` : null;
}

function readIfPresent(file: string): string | null {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}
