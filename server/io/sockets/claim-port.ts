import { createServer } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { openServer } from '../../../lib/io/listening-sockets.ts';
import type { OwnLock } from '../../../lib/io/lock/lock-socket.ts';
import { holderText, takeLock } from '../../../lib/io/lock/process-lock.ts';
import type { OpenSocket } from '../../../lib/listening-set.ts';

/** Another server holds the lock of a port for milliseconds, unless it is suspended. */
const LOCK_RETRY_MS = 10;
const LOCK_WAIT_MS = 5000;
/** Number of ports that are tried if the system may choose, and another process is faster. */
const FREE_PORT_TRIES = 10;

/**
 * Calls `openShared`, which listens with SO_REUSEPORT, only if no other socket listens at the
 * address. Linux would otherwise divide the clients between two servers of the same user.
 *
 * A socket without that option tests the address. From the test until `openShared` has finished,
 * a lock excludes other servers that do the same. Their later tests fail.
 *
 * @param address null for all interfaces
 * @param port 0 for a port that no socket uses; the system can choose a shared one for `openShared`
 * @throws the system's error, such as EADDRINUSE
 */
export async function claimPort(
  address: string | null,
  port: number,
  openShared: (port: number) => Promise<OpenSocket>,
): Promise<OpenSocket> {
  if (port === 0) return claimFreePort(address, openShared);
  const lock = await lockPort(port);
  try {
    await probe(address, port);
    return await openShared(port);
  } finally {
    lock.release();
  }
}

async function claimFreePort(
  address: string | null,
  openShared: (port: number) => Promise<OpenSocket>,
): Promise<OpenSocket> {
  for (let tries = 1; ; tries++) {
    try {
      return await claimPort(address, await probe(address, 0), openShared);
    } catch (error) {
      if (!isInUse(error) || tries === FREE_PORT_TRIES) throw error;
    }
  }
}

/** Listens, and returns the port. Closes before the event loop can accept a connection. */
async function probe(address: string | null, port: number): Promise<number> {
  const host = address === null ? {} : { host: address };
  const socket = await openServer(createServer(), { port, ...host });
  socket.close();
  return socket.port;
}

/** Takes the lock of a port, which belongs to the network namespace as the port does. */
async function lockPort(port: number): Promise<OwnLock> {
  const deadlineMs = performance.now() + LOCK_WAIT_MS;
  for (;;) {
    const isLastTry = performance.now() >= deadlineMs;
    const lock = await takeLock(`okapi-client-port-${port}`, {
      subject: `port ${port}`,
      isOptional: true,
    });
    if (lock.kind === 'own') return lock;
    if (isLastTry) {
      const message = `cannot listen on port ${port}: ${holderText(lock)} is opening it; stop that process, or use another port`;
      throw Object.assign(new Error(message), { code: 'EADDRINUSE' });
    }
    await delay(LOCK_RETRY_MS);
  }
}

function isInUse(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
}
