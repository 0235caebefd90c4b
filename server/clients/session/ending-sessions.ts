import type { Timer } from '../../../lib/clock.ts';
import type { Clock } from '../../ports.ts';
import type { Session } from '../request/request.ts';
import type { SessionTracker } from './session-tracker.ts';
import type { LeaseWait } from './sessions.ts';

export type EndingSessionsParts = {
  readonly clock: Clock;
  readonly tracker: SessionTracker;
  /** Proposes the end of a session. */
  readonly close: (session: Session) => void;
  /** Called at short intervals while a session waits. */
  readonly onWaiting: () => void;
};

/** Interval between checks of a waiting session, in ms. No event reports an answered PING here. */
const CHECK_MS = 20;

/**
 * The sessions that an operator has ended, until no learner can confirm them; see
 * docs/internals/invariants.md. The learner of a session is told to close its connection. It has
 * done so when it answers a later PING. If it does not, its lease ends before the session would
 * have expired.
 */
export class EndingSessions {
  readonly #parts: EndingSessionsParts;
  readonly #timers = new Map<Session, Timer>();

  constructor(parts: EndingSessionsParts) {
    this.#parts = parts;
  }

  /** Ends a session. If it waits already, only `none` has an effect. */
  add(session: Session, wait: LeaseWait): void {
    if (wait === 'none') {
      if (!session.closing || this.remove(session)) this.#close(session);
      return;
    }
    if (session.closing) return;
    // From here on, the session is not resumed, and does not move.
    session.closing = true;
    session.isPlaced = true;
    const { clock, tracker } = this.#parts;
    const { owner, id, otherLeasesEndMs } = session;
    const toldMs = clock.monotonicMs();
    // Later reports do not count: their acknowledgement follows the notice.
    const expiryMs = tracker.expiryOf(session);
    owner?.sessionMoved?.(id);
    const hasLeft = (nowMs: number): boolean => {
      if (owner === null || nowMs >= expiryMs) return true;
      return wait === 'answer' && (owner.answeredPing?.sentMs ?? toldMs) > toldMs;
    };
    const check = (): void => {
      const nowMs = clock.monotonicMs();
      if (nowMs >= otherLeasesEndMs && hasLeft(nowMs)) {
        this.#timers.delete(session);
        this.#close(session);
        return;
      }
      this.#timers.set(session, clock.setTimer(CHECK_MS, check));
      session.connection?.close('an operator ends the session');
      this.#parts.onWaiting();
    };
    check();
  }

  /** Whether the end of a session waits, and is not proposed yet. */
  has(session: Session): boolean {
    return this.#timers.has(session);
  }

  /** Stops waiting for a session. Returns whether it has waited. */
  remove(session: Session): boolean {
    this.#timers.get(session)?.cancel();
    return this.#timers.delete(session);
  }

  stop(): void {
    for (const session of this.#timers.keys()) this.remove(session);
  }

  #close(session: Session): void {
    session.closing = true;
    this.#parts.close(session);
  }
}
