import path from 'node:path';
import { endpointToString } from '../../client/connect-string.ts';
import { isAboutMembers } from '../../config/dynamic-config.ts';
import { asAscii, parseProperties } from '../../config/properties.ts';
import { isLoopback } from '../../health/same-ensemble.ts';
import { withSlashes } from '../../lib/file-path.ts';
import { ADMIN, type Client, clientFolder, type Member, memberFolder } from './authority.ts';
import type { Roster } from './changes.ts';

/** Names of the files in the folders of members and clients. */
export const FILES = {
  memberKey: 'server.pem',
  clientKey: 'client.pem',
  /** The issuer of the members. */
  ca: 'ca.pem',
  /** Both issuers: health checks and `okapi doctor` connect with the certificate of the member. */
  clientsCa: 'clients-ca.pem',
  /** The revocation lists: of both issuers for a member, and of the members for a client. */
  revoked: 'revoked.pem',
  token: 'token',
  lines: 'secure.cfg',
  zooCfg: 'zoo.cfg',
  myid: 'myid',
  clientCfg: 'client.cfg',
} as const;

/** An ensemble, and the absolute path of the folder that has its files. */
export type Layout = Pick<Roster, 'settings' | 'members'> & {
  readonly directory: string;
  readonly allowsBackups?: true;
};

/** Returns whether the servers run from the files where they are made. */
export function isInPlace({ members, settings }: Layout): boolean {
  const isLocal = members.every(({ host }) => isLoopback(host));
  return isLocal && settings.path === null && settings.dataDir === null;
}

/** Returns the folders of a member on its machine. */
export function placesOf(member: Member, layout: Layout): { folder: string; dataDir: string } {
  const { directory, settings } = layout;
  if (isInPlace(layout)) {
    const dataDir = path.join(directory, `data-${member.id}`);
    return { folder: path.join(directory, memberFolder(member)), dataDir };
  }
  const suffix = member.slot === 0 ? '' : `-${member.id}`;
  return {
    folder: settings.path === null ? `/etc/okapi/${memberFolder(member)}` : settings.path + suffix,
    dataDir: (settings.dataDir ?? '/var/lib/okapi') + suffix,
  };
}

/** Returns the names and addresses in the certificate of a member. */
export function hostsOf({ host }: Member, { settings }: Pick<Layout, 'settings'>): string[] {
  // The loopback addresses are for health checks and forwarded ports.
  return [...new Set([host, ...settings.names, 'localhost', '127.0.0.1', '::1'])];
}

/** Returns the subject of a client's certificate, which is its id in an ACL with `x509`. */
export function subjectOf({ name }: Pick<Client, 'name'>): string {
  return `CN=${name}`;
}

export function secureAddress({ host, securePort }: Member): string {
  return endpointToString({ host, port: securePort });
}

/** Returns the value of a member's `server.N`. */
export function serverLine({ host, peerPort, electionPort, role }: Member): string {
  const ports = `${endpointToString({ host, port: peerPort })}:${electionPort}`;
  return role === 'observer' ? `${ports}:observer` : ports;
}

/** Returns the lines that protect a member, for a zoo.cfg that exists. */
export function secureLines(member: Member, layout: Layout): string {
  const { folder } = placesOf(member, layout);
  const file = (name: string): string => asAscii(withSlashes(path.join(folder, name)));
  const { plainPort } = layout.settings;
  const address = (key: string): string[] =>
    isLoopback(member.host) ? [`${key}Address=${member.host}`] : [];
  const plain =
    plainPort === null
      ? []
      : [
          '# Clients without TLS and without a certificate.',
          `clientPort=${plainPort + member.slot}`,
          ...address('clientPort'),
        ];
  return textOf([
    '# Clients need TLS and a certificate.',
    `secureClientPort=${member.securePort}`,
    ...address('secureClientPort'),
    `ssl.keyStore.location=${file(FILES.memberKey)}`,
    `ssl.trustStore.location=${file(FILES.clientsCa)}`,
    `ssl.crl.location=${file(FILES.revoked)}`,
    'ssl.clientAuth=need',
    'client.certReload=true',
    ...plain,
    '# Members need a certificate of their own authority, with their name.',
    'sslQuorum=true',
    `ssl.quorum.keyStore.location=${file(FILES.memberKey)}`,
    `ssl.quorum.trustStore.location=${file(FILES.ca)}`,
    `ssl.quorum.crl.location=${file(FILES.revoked)}`,
    'ssl.quorum.hostnameVerification=true',
    'sslQuorumReloadCertFiles=true',
    '# The administrator.',
    `X509AuthenticationProvider.superUser=${subjectOf({ name: ADMIN })}`,
    `http.tokenFile=${file(FILES.token)}`,
    '# Apache ZooKeeper needs Netty for TLS, and would open port 8080 without TLS.',
    'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
    'admin.enableServer=false',
  ]);
}

/** Returns the whole configuration of a new member. */
export function zooCfg(member: Member, layout: Layout): string {
  const start = textOf([
    `dataDir=${asAscii(withSlashes(placesOf(member, layout).dataDir))}`,
    'tickTime=2000',
    'initLimit=10',
    'syncLimit=5',
    'reconfigEnabled=true',
    'standaloneEnabled=false',
    '4lw.commands.whitelist=srvr,ruok,mntr,conf',
    ...(layout.allowsBackups ? ['admin.snapshot.enabled=true'] : []),
    ...layout.members.map((it) => `server.${it.id}=${serverLine(it)}`),
  ]);
  return `${start}\n${secureLines(member, layout)}`;
}

/**
 * Returns the keys in which a zoo.cfg that its server has rewritten differs from the wanted one;
 * null if no server has rewritten it. The members do not count, as the server keeps them itself.
 */
export function keysToReview(present: string, wanted: string): readonly string[] | null {
  const valuesOf = (text: string): ReadonlyMap<string, string> =>
    new Map(parseProperties(text).properties.map(({ key, value }) => [key, value]));
  const [has, wants] = [valuesOf(present), valuesOf(wanted)];
  if (!has.has('dynamicConfigFile')) return null;
  const keys = [...new Set([...wants.keys(), ...has.keys()])];
  return keys.filter((key) => !isAboutMembers(key) && has.get(key) !== wants.get(key));
}

/** Returns the file for `--client-configuration`. */
export function clientCfg(client: Client, { members, directory }: Layout): string {
  const folder = client.path ?? path.join(directory, clientFolder(client));
  const file = (name: string): string => asAscii(withSlashes(path.join(folder, name)));
  return textOf([
    '# For okapi --client-configuration and zkCli.sh -client-configuration.',
    '# Correct the paths if this folder is copied to another place.',
    'zookeeper.client.secure=true',
    'zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty',
    `zookeeper.ssl.keyStore.location=${file(FILES.clientKey)}`,
    `zookeeper.ssl.trustStore.location=${file(FILES.ca)}`,
    `zookeeper.ssl.crl.location=${file(FILES.revoked)}`,
    `okapi.servers=${members.map(secureAddress).join()}`,
    ...(client.name === ADMIN ? [`okapi.tokenFile=${FILES.token}`] : []),
  ]);
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}
