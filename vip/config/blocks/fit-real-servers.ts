import type { Diagnostics } from '../diagnostics.ts';
import { parseIp } from '../ip-address.ts';
import type { RealServer } from '../model.ts';

type Service = {
  readonly family: 4 | 6;
  readonly port: number;
  /** Whether another port of a server is replaced without a warning. */
  readonly mayDiffer: boolean;
  readonly diagnostics: Diagnostics;
};

/** Returns the real servers that a virtual server can have, with the ports that they must have. */
export function fitRealServers(
  servers: readonly RealServer[],
  service: Service,
): readonly RealServer[] {
  const known = new Set<string>();
  return servers.flatMap((server) => {
    const { ip, forwarding, place } = server;
    const skip = (what: string, remedy: string): [] => {
      service.diagnostics.warn(place, { what, instead: 'it is skipped', remedy });
      return [];
    };
    if (forwarding !== 'TUN' && parseIp(ip)?.family !== service.family) {
      return skip(
        `real_server ${ip} and its virtual server mix IPv4 and IPv6`,
        'use addresses of one family',
      );
    }
    const port = fitPort(server, { ...service, title: `real_server ${ip}` });
    const key = `${ip} ${port}`;
    if (known.has(key)) return skip(`real_server ${ip} ${port} is there twice`, 'remove one');
    known.add(key);
    return [{ ...server, port }];
  });
}

/** Returns the port that a server must have: only NAT can change the one of a packet. */
export function fitPort(
  server: Pick<RealServer, 'port' | 'forwarding' | 'place'>,
  service: Omit<Service, 'family'> & { readonly title: string },
): number {
  const { port, forwarding, place } = server;
  if (forwarding === 'NAT' || port === service.port) return port;
  if (service.mayDiffer) return service.port;
  service.diagnostics.warn(place, {
    what: `${service.title} has port ${port}, but ${forwarding} cannot change ports`,
    instead: `port ${service.port} of the virtual server counts`,
    remedy: `write port ${service.port}, or use NAT`,
  });
  return service.port;
}
