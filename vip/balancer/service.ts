import type { Method, Tunnel, VirtualServer } from '../config/model.ts';

/** A virtual server as the kernel has to know it at the moment. */
export type Service = Pick<
  VirtualServer,
  | 'fwmark'
  | 'ip'
  | 'port'
  | 'protocol'
  | 'scheduler'
  | 'schedulerFlags'
  | 'isOnePacket'
  | 'forwarding'
  | 'tunnel'
  | 'persistenceSeconds'
  | 'persistenceMask'
  | 'persistenceEngine'
> & {
  /** Servers that get connections; those with weight 0 keep the clients that they have. */
  readonly pool: readonly PoolServer[];
};

export type PoolServer = Method & {
  readonly ip: string;
  /** 0 for the port of the client's packet. */
  readonly port: number;
  readonly weight: number;
};

/**
 * Returns the name that keepalived has for a virtual or real server, as in `[10.0.0.1]:tcp:80` or
 * `FWM 7`.
 */
export function serverName(
  { ip, port, fwmark }: Pick<VirtualServer, 'ip' | 'port' | 'fwmark'>,
  service: Pick<VirtualServer, 'protocol' | 'fwmark'>,
): string {
  if (fwmark !== undefined) return `FWM ${fwmark}${ip.includes(':') ? ' IPv6' : ''}`;
  const protocol = service.fwmark === undefined ? service.protocol.toLowerCase() : 'any';
  return `[${ip}]:${protocol}:${port}`;
}

/** Returns the words of a tunnel in the configuration, as in `type gue port 6080 csum`. */
export function tunnelText(tunnel: Tunnel | undefined): readonly string[] {
  if (tunnel === undefined) return [];
  const { type, port, checksum } = tunnel;
  return ['type', type, ...(port === null ? [] : ['port', `${port}`]), checksum];
}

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
