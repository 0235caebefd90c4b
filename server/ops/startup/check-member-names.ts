import type { Config, PeerTls } from '../../../config/config-type.ts';
import { expectedServers } from '../../../config/expected-servers.ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import { hostsOfMembers } from '../../../election/sasl/peer-authorization.ts';
import { isLoopback } from '../../../health/same-ensemble.ts';
import { isWildcard } from '../../../protocol/election-handshake.ts';
import {
  hostNamesOf,
  isOfOwnIssuer,
  whyOtherAddress,
  whyOtherHost,
  whyOtherServer,
} from '../../../security/tls/certificate-names.ts';
import { outgoingKeyStore } from '../../../security/tls/tls-settings.ts';
import { type Finding, finding } from './finding.ts';
import type { OwnCertificate, StartMachine } from './start-machine.ts';

const TOPIC = 'TLS';

type NameSource = {
  readonly tls: PeerTls;
  /** Hosts in the server line of this member, and in those of the others. */
  readonly ownHosts: readonly string[];
  readonly otherHosts: readonly string[];
  readonly machine: StartMachine;
};

/** Applies the checks of names that the other members make to the certificates of this server. */
export async function checkMemberNames(
  { ensemble, serverId }: Config,
  own: { readonly server: OwnCertificate; readonly client: OwnCertificate },
  machine: StartMachine,
): Promise<readonly Finding[]> {
  const tls = ensemble!.tls!;
  if (!tls.checksNames || serverId === null) return [];
  const hosts = hostsOfMembers([expectedServers(ensemble!, { serverId })]);
  const ownHosts = hosts.get(toServerId(serverId)) ?? [];
  const otherHosts = [...hosts].flatMap(([id, each]) => (id === serverId ? [] : each));
  const place = { tls, ownHosts, otherHosts, machine };
  const found =
    (await checkAsDialled(own.server, place)) ?? (await checkAsDialler(own.client, place));
  return found === null ? [] : [found];
}

async function checkAsDialled(
  { certificate: { x509 } }: OwnCertificate,
  { tls, ownHosts, machine }: NameSource,
): Promise<Finding | null> {
  for (const host of ownHosts) {
    if (isWildcard(host) || whyOtherHost(x509, [host], tls) === null) continue;
    const [address = host] = await machine.resolve(host);
    const why = await whyOtherServer(x509, { host, address }, tls, machine);
    if (why === null) continue;
    const what = `members with this configuration will refuse ${tls.settings.keyStore?.path}: ${why}`;
    const remedy =
      'use a certificate with that host, or write the server line as the certificate has it';
    return finding('error', TOPIC, what, remedy);
  }
  return null;
}

async function checkAsDialler(
  { certificate: { x509 } }: OwnCertificate,
  place: NameSource,
): Promise<Finding | null> {
  const { tls, ownHosts, otherHosts, machine } = place;
  if (!tls.checksAddresses || tls.clientAuth === 'none') return null;
  if (tls.acceptsOwnIssuer && isOfOwnIssuer(x509)) return null;
  const path = outgoingKeyStore(tls.settings)?.path;
  // With 0.0.0.0 in the own line, only the others know the host, which the certificate must have.
  const isUnnamed = ownHosts.some(isWildcard);
  const hosts = isUnnamed ? hostNamesOf(x509, tls) : ownHosts;
  const rules = { ...tls, memberHosts: [...hosts, ...otherHosts] };
  const missing = (await sourcesOf(place)).filter((it) => whyOtherHost(x509, [it], tls) !== null);
  for (const source of missing) {
    const why = await whyOtherAddress(x509, source, rules, machine);
    if (why === null) continue;
    const what = `members with this configuration will refuse ${path} if they see this server at ${source}: ${why}`;
    if (await isFoundElsewhere(hosts, source, place)) {
      return finding(
        'note',
        TOPIC,
        what,
        'this does not apply if its host resolves to that address on their machines',
      );
    }
    const remedy =
      'add that address to the certificate; or, if it has the host of this member, set ssl.quorum.allowAnyMemberAddress=true on all members';
    // With an address or a look-up, NAT can still make it fit.
    const mayFit = tls.looksUpNames || /IP Address:/.test(x509.subjectAltName ?? '');
    return finding(mayFit ? 'warning' : 'error', TOPIC, what, remedy);
  }
  if (missing.length === 0 || !tls.followsHttps || tls.acceptsAnyMember) return null;
  const what = `the certificate in ${path} lacks the address ${missing.join(' and ')}: Okapi accepts it only while this server is a member, and Apache ZooKeeper 3.9.7 not at all`;
  return finding('note', TOPIC, what, 'add it, unless all members run Okapi and know this one');
}

/** Returns the addresses from which this machine connects to the other members. */
async function sourcesOf({ otherHosts, machine }: NameSource): Promise<readonly string[]> {
  const sources = otherHosts.map(async (host) => {
    const [address] = await machine.resolve(host);
    return address === undefined ? null : machine.sourceAddress(address);
  });
  return [...new Set(await Promise.all(sources))].filter((it) => it !== null);
}

/**
 * Returns whether this machine cannot tell which addresses the others find for its host: the name
 * is a pattern, or has a loopback address here, as on Debian.
 */
async function isFoundElsewhere(
  hosts: readonly string[],
  source: string,
  { tls, machine }: NameSource,
): Promise<boolean> {
  if (!tls.looksUpNames || isLoopback(source)) return false;
  if (hosts.some((host) => host.includes('*'))) return true;
  const addresses = hosts.filter((host) => !isLoopback(host)).map((host) => machine.resolve(host));
  return (await Promise.all(addresses)).flat().some(isLoopback);
}
