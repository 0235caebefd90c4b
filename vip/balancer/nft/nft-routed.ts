import type { VirtualServer } from '../../config/model.ts';
import type { Service } from '../service.ts';
import {
  addressType,
  chainOf,
  type NftContext,
  type NftService,
  nameOf,
  rememberClient,
} from './nft-parts.ts';
import { scheduleRule } from './nft-schedule.ts';

/** Time without a packet after which a connection is forgotten; the same as in IPVS. */
const IDLE: Readonly<Record<VirtualServer['protocol'], string>> = {
  TCP: '15m',
  UDP: '5m',
  SCTP: '15m',
};
/** The same for a connection that has not begun, or ends. */
const CLOSING = '2m';

/**
 * DR: each packet is sent on as it is, but to the hardware address of its server, which has the
 * virtual address, too, and answers the client itself. The kernel cannot track connections of which
 * it sees one direction, so that a set for each server remembers them.
 */
export function routedService(service: Service, { ip, isLocal }: NftContext): NftService {
  const name = nameOf(service);
  const { persistenceSeconds, protocol, fwmark, pool } = service;
  const sets = new Map<string, string>();
  const chains = new Map<string, readonly string[]>();
  const key = `${ip} saddr . th sport`;
  const members = pool.map((server) => ({ server, chain: chainOf(name, server) }));
  const closing = `${name}-closing`;
  const hasTcp = protocol === 'TCP' || fwmark !== undefined;
  if (hasTcp) sets.set(closing, `${addressType(ip)} . inet_service`);
  for (const { server, chain } of members) {
    const connections = `${chain}-connections`;
    sets.set(connections, `${addressType(ip)} . inet_service`);
    if (persistenceSeconds !== null) sets.set(`${chain}-clients`, addressType(ip));
    const renewFor = (idle: string): string => `update @${connections} { ${key} timeout ${idle} }`;
    const renew = renewFor(IDLE[protocol]);
    const renewShortly = renewFor(CLOSING);
    // A port can be used again soon after its last connection, whose end is in the set `closing`.
    const tcp = [
      `tcp flags & (fin | rst) != 0x0 add @${closing} { ${key} timeout ${CLOSING} }`,
      `tcp flags & (fin | syn | rst) != 0x0 ${renewShortly}`,
      `tcp flags & syn != 0x0 ${key} @${closing} ${renew}`,
      `tcp flags & (fin | syn | rst) == 0x0 ${key} != @${closing} ${renew}`,
    ];
    chains.set(chain, [
      ...rememberClient(chain, service, ip),
      ...(hasTcp ? tcp : [renew]),
      ...(fwmark === undefined ? [] : [`meta l4proto != tcp ${renewFor(IDLE.UDP)}`]),
      ...(isLocal(server.ip) ? ['accept'] : [`dup to ${server.ip}`, 'drop']),
    ]);
  }
  const targets = members.map(({ chain }) => chain);
  const schedule = scheduleRule(service, targets, ip);
  chains.set(name, [
    ...targets.map((chain) => `${key} @${chain}-connections goto ${chain}`),
    ...(persistenceSeconds === null
      ? []
      : targets.map((chain) => `${ip} saddr @${chain}-clients goto ${chain}`)),
    ...(schedule === null ? [] : [schedule]),
  ]);
  return {
    sets,
    chains,
    onPacket: name,
    onConnection: null,
    isEmpty: schedule === null,
    errorReceivers: pool.filter((it) => !isLocal(it.ip)).map((it) => it.ip),
  };
}
