import type { Socket } from 'node:net';
import { WriteStream } from 'node:tty';
import { MAY_USE_INTERNALS } from '../../../lib/io/node-internals.ts';

type Handle = { setBlocking?(isBlocking: boolean): void };

/**
 * Opens a terminal without the blocking mode that Node.js sets, and for which it has no option.
 *
 * This is for safety, not speed: in blocking mode, a terminal that is stopped with Ctrl+S would
 * stop the server. test/system/fault/log-output.test.ts fails if Node.js changes the handle.
 *
 * Null on an untested version of Node.js.
 */
export const openTerminal: ((fd: number) => Socket) | null = MAY_USE_INTERNALS ? open : null;

function open(fd: number): Socket {
  const terminal = new WriteStream(fd);
  (terminal as unknown as { _handle?: Handle })._handle?.setBlocking?.(false);
  return terminal;
}
