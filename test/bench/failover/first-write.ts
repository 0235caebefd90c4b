import { WireSession } from '../../support/wire-client.ts';
import { dataOf, RequestEncoder } from '../at-size/tree.ts';

export type Attempts = {
  /** Between two attempts: what the time to the first write is rounded up to. */
  readonly intervalMs: number;
  /** For the handshake. An attempt that hangs must not be the last one. */
  readonly timeoutMs: number;
};

const TIMEOUT_MS = 120_000;

/**
 * Resolves with the time, on the clock of `performance`, at which a server first acknowledged a
 * write of a new client.
 *
 * Attempts begin at fixed intervals, at each server in turn, and don't wait for each other: neither
 * a server that closes at once nor one that lets clients wait changes how soon the next attempt is
 * made.
 */
export function firstWrite(
  ports: readonly number[],
  path: string,
  { intervalMs, timeoutMs }: Attempts = { intervalMs: 10, timeoutMs: 1000 },
): Promise<number> {
  return new Promise((resolve, reject) => {
    let attempts = 0;
    const deadlineMs = performance.now() + TIMEOUT_MS;
    const timer = setInterval(() => {
      if (performance.now() > deadlineMs) {
        clearInterval(timer);
        reject(new Error(`no write was acknowledged within ${TIMEOUT_MS} ms`));
        return;
      }
      const port = ports[attempts++ % ports.length]!;
      void write(port, path, timeoutMs).then((isWritten) => {
        if (!isWritten) return;
        clearInterval(timer);
        resolve(performance.now());
      });
    }, intervalMs);
  });
}

async function write(port: number, path: string, timeoutMs: number): Promise<boolean> {
  let connection: WireSession | null = null;
  try {
    connection = await WireSession.open({ port }, {}, timeoutMs);
    const frame = new RequestEncoder().setData(1, path, dataOf(0, 0));
    return (await connection.request(frame)) === 0;
  } catch {
    // It does not serve, or not any more.
    return false;
  } finally {
    connection?.disconnect();
  }
}
