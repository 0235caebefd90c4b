import type { Int64 } from 'jute-ts';
import { MOMENT_FORM, readMoment } from '../../lib/text/moment.ts';
import type { WallClock } from '../output/output.ts';
import { parseId } from './arguments.ts';
import { InvocationError } from './exit.ts';

/** A point in the history of a tree. */
export type Moment =
  | { readonly kind: 'zxid'; readonly zxid: Int64 }
  /** Milliseconds since 1970. */
  | { readonly kind: 'time'; readonly ms: number };

export { MOMENT_FORM };

/**
 * Reads the moment of an option; see {@link readMoment}.
 *
 * @param option names the text in messages, as in `--at`
 * @throws InvocationError, also for a time in the future unless `allowsFuture`
 */
export function parseMoment(
  text: string,
  option: string,
  time: WallClock,
  { allowsFuture = false }: { readonly allowsFuture?: boolean } = {},
): Moment {
  const where = `${option} ${text}`;
  const nowMs = time.nowMs();
  const moment = readMoment(text, { nowMs, formatLocal: time.formatLocal });
  if (moment.kind === 'refused')
    throw new InvocationError(`${where}: ${moment.why}; ${moment.remedy}`);
  if (moment.kind === 'zxid') return { kind: 'zxid', zxid: parseId(moment.zxid, where, 'zxid') };
  if (moment.ms > nowMs && !allowsFuture) {
    const clock = text.replace(/[[\]]/g, '').trim();
    const remedy = moment.isTimeOfDay ? `write "yesterday ${clock}"` : 'name an earlier time';
    throw new InvocationError(
      `${where}: this is in the future, now is ${time.formatLocal(nowMs)}; ${remedy}`,
    );
  }
  return { kind: 'time', ms: moment.ms };
}
