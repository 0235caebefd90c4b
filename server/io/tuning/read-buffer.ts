import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { MAY_USE_INTERNALS } from '../../../lib/io/node-internals.ts';

/** Called with the socket as `this`. Returns what `push` does: whether Node.js may read on. */
export type OnRead = (this: Socket, length: number, buffer: Buffer) => boolean;

type Handle = { readonly useUserBuffer?: (buffer: Buffer) => void };

/** The keys under which a socket stores the option `onread`; null if they are not known. */
const KEYS = MAY_USE_INTERNALS ? findKeys() : null;
const { pause, resume, read } = Duplex.prototype;

/**
 * Lets a socket read into `buffer`, which many sockets of one thread can share. Otherwise Node.js
 * allocates 64 KiB for each read, and V8 collects its whole heap after a few MB of them.
 *
 * This is the option `onread` of a socket, which Node.js does not offer for an accepted one. It
 * cannot be undone. A socket with TLS, or of a version of Node.js that stores the option in another
 * way, stays as it is; read-buffer.test.ts then fails.
 */
export function readInto(socket: Socket, buffer: Buffer, onRead: OnRead): void {
  const handle = (socket as { readonly _handle?: Handle | null })._handle;
  if (KEYS === null || socket instanceof TLSSocket || handle?.useUserBuffer === undefined) return;
  // With `onread`, these three methods start and stop reading however full the stream is. Those of
  // a stream keep its limit, and notice the end of a client that is paused.
  Object.assign(socket, { [KEYS.buffer]: buffer, [KEYS.callback]: onRead, pause, resume, read });
  handle.useUserBuffer(buffer);
}

function findKeys(): { readonly buffer: symbol; readonly callback: symbol } | null {
  const onread = { buffer: Buffer.alloc(1), callback: () => true };
  const example = new Socket({ onread } as object);
  const [buffer, callback] = [onread.buffer, onread.callback].map((value) =>
    Object.getOwnPropertySymbols(example).find((key) => Reflect.get(example, key) === value),
  );
  return buffer === undefined || callback === undefined ? null : { buffer, callback };
}
