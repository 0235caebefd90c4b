import { BACKUP_ACTIONS, BACKUP_PATH } from '../../backup/network/messages.ts';
import type { Config, HttpConfig } from '../../config/config-type.ts';
import { allowsWord, type FourLetterWord } from '../../config/four-letter-words.ts';

/**
 * Kind of the port on which a request arrives. A TLS connection to a client port with
 * `client.portUnification` is `secureClient`.
 */
export type HttpListenerKind = 'client' | 'secureClient' | 'admin' | 'metrics';

/**
 * What a request needs. The *word* is the four-letter word of the route, which
 * `4lw.commands.whitelist` must allow. *Admin* credentials are the admin token, or the password or
 * certificate of the super user.
 */
export type Need =
  | 'nothing'
  | 'word'
  | 'word or admin'
  /**
   * The word, from a caller that could send it, as the ticket of a ZooKeeper connection proves;
   * `http.anonymous` waives the ticket. Admin credentials need neither.
   */
  | 'word and ticket, or admin'
  /** Nothing with `admin.enableServer=true`, without which Apache's port is closed. */
  | 'enabled or admin'
  | 'admin'
  /** An identity with all permissions on `/`, unless that ACL is open; or admin credentials. */
  | 'root ACL'
  /** Required authentication, and the ACL entries that count (`caller-access.ts`). */
  | 'ACLs'
  /** The same, with the ticket of a ZooKeeper connection: only a client can send the request. */
  | 'ticket'
  /** The port does not have the route. */
  | 'absent';

/** What the routes of one kind need on each port. */
export type Access = Readonly<Record<HttpListenerKind, Need>> & {
  /** Whether the routes are those of Apache's AdminServer, which the keys `admin.*` govern. */
  readonly isAdminServer: boolean;
  /** Whether the routes show only status information, and so answer under any host name. */
  readonly isStatus: boolean;
};

/** One row of the table. */
export type Route = {
  /** A path such as `/livez`, or the name of a command below `admin.commandURL`. */
  readonly name: string;
  /** HEAD counts as GET. */
  readonly method: 'GET' | 'POST';
  readonly access: Access;
  /** The four-letter word that shows or does the same; null if there is none. */
  readonly word: FourLetterWord | null;
};

/** What a route of the API is for. */
export type ApiTopic = 'znodes' | 'history' | 'sessions' | 'status' | 'login';

/** A row of the JSON API. */
export type ApiRoute = Route & {
  /** `http.history=false` disables the topic 'past'. */
  readonly topic: ApiTopic;
  /** Whether `http.console=false` disables the route. */
  readonly isConsole: boolean;
  /** Whether the route needs a login, and `http.console=readOnly` disables it. */
  readonly isChange: boolean;
};

// Columns: both client ports, the port of the AdminServer, the port of the metrics.
const PUBLIC = status(own('nothing', 'nothing', 'nothing'));
const INDEX = status(own('nothing', 'nothing', 'absent'));
const VITALS = status(own('nothing', 'absent', 'absent'));
const MONITORING = status(own('word or admin', 'nothing', 'nothing'));
const OPERATOR = own('admin', 'admin', 'admin');
const MAINTENANCE = own('admin', 'admin', 'absent');
/** The other ports can be open to more than the clients, and lack their TLS. */
const AS_CLIENT = own('ACLs', 'absent', 'absent');
const OF_SESSION = own('ticket', 'absent', 'absent');
const CONSOLE = own('nothing', 'absent', 'absent');
const OF_MEMBERS = own('word or admin', 'absent', 'absent');
const OF_CLIENTS = own('word and ticket, or admin', 'absent', 'absent');
const ADMINISTRATOR = own('admin', 'absent', 'absent');
const LIST = status(adminServer('nothing', 'nothing'));
const STATUS = status(adminServer('word', 'nothing'));
/** Commands that show clients, znodes, or details of the machine. */
const DETAILS = adminServer('word and ticket, or admin', 'enabled or admin');
/** Resets, which a foreign page could send, and commands that show more than their word. */
const BEYOND_WORD = adminServer('admin', 'enabled or admin');
/** On a new server every client can set the ACL of `/`, so it proves nothing on a client port. */
const ALL_DATA = adminServer('admin', 'root ACL');

/** Who may call each path. The router finds a handler only through a row. */
export const PATH_ROUTES: readonly Route[] = [
  route('GET', '/', INDEX),
  route('GET', '/ui/', CONSOLE),
  route('GET', '/livez', PUBLIC),
  route('GET', '/readyz', PUBLIC),
  route('GET', '/metrics', MONITORING, 'mntr'),
  route('GET', '/log-level', MONITORING, 'mntr'),
  route('POST', '/log-level', OPERATOR),
  route('GET', '/vitals', VITALS),
  route('GET', '/settings', ADMINISTRATOR),
  route('GET', '/blame', OPERATOR),
  route('GET', '/top', OPERATOR),
  route('GET', '/explain', OPERATOR),
  ...BACKUP_ACTIONS.map((action) => route('POST', BACKUP_PATH + action, ADMINISTRATOR)),
];

