import { BACKUP_ACTIONS, BACKUP_PATH } from '../../../backup/network/messages.ts';
import type { Config, HttpConfig } from '../../../config/config-type.ts';
import { allowsWord, type FourLetterWord } from '../../../config/four-letter-words.ts';
import {
  type Access,
  ADMINISTRATOR,
  AS_CLIENT,
  CONSOLE,
  type HttpListenerKind,
  INDEX,
  LIST,
  MONITORING,
  OF_CLIENTS,
  OF_MEMBERS,
  OF_SESSION,
  OPERATOR,
  PUBLIC,
  VITALS,
} from '../admin/access.ts';
import { ACTION_NAMES, actionOf } from '../admin/actions.ts';
import { COMMANDS } from './commands/admin-commands.ts';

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
  /** `http.history=false` disables the topic 'history'. */
  readonly topic: ApiTopic;
  /** Whether `http.console=false` disables the route. */
  readonly isConsole: boolean;
  /** Whether the route needs a login, and `http.console=readOnly` disables it. */
  readonly isChange: boolean;
};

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
  ...ACTION_NAMES.map(actionOf).flatMap(({ console: form, target }) =>
    form ? change(target === 'session' ? 'sessions' : 'status', form.route, ADMINISTRATOR) : [],
  ),
];

/** Name of the list of the commands, which is at `admin.commandURL` itself. */
export const COMMAND_LIST = '';

/** Who may call each command; an alias has the row of its command. */
export const COMMAND_ROUTES: readonly Route[] = [
  route('GET', COMMAND_LIST, LIST),
  route('POST', COMMAND_LIST, LIST),
  ...COMMANDS.map(({ names: [name], method, access, word }) => route(method, name, access, word)),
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
