import type { TurnClock } from '../../../lib/clock.ts';
import { DeadlineTimer } from '../../../lib/deadline-timer.ts';
import type { Clock } from '../../ports.ts';

/**
 * Returns a DeadlineTimer for the timeouts of clients. What they have sent until a deadline is
 * processed first, also if that takes several turns.
 *
 * @param onDeadline receives the monotonic time until which all input is known. The present time
 *   is much later if the process was suspended meanwhile.
 */
export function silenceTimer(
  clock: Clock,
  deadlineMs: () => number,
  onDeadline: (heardUntilMs: number) => void,
): DeadlineTimer {
  let heardUntilMs = 0;
  const hearingClock: TurnClock = {
    monotonicMs: () => clock.monotonicMs(),
    setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
    afterTurn: (run) => {
      heardUntilMs = clock.monotonicMs();
      if (clock.afterInput === undefined) clock.afterTurn(run);
      else clock.afterInput(run);
    },
  };
  return new DeadlineTimer(hearingClock, deadlineMs, () => onDeadline(heardUntilMs));
}
