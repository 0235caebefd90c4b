import type { Config } from '../../config/config-type.ts';
import { Permission } from '../../protocol/permission.ts';
import { ALL_NAMES, type ShownNames } from '../metrics/shown-names.ts';
import type { HttpListenerKind } from './access-table.ts';
import type { Users } from './users.ts';

export type NamesConfig = Pick<
  Config,
  'clientPort' | 'enforceAuth' | 'fourLetterWords' | 'hasWordWhitelist'
>;

/**
 * Returns which names the metrics on a port contain for a reader without admin credentials: those
 * that Apache's server shows there with the same configuration, and those that any client can
 * learn.
 *
 * @param users null while the data is loaded
 */
export function publicNames(
  listener: HttpListenerKind,
  config: NamesConfig,
  users: Users | null,
): ShownNames {
  if (listener === 'admin') return ALL_NAMES;
  const { fourLetterWords: words, hasWordWhitelist, enforceAuth, clientPort } = config;
  const listsClients = words.has('cons') || words.has('stat');
  // Without a plain client port, TLS may keep strangers from these two words.
  if (listener === 'metrics') return { znodes: true, clients: listsClients && clientPort >= 0 };
  const isRootReadable =
    !enforceAuth.enabled && users?.access.permits(users.rootAcl(), Permission.READ, []) === true;
  // Apache's server answers `mntr` only if the whitelist names it.
  return { znodes: hasWordWhitelist || isRootReadable, clients: listsClients };
}
