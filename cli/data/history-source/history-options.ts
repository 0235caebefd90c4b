import { isoUtcTime } from '../../../lib/utc-time.ts';
import type { ApiMoment } from '../../../subtree/api/api-types.ts';
import type { Options, Values } from '../../command/command.ts';
import type { TargetArguments } from '../../command/context.ts';
import { parseMoment } from '../../command/moment.ts';
import type { WallClock } from '../../output/output.ts';
import { hexText } from '../../output/value-text.ts';

/** Options that `openHistory` reads, besides those of a client. */
export const FROM_OPTIONS = {
  from: {
    value: 'place',
    describe: 'read history from a data directory (Okapi’s or Apache’s), a zoo.cfg or a backup',
  },
  'log-dir': {
    value: 'directory',
    implies: 'from',
    describe: 'the dataLogDir, if --from is a data directory with its logs elsewhere',
  },
} as const satisfies Options;

export type HistoryArguments = TargetArguments & Values<typeof FROM_OPTIONS>;

export const TOKEN_OPTION = {
  'token-file': {
    value: 'file',
    describe:
      'file with the admin token, for old values and authors; default $OKAPI_TOKEN, or that of a local member',
  },
} as const satisfies Options;

/** Returns an option that names a moment; null if it is absent. @throws InvocationError */
export function momentOption<Name extends string>(
  args: Record<NoInfer<Name>, string | null>,
  name: Name,
  time: WallClock,
): ApiMoment | null {
  const text = args[name];
  if (text === null) return null;
  const moment = parseMoment(text, `--${name}`, time);
  return moment.kind === 'zxid' ? hexText(moment.zxid) : isoUtcTime(Math.max(moment.ms, 0));
}
