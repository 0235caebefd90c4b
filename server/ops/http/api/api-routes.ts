import type { Config } from '../../../../config/config-type.ts';
import { allowsWord } from '../../../../config/four-letter-words.ts';
import type { Log } from '../../../../lib/log.ts';
import { ApiError } from '../../../../subtree/api/api-error.ts';
import { type HistoryCall, parseCall } from '../../../../subtree/api/api-query.ts';
import type {
  ApiAccess,
  ApiConsoleMode,
  ApiLogin,
  ApiMe,
} from '../../../../subtree/api/api-types.ts';
import type { Clock } from '../../../ports.ts';
import type { ApiRoute } from '../access-table.ts';
import { type Authorizer, LOADING_DATA } from '../authorization.ts';
import type { HttpReply, HttpRequest } from '../http-message.ts';
import { ADMIN_REMEDY } from '../refusal-header.ts';
import type { ApiBackend, HistoryRunner } from './api-backend.ts';
import { ApiDispatch } from './api-dispatch.ts';
import type { ApiAnswer, ApiHandler, ApiHandlers, ApiRequest, Caller } from './api-handler.ts';
import { checkHasHistory, runHistoryQuery } from './history/run-history-query.ts';
import { parseLogin } from './logins.ts';

export type ApiRoutesParts = {
  readonly config: Config;
  readonly authorizer: Authorizer;
  /** Returns null while the data is loaded. */
  readonly backend: () => ApiBackend | null;
  readonly runner: HistoryRunner;
  /** Loads the code of the console's routes at the first call. */
  readonly consoleRoutes: () => Promise<ApiHandlers>;
  readonly clock: Pick<Clock, 'setTimer' | 'wallMs'>;
  readonly log: Log;
};

/** Answers a server's requests below `/api/v1/`. */
export class ApiRoutes {
  readonly #parts: ApiRoutesParts;
  readonly #dispatch: ApiDispatch;

  constructor(parts: ApiRoutesParts) {
    const { config, clock, log } = parts;
    this.#parts = parts;
    this.#dispatch = new ApiDispatch(
      {
        get mode() {
          return config.http?.console ?? 'off';
        },
        readOnlyReason: 'the server has http.console=readOnly',
        maxRequestBytes: config.juteMaxBufferBytes,
      },
      {
        admit: (route, request) => this.#admit(route, request),
        handlerOf: (key, request) => this.#handlerOf(key, request),
        isMemoryLow: () => parts.backend()?.isMemoryLow === true,
        clock,
        log,
      },
    );
  }

  /** @param rows the rows for the path on this port */
  answer(request: HttpRequest, rows: readonly ApiRoute[]): Promise<HttpReply> {
    return this.#dispatch.answer(request, rows);
  }

  /** Returns what a request would be granted now; see `HttpRouter.rightsOf`. */
  rightsOf(request: HttpRequest, rows: readonly ApiRoute[]): readonly string[] {
    const caller = this.#dispatch.callerOf(request, rows);
    if (caller === null) return [];
    const { config } = this.#parts;
    const { query } = request;
    const levels = (what: string, access: ApiAccess): string[] =>
      ({ none: [], named: [what], acls: [what, `open ${what}`] })[access];
    const showsStatus = query.has('ensemble') || rows.some(({ word }) => word !== null);
    return [
      'route',
      ...caller.ids.map(({ scheme, id }) => `${scheme}:${id}`),
      ...levels('znodes', caller.znodeAccess),
      ...levels('history', caller.historyAccess),
      ...(query.has('at') && config.http?.hasHistory ? ['past'] : []),
      ...(caller.isAdmin ? ['admin'] : showsStatus ? config.fourLetterWords : []),
    ];
  }

  get #mode(): ApiConsoleMode {
    return this.#parts.config.http?.console ?? 'off';
  }

  /** While the data is loaded, nobody has an identity, and only what is open to everybody works. */
  #admit(route: ApiRoute, request: HttpRequest): Caller {
    const { authorizer, backend, config } = this.#parts;
    if (route.topic === 'history') checkHasHistory(config);
    const isOpen =
      route.topic === 'status' && route.word !== null && allowsWord(route.word, config);
    if (backend() !== null || !isOpen) {
      return authorizer.admit(route, request, this.#backend());
    }
    return {
      address: request.remoteAddress,
      certificate: null,
      ids: [],
      users: [],
      isLoggedIn: false,
      isAdmin: false,
      znodeAccess: 'none',
      historyAccess: 'none',
      authorization: null,
    };
  }

  async #handlerOf(key: keyof ApiHandlers, http: HttpRequest): Promise<ApiHandler | undefined> {
    const { authorizer, consoleRoutes } = this.#parts;
    const history: ApiHandler = (request) =>
      this.#history(key.slice('GET '.length) as HistoryCall['route'], request);
    switch (key) {
      case 'GET me':
        return ({ caller }) => ({ kind: 'json', value: this.#me(caller) });
      case 'POST login':
        return ({ body }) => ({ kind: 'json', value: this.#logIn(body, http) });
      case 'POST logout':
        return () => {
          authorizer.logOut(http);
          return { kind: 'json', value: {} };
        };
      case 'GET history':
      case 'GET changes':
      case 'GET authors':
        return history;
      case 'GET node':
      case 'GET children':
      case 'GET export':
        if (http.query.has('at') || this.#mode === 'off') return history;
        return (await consoleRoutes())[key] ?? history;
      default:
        return (await consoleRoutes())[key];
    }
  }

  async #history(name: HistoryCall['route'], request: ApiRequest): Promise<ApiAnswer> {
    const { config, runner } = this.#parts;
    checkHasHistory(config);
    const backend = this.#backend();
    const chunks = runHistoryQuery(parseCall(name, request.query), request, { backend, runner });
    if (name === 'export' || name === 'changes') return { kind: 'lines', lines: chunks };
    const { value = new Uint8Array() } = await chunks.next();
    await chunks.return(undefined);
    return { kind: 'json', value };
  }

  #logIn(body: unknown, request: HttpRequest): ApiLogin {
    const { authorizer } = this.#parts;
    const { ticket, lifeMs, caller } = authorizer.logIn(parseLogin(body), request, this.#backend());
    return { ticket, expiresInMs: lifeMs, me: this.#me(caller) };
  }

  #me(caller: Caller): ApiMe {
    const { address, users, ids, isLoggedIn, isAdmin, znodeAccess, historyAccess } = caller;
    const { config } = this.#parts;
    return {
      serverId: config.ensemble === null ? null : config.serverId,
      address,
      users,
      digestIds: ids.flatMap(({ scheme, id }) => (scheme === 'digest' && id !== null ? id : [])),
      ignoresAddress: ids.every(({ scheme }) => scheme !== 'ip'),
      isAdministrator: isAdmin,
      remedy: isAdmin ? null : ADMIN_REMEDY,
      isLoggedIn,
      hasProof: isAdmin,
      znodeAccess,
      historyAccess,
      console: {
        servedBy: 'server',
        mode: this.#mode,
        hasHistory: config.http?.hasHistory === true,
        logins: ['digest', 'token'],
        hasSuperUser: config.superDigest !== null,
        maxRequestBytes: config.juteMaxBufferBytes,
        name: null,
      },
    };
  }

  #backend(): ApiBackend {
    const backend = this.#parts.backend();
    if (backend === null) throw new ApiError('UNAVAILABLE', LOADING_DATA, 'try again later');
    return backend;
  }
}
