import type { Forwarding, Tunnel, VirtualServer } from '../config/model.ts';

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

export type PoolServer = {
  readonly ip: string;
  /** 0 for the port of the client's packet. */
  readonly port: number;
  readonly weight: number;
  readonly forwarding: Forwarding;
  readonly tunnel?: Tunnel;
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
