import { AcceptBursts } from './accept-bursts.ts';
import { SocketCloser } from './socket-closer.ts';
import { SystemClock } from './system-clock.ts';

/** Divides the turns of one thread among clients that connect, send and leave, on all its ports. */
export type SocketTurns = { readonly bursts: AcceptBursts; readonly closer: SocketCloser };

export function createSocketTurns(): SocketTurns {
  return { bursts: new AcceptBursts(new SystemClock()), closer: new SocketCloser() };
}
