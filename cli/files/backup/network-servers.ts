import { BACKUP_PATH, SILENCE_MS } from '../../../backup/network/messages.ts';
import { NetworkServer } from '../../../backup/network/network-server.ts';
import type { SourceServer } from '../../../backup/ports.ts';
import type { Target } from '../../command/context.ts';

/**
 * Returns a function that finds the servers of a target, as sources of a backup. Each call
 * resolves their names again; a server is recognized by its `name`.
 *
 * @throws InvocationError
 */
export async function networkServers(
  target: Target,
): Promise<() => Promise<readonly SourceServer[]>> {
  const links = await target.openLinks();
  return async () =>
    [...(await links())].map(
      ([name, link]) =>
        new NetworkServer(name, ({ action, query }) =>
          link.post(`${BACKUP_PATH}${action}?${new URLSearchParams(query)}`, SILENCE_MS),
        ),
    );
}
