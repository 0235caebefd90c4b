import type { Config, HttpConfig } from '../../config/config-type.ts';
import { allowsWord, FOUR_LETTER_WORDS } from '../../config/four-letter-words.ts';
import { LOADING, MEMBERS, POSITION } from '../../protocol/admin-words.ts';
import { type ApiRoute, isOffered } from '../http/access-table.ts';
import { apiOfferOf, type OpenRoutes, openRoutes } from '../http/open-routes.ts';
import { listeningEndpointsOf } from './listening-endpoints.ts';

/** Something that Okapi answers without admin credentials, and Apache's server does not. */
export type Addition = {
  readonly what: string;
  readonly ports: readonly number[];
  /** Four-letter words or paths; none for a login. A change through the API has `POST `. */
  readonly names: readonly string[];
  /** What ends it, mostly a line of zoo.cfg; null if nothing does. */
  readonly offBy: string | null;
};

const NO_HTTP = 'http.enabled=false';

/**
 * Returns what a server gives beyond Apache ZooKeeper 3.9 or 3.10 with the same configuration,
 * also to clients that have logged in. `test/interop/beyond-apache.test.ts` compares the servers.
 */
export function beyondApache(config: Config): readonly Addition[] {
  const all = [
    ...ofWords(config),
    ...openRoutes(config).flatMap((routes) => ofPort(routes, config.http!)),
  ];
  const joined = new Map<string, Addition>();
  for (const it of all.filter(({ names }) => names.length > 0)) {
    const key = `${it.what} ${it.names}`;
    const ports = new Set([...(joined.get(key)?.ports ?? []), ...it.ports]);
    joined.set(key, { ...it, ports: [...ports] });
  }
  return [...ofLogins(config), ...joined.values()];
}

/** Returns an addition as in `changes of znodes on port 2181 (off with http.console=readOnly)`. */
export function additionText({ what, ports, offBy }: Addition): string {
  const where = ports.length === 0 ? '' : ` on port ${ports.join(' and ')}`;
  return `${what}${where}${offBy === null ? '' : ` (off with ${offBy})`}`;
}

/** To refuse these as 3.9.7 does would lock out the users and members of working installations. */
function ofLogins(config: Config): Addition[] {
  const { sasl, ensemble, clientTls, secureClient, clientPort } = config;
  const ofMembers = listeningEndpointsOf(config).filter(({ role }) => role !== 'clients');
  const memberPorts = [...new Set(ofMembers.map(({ port }) => port))];
  const found: Addition[] = [];
  const add = (what: string, ports: readonly number[], offBy: string | null): void =>
    void found.push({ what, ports, names: [], offBy });
  // Since ZOOKEEPER-5043, `fips-mode` disables DIGEST-MD5. It is on by default.
  const byDigest = 'by DIGEST-MD5 without fips-mode=false';
  const noPasswords = `no passwords in ${sasl.jaas?.path}`;
  if (sasl.isFipsMode && sasl.users?.size) {
    add(`logins of clients ${byDigest}`, clientPortsOf(config), noPasswords);
  }
  if (sasl.isFipsMode && ensemble?.sasl?.users.size) {
    add(`logins of servers ${byDigest}`, memberPorts, noPasswords);
  }
  if (clientTls?.checksAddresses === true && clientTls.clientAuth !== 'none') {
    const what = 'clients whose certificates have their address (ssl.clientHostnameVerification)';
    add(what, [secureClient?.port ?? clientPort], null);
  }
  const tls = ensemble?.tls;
  if (tls?.checksAddresses !== true || tls.clientAuth === 'none') return found;
  const withHost = "servers whose certificates name a member's host instead of their IP address";
  if (tls.acceptsAnyMember) {
    add(`${withHost}, from anywhere`, memberPorts, 'ssl.quorum.allowAnyMemberAddress=false');
  } else if (tls.looksUpNames) {
    add(`${withHost}, from that host`, memberPorts, 'ssl.quorum.allowReverseDnsLookup=false');
  }
  if (tls.looksUpNames && !tls.followsHttps) {
    const what = 'servers whose certificates have their reverse DNS name, unlike 3.10 by default';
    add(what, memberPorts, 'ssl.quorum.allowReverseDnsLookup=false');
  }
  if (tls.acceptsOwnIssuer) {
    const what = 'members with a certificate of okapi secure, if it is trusted, from anywhere';
    add(what, memberPorts, 'ssl.quorum.clientHostnameVerification=true');
  }
  return found;
}

function clientPortsOf({ clientPort, secureClient }: Config): readonly number[] {
  return [clientPort, secureClient?.port ?? -1].filter((port) => port >= 0);
}

function ofWords(config: Config): Addition[] {
  const { hasWordWhitelist, readOnlyModeEnabled } = config;
  const ports = clientPortsOf(config);
  const isOfApache = (word: string): boolean =>
    hasWordWhitelist || word === 'srvr' || (word === 'isro' && readOnlyModeEnabled);
  const more = FOUR_LETTER_WORDS.filter((it) => allowsWord(it, config) && !isOfApache(it));
  const own = [LOADING, POSITION, MEMBERS].filter((it) => allowsWord(it, config));
  const offBy = '4lw.commands.whitelist=srvr';
  return [
    { what: `four-letter words ${more.join(' ')}`, ports, names: more, offBy },
    { what: `Okapi's own words ${own.join(' ')}`, ports, names: own, offBy: null },
  ];
}

function ofPort(
  { listener, port, paths, commands, api }: OpenRoutes,
  http: HttpConfig,
): Addition[] {
  const ports = [port];
  const isOfApache = (path: string): boolean =>
    listener === 'metrics' && path === '/metrics' && http.hasPrometheusProvider;
  const own = paths.filter((path) => !isOfApache(path));
  const offers = new Map<string, ApiRoute[]>();
  for (const route of api) {
    const what = apiOfferOf(route, http);
    offers.set(what, [...(offers.get(what) ?? []), route]);
  }
  return [
    ...[...offers].map(([what, routes]) => ({
      what: `${what} through /api/v1`,
      ports,
      names: routes.map(({ name, isChange }) => (isChange ? `POST ${name}` : name)),
      offBy: offByOf(routes, http),
    })),
    { what: `HTTP ${own.join(' ')}`, ports, names: own, offBy: NO_HTTP },
    {
      what: 'commands of the AdminServer',
      ports,
      names: listener === 'admin' && http.isAdminKeySet ? [] : commands,
      offBy: 'admin.enableServer=false',
    },
    {
      what: 'shed_connections by the ACL of /',
      ports,
      names: listener === 'admin' ? [`${http.commandUrl}/shed_connections`] : [],
      offBy: 'admin.enableServer=false',
    },
  ];
}

/** Returns the mildest setting that disables all of these routes. */
function offByOf(routes: readonly ApiRoute[], http: HttpConfig): string {
  const settings = [
    ['http.console=readOnly', { ...http, console: 'readOnly' }],
    ['http.history=false', { ...http, hasHistory: false }],
    ['http.console=false', { ...http, console: 'off' }],
    ['http.console=false and http.history=false', { console: 'off', hasHistory: false }],
  ] as const;
  return settings.find(([, to]) => !routes.some((it) => isOffered(it, to)))?.[0] ?? NO_HTTP;
}
