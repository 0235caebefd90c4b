import type { Log } from '../../../lib/log.ts';
import type { GarbagePolicy } from '../../../storage/garbage-policy.ts';
import { createGarbagePolicy } from '../../../storage/io/garbage-collector.ts';
import { SystemClock } from '../system-clock.ts';
import { InputQueue } from './input-queue.ts';
import { SocketCloser } from './socket-closer.ts';

/** Divides the turns of one thread among clients that connect, send and leave, on all its ports. */
export type SocketTurns = {
  readonly inputs: InputQueue;
  readonly closer: SocketCloser;
  readonly garbage: GarbagePolicy;
  /** Memory for the current read from a socket. */
  readonly readBuffer: Buffer;
};

/** A connection that must wait holds two reads: the one that stops it, and one in its stream. */
const READ_BYTES = 32 << 10;

/** @param garbage the policy of the calling thread, if it already has one */
export function createSocketTurns(
  log: Pick<Log, 'error'>,
  garbage: GarbagePolicy = createGarbagePolicy(),
): SocketTurns {
  return {
    inputs: new InputQueue(new SystemClock()),
    closer: new SocketCloser(log),
    garbage,
    readBuffer: Buffer.allocUnsafeSlow(READ_BYTES),
  };
}
