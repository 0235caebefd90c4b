import type { Config, HttpConfig } from '../../../config/config-type.ts';
import type { HttpListenerKind } from '../admin/access.ts';
import {
  API_ROUTES,
  type ApiRoute,
  type ApiTopic,
  COMMAND_LIST,
  COMMAND_ROUTES,
  isOffered,
  PATH_ROUTES,
  type Route,
  requirementOf,
} from './access-table.ts';
import { CONSOLE_PATH } from './static.ts';

/**
 * The routes of one port that need no admin credentials. Paths are without aliases, in the table's
 * order.
 */
export type OpenRoutes = {
  readonly listener: HttpListenerKind;
  readonly port: number;
  /** Whether TLS admits only clients with a certificate; the routes are open to all of these. */
  readonly needsCertificate: boolean;
  /** Paths that are answered without credentials, such as `/metrics`. */
  readonly paths: readonly string[];
  /** The same for commands, such as `/commands/dump`. */
  readonly commands: readonly string[];
  /** The same for the API. With `http.anonymous`, ACLs still apply. */
  readonly api: readonly ApiRoute[];
};

type Listener = Pick<OpenRoutes, 'listener' | 'port' | 'needsCertificate'>;

/** Returns what is open to everybody, for each port on which a server answers HTTP. */
export function openRoutes(config: Config): readonly OpenRoutes[] {
  const { http } = config;
  if (http === null) return [];
  const paths = PATH_ROUTES.filter(
    ({ name }) => ![CONSOLE_PATH, '/vitals'].includes(name) || http.console !== 'off',
  );
  const commands = COMMAND_ROUTES.map((route) => ({
    ...route,
    name: route.name === COMMAND_LIST ? http.commandUrl || '/' : `${http.commandUrl}/${route.name}`,
  }));
  const api = API_ROUTES.filter((route) => isOffered(route, http));
  const openKinds = http.isAnonymous ? ['nothing', 'client', 'ACLs'] : ['nothing'];
  return listenersOf(config, http).map((it) => {
    const isOpen = (route: Route): boolean =>
      openKinds.includes(requirementOf(route, it.listener, config).kind);
    const needing = (routes: readonly Route[]): readonly string[] => [
      ...new Set(routes.filter(isOpen).map(({ name }) => name)),
    ];
    return {
      ...it,
      paths: needing(paths),
      commands: needing(commands),
      api: api.filter(isOpen),
    };
  });
}

/** Returns what a route of the API gives to a caller without admin credentials, in a few words. */
export function apiOfferOf(
  { topic, isChange }: ApiRoute,
  { openHistoryHours }: HttpConfig,
): string {
  const offers: Readonly<Record<ApiTopic, string>> = {
    znodes: 'reading znodes',
    history: `reading old and deleted values of the last ${openHistoryHours} h`,
    sessions: 'the list of clients',
    status: 'the status of the members',
    login: 'logins',
  };
  return isChange ? 'changing znodes' : offers[topic];
}

function listenersOf(
  { clientPort, secureClient, clientTls }: Config,
  http: HttpConfig,
): readonly Listener[] {
  const { admin, adminTls, metrics } = http;
  const at = (listener: HttpListenerKind, port = -1, needsCertificate = false): Listener[] =>
    port < 0 ? [] : [{ listener, port, needsCertificate }];
  const isMutual = clientTls?.clientAuth === 'need';
  return [
    ...at('client', clientPort),
    ...at('secureClient', clientTls?.isOnClientPort === true ? clientPort : -1, isMutual),
    ...at('secureClient', secureClient?.port, isMutual),
    ...at('admin', admin?.port, adminTls?.clientAuth === 'need' && !adminTls.acceptsPlainText),
    ...at('metrics', metrics?.port),
  ];
}
