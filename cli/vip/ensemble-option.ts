import { isSrvName } from '../../client/connect-string.ts';
import { SRV_REMEDY } from '../../vip/config/okapi-settings.ts';
import { InvocationError } from '../command/exit.ts';

/** Returns `--ensemble`; null if it is absent. @throws InvocationError */
export function ensembleOption(args: { readonly ensemble: string | null }): string | null {
  const text = args.ensemble;
  if (text === null || !isSrvName(text)) return text;
  throw new InvocationError(
    `--ensemble ${text}: SRV records are not supported here; ${SRV_REMEDY}`,
  );
}
