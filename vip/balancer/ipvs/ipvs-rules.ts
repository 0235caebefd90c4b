import type { Forwarding, Tunnel, VirtualServer } from '../../config/model.ts';
import type { PoolServer, Service } from '../service.ts';

/**
 * Table of IPVS in the language of `ipvsadm`. The key is a virtual server, as in `-t 10.0.0.1:80`
 * or `-f 7 -6`.
 */
export type IpvsRules = ReadonlyMap<string, IpvsService>;

type IpvsService = {
  /** As in `-s wrr -p 50`. */
  readonly options: string;
  /** Forwarding and weight, as in `-g -w 1`, by real server, as in `-r 10.0.0.2:80`. */
  readonly servers: ReadonlyMap<string, string>;
};

const PROTOCOLS: Readonly<Record<VirtualServer['protocol'], string>> = {
  TCP: '-t',
  UDP: '-u',
  SCTP: '--sctp-service',
};
const FORWARDINGS: Readonly<Record<Forwarding, string>> = { NAT: '-m', DR: '-g', TUN: '-i' };

export function ipvsRules(services: readonly Service[]): IpvsRules {
  return new Map(
    services.map((service) => {
      const servers = service.pool.map((server) => {
        const options = `${FORWARDINGS[server.forwarding]} -w ${server.weight}`;
        return [`-r ${endpoint(server)}`, `${options}${tunnelOptions(server.tunnel)}`] as const;
      });
      return [keyOf(service), { options: serviceOptions(service), servers: new Map(servers) }];
    }),
  );
}

function keyOf(service: Service): string {
  const { fwmark, ip, protocol } = service;
  if (fwmark === undefined) return `${PROTOCOLS[protocol]} ${endpoint(service)}`;
  return `-f ${fwmark}${ip.includes(':') ? ' -6' : ''}`;
}

/** Returns the options in the order in which `ipvsadm -Sn` prints them. */
function serviceOptions(service: Service): string {
  const { scheduler, schedulerFlags, persistenceSeconds, persistenceMask } = service;
  const isPersistent = persistenceSeconds !== null;
  const options = [
    `-s ${scheduler}`,
    isPersistent && `-p ${persistenceSeconds}`,
    isPersistent && persistenceMask !== undefined && `-M ${persistenceMask}`,
    service.persistenceEngine !== undefined && `--pe ${service.persistenceEngine}`,
    service.isOnePacket === true && '-o',
    schedulerFlags !== undefined && `-b ${schedulerFlags.join(',')}`,
  ];
  return options.filter((it) => it !== false).join(' ');
}

/** IP in IP has no options, so that versions of `ipvsadm` before 1.30 accept it. */
function tunnelOptions(tunnel: Tunnel | undefined): string {
  if (tunnel === undefined) return '';
  const { type, port, checksum } = tunnel;
  return ` --tun-type ${type}${port === null ? '' : ` --tun-port ${port}`} --tun-${checksum}`;
}

export function endpoint({ ip, port }: Pick<PoolServer, 'ip' | 'port'>): string {
  return ip.includes(':') ? `[${ip}]:${port}` : `${ip}:${port}`;
}

/** Reads the output of `ipvsadm -Sn`. */
export function parseIpvsRules(text: string): IpvsRules {
  const found = new Map<string, { options: string; servers: Map<string, string> }>();
  for (const line of text.split('\n')) {
    const [, service, options = ''] = /^-A (\S+ \S+(?: -6)?) (.*)$/.exec(line.trim()) ?? [];
    const numbered = options.replace(/[sm]h-fallback/, 'flag-1').replace(/[sm]h-port/, 'flag-2');
    if (service !== undefined) found.set(service, { options: numbered, servers: new Map() });
    const server = /^-a (\S+ \S+(?: -6)?) (-r \S+) (-[gim])\b.* (-w \d+)/.exec(line);
    if (server === null) continue;
    const [, owner = '', address = '', forwarding, weight] = server;
    const [tunnel = ''] = / --tun-type (?:gue|gre)(?: --tun-port \d+)? --tun-\w+/.exec(line) ?? [];
    found.get(owner)?.servers.set(address, `${forwarding} ${weight}${tunnel}`);
  }
  return found;
}

/**
 * Returns the lines for `ipvsadm -R` that turn one table into another.
 *
 * @param owned virtual servers that are deleted if `wanted` lacks them; others stay
 */
export function ipvsChanges(
  found: IpvsRules,
  wanted: IpvsRules,
  owned: Iterable<string>,
): readonly string[] {
  const lines: string[] = [];
  for (const key of owned) if (found.has(key) && !wanted.has(key)) lines.push(`-D ${key}`);
  for (const [key, { options, servers }] of wanted) {
    const before = found.get(key);
    if (before === undefined) lines.push(`-A ${key} ${options}`);
    else if (before.options !== options) lines.push(`-E ${key} ${options}`);
    for (const [server, how] of servers) {
      const known = before?.servers.get(server);
      if (known !== how) lines.push(`${known === undefined ? '-a' : '-e'} ${key} ${server} ${how}`);
    }
    for (const server of before?.servers.keys() ?? []) {
      if (!servers.has(server)) lines.push(`-d ${key} ${server}`);
    }
  }
  return lines;
}
