import type { Service } from '../service.ts';

/**
 * Returns the arguments with which `conntrack` forgets the clients of UDP servers that are gone.
 * The kernel keeps a client on its server as long as it sends from the same port, as name servers
 * and syslog do. A connection over TCP ends by itself, or continues with a server that was only
 * slow.
 */
export function staleFlows(
  before: readonly Service[],
  now: readonly Service[],
): readonly (readonly string[])[] {
  const left = new Set(now.flatMap((service) => flowsOf(service)));
  return before
    .flatMap((service) => flowsOf(service))
    .filter((flow) => !left.has(flow))
    .map((flow) => flow.split(' '));
}

function flowsOf({ ip, port, protocol, fwmark, forwarding, pool }: Service): readonly string[] {
  if ((protocol !== 'UDP' && fwmark === undefined) || forwarding !== 'NAT') return [];
  const ofPort = port === 0 ? '' : ` --orig-port-dst ${port}`;
  const family = ip.includes(':') ? 'ipv6' : 'ipv4';
  const target = fwmark === undefined ? `--orig-dst ${ip}${ofPort}` : '--dst-nat';
  return pool.map((server) => `-D -f ${family} -p udp ${target} --reply-src ${server.ip}`);
}
