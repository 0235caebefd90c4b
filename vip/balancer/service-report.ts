import type { VirtualServer } from '../config/model.ts';
import type { PoolServer, Service } from './service.ts';

/** Status of a virtual server, as a machine reports it. */
export type ServiceReport = Omit<Service, 'pool'> & {
  readonly servers: readonly ServerReport[];
};

export type ServerReport = Pick<PoolServer, 'ip' | 'port'> & {
  /** Present weight; 0 if it gets no connections. */
  readonly weight: number;
  readonly state: 'up' | 'down' | 'sorry server';
  /** Why it is down; '' if it is not. */
  readonly why: string;
};

/** Longest reason in a report, which has to fit into a znode with all servers down. */
export const MAX_WHY = 60;

/**
 * Returns the report about a virtual server.
 *
 * @param failures why real servers are down, in the order of the configuration; null if they are up
 */
export function reportOf(
  { realServers, sorryServer }: VirtualServer,
  service: Service,
  failures: readonly (string | null)[],
): ServiceReport {
  const { pool, ...facts } = service;
  const weights = new Map(pool.map(({ ip, port, weight }) => [`${ip} ${port}`, weight]));
  const weightOf = ({ ip, port }: Pick<PoolServer, 'ip' | 'port'>): number =>
    weights.get(`${ip} ${port}`) ?? 0;
  const servers = realServers.map(({ ip, port }, at): ServerReport => {
    const why = failures[at] ?? null;
    const state = why === null ? 'up' : 'down';
    return { ip, port, weight: weightOf({ ip, port }), state, why: why?.slice(0, MAX_WHY) ?? '' };
  });
  const serves = sorryServer !== null && weightOf(sorryServer) > 0;
  const isExtra = serves && !realServers.some(({ ip }) => ip === sorryServer.ip);
  const sorry: ServerReport[] = isExtra
    ? [{ ...sorryServer, weight: 1, state: 'sorry server', why: '' }]
    : [];
  return { ...facts, servers: [...servers, ...sorry] };
}
