import {
  conflictingEpoch,
  type EpochIds,
  NO_EPOCH_IDS,
  parseEpochIds,
} from '../election/membership/lineage.ts';
import type { QuorumConfig } from '../election/membership/quorum-config.ts';
import { listenHost, type ServerLine } from '../election/membership/server-line.ts';
import type { ProbeResult } from './probe-result.ts';

/**
 * Returns whether two servers prove that they belong to one ensemble: by the random ids of their
 * epochs where both tell them, otherwise by their server lines.
 */
export function isSameEnsemble(a: ProbeResult, b: ProbeResult): boolean {
  if (a.config === null || b.config === null) return false;
  const originOf = (it: ProbeResult) => ({ hasZnodes: true, epochIds: epochIdsOf(it) });
  if (conflictingEpoch(originOf(a), originOf(b)) !== null) return false;
  return haveSameLeader(a, b) === true || haveCommonServers(a.config, b.config);
}

/** Returns whether two servers last had the same leader; null if one does not tell. */
export function haveSameLeader(a: ProbeResult, b: ProbeResult): boolean | null {
  const [first, second] = [a, b].map((it) => [...epochIdsOf(it)].at(-1)?.join());
  return first === undefined || second === undefined ? null : first === second;
}

/**
 * Returns whether two lists of members name the same servers, at least in part: they differ while
 * the members are changed. In containers, each server writes 0.0.0.0 or localhost in its own
 * line, which names no machine.
 */
export function haveCommonServers(a: QuorumConfig, b: QuorumConfig): boolean {
  const isLocal = [a, b].every(({ servers }) =>
    [...servers.values()].every(({ addresses }) =>
      addresses.some(({ host }) => isLoopback(listenHost(host) ?? 'localhost')),
    ),
  );
  const results = [...a.servers].flatMap(([id, line]) => {
    const other = b.servers.get(id);
    return other === undefined ? [] : [compareLines(line, other, isLocal)];
  });
  if (results.includes('equal')) return true;
  const count = Math.max(a.servers.size, b.servers.size);
  return results.length === count && !results.includes('different');
}

/** Returns whether two lines have no address in common; 0.0.0.0 and localhost fit any host. */
export function areDifferentLines(a: ServerLine, b: ServerLine): boolean {
  return compareLines(a, b, false) === 'different';
}

/** Returns whether two host names are known to be one machine, without resolving them. */
export function isSameHost(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase() || (isLoopback(a) && isLoopback(b));
}

export function isLoopback(host: string): boolean {
  return /^(localhost|127\.[\d.]+|::1|(0:){7}1)$/i.test(host);
}

/** @param isLocal whether all servers are on one machine */
function compareLines(
  a: ServerLine,
  b: ServerLine,
  isLocal: boolean,
): 'equal' | 'wildcard' | 'different' {
  const machineOf = (host: string): string | null =>
    isLoopback(host) && !isLocal ? null : listenHost(host);
  const pairs = a.addresses.flatMap((own) =>
    b.addresses
      .filter(({ port, electionPort }) => port === own.port && electionPort === own.electionPort)
      .map(({ host }) => [machineOf(own.host), machineOf(host)] as const),
  );
  if (pairs.some(([x, y]) => x !== null && y !== null && isSameHost(x, y))) return 'equal';
  return pairs.some(([x, y]) => x === null || y === null) ? 'wildcard' : 'different';
}

function epochIdsOf({ report }: ProbeResult): EpochIds {
  return parseEpochIds(report?.epochIds ?? '') ?? NO_EPOCH_IDS;
}
