import {
  isSamePrincipal,
  type Principal,
  showPrincipal,
} from '../../security/kerberos/principal.ts';
import type { QuorumConfig } from '../membership/quorum-config.ts';
import type { ServerId } from '../membership/server-id.ts';

export const TRUSTED_REALMS = 'quorum.auth.kerberos.trustedRealms';
export const TRUSTED_PRINCIPALS = 'quorum.auth.kerberos.trustedPrincipals';

/** Which principals may act as servers of an ensemble. */
export type PeerAuthorizationRules = {
  /** First components and realms that the principal of a member can have. */
  readonly serviceNames: readonly string[];
  readonly realms: readonly string[];
  /** The principal with which this server connects; null if it is not known. */
  readonly own: Principal | null;
  /** Principals that may act as any server, without further checks. */
  readonly trusted: readonly Principal[];
};

/** The names of each member's hosts, in lower case. */
export type MemberHosts = ReadonlyMap<ServerId, readonly string[]>;

/** Returns the hosts in the server lines of all these configurations, as they are written. */
export function hostsOfMembers(configs: readonly QuorumConfig[]): MemberHosts {
  const hosts = new Map<ServerId, readonly string[]>();
  for (const [id, { addresses }] of configs.flatMap(({ servers }) => [...servers])) {
    const names = addresses.map(({ host }) => host.toLowerCase());
    hosts.set(id, [...new Set([...(hosts.get(id) ?? []), ...names])]);
  }
  return hosts;
}

/**
 * Returns why the principal of a ticket may not act as a server, with a remedy; null if it may.
 *
 * deviates: Apache's server checks only that the host is in some server line of its start. It
 * admits every realm and service, under every id; before 3.9.1 it admitted every principal without
 * a host (CVE-2023-44981).
 *
 * @param peer `sid` is the claimed id; null if there is none
 */
export function refusalOf(
  { principal, sid }: { readonly principal: Principal; readonly sid: ServerId | null },
  { serviceNames, realms, own, trusted }: PeerAuthorizationRules,
  members: MemberHosts,
): string | null {
  if (trusted.some((it) => isSamePrincipal(it, principal))) return null;
  const name = showPrincipal(principal);
  const trust = `add it to ${TRUSTED_PRINCIPALS}`;
  const { components, realm } = principal;
  if (components.length !== 2) {
    return `${name} is not of the form service/host; if the members share this principal, ${trust}`;
  }
  if (!realms.includes(realm)) {
    return `${name} is not of the realm ${realms.join(' or ')}; if members are in its realm, add the realm to ${TRUSTED_REALMS}`;
  }
  // In Active Directory, a ticket has the name in the case in which its member has written it.
  if (!serviceNames.some((it) => it.toLowerCase() === components[0]!.toLowerCase())) {
    return `${name} is not of the service ${serviceNames.join(' or ')}; if a member uses this principal, ${trust}`;
  }
  const host = components[1]!.toLowerCase();
  if (![...members.values()].some((hosts) => hosts.includes(host))) {
    return `the host of ${name} is in no server line; write it there as in the principal, pass --admit to okapi member add or replace, or ${trust}`;
  }
  // An id that is no member's has no vote: probes of `okapi recover` and joining servers have one.
  const claimed = sid === null ? undefined : members.get(sid);
  if (claimed === undefined || claimed.includes(host)) return null;
  // Members that share one keytab cannot be told apart.
  if (own !== null && isSamePrincipal(own, principal)) return null;
  return `${name} claims to be server ${sid}, whose host is ${claimed.join(' or ')}; correct its myid, or ${trust}`;
}
