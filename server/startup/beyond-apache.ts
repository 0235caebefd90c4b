import { LOADING, MEMBERS, POSITION } from '../admin/four-letter-word.ts';
import type { Config, HttpConfig } from '../config/config-type.ts';
import { allowsWord, FOUR_LETTER_WORDS } from '../config/four-letter-words.ts';
import { type ApiRoute, isOffered } from '../http/access-table.ts';
import { apiOfferOf, type OpenRoutes, openRoutes } from '../http/open-routes.ts';

/** Something that Okapi answers without a proof, and Apache's server does not. */
export type Addition = {
  readonly what: string;
  readonly ports: readonly number[];
  /** Four-letter words, or paths. A change through the API begins with `POST `. */
  readonly names: readonly string[];
  /** The line of zoo.cfg that ends it; null if there is none. */
  readonly offBy: string | null;
};

const NO_HTTP = 'http.enabled=false';

/**
 * Returns what a server gives beyond Apache ZooKeeper with the same configuration, also to clients
 * that have logged in. `test/interop/beyond-apache.test.ts` compares it with both servers.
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
  return [...joined.values()];
}

/** Returns an addition as in `changes of znodes on port 2181 (off with http.console=readOnly)`. */
export function additionText({ what, ports, offBy }: Addition): string {
  return `${what} on port ${ports.join(' and ')}${offBy === null ? '' : ` (off with ${offBy})`}`;
}

function ofWords(config: Config): Addition[] {
  const { clientPort, secureClient, hasWordWhitelist, readOnlyModeEnabled } = config;
  const ports = [clientPort, secureClient?.port ?? -1].filter((port) => port >= 0);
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
      names: listener === 'admin' ? [] : commands,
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
