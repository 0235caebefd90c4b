import { shortened } from '../lib/client-text.ts';
import type { Log } from '../lib/log.ts';
import { LogRateLimiter } from '../lib/log-rate-limiter.ts';
import type { Clock } from './ports.ts';

const INTERVAL_MS = 1000;
/** Largest number of lines with the same message in an interval. */
const MAX_LINES = 100;

/** Length above which a text in a field is shortened. Clients can send a million characters. */
const MAX_FIELD_LENGTH = 4096;

/**
 * Passes at most 100 lines a second of each message, so that clients cannot fill the log. The next
 * line of the message has the number of those before it that were skipped. Long texts are
 * shortened.
 */
export function limitedLog(log: Log, clock: Clock): Log {
  const limit = new LogRateLimiter({ intervalMs: INTERVAL_MS, maxCount: MAX_LINES });
  const at =
    (level: keyof Log) =>
    (fields: object, message: string): void => {
      const skippedLines = limit.admit(message, clock.monotonicMs());
      if (skippedLines === null) return;
      const shown: Record<string, unknown> = {
        ...fields,
        ...(skippedLines > 0 && { skippedLines }),
      };
      for (const [name, value] of Object.entries(shown)) {
        if (typeof value === 'string') shown[name] = shortened(value, MAX_FIELD_LENGTH);
      }
      log[level](shown, message);
    };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}
