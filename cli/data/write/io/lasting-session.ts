import { setTimeout as pause } from 'node:timers/promises';
import { isFinal, type OkapiClient } from '../../../../client/okapi-client.ts';
import { isZkError } from '../../../../client/zk-error.ts';
import { parseDuration } from '../../../../lib/text/moment.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import type { Target } from '../../../command/context.ts';
import { hasFailed, InvocationError } from '../../../command/exit.ts';

const RETRY_MS = 500;
/** The longest delay of a timer. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** Returns `--timeout` in ms; null if it is absent. A number alone means seconds. */
export function timeoutOption(args: { readonly timeout: string | null }): number | null {
  const text = args.timeout;
  if (text === null) return null;
  const ms = parseDuration(/^[\d.]+$/.test(text) ? `${text}s` : text);
  if (ms !== null && ms <= MAX_TIMEOUT_MS) return ms;
  throw new InvocationError(`--timeout ${text}: expected a duration up to 24d, as in 30s or 5m`);
}

/** Returns whether a request has failed for lack of a connection or session. */
export function isConnectionError(error: unknown): boolean {
  // The request itself is the cause, and would close the next connection, too.
  if (isZkError(error) && error.cause instanceof RangeError) return false;
  return [ErrorCode.CONNECTIONLOSS, ErrorCode.SESSIONEXPIRED, ErrorCode.REQUESTTIMEOUT].some(
    (code) => isZkError(error, code),
  );
}

/**
 * Opens a session as soon as a server accepts one. Resolves with null if `signal` aborts first.
 *
 * @param onFailure receives the reason of each failed attempt
 */
export async function connectPatiently(
  target: Target,
  signal: AbortSignal,
  onFailure: (reason: string) => void = () => {},
): Promise<OkapiClient | null> {
  while (!signal.aborted) {
    try {
      const client = await target.connect();
      if (!isFinal(client.state)) return client;
    } catch (error) {
      if (!hasFailed(error, 'UNREACHABLE') && !isConnectionError(error)) throw error;
      onFailure((error as Error).message);
    }
    await pause(RETRY_MS, null, { signal }).catch(() => null);
  }
  return null;
}

/**
 * Runs `work` until it ends, `stop` aborts or the time is over, whatever `work` is waiting for. The
 * signal of `work` aborts in each case.
 */
export async function runUntil(
  { stop, timeoutMs }: { readonly stop: AbortSignal; readonly timeoutMs: number | null },
  work: (signal: AbortSignal) => Promise<void>,
): Promise<'done' | 'stopped' | 'timeout'> {
  const end = new AbortController();
  const { signal } = end;
  const ends: Promise<'done' | 'stopped' | 'timeout'>[] = [
    work(signal).then(() => 'done'),
    new Promise((resolve) => {
      if (stop.aborted) resolve('stopped');
      stop.addEventListener('abort', () => resolve('stopped'), { signal });
    }),
  ];
  if (timeoutMs !== null) ends.push(pause(timeoutMs, 'timeout', { signal }));
  try {
    return await Promise.race(ends);
  } finally {
    end.abort();
  }
}
