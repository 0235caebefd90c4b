import type { ServerProcess } from '../../io/server-process.ts';
import type { TimeWindow } from '../measurement.ts';
import { SkippedCaseError } from '../skipped-case-error.ts';
import { type LoadAddress, LoadConnection, SessionRefusedError } from './load-connection.ts';

/** What all kinds of load need. */
export type LoadContext = {
  readonly address: LoadAddress;
  /** Process of the server; null if its CPU time is not measured. */
  readonly process: ServerProcess | null;
  /** Operations per second; null if each reply causes the next request. */
  readonly rate: number | null;
  /** Returns the measured time of a load that begins now. */
  windowAt(nowMs: number): TimeWindow;
  /** Ends the load early. */
  readonly signal: AbortSignal;
};

/** Time for the last replies, after the end of a measurement. */
export const DRAIN_MS = 5000;
/** Limit of connections that are opened at once; Apache's server queues 50. */
const OPENED_AT_A_TIME = 32;

/**
 * Opens sessions, calls `run`, and closes them. The server receives pings meanwhile, because not
 * every load uses every session in time.
 *
 * @throws SkippedCaseError if the server accepts fewer connections
 */
export async function withConnections<T>(
  { address, signal }: Pick<LoadContext, 'address' | 'signal'>,
  { count, bufferBytes }: { readonly count: number; readonly bufferBytes: number },
  run: (connections: readonly LoadConnection[]) => Promise<T>,
): Promise<T> {
  const connections: LoadConnection[] = [];
  let pinging: NodeJS.Timeout | undefined;
  try {
    while (connections.length < count) {
      signal.throwIfAborted();
      const missingCount = Math.min(OPENED_AT_A_TIME, count - connections.length);
      const opening = Array.from({ length: missingCount }, () =>
        LoadConnection.open(address, bufferBytes),
      );
      const results = await Promise.allSettled(opening);
      for (const result of results) {
        if (result.status === 'fulfilled') connections.push(result.value);
      }
      const failed = results.find((result) => result.status === 'rejected');
      if (failed === undefined) continue;
      if (!(failed.reason instanceof SessionRefusedError)) throw failed.reason;
      throw new SkippedCaseError(
        `accepts fewer than the ${count} connections of this case; ` +
          `set maxClientCnxns=${count + 10} in its zoo.cfg, or 0 for no limit`,
      );
    }
    const timeoutMs = Math.min(...connections.map((connection) => connection.timeoutMs));
    pinging = setInterval(() => {
      for (const connection of connections) connection.ping();
    }, timeoutMs / 3);
    return await run(connections);
  } finally {
    clearInterval(pinging);
    await Promise.all(connections.map((connection) => connection.close()));
  }
}
