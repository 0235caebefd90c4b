import { QuorumConfig } from '../election/membership/quorum-config.ts';
import type { EnsembleConfig } from './config-type.ts';

/**
 * Returns the servers that should exist. With `declaredSize`, most server lines can name hosts that
 * do not, and a lookup would make DNS cache their absence.
 *
 * @param size counts while no members are stored; by default that of zoo.cfg, or else 1
 */
export function expectedServers(
  { quorum, declared }: Pick<EnsembleConfig, 'quorum' | 'declared'>,
  { serverId, size }: { readonly serverId: number | null; readonly size?: number | null },
): QuorumConfig {
  if (declared === null) return quorum;
  const { lines, knowsMembers, source } = declared;
  const count = size || (source.kind === 'number' ? source.size : 1);
  const servers = [...lines.servers]
    .filter(([id], at) => id === serverId || (knowsMembers ? quorum.servers.has(id) : at < count))
    .map(([, line]) => line);
  return new QuorumConfig({ version: quorum.version, servers, hierarchy: null });
}
