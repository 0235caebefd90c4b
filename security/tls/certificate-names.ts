import type { X509Certificate } from 'node:crypto';
import { unlessThrown } from '../../lib/error-code.ts';

/** How the names in a certificate are compared with its holder. */
export type NameRules = {
  /**
   * Whether the rules are those of Java for HTTPS, which Apache ZooKeeper applies with fips-mode.
   * Else they are those of its ZKTrustManager.
   */
  readonly followsHttps?: boolean;
  /** Whether a name can stand for an address. */
  readonly looksUpNames: boolean;
  /** Hosts of the members. With `looksUpNames`, each stands for the addresses that it has. */
  readonly memberHosts?: readonly string[];
  /** Whether each of `memberHosts` is sufficient, whatever the address is. */
  readonly acceptsAnyMember?: boolean;
  /** Whether each certificate of `MEMBER_ISSUER` is sufficient. */
  readonly acceptsOwnIssuer?: boolean;
};

/**
 * The authority of `okapi secure` that signs only for members, before its id. Release 0.2.0 gave
 * them no addresses, and wrote no key that lets a new member connect.
 */
export const MEMBER_ISSUER = 'CN=Okapi members ';

/** The name service. */
export interface Names {
  /** Resolves with the addresses of a host; with none if it is unknown. */
  resolve(host: string): Promise<readonly string[]>;
  /** Resolves with the result of a reverse look-up; null if there is none. */
  nameOf(address: string): Promise<string | null>;
}

/**
 * Returns why a server with this certificate is not the one that was dialled; null if it is.
 *
 * @param server the name or address that was dialled, and the address that has answered
 */
export async function whyOtherServer(
  certificate: X509Certificate,
  { host, address }: { readonly host: string; readonly address: string },
  rules: NameRules,
  names: Names,
): Promise<string | null> {
  if (rules.followsHttps === true) return whyOtherHost(certificate, [host], rules);
  if (!isAddress(host)) return whyOtherHost(certificate, [host, toPlainAddress(address)], rules);
  return whyOtherAddress(certificate, address, { looksUpNames: rules.looksUpNames }, names);
}

/**
 * Returns why the holder of a certificate may not connect from this address; null if it may.
 *
 * deviates: the host of a member counts for the addresses that it resolves to, which admits only
 * its machine. Apache ZooKeeper needs the address in the certificate, or without fips-mode the name
 * of a reverse look-up. In containers, neither is known when the certificate is issued.
 */
export async function whyOtherAddress(
  certificate: X509Certificate,
  remoteAddress: string,
  rules: NameRules,
  names: Names,
): Promise<string | null> {
  const { looksUpNames, memberHosts = [], acceptsAnyMember = false } = rules;
  if (rules.acceptsOwnIssuer === true && isOfOwnIssuer(certificate)) return null;
  const address = toPlainAddress(remoteAddress);
  const contains = (host: string): boolean => containsHost(certificate, host, rules);
  const refusal = whyOtherHost(certificate, [address], rules);
  if (refusal === null || (acceptsAnyMember && memberHosts.some(contains))) return null;
  if (!looksUpNames) return refusal;
  if (await someHasAddress(memberHosts.filter(contains), address, names)) return null;
  // A reverse look-up admits every host that has a certificate for its own name.
  const name = rules.followsHttps === true ? null : await names.nameOf(address);
  // As in Java, the name must have that address: who owns an address can give it any name.
  if (name === null || !(await someHasAddress([name], address, names))) return refusal;
  return whyOtherHost(certificate, [address, name], rules);
}

/** @param certificate its chain must be verified */
export function isOfOwnIssuer({ issuer }: X509Certificate): boolean {
  return new RegExp(`^${MEMBER_ISSUER}[\\da-f]{8}$`).test(issuer);
}

/** The first match decides, because the look-up of a member that is down can take long. */
function someHasAddress(hosts: readonly string[], address: string, names: Names): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const lookups = hosts.map(async (host) => {
      if ((await names.resolve(host)).includes(address)) resolve(true);
    });
    Promise.all(lookups).then(() => resolve(false), reject);
  });
}

/** Returns why a certificate does not belong to any of these hosts; null if it belongs to one. */
export function whyOtherHost(
  certificate: X509Certificate,
  hosts: readonly string[],
  rules: NameRules,
): string | null {
  if (hosts.some((host) => containsHost(certificate, host, rules))) return null;
  const subject = (certificate.subject || 'no subject').replaceAll('\n', ',');
  const names = certificate.subjectAltName ?? `${subject} (without subjectAltName)`;
  return `its certificate is for ${names}, not for ${[...new Set(hosts)].join(' or ')}`;
}

/** Returns the host names for which a certificate is valid. They can contain asterisks. */
export function hostNamesOf(certificate: X509Certificate, rules: NameRules): readonly string[] {
  const list = certificate.subjectAltName ?? '';
  // The subject counts only without other names.
  if ((rules.followsHttps === true ? /DNS:/ : /DNS:|IP Address:/).test(list))
    return hostNames(list);
  return [certificate.toLegacyObject().subject?.CN ?? []].flat().slice(-1);
}

function containsHost(certificate: X509Certificate, host: string, rules: NameRules): boolean {
  const isHttps = rules.followsHttps === true;
  if (isAddress(host) && (isHttps || /DNS:|IP Address:/.test(certificate.subjectAltName ?? ''))) {
    return containsAddress(certificate, toPlainAddress(host));
  }
  const names = hostNamesOf(certificate, rules);
  if (!isHttps) return names.some((name) => matches(host, name));
  // Java permits no asterisk in the last label.
  const isLegal = (name: string): boolean => !name.split('.').at(-1)!.includes('*');
  return names.some((name) => isLegal(name) && matches(host.replace(/\.$/, ''), name));
}

function containsAddress(certificate: X509Certificate, address: string): boolean {
  // `checkIP` throws if it only looks like an address.
  return unlessThrown(() => certificate.checkIP(address) !== undefined, false);
}

function isAddress(host: string): boolean {
  return /:|^\d+(\.\d+){3}$/.test(host);
}

/**
 * Returns the host names in a list such as `DNS:zk1, IP Address:10.0.0.1`. Node.js puts a value
 * with a comma in quotes, so that it cannot pretend to be another entry.
 */
function hostNames(list: string): readonly string[] {
  const entries = list.matchAll(/([^:,"]+):("(?:[^"\\]|\\.)*"|[^,"]*)(?:, |$)/gy);
  return [...entries].flatMap(([, type, name = '']) => (type === 'DNS' ? [name] : []));
}

/** As in ZKHostnameVerifier, an asterisk stands for any characters but dots. */
function matches(host: string, name: string): boolean {
  const [start = '', ...others] = name.toLowerCase().split('*');
  const lower = host.toLowerCase();
  if (others.length === 0) return lower === start;
  const end = others.join('*');
  return (
    lower.length >= start.length + end.length &&
    lower.startsWith(start) &&
    lower.endsWith(end) &&
    !lower.slice(start.length, lower.length - end.length).includes('.')
  );
}

/** On a socket for both families, an IPv4 address begins with `::ffff:`. */
function toPlainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)|%.*$/g, '');
}