/** Who may call each path of the JSON API. */
export const API_ROUTES: readonly ApiRoute[] = [
  api('history', 'history', AS_CLIENT),
  api('history', 'changes', AS_CLIENT),
  api('znodes', 'node', AS_CLIENT),
  api('znodes', 'children', AS_CLIENT),
  api('history', 'export', AS_CLIENT),
  api('znodes', 'subtree', OF_SESSION),
  api('login', 'me', AS_CLIENT),
  api('history', 'authors', ADMINISTRATOR),
  post('login', 'login', CONSOLE),
  post('login', 'logout', CONSOLE),

  ofConsole('znodes', 'table', AS_CLIENT),
  ofConsole('znodes', 'search', AS_CLIENT),
  ofConsole('znodes', 'sizes', AS_CLIENT),
  ofConsole('znodes', 'download', AS_CLIENT),
  ofConsole('znodes', 'events', AS_CLIENT),
  change('znodes', 'changes', AS_CLIENT),
  change('znodes', 'import', AS_CLIENT),
  change('znodes', 'copy', AS_CLIENT),

  ofConsole('history', 'rows', AS_CLIENT),
  ofConsole('history', 'activity', AS_CLIENT),
  post('history', 'undo/plan', AS_CLIENT),
  change('history', 'undo', AS_CLIENT),

  // Beyond `memb`, each part of a reply needs its own word, or admin credentials.
  ofConsole('status', 'ensemble', OF_MEMBERS, 'memb'),
  ofConsole('status', 'series', OF_MEMBERS, 'memb'),
  ofConsole('status', 'advice', OF_MEMBERS, 'memb'),
  ofConsole('sessions', 'top', OF_CLIENTS, 'memb'),
  ofConsole('sessions', 'sessions', OF_CLIENTS, 'memb'),
  ofConsole('sessions', 'session', OF_CLIENTS, 'memb'),
  ofConsole('znodes', 'blame', AS_CLIENT),
  change('status', 'drain', ADMINISTRATOR),
  change('status', 'undrain', ADMINISTRATOR),
  change('status', 'handover', ADMINISTRATOR),
  change('sessions', 'end-session', ADMINISTRATOR),
];

/** Name of the list of the commands, which is at `admin.commandURL` itself. */
export const COMMAND_LIST = '';

/** Who may call each command; an alias has the row of its command. Without a row, nobody may. */
export const COMMAND_ROUTES: readonly Route[] = [
  route('GET', COMMAND_LIST, LIST),
  route('POST', COMMAND_LIST, LIST),
  route('GET', 'configuration', DETAILS, 'conf'),
  route('GET', 'connections', DETAILS, 'cons'),
  route('GET', 'dirs', STATUS, 'dirs'),
  route('GET', 'dump', DETAILS, 'dump'),
  route('GET', 'environment', DETAILS, 'envi'),
  route('GET', 'get_trace_mask', STATUS, 'gtmk'),
  route('GET', 'hash', DETAILS, 'hash'),
  route('GET', 'is_read_only', STATUS, 'isro'),
  route('GET', 'last_snapshot', STATUS, 'srvr'),
  route('GET', 'leader', STATUS, 'memb'),
  route('GET', 'monitor', STATUS, 'mntr'),
  route('GET', 'observers', DETAILS, 'cons'),
  route('GET', 'ruok', STATUS, 'ruok'),
  route('GET', 'server_stats', STATUS, 'srvr'),
  route('GET', 'stats', STATUS, 'stat'),
  route('GET', 'voting_view', STATUS, 'memb'),
  route('GET', 'watch_summary', STATUS, 'wchs'),
  route('GET', 'watches', DETAILS, 'wchc'),
  route('GET', 'watches_by_path', DETAILS, 'wchp'),
  route('GET', 'zabstate', STATUS, 'memb'),
  route('GET', 'connection_stat_reset', BEYOND_WORD, 'crst'),
  route('GET', 'initial_configuration', BEYOND_WORD, 'conf'),
  route('GET', 'observer_connection_stat_reset', BEYOND_WORD, 'crst'),
  route('GET', 'set_trace_mask', BEYOND_WORD, 'stmk'),
  route('GET', 'stat_reset', BEYOND_WORD, 'srst'),
  route('GET', 'system_properties', BEYOND_WORD, 'envi'),
  route('GET', 'snapshot', ALL_DATA),
  route('POST', 'restore', ALL_DATA),
  route('POST', 'shed_connections', ALL_DATA),
  route('POST', 'drain', MAINTENANCE),
  route('POST', 'end_session', MAINTENANCE),
  route('POST', 'handover', MAINTENANCE),
  route('POST', 'rebalance', MAINTENANCE),
  route('POST', 'rotate_token', MAINTENANCE),
  route('POST', 'undrain', MAINTENANCE),
];

