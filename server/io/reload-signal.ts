import { closeSync, constants, openSync } from 'node:fs';
import { isatty } from 'node:tty';
import type { Log } from '../../lib/log.ts';

const LOOK_INTERVAL_MS = 500;
/** Time after the last sight of a terminal in which the kernel and the shell report its end. */
const HANG_UP_MS = 2000;

/**
 * Calls `reload` for each SIGHUP, except for those that report the end of the terminal: nobody has
 * asked for an edit in progress to be applied then.
 */
export function onReloadSignal(reload: () => void, log: Log): void {
  let seenMs = Number.NEGATIVE_INFINITY;
  if (hasTerminal()) {
    seenMs = performance.now();
    const looking = setInterval(() => {
      if (hasTerminal()) seenMs = performance.now();
      else clearInterval(looking);
    }, LOOK_INTERVAL_MS).unref();
  }
  process.on('SIGHUP', (signal) => {
    const isHangUp = performance.now() - seenMs < HANG_UP_MS && !hasTerminal();
    if (isHangUp) log.info({ signal }, 'the terminal was closed; the server continues');
    else reload();
  });
}

/** Whether a standard stream is a terminal that has not been closed. */
export function usesTerminal(): boolean {
  return [0, 1, 2].some((fd) => isatty(fd));
}

/** Under `nohup`, a process has a controlling terminal, but no stream to it. */
function hasTerminal(): boolean {
  if (usesTerminal()) return true;
  try {
    closeSync(openSync('/dev/tty', constants.O_RDONLY | constants.O_NONBLOCK));
    return true;
  } catch {
    return false;
  }
}
