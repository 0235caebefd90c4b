import {
  BACKUP_ACTIONS,
  BACKUP_PATH,
  type BackupAction,
} from '../../../backup/network/messages.ts';
import type { Config } from '../../../config/config-type.ts';
import { sharedSettingsOf } from '../../../config/shared-settings.ts';
import type { MemberSettings } from '../../../health/member-report.ts';
import type { Log } from '../../../lib/log.ts';
import { NOT_SERVING } from '../../../protocol/admin-words.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import { API_PREFIX } from '../../../subtree/api/api-query.ts';
import { NO_NAMES, type ShownNames } from '../../metrics/shown-names.ts';
import type { Clock } from '../../ports.ts';
import type { HttpListenerKind } from '../admin/access.ts';
import type { LogLevelControl } from '../admin/log-level.ts';
import type { Blame } from '../blame/blame.ts';
import {
  API_ROUTES,
  COMMAND_LIST,
  COMMAND_ROUTES,
  PATH_ROUTES,
  type Route,
} from './access-table.ts';
import type { HistoryRunner } from './api/api-backend.ts';
import { problemReply } from './api/api-dispatch.ts';
import { ApiRoutes, type ApiRoutesParts } from './api/api-routes.ts';
import { Logins } from './api/logins.ts';
import { Authorizer, LOADING_DATA, type Refusal } from './authorization.ts';
import { backupReply } from './backup-route.ts';
import { blameReply, explainReply, topReply } from './blame-route.ts';
import { ADMIN_COMMANDS, commandList } from './commands/admin-commands.ts';
import { commandReply } from './commands/command-reply.ts';
import {
  type HostNames,
  unknownHostOf,
  whyForeign,
  whyForeignToApi,
  whyForeignToPage,
} from './foreign-request.ts';
import type { HttpBackend } from './http-backend.ts';
import { type HttpReply, type HttpRequest, jsonReply, textReply } from './http-message.ts';
import { healthReply } from './readiness.ts';
import { CONSOLE_PATH, consoleReply, isForConsole, type StaticFiles } from './static.ts';
import { vitalsReply } from './vitals-route.ts';

export type HttpRouterOptions = {
  readonly config: Config;
  readonly hostNames: HostNames;
  /** Returns the admin token; null if it cannot be read. */
  readonly token: () => string | null;
  readonly backend: () => HttpBackend;
  readonly history: HistoryRunner;
  readonly consoleRoutes: ApiRoutesParts['consoleRoutes'];
  readonly consoleFiles: StaticFiles;
  readonly clock: Pick<Clock, 'setTimer' | 'wallMs' | 'monotonicMs'>;
  /** Returns an unpredictable text of letters, digits, `-` and `_`. */
  readonly newSecret: () => string;
  /** Clients can cause its lines, so it must limit their number. */
  readonly log: Log;
  readonly logLevel: LogLevelControl;
};

type Handler = (request: HttpRequest, listener: HttpListenerKind) => HttpReply | Promise<HttpReply>;

/** Okapi's own commands are always here, where its command line sends them. */
const DEFAULT_COMMAND_URL = '/commands';

/** Number of refused host names that are logged, each once. */
const MAX_LOGGED_HOSTS = 100;
/** Length of the longest name in the DNS. */
const MAX_HOST_LENGTH = 253;

const INDEX = `Okapi, a server for ZooKeeper clients

/ui/       the console, for a browser
/livez     whether the process works
/readyz    whether clients should be sent to this server (?verbose lists the conditions)
/metrics   metrics for Prometheus
/commands  the commands of ZooKeeper's AdminServer
/blame     who holds, watches and has last written a znode: /blame?path=/app
/top       the busiest clients and znodes
/explain   what a session may do with a znode: /explain?path=/app&session=0x1f00
/log-level the level of the log; POST /log-level?level=debug changes it
/api/v1/   znodes and their past, as JSON: /api/v1/history?path=/app with the admin token
`;

