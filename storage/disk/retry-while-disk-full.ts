import type { Log } from '../../lib/log.ts';
import type { LogClock, Progress } from '../ports.ts';
import { isTemporary, temporaryCause } from './disk-full.ts';

/** Pause between two attempts, in ms; the same as for the transaction log. */
const RETRY_MS = 250;

/**
 * Runs an operation that needs disk space, and retries it while the disk is full or too many files
 * are open. It must be possible to repeat the operation from its beginning.
 *
 * @param onPaused called once if the first attempt fails for this reason.
 * @throws every other error
 */
export async function retryWhileDiskFull<T>(
  operation: () => Promise<T>,
  clock: Pick<LogClock, 'setTimer'>,
  onPaused: (error: Error) => void,
): Promise<T> {
  for (let isHeld = false; ; isHeld = true) {
    try {
      return await operation();
    } catch (error) {
      if (!isTemporary(error as Error)) throw error;
      if (!isHeld) onPaused(error as Error);
      await new Promise<void>((resolve) => clock.setTimer(RETRY_MS, resolve));
    }
  }
}

export type StartWritePorts = {
  readonly clock: Pick<LogClock, 'setTimer'>;
  readonly log: Log;
  readonly progress?: Progress;
};

/**
 * `retryWhileDiskFull` for a file without which a start must not continue. The server reports that
 * it is loading meanwhile, and has no vote.
 */
export async function writeAtStart<T>(
  file: string,
  write: () => Promise<T>,
  { clock, log, progress }: StartWritePorts,
): Promise<T> {
  try {
    return await retryWhileDiskFull(write, clock, (error) => {
      progress?.begin('waiting for disk space', null);
      log.error({ file }, `the start waits until it can write this file: ${temporaryCause(error)}`);
    });
  } finally {
    progress?.end();
  }
}
