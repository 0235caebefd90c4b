import type { Log } from '../../storage/ports.ts';
import type { LogLevelControl } from '../admin/log-level.ts';
import { checkAuthorization, type Refusal } from './authorization.ts';
import { BLAME_PATH, blameReply, TOP_PATH } from './blame-route.ts';
import { answerCommand, commandList } from './commands/admin-commands.ts';
import { type HostNames, mayBeOfBrowser, unknownHostOf, whyForeign } from './foreign-request.ts';
import { healthReply } from './health.ts';
import type { HttpBackend } from './http-backend.ts';
import { type HttpReply, type HttpRequest, textReply } from './http-message.ts';
import { LOG_LEVEL_PATH, logLevelReply } from './log-level-route.ts';

/**
 * Port on which a request arrived. The whitelist of four-letter words applies on the client port.
 * The two others are only open if the configuration asks for them; as with Apache ZooKeeper, all
 * commands can be read on the port of the AdminServer.
 */
export type HttpDoor = 'clients' | 'admin' | 'metrics';

export type HttpRouterOptions = {
  /** Allowed four-letter words. */
  readonly words: ReadonlySet<string>;
  readonly hostNames: HostNames;
  /** Returns the token of `http.tokenFile`; null if there is none. */
  readonly token: () => string | null;
  readonly backend: () => HttpBackend;
  /** Path of the commands (`admin.commandURL`). */
  readonly commandUrl: string;
  readonly log: Log;
  readonly logLevel: LogLevelControl;
};

/** What a route needs: nothing, a whitelisted word, or authorization. */
export type RouteAccess = {
  readonly word: string | null;
  readonly isAuthorized: boolean;
  /** See `AuthorizationParts`. */
  readonly needsProof?: boolean;
};

/**
 * Words whose commands need authorization on the client port, which foreign pages can reach. On the
 * port of the AdminServer they do not, as with Apache ZooKeeper.
 */
const RESETTING_WORDS: ReadonlySet<string> = new Set(['crst', 'srst', 'stmk']);

const LOADING_DATA = 'the server is loading its data';

/** Number of refused host names that are logged, each once. */
const MAX_LOGGED_HOSTS = 100;
/** Length of the longest name in the DNS. */
const MAX_HOST_LENGTH = 253;

const INDEX = `Okapi, a server for ZooKeeper clients

/livez     whether the process works
/readyz    whether clients should be sent to this server (?verbose lists the conditions)
/metrics   metrics for Prometheus
/commands  the commands of ZooKeeper's AdminServer
/blame     who holds, watches and has last written a znode: /blame?path=/app
/top       the busiest clients and znodes
/log-level the level of the log; POST /log-level?level=debug changes it
`;

/** Answers HTTP requests. */
export class HttpRouter {
  readonly #options: HttpRouterOptions;
  readonly #loggedHosts = new Set<string>();

  constructor(options: HttpRouterOptions) {
    this.#options = options;
  }

  /** Returns the reply to a request. Does not throw. */
  async answer(request: HttpRequest, door: HttpDoor): Promise<HttpReply> {
    const foreign = whyForeign(request) ?? this.#whyHostRefused(request, door);
    if (foreign !== null) return textReply(403, `${foreign}\n`);
    try {
      return await this.#route(request, door);
    } catch (error) {
      const text = error instanceof Error ? error.stack : String(error);
      this.#options.log.error({ path: request.path, error: text }, 'cannot answer an HTTP request');
      return textReply(500, 'internal error; see the log of the server\n');
    }
  }

