import { isoUtcTime } from '../../../lib/utc-time.ts';
import type { ApiMoment } from '../../../znodes/api/api-types.ts';
import type { Arguments } from '../../command/arguments.ts';
import type { CommandOption } from '../../command/command.ts';
import { parseMoment } from '../../command/moment.ts';
import type { WallClock } from '../../output/output.ts';
import { hexText } from '../../output/value-text.ts';

/** Options that `openHistory` reads, besides those of a client. */
export const FROM_OPTIONS: readonly CommandOption[] = [
  {
    name: 'from',
    value: 'place',
    describe: 'read history from a data directory (Okapi’s or Apache’s), a zoo.cfg or a backup',
  },
  {
    name: 'log-dir',
    value: 'directory',
    implies: 'from',
    describe: 'the dataLogDir, if --from is a data directory with its logs elsewhere',
  },
];

export const TOKEN_OPTION: CommandOption = {
  name: 'token-file',
  value: 'file',
  describe:
    'file with the admin token, for old values and authors; default $OKAPI_TOKEN, or that of a local member',
};

/** Returns an option that names a moment; null if it is absent. @throws InvocationError */
export function momentOption(args: Arguments, name: string, time: WallClock): ApiMoment | null {
  const text = args.text(name);
  if (text === null) return null;
  const moment = parseMoment(text, `--${name}`, time);
  return moment.kind === 'zxid' ? hexText(moment.zxid) : isoUtcTime(Math.max(moment.ms, 0));
}
