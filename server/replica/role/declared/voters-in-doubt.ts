import type { DeclaredConfig } from '../../../../config/declared-config.ts';
import type { StoredMembers } from '../../../../config/stored-members.ts';
import type { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';

/**
 * Returns null if a server can rely on its stored members. Otherwise returns the servers that its
 * files name as voters, which may have later writes.
 *
 * @param inTree content of `/zookeeper/config`. Static members write it without a transaction, so
 *   it is as old as the last checkpoint
 */
export function votersInDoubt(
  { lines, knowsMembers }: Pick<DeclaredConfig, 'lines' | 'knowsMembers'>,
  stored: StoredMembers | null,
  inTree: QuorumConfig | null,
): readonly ServerId[] | null {
  const committed = stored?.committed;
  const named = [...(inTree?.voters ?? [])].filter(
    (id) => hostOf(id, inTree) === hostOf(id, lines),
  );
  // Without the key, server lines replace members that no reconfig has made, and the file remains.
  const isStatic = committed?.version.lo === 0 && inTree?.version.lo === 0;
  if (!committed || (isStatic && named.some((id) => !committed.voters.has(id)))) return named;
  return knowsMembers ? null : [...committed.voters].filter((id) => lines.voters.has(id));
}

/** Returns an address, or a name without its domain, in which the lines of charts differ. */
function hostOf(id: ServerId, config: QuorumConfig | null): string | undefined {
  return config?.servers.get(id)?.addresses[0]?.host.replace(/\..*[a-z].*/i, '');
}
