import type { Service } from '../service.ts';
import {
  addressType,
  chainOf,
  type NftContext,
  type NftService,
  nameOf,
  protocolMatch,
  rememberClient,
} from './nft-parts.ts';
import { scheduleRule } from './nft-schedule.ts';

/**
 * NAT: the first packet of a connection chooses a server, and the kernel translates the later
 * packets. Each packet of a client renews the time for which it stays on its server.
 */
export function translatedService(service: Service, { ip }: NftContext): NftService {
  const name = nameOf(service);
  const { persistenceSeconds, fwmark, pool } = service;
  const chains = new Map<string, readonly string[]>();
  const members = pool.map((server) => ({ server, chain: chainOf(name, server) }));
  for (const { server, chain } of members) {
    // The loopback address is none for packets from outside: the virtual one stays.
    const target = isLoopback(server.ip) ? service.ip : server.ip;
    const host = target.includes(':') ? `[${target}]` : target;
    const port = server.port === 0 ? '' : `:${server.port}`;
    // A mark names no virtual address.
    const own = port === '' ? 'accept' : `redirect to ${port}`;
    const isOwn = fwmark !== undefined && isLoopback(server.ip);
    const verdict = isOwn ? own : `dnat to ${port === '' ? target : host + port}`;
    chains.set(chain, [
      ...rememberClient(chain, service, ip),
      `${protocolMatch(service)} ${verdict}`,
    ]);
  }
  const schedule = scheduleRule(
    service,
    members.map(({ chain }) => chain),
    ip,
  );
  const known = members.map(({ chain }) => `${ip} saddr @${chain}-clients`);
  const isPersistent = persistenceSeconds !== null;
  const returning = members.map(({ chain }, at) => `${known[at]} goto ${chain}`);
  chains.set(name, [...(isPersistent ? returning : []), ...(schedule === null ? [] : [schedule])]);
  if (isPersistent) {
    chains.set(
      `${name}-packet`,
      members.map(({ chain }, at) => `${known[at]} ${rememberClient(chain, service, ip)[0]}`),
    );
  }
  return {
    sets: new Map(
      isPersistent ? members.map((it) => [`${it.chain}-clients`, addressType(ip)]) : [],
    ),
    chains,
    onPacket: isPersistent ? `${name}-packet` : null,
    onConnection: name,
    isEmpty: schedule === null,
    errorReceivers: [],
  };
}

function isLoopback(ip: string): boolean {
  return ip.startsWith('127.') || ip === '::1';
}
