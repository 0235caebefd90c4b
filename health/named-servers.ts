import { type Address, addressText } from './address.ts';
import type { ProbePorts } from './ensemble-ports.ts';
import { isRunning } from './member-answer.ts';
import { identifyBySession, type ProbeResult, probeServer, roleOf } from './probe-result.ts';
import { isSameHost } from './same-ensemble.ts';

/**
 * Replaces each name of a whole ensemble by an address for each of its servers. The name of one
 * server remains one entry, however many addresses its machine has. Never rejects.
 */
export async function namedServers(
  named: readonly Address[],
  ports: ProbePorts,
): Promise<readonly Address[]> {
  const given = new Set(named.map(addressText));
  const lists = named.map(async (name) =>
    (await serversOf(name, ports)).filter((it) => it === name || !given.has(addressText(it))),
  );
  return (await Promise.all(lists)).flat();
}

async function serversOf(name: Address, ports: ProbePorts): Promise<readonly Address[]> {
  const addresses = (await ports.resolve?.(name)) ?? [];
  // SRV records name each server.
  if (addresses.some(({ host }) => host !== name.host)) return addresses;
  if (addresses.length < 2) return [name];
  const seen = await Promise.all(
    addresses.map(async (it) => identifyBySession(await probeServer(it, ports), ports)),
  );
  const running = seen.filter(({ answer }) => isRunning(answer));
  const distinct = running.filter((it) => running.find((other) => isSame(it, other)) === it);
  const [first, second] = distinct;
  if (first === undefined) return [name];
  // No server may listen in the other family.
  const silent = seen.filter((it) => !running.includes(it) && isIpv6(it) === isIpv6(first));
  if (second === undefined && (silent.length === 0 || ownsName(first))) {
    return [first === seen[0] ? name : first.address];
  }
  const found = [...distinct, ...silent].map(({ address }) => address);
  return found.sort((a, b) => (addressText(a) < addressText(b) ? -1 : 1));
}

function isSame(a: ProbeResult, b: ProbeResult): boolean {
  return a === b || (a.id === null ? [a, b].every(isStandalone) : a.id === b.id);
}

/** Whether the silent addresses of the name cannot be those of other members. */
function ownsName(seen: ProbeResult): boolean {
  const own = seen.id === null ? undefined : seen.config?.servers.get(seen.id);
  const hosts = own?.addresses.map(({ host }) => host) ?? [];
  return isStandalone(seen) || hosts.some((host) => isSameHost(host, seen.address.host));
}

function isStandalone(seen: ProbeResult): boolean {
  return roleOf(seen) === 'standalone';
}

function isIpv6({ address }: ProbeResult): boolean {
  return address.address?.includes(':') === true;
}
