import type { TestContext } from 'node:test';
import { SystemMachine } from '../../../../../server/io/system-machine.ts';
import type { SocketThreadParts } from '../../../../../server/io/threads/socket-threads.ts';
import { SocketThreads } from '../../../../../server/io/threads/socket-threads.ts';
import { ThreadReaders } from '../../../../../server/io/threads/thread-readers.ts';
import { createGarbagePolicy } from '../../../../../storage/io/garbage-collector.ts';

export const HOST = '127.0.0.1';
export const PLAIN = { backlog: null, keepAlive: false, tls: null } as const;
/** Whether this version of Node.js can have several socket threads. */
export const CAN_SHARE_PORT: boolean = new SystemMachine().resources().canSharePort;

/**
 * Starts socket threads that listen on a free port of `HOST` until the test ends. By default they
 * share no tree and reject all clients. With Node.js 20, there is only one thread.
 */
export async function startThreads(
  t: TestContext,
  count: number,
  parts: Partial<SocketThreadParts> = {},
): Promise<{ readonly threads: SocketThreads; readonly port: number; close(): void }> {
  const threads = await SocketThreads.start(CAN_SHARE_PORT ? count : 1, {
    log: { debug() {}, info() {}, warn() {}, error() {} },
    readers: new ThreadReaders(),
    garbage: createGarbagePolicy(),
    maxRequestBytes: 0xf_ffff,
    accept: (transport) => void transport.destroy(),
    onHttp: null,
    onHandshakeFailed() {},
    onHandshakeExceeded() {},
    ...parts,
  });
  t.after(() => threads.end());
  return { threads, ...(await threads.createAcceptor(PLAIN).open(HOST, 0)) };
}
