import type { ServerLine } from '../../../../election/membership/server-line.ts';
import type { NameFailure, Network } from '../../../../election/ports.ts';

const TEXTS: Readonly<Record<NameFailure, string>> = {
  unanswered: 'DNS does not answer for',
  unknown: 'DNS does not know',
};

/** Says which of these servers have no address, and why; null if DNS is not the obstacle. */
export function dnsProblemOf(
  servers: readonly ServerLine[],
  network: Pick<Network, 'nameFailureOf'>,
): string | null {
  const hosts = servers
    .map(({ addresses }) => addresses.map(({ host }) => host))
    .filter((all) => all.every((host) => network.nameFailureOf?.(host) !== undefined))
    .flat();
  const parts = Object.entries(TEXTS).flatMap(([failure, text]) => {
    const failed = [...new Set(hosts)].filter((it) => network.nameFailureOf?.(it) === failure);
    return failed.length === 0 ? [] : `${text} ${failed.join(', ')}`;
  });
  return parts.join(', and ') || null;
}