  /** Returns why the host name of a request is refused, and logs that; null if it is accepted. */
  #whyHostRefused(request: HttpRequest, door: HttpDoor): string | null {
    const { hostNames, log } = this.#options;
    const host = unknownHostOf(request, hostNames)?.slice(0, MAX_HOST_LENGTH);
    if (host === undefined || acceptsAnyHost(request, door)) return null;
    const remedy = 'add the name to http.allowedHosts, or use an address';
    if (!this.#loggedHosts.has(host) && this.#loggedHosts.size < MAX_LOGGED_HOSTS) {
      this.#loggedHosts.add(host);
      log.warn(
        { host, client: request.remoteAddress },
        `HTTP request refused: this server is not known by that host name; ${remedy}`,
      );
    }
    return `this server is not known as ${JSON.stringify(host)}; ${remedy}`;
  }

  async #route(request: HttpRequest, door: HttpDoor): Promise<HttpReply> {
    const { backend } = this.#options;
    switch (request.path) {
      case '/livez':
        return allowing(request, 'GET') ?? healthReply(request, []);
      case '/readyz':
        return allowing(request, 'GET') ?? healthReply(request, backend().readiness());
      case '/metrics': {
        const refusal = this.#refusal(request, door, { word: 'mntr', isAuthorized: false });
        if (refusal !== null) return textReply(refusal.status, `${refusal.reason}\n`);
        return allowing(request, 'GET') ?? this.#metrics();
      }
      case BLAME_PATH:
      case TOP_PATH:
        return allowing(request, 'GET') ?? this.#blame(request, door);
      case LOG_LEVEL_PATH: {
        const access = { word: 'conf', isAuthorized: request.method !== 'GET' };
        const refusal = this.#refusal(request, door, access);
        if (refusal !== null) return textReply(refusal.status, `${refusal.reason}\n`);
        return logLevelReply(request, this.#options.logLevel);
      }
      case '/':
        return door === 'metrics' ? notFound(request) : textReply(200, INDEX);
      default:
        return this.#command(request, door);
    }
  }

  #command(request: HttpRequest, door: HttpDoor): HttpReply | Promise<HttpReply> {
    const { commandUrl, backend } = this.#options;
    const isCommand = request.path === commandUrl || request.path.startsWith(`${commandUrl}/`);
    if (!isCommand || door === 'metrics') return notFound(request);
    const name = request.path.slice(commandUrl.length + 1);
    if (name === '') return commandList(commandUrl);
    // Every client reaches its port, also those that may not read all data.
    const needsProof = door === 'clients';
    return answerCommand(name, request, backend().commands, ({ word, changes }) => {
      const resets = door === 'clients' && word !== null && RESETTING_WORDS.has(word);
      return this.#refusal(request, door, {
        word,
        isAuthorized: changes || resets,
        needsProof: needsProof && changes,
      });
    });
  }

  /** The reports name clients and znodes, as `dump` does, which is not allowed by default. */
  #blame(request: HttpRequest, door: HttpDoor): HttpReply {
    const isAuthorized = request.headers['authorization'] !== undefined;
    const word = isAuthorized ? null : 'dump';
    const refusal = this.#refusal(request, door, { word, isAuthorized });
    if (refusal !== null) return textReply(refusal.status, `${refusal.reason}\n`);
    const { blame } = this.#options.backend();
    return blame === null ? textReply(503, `${LOADING_DATA}\n`) : blameReply(request, blame);
  }

  async #metrics(): Promise<HttpReply> {
    const { metrics } = this.#options.backend();
    const body = await metrics.render();
    return { status: 200, headers: { 'content-type': metrics.contentType }, body };
  }

  /** Returns why a request is not permitted; null if it is. */
  #refusal(
    request: HttpRequest,
    door: HttpDoor,
    { word, isAuthorized, needsProof = false }: RouteAccess,
  ): Refusal {
    const { words, token, backend } = this.#options;
    if (door === 'clients' && word !== null && !words.has(word)) {
      const remedy = `add ${word} to 4lw.commands.whitelist`;
      const reason = `${request.path} is not allowed on the client port; ${remedy}`;
      return { status: 403, reason };
    }
    if (!isAuthorized) return null;
    const { authorization } = backend();
    if (authorization === null) return { status: 503, reason: LOADING_DATA };
    return checkAuthorization(request.headers['authorization'], request, {
      ...authorization,
      token: token(),
      needsProof,
    });
  }
}

/**
 * Returns whether a request may use any host name. The check of the name protects against browsers
 * only. Other programs are exempt on the ports that the operator has opened for them, where
 * Apache's server has no such check. On the client port, probes and scrapers that name themselves
 * are.
 */
function acceptsAnyHost(request: HttpRequest, door: HttpDoor): boolean {
  if (mayBeOfBrowser(request)) return false;
  const { path, headers } = request;
  if (door !== 'clients' || path === '/livez' || path === '/readyz') return true;
  return path === '/metrics' && headers['user-agent'] !== undefined;
}

/** Returns the reply to a request with another method than `method`; null if it has that one. */
function allowing(request: HttpRequest, method: 'GET' | 'POST'): HttpReply | null {
  if (request.method === method) return null;
  return textReply(405, `${request.path} is for ${method} requests\n`, { allow: method });
}

function notFound({ path }: HttpRequest): HttpReply {
  return textReply(404, `there is nothing at ${path}; / lists what there is\n`);
}
