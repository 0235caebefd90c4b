import type { VirtualServer } from '../config/model.ts';
import type { PoolServer, Service } from './service.ts';

/** A real server with its present state. */
export type Candidate = PoolServer & {
  readonly isAlive: boolean;
  readonly inhibitOnFailure: boolean;
};

/**
 * Returns a virtual server with the servers that it has now: the living ones, or the sorry server
 * while they lack the quorum. A failed one with `inhibit_on_failure` keeps its clients.
 */
export function serviceOf(
  config: VirtualServer,
  candidates: readonly Candidate[],
  isQuorate: boolean,
): Service {
  const { ip, port, protocol, scheduler, persistenceSeconds, sorryServer } = config;
  const { fwmark, schedulerFlags, isOnePacket, persistenceMask, persistenceEngine } = config;
  const facts = {
    ...{ ip, port, protocol, scheduler, ...methodOf(config), persistenceSeconds },
    ...(fwmark !== undefined && { fwmark }),
    ...(schedulerFlags !== undefined && { schedulerFlags }),
    ...(isOnePacket !== undefined && { isOnePacket }),
    ...(persistenceMask !== undefined && { persistenceMask }),
    ...(persistenceEngine !== undefined && { persistenceEngine }),
  };
  const isSorry = !isQuorate && sorryServer !== null;
  const pool = candidates.flatMap((candidate): readonly PoolServer[] => {
    const serves = candidate.isAlive && !isSorry;
    if (!serves && !candidate.inhibitOnFailure) return [];
    const server = { ip: candidate.ip, port: candidate.port, ...methodOf(candidate) };
    return [{ ...server, weight: serves ? candidate.weight : 0 }];
  });
  if (!isSorry) return { ...facts, pool };
  // It can also be one of the real servers.
  const others = pool.filter((it) => it.ip !== sorryServer.ip || it.port !== sorryServer.port);
  return { ...facts, pool: [...others, { ...sorryServer, ...methodOf(config), weight: 1 }] };
}

type Method = Pick<PoolServer, 'forwarding' | 'tunnel'>;

function methodOf({ forwarding, tunnel }: Method): Method {
  return tunnel === undefined ? { forwarding } : { forwarding, tunnel };
}
