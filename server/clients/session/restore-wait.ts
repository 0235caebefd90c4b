import { restoreWaitMs } from '../../../backup/restore/restore-session.ts';
import type { Timer } from '../../../lib/clock.ts';
import type { Session } from '../request/request.ts';
import type { HandshakeParts } from './handshake.ts';

/**
 * The wait of a leader after a restore; see `RESTORE_SESSION`. Each leader waits the whole time,
 * because it cannot know how long an earlier one has.
 */
export class RestoreWait {
  readonly #parts: HandshakeParts;
  #timer: Timer | null = null;
  #isStopped = false;
  /** Requests of learners, in order; null unless the leader waits. */
  #held: (() => void)[] | null = null;

  constructor(parts: HandshakeParts) {
    this.#parts = parts;
  }

  get holds(): boolean {
    return this.#held !== null;
  }

  /** @param end ends the session, which an operator can also do */
  start(session: Session, end: () => void): void {
    const { database, clock, log } = this.#parts;
    const waitMs = restoreWaitMs(database, this.#parts) ?? 0;
    // The tracker knows only its stored timeout.
    session.minExpiryMs = Number.POSITIVE_INFINITY;
    this.#timer = clock.setTimer(waitMs, end);
    if (waitMs === 0) return;
    this.#held = [];
    log.warn(
      { waitMs, session: session.hex },
      'opening no sessions yet: the data was restored, and an earlier client may still trust its lock; if all are stopped, end_session with this session and force=true ends the wait',
    );
    session.onRemoved.push(() => {
      this.#timer?.cancel();
      // No request may be proposed while a transaction is applied.
      this.#timer = clock.setTimer(0, () => this.#release());
    });
  }

  /** Calls `run` at the end of the wait. */
  hold(run: () => void): void {
    this.#held!.push(run);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#isStopped = true;
  }

  #release(): void {
    const held = this.#held ?? [];
    this.#held = null;
    this.#parts.log.info({}, 'the wait after the restore is over; opening sessions');
    // A request can end the role.
    for (const run of held) if (!this.#isStopped) run();
  }
}