/** Answers HTTP requests, as far as `access-table.ts` permits them. */
export class HttpRouter {
  readonly #options: HttpRouterOptions;
  readonly #authorizer: Authorizer;
  readonly #api: ApiRoutes;
  readonly #commandUrl: string;
  readonly #loggedHosts = new Set<string>();
  /** Handlers by the names of `PATH_ROUTES`. */
  readonly #handlers: ReadonlyMap<string, Handler> = new Map<string, Handler>([
    ['/', () => textReply(200, INDEX)],
    ['/livez', (request) => healthReply(request, [])],
    ['/readyz', (request) => healthReply(request, this.#options.backend().readiness())],
    ['/metrics', (request, listener) => this.#metrics(request, listener)],
    ['/log-level', (request) => logLevelReply(request, this.#options.logLevel)],
    ['/vitals', (request) => this.#vitals(request)],
    ['/settings', () => this.#settings()],
    ['/blame', (request) => this.#report(request, blameReply)],
    ['/top', (request) => this.#report(request, topReply)],
    ['/explain', (request) => this.#report(request, explainReply)],
    ...BACKUP_ACTIONS.map((action): [string, Handler] => [
      BACKUP_PATH + action,
      (request) => this.#backup(action, request),
    ]),
  ]);

  constructor(options: HttpRouterOptions) {
    const { config, token, backend, log, clock } = options;
    this.#options = options;
    this.#authorizer = new Authorizer(config, {
      token,
      users: () => backend().authorization,
      api: () => backend().api,
      logins: new Logins(options),
      log,
    });
    this.#api = new ApiRoutes({
      config,
      authorizer: this.#authorizer,
      backend: () => backend().api,
      runner: options.history,
      consoleRoutes: options.consoleRoutes,
      clock,
      log,
    });
    this.#commandUrl = config.http?.commandUrl ?? DEFAULT_COMMAND_URL;
  }

  /** Returns the reply to a request. Does not throw. */
  async answer(request: HttpRequest, listener: HttpListenerKind): Promise<HttpReply> {
    // As in Apache ZooKeeper (ZOOKEEPER-3772): scanners report a server that accepts it.
    if (request.method === 'TRACE') return textReply(403, 'TRACE is not allowed\n');
    const { path } = request;
    const isApi = path.startsWith(API_PREFIX) && !this.#isCommandBelowApi(path, listener);
    const isPage = this.#isPage(request, listener);
    const check = isApi ? whyForeignToApi : isPage ? whyForeignToPage : whyForeign;
    const ofPage = check(request);
    if (ofPage !== null) {
      const fields = { client: request.remoteAddress, path, reason: ofPage };
      this.#options.log.warn(fields, 'HTTP request of a foreign page refused');
    }
    const foreign = ofPage ?? (this.#isStatus(request) ? null : this.#whyHostRefused(request));
    if (foreign !== null && isApi) return problemReply(new ApiError('FOREIGN_REQUEST', foreign));
    if (foreign !== null) return textReply(403, `${foreign}\n`);
    try {
      const isSecure = listener === 'secureClient';
      if (isApi)
        return await this.#api.answer({ ...request, isSecure }, rowsOf(API_ROUTES, path, listener));
      if (isPage) return await consoleReply(request, this.#options.consoleFiles);
      return await (this.#path(request, listener) ?? this.#command(request, listener));
    } catch (error) {
      const text = error instanceof Error ? error.stack : String(error);
      this.#options.log.error({ path, error: text }, 'cannot answer an HTTP request');
      return textReply(500, 'internal error; see the log of the server\n');
    }
  }

  /**
   * Returns what a request would be granted now, as names without a further meaning. A running
   * request must end if a reload takes one of them away.
   */
  rightsOf(request: HttpRequest, listener: HttpListenerKind): readonly string[] {
    if (!this.#isStatus(request) && this.#whyHostRefused(request) !== null) return [];
    if (this.#isPage(request, listener)) return ['route'];
    const { path } = request;
    const ofApi = rowsOf(API_ROUTES, path, listener);
    if (ofApi.length > 0) return this.#api.rightsOf(request, ofApi);
    const [command = ''] = ADMIN_COMMANDS.get(this.#commandNameOf(path) ?? '')?.names ?? [];
    const rows = [
      ...rowsOf(PATH_ROUTES, path, listener),
      ...rowsOf(COMMAND_ROUTES, command, listener),
    ];
    const { snapshotEnabled, restoreEnabled } = this.#options.config.http ?? {};
    const sendsData = command === 'snapshot' || path.startsWith(BACKUP_PATH);
    const isEnabled = sendsData ? snapshotEnabled : command !== 'restore' || restoreEnabled;
    return isEnabled && rows.length > 0 && this.#refusal(rows, request, listener) === null
      ? ['route']
      : [];
  }

  /** Ends the logins that a reload has made invalid. */
  endRefusedLogins(): void {
    this.#authorizer.endRefusedLogins();
  }

  /** Returns whether a request is for the files of the console, and this port has them. */
  #isPage(request: HttpRequest, listener: HttpListenerKind): boolean {
    return (
      isForConsole(request) &&
      this.#options.config.http?.console !== 'off' &&
      rowsOf(PATH_ROUTES, CONSOLE_PATH, listener).length > 0 &&
      !`${this.#commandUrl}/`.startsWith(CONSOLE_PATH)
    );
  }

  /** Returns whether `admin.commandURL` is within the API, and claims a path without a row. */
  #isCommandBelowApi(path: string, listener: HttpListenerKind): boolean {
    const url = `${this.#commandUrl}/`;
    const isRow = rowsOf(API_ROUTES, path, listener).length > 0;
    return !isRow && url.startsWith(API_PREFIX) && `${path}/`.startsWith(url);
  }

  /** Returns whether a request is for status information, which probes get under any name. */
  #isStatus({ path, method }: HttpRequest): boolean {
    const name = this.#commandNameOf(path);
    const command = name === null ? null : (ADMIN_COMMANDS.get(name)?.names[0] ?? name);
    const row =
      [...PATH_ROUTES, ...API_ROUTES].find((it) => it.name === path && it.method === method) ??
      COMMAND_ROUTES.find((it) => it.name === command);
    return row?.access.isStatus === true;
  }

  /** Returns which names a reply with status information may contain. */
  #namesFor(request: HttpRequest, listener: HttpListenerKind): ShownNames {
    const names = this.#authorizer.namesFor(listener, request);
    const hasNames = names.znodes || names.clients;
    return hasNames && this.#whyHostRefused(request) !== null ? NO_NAMES : names;
  }

  /** Returns why the host name of a request is refused, and logs that; null if it is accepted. */
  #whyHostRefused(request: HttpRequest): string | null {
    const { hostNames, log } = this.#options;
    const host = unknownHostOf(request, hostNames)?.slice(0, MAX_HOST_LENGTH);
    if (host === undefined) return null;
    const remedy = 'add the name to http.allowedHosts, or use an address';
    if (!this.#loggedHosts.has(host) && this.#loggedHosts.size < MAX_LOGGED_HOSTS) {
      this.#loggedHosts.add(host);
      log.warn(
        { host, client: request.remoteAddress },
        `HTTP request gets no data: this server is not known by that host name; ${remedy}`,
      );
    }
    return `this server is not known as ${JSON.stringify(host)}; ${remedy}`;
  }

  /** Answers a request for one of `PATH_ROUTES`; null if the port has no such path. */
  #path(request: HttpRequest, listener: HttpListenerKind): ReturnType<Handler> | null {
    const rows = rowsOf(PATH_ROUTES, request.path, listener);
    if (rows.length === 0 || request.path === CONSOLE_PATH) return null;
    const refusal = this.#refusal(rows, request, listener);
    if (refusal === null) return this.#handlers.get(request.path)!(request, listener);
    if (request.path.startsWith(BACKUP_PATH)) {
      this.#options.backend().backups?.onRefused(request.remoteAddress);
    }
    return textReply(refusal.status, `${refusal.reason}\n`, refusal.headers);
  }

  /**
   * Answers a request for one of `COMMAND_ROUTES`. As in Apache ZooKeeper, the status is 200 if the
   * command does not exist, or the server does not serve clients.
   */
  async #command(request: HttpRequest, listener: HttpListenerKind): Promise<HttpReply> {
    const name = this.#commandNameOf(request.path);
    if (name === null) return notFound(request);
    const command = ADMIN_COMMANDS.get(name);
    // An unknown command needs the same rights as the list of commands.
    const rows = rowsOf(COMMAND_ROUTES, command?.names[0] ?? COMMAND_LIST, listener);
    if (rows.length === 0) return notFound(request);
    const host = this.#options.backend().commands;
    const isServed = command?.needsServer !== true || host.status().serving;
    // Apache's server tells this before it looks at credentials.
    if (!isServed && listener === 'admin') return commandReply(name, { error: NOT_SERVING });
    const refusal = this.#refusal(rows, request, listener);
    if (refusal !== null) return commandReply(name, { ...refusal, error: refusal.reason });
    if (!isServed) return commandReply(name, { error: NOT_SERVING });
    if (command !== undefined) {
      const outcome = await command.run(host, request, this.#namesFor(request, listener));
      return commandReply(command.names[0], outcome);
    }
    if (name === COMMAND_LIST) return commandList(this.#commandUrl);
    return commandReply(name, { error: `Unknown command: ${name}` });
  }

  /** Returns the name of the command in a path; null if the path is not that of a command. */
  #commandNameOf(path: string): string | null {
    const url = this.#commandUrl;
    const own = COMMAND_ROUTES.find(
      ({ name, access }) => !access.isAdminServer && path === `${DEFAULT_COMMAND_URL}/${name}`,
    );
    if (own !== undefined) return own.name;
    return path === url || path.startsWith(`${url}/`) ? path.slice(url.length + 1) : null;
  }

  /** Returns why the rows of a path or command do not permit a request; null if one does. */
  #refusal(
    rows: readonly Route[],
    request: HttpRequest,
    listener: HttpListenerKind,
  ): Refusal | null {
    const row = rows.find(({ method }) => method === request.method);
    // As in Apache ZooKeeper, missing credentials are reported before a wrong method.
    const refusal = this.#authorizer.check(row ?? rows[0]!, listener, request);
    if (refusal !== null || row !== undefined) return refusal;
    // deviates: Apache's server fails with status 500 if the method is GET or POST.
    const methods = rows.map(({ method }) => method);
    const reason = `${rows[0]!.name || request.path} is for ${methods.join(' and ')} requests`;
    return { status: 405, reason, headers: { allow: methods.join(', ') } };
  }

  #report(
    request: HttpRequest,
    reply: (request: HttpRequest, blame: Blame) => ReturnType<Handler>,
  ): ReturnType<Handler> {
    const { blame } = this.#options.backend();
    return blame === null ? textReply(503, `${LOADING_DATA}\n`) : reply(request, blame);
  }

  #backup(action: BackupAction, request: HttpRequest): ReturnType<Handler> {
    const { backups } = this.#options.backend();
    if (backups === null) return textReply(503, `${LOADING_DATA}\n`);
    return backupReply(action, request, backups);
  }

  #vitals(request: HttpRequest): HttpReply {
    const { backend, config } = this.#options;
    return config.http?.console === 'off'
      ? notFound(request)
      : vitalsReply(request, backend().vitals, config);
  }

