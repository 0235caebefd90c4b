import { Socket } from 'node:net';
import { MAY_USE_INTERNALS } from '../../../lib/io/node-internals.ts';
import { overwrite } from '../../../lib/reused-buffers.ts';
import { type OnRead, readInto } from './read-buffer.ts';

/** Receives the input of a socket before its stream does. */
export interface SocketHooks {
  /**
   * Called with received bytes, or with null at the end of the input. Returns whether Node.js may
   * continue to read; after false, {@link pushToStream} lets the stream resume.
   */
  onPush(chunk: Buffer | null): boolean;
  /** Like `onPush`, after {@link lendInput}. The bytes are overwritten after the call. */
  onLent(chunk: Buffer): boolean;
  /** Called when a read has failed, usually by a reset. The socket is open until `destroy` runs. */
  onReadError(destroy: () => void): void;
}

const HOOKS = Symbol('hooks');
type Hooked = Socket & { [HOOKS]: SocketHooks };

const { push, destroy } = Socket.prototype;

/**
 * Replaces two methods of a socket, which Node.js calls with the result of each read.
 *
 * - `push`, for speed: received bytes skip the stream and its `data` event. Together with writes
 *   without a callback (TcpTransport), get-64x1 and set-64x1 take 10 % less CPU time. The hook also
 *   lets input and its end wait for a later turn.
 * - `destroy`, for latency: Node.js closes each socket that was reset at once, so that 10,000
 *   resets delayed another client by 250 to 300 ms. Divided among turns, they delay it by 4 to
 *   52 ms (`npm run bench -- steps --only 'at once'`).
 *
 * Returns false on an untested version of Node.js, where the socket emits its usual events instead.
 * socket-hooks.test.ts fails if a tested one no longer calls these methods.
 */
export function hookSocket(socket: Socket, hooks: SocketHooks): boolean {
  if (!MAY_USE_INTERNALS) return false;
  (socket as Hooked)[HOOKS] = hooks;
  // All sockets share these functions, so that V8 finds the same one in each call.
  socket.push = hookedPush;
  socket.destroy = hookedDestroy;
  return true;
}

/** Passes further input of a hooked socket to `onLent`, in `buffer`; see {@link readInto}. */
export function lendInput(socket: Socket, buffer: Buffer): void {
  readInto(socket, buffer, hookedRead as OnRead);
}

/** Restores the methods that {@link hookSocket} has replaced. Not after {@link lendInput}. */
export function unhookSocket(socket: Socket): void {
  if (!MAY_USE_INTERNALS) return;
  socket.push = push;
  socket.destroy = destroy;
}

/** Passes input to the stream of a hooked socket, as Node.js would; returns what `push` does. */
export function pushToStream(socket: Socket, chunk: Buffer | null): boolean {
  const wantsMore = push.call(socket, chunk);
  // Without a read, the stream does not notice its end.
  if (chunk === null) socket.read(0);
  return wantsMore;
}

function hookedPush(this: Hooked, chunk: Buffer | null): boolean {
  return this[HOOKS].onPush(chunk);
}

function hookedRead(this: Hooked, length: number, buffer: Buffer): boolean {
  const readsOn = this[HOOKS].onLent(buffer.subarray(0, length));
  overwrite(buffer, length);
  return readsOn;
}

function hookedDestroy(this: Hooked, ...args: [NodeJS.ErrnoException?]): Socket {
  if (args[0]?.syscall !== 'read') return destroy.apply(this, args);
  this[HOOKS].onReadError(() => destroy.apply(this, args));
  return this;
}