/** The parts of a configuration that decide about access. */
export type AccessConfig = Pick<
  Config,
  'http' | 'fourLetterWords' | 'hasWordWhitelist' | 'enforceAuth'
>;

/** What a request needs on a server with a given configuration. */
export type Requirement =
  | { readonly kind: 'nothing' | 'root ACL' | 'ACLs' | 'ticket' | 'absent' }
  /** The ticket of a connection, or admin credentials. */
  | { readonly kind: 'client' }
  /** `missingWord` would make admin credentials unnecessary, if it were in the whitelist. */
  | { readonly kind: 'admin'; readonly missingWord: Route['word'] }
  | { readonly kind: 'missing word'; readonly word: NonNullable<Route['word']> }
  /** `setting` is the line of the configuration that keeps the route from this port. */
  | { readonly kind: 'restricted'; readonly setting: string };

/** Applies a configuration to one cell of the table. */
export function requirementOf(
  { name, access, word }: Route,
  listener: HttpListenerKind,
  config: AccessConfig,
): Requirement {
  const need = access[listener];
  const restriction = config.http?.adminRestriction ?? null;
  // An operator who has restricted the AdminServer expects that no other route sends snapshots.
  const sendsFiles = name.startsWith(BACKUP_PATH) && name !== `${BACKUP_PATH}report`;
  const isGoverned = access.isAdminServer || (sendsFiles && !config.http?.isSnapshotKeySet);
  if (need !== 'absent' && isGoverned && listener !== 'admin' && restriction !== null) {
    const isMet = restriction.isMetByTls && listener === 'secureClient';
    if (!isMet) return { kind: 'restricted', setting: restriction.setting };
  }
  const missingWord = word === null || allowsWord(word, config) ? null : word;
  switch (need) {
    case 'nothing':
    case 'root ACL':
    case 'ACLs':
    case 'ticket':
    case 'absent':
      return { kind: need };
    case 'admin':
      return { kind: 'admin', missingWord: null };
    case 'word or admin':
      return missingWord === null ? { kind: 'nothing' } : { kind: 'admin', missingWord };
    case 'word and ticket, or admin':
      return missingWord === null ? { kind: 'client' } : { kind: 'admin', missingWord };
    case 'enabled or admin':
      return config.http?.isAdminKeySet
        ? { kind: 'nothing' }
        : { kind: 'admin', missingWord: null };
    case 'word':
      return missingWord === null
        ? { kind: 'nothing' }
        : { kind: 'missing word', word: missingWord };
  }
}

/** Returns whether `http.console` and `http.history` leave anything of a route. */
export function isOffered(
  { topic, isConsole, isChange, access }: ApiRoute,
  { console: mode, hasHistory }: Pick<HttpConfig, 'console' | 'hasHistory'>,
): boolean {
  if (access.client === 'ticket') return true;
  if ((isConsole && mode === 'off') || (isChange && mode !== 'on')) return false;
  // Without the console, the present is read from the logs, too.
  return hasHistory || !(topic === 'history' || (topic === 'znodes' && mode === 'off'));
}

function route(
  method: Route['method'],
  name: string,
  access: Access,
  word: Route['word'] = null,
): Route {
  return { name, method, access, word };
}

function api(topic: ApiTopic, name: string, access: Access): ApiRoute {
  const row = route('GET', `/api/v1/${name}`, access);
  return { ...row, topic, isConsole: false, isChange: false };
}

function ofConsole(
  topic: ApiTopic,
  name: string,
  access: Access,
  word: Route['word'] = null,
): ApiRoute {
  return { ...api(topic, name, access), word, isConsole: true };
}

function post(topic: ApiTopic, name: string, access: Access): ApiRoute {
  return { ...ofConsole(topic, name, access), method: 'POST' };
}

function change(topic: ApiTopic, name: string, access: Access): ApiRoute {
  return { ...post(topic, name, access), isChange: true };
}

function own(client: Need, admin: Need, metrics: Need): Access {
  return { client, secureClient: client, admin, metrics, isAdminServer: false, isStatus: false };
}

function status(access: Access): Access {
  return { ...access, isStatus: true };
}

function adminServer(client: Need, admin: Need): Access {
  return { ...own(client, admin, 'absent'), isAdminServer: true };
}