  #settings(): HttpReply {
    const { config } = this.#options;
    const settings = sharedSettingsOf(config);
    return jsonReply({ dataDir: config.dataDir, settings } satisfies MemberSettings, 2);
  }

  async #metrics(request: HttpRequest, listener: HttpListenerKind): Promise<HttpReply> {
    const { metrics } = this.#options.backend();
    const body = await metrics.render(this.#namesFor(request, listener));
    return { status: 200, headers: { 'content-type': metrics.contentType }, body };
  }
}

/** Returns the rows that a port has for a path or command, one for each method. */
function rowsOf<R extends Route>(
  table: readonly R[],
  name: string,
  listener: HttpListenerKind,
): readonly R[] {
  return table.filter((row) => row.name === name && row.access[listener] !== 'absent');
}

function notFound({ path }: HttpRequest): HttpReply {
  const remedy = `${path}/`.startsWith(CONSOLE_PATH)
    ? 'the console is on the client ports, unless the server has http.console=false'
    : '/ lists what there is';
  return textReply(404, `there is nothing at ${path}; ${remedy}\n`);
}

/** GET returns the level of the log, POST with `?level=debug` changes it. */
function logLevelReply({ method, query }: HttpRequest, control: LogLevelControl): HttpReply {
  if (method === 'GET') return textReply(200, `${control.level}\n`);
  const level = query.get('level');
  if (level === null) return textReply(400, 'the level is missing, as in ?level=debug\n');
  try {
    control.setLevel(level);
  } catch (error) {
    return textReply(400, `${(error as Error).message}\n`);
  }
  return textReply(200, `${control.level}\n`);
}
