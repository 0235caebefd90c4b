import type { Log } from '../../../lib/log.ts';
import { GarbageCollector } from '../../../storage/io/garbage-collector.ts';
import { SystemClock } from '../system-clock.ts';
import { InputGarbage } from './input-garbage.ts';
import { InputQueue } from './input-queue.ts';
import { SocketCloser } from './socket-closer.ts';

/** Divides the turns of one thread among clients that connect, send and leave, on all its ports. */
export type SocketTurns = {
  readonly inputs: InputQueue;
  readonly closer: SocketCloser;
  readonly garbage: InputGarbage;
  /** Memory for the current read from a socket. */
  readonly readBuffer: Buffer;
};

/** A connection that must wait holds two reads: the one that stops it, and one in its stream. */
const READ_BYTES = 32 << 10;

export function createSocketTurns(log: Pick<Log, 'error'>): SocketTurns {
  return {
    inputs: new InputQueue(new SystemClock()),
    closer: new SocketCloser(log),
    garbage: createInputGarbage(),
    readBuffer: Buffer.allocUnsafeSlow(READ_BYTES),
  };
}

/** Returns an InputGarbage that collects on the calling thread. */
export function createInputGarbage(): InputGarbage {
  const collector = new GarbageCollector();
  return new InputGarbage({
    monotonicMs: () => performance.now(),
    collectYoung: () => collector.collectYoung(),
  });
}
