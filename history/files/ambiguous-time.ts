import type { Point } from '../../storage/history-types.ts';
import { HistoryError } from './history-error.ts';
import { previousZxid } from './old-values.ts';
import { pointText, timeText } from './point-text.ts';
import type { TimePosition } from './time-search.ts';

/** More would not be read in a message. */
const MAX_CHOICES = 6;

/**
 * Returns the refusal of a time that has several places. Of many, it lists those whose
 * transactions are nearest to the time.
 *
 * @param hiddenCount number of further places, which are older than the caller may see
 */
export function ambiguousTime(
  wallMs: number,
  places: readonly TimePosition[],
  hiddenCount = 0,
): HistoryError {
  const widthMs = ({ before, later }: TimePosition): number =>
    Math.abs(wallMs - (before?.wallMs ?? wallMs)) + Math.abs((later?.wallMs ?? wallMs) - wallMs);
  const nearest = places.toSorted((a, b) => widthMs(a) - widthMs(b)).slice(0, MAX_CHOICES);
  const choices = places
    .filter((it) => nearest.includes(it))
    .map((it) => ({ ...stateAt(it), next: it.later }));
  const texts = choices.map(({ next, ...state }) => {
    const end =
      next === null ? 'which is the newest' : `which lasted until ${timeText(next.wallMs)}`;
    return `${pointText(state)}, ${end}`;
  });
  if (places.length > choices.length) texts.push(`${places.length - choices.length} more`);
  if (hiddenCount > 0)
    texts.push('an older one, which only administrators see (--token-file, or --from)');
  return new HistoryError(
    { code: 'AMBIGUOUS_TIME', choices, count: places.length + hiddenCount },
    `cannot find the state at ${timeText(wallMs)}: a server's clock was wrong, so this time can mean the state ${texts.join(', or ')}`,
    'name a zxid in place of the time; okapi history -r shows the changes between them',
  );
}

/** Returns the state at one of several places. */
function stateAt({ before, later }: TimePosition): Point {
  return before ?? { zxid: previousZxid(later!.zxid), wallMs: null };
}
