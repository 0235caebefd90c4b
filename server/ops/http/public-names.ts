import type { Config } from '../../../config/config-type.ts';
import { Permission } from '../../../protocol/permission.ts';
import { ALL_NAMES, NO_NAMES, type ShownNames } from '../../metrics/shown-names.ts';
import type { HttpListenerKind } from '../admin/access.ts';
import type { Users } from './caller-access.ts';

export type NamesConfig = Pick<
  Config,
  'http' | 'enforceAuth' | 'fourLetterWords' | 'hasWordWhitelist'
>;

/**
 * Returns which names `mntr` and `stat` contain: those that Apache's server shows with the same
 * whitelist, and those that any session can list.
 *
 * @param users null while the data is loaded
 */
export function wordNames(config: NamesConfig, users: Users | null): ShownNames {
  const { fourLetterWords: words, hasWordWhitelist, enforceAuth } = config;
  const isRootReadable =
    !enforceAuth.enabled && users?.access.permits(users.rootAcl(), Permission.READ, []) === true;
  return {
    znodes: hasWordWhitelist || isRootReadable,
    clients: hasWordWhitelist && (words.has('cons') || words.has('stat')),
  };
}

/**
 * Returns which names an HTTP port shows without admin credentials: those that Apache's server
 * shows on the same port.
 */
export function publicNames(
  listener: HttpListenerKind,
  config: NamesConfig,
  users: Users | null,
): ShownNames {
  const { http } = config;
  if (listener === 'admin' && http?.isAdminKeySet === true) return ALL_NAMES;
  const names = http?.isAnonymous === true ? wordNames(config, users) : NO_NAMES;
  const isOfApache = listener === 'metrics' && http?.hasPrometheusProvider === true;
  return isOfApache ? { ...names, znodes: true } : names;
}
