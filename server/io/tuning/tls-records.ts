import type { TLSSocket } from 'node:tls';

/**
 * Gives each write to a socket TLS records of its own. Node.js combines the writes that wait for an
 * earlier one, unless the socket has no `_writev`. That is documented for all streams, so it
 * applies to untested versions of Node.js too.
 *
 * This is for kazoo, which waits for the socket to become readable before each frame, and so misses
 * the frames that it has decrypted with an earlier one. With kazoo 2.11, 20 concurrent reads take
 * 0.03 s instead of 3.1 s. tcp-transport.test.ts fails if Node.js combines the writes again.
 */
export function separateTlsRecords(socket: TLSSocket): void {
  Object.assign(socket, { _writev: null });
}
