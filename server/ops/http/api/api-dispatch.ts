import { isApiError } from '../../../../history/reader/history.ts';
import type { Log } from '../../../../lib/log.ts';
import { ApiError } from '../../../../subtree/api/api-error.ts';
import { API_PREFIX, fixedMoment, NOW } from '../../../../subtree/api/api-query.ts';
import type { ApiConsoleMode, ApiLastLine } from '../../../../subtree/api/api-types.ts';
import { STATUS_OF } from '../../../../subtree/api/api-types.ts';
import type { Clock } from '../../../ports.ts';
import type { ApiRoute } from '../access-table.ts';
import type { HttpReply, HttpRequest } from '../http-message.ts';
import type { ApiAnswer, ApiHandler, Caller } from './api-handler.ts';
import { ImportBodyReader } from './import-body.ts';
import { JsonBodies } from './json-body.ts';

/** The parameters that name a moment. */
const MOMENTS = ['at', 'since', 'until'];

/** A user who is refused an open znode cannot see the reason in its ACL. */
const NAMED_REMEDY =
  'world:anyone does not apply to a password or certificate over HTTP: log in as a user that the ACL names or with the admin token, or use okapi console';

export type ApiDispatchOptions = {
  readonly mode: ApiConsoleMode;
  /** Why changes are refused in the mode 'readOnly', as in `the server has …`. */
  readonly readOnlyReason: string;
  /** `jute.maxbuffer`, from which the limit of a body follows. */
  readonly maxRequestBytes: number;
};

export type ApiDispatchPorts = {
  /** Returns who has sent a request. Throws ApiError unless the caller has what the row needs. */
  readonly admit: (route: ApiRoute, request: HttpRequest) => Caller;
  /** Resolves with the handler for a key such as `GET node`; undefined if there is none. */
  readonly handlerOf: (
    key: `${ApiRoute['method']} ${string}`,
    request: HttpRequest,
  ) => Promise<ApiHandler | undefined>;
  readonly clock: Pick<Clock, 'setTimer' | 'wallMs'>;
  readonly log: Log;
  readonly isMemoryLow?: () => boolean;
};

/** No cache may keep a reply, and no page of another origin may embed it. */
const HEADERS = {
  'cache-control': 'no-store',
  'cross-origin-resource-policy': 'same-origin',
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
};
const JSON_HEADERS = { ...HEADERS, 'content-type': 'application/json' };
/** The last header keeps nginx from collecting the lines. */
const LINES_HEADERS = {
  ...HEADERS,
  'content-type': 'application/x-ndjson',
  'x-accel-buffering': 'no',
};

/** Half of the limits of HTTP connections, so that streams leave room for other requests. */
const EVENT_STREAMS = { perAddress: 50, total: 100 } as const;
/** A stream gets an empty line after this time, which is less than the idle timeout of HTTP. */
const KEEP_ALIVE_MS = 5000;

type Stream = {
  readonly lines: AsyncIterator<object>;
  readonly path: string;
  /** Throws ApiError if the stream must end. */
  readonly check: () => void;
  readonly stop: AbortController;
};

/**
 * The checks and formats that all routes below `/api/v1/` share, in a server and in
 * `okapi console`. The caller has refused foreign requests (`foreign-request.ts`).
 */
export class ApiDispatch {
  readonly #options: ApiDispatchOptions;
  readonly #ports: ApiDispatchPorts;
  readonly #bodies: JsonBodies;
  /** Callers of the open streams of events. */
  readonly #listeners = new Set<Pick<Caller, 'address'>>();

  constructor(options: ApiDispatchOptions, ports: ApiDispatchPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#bodies = new JsonBodies(options.maxRequestBytes, ports.clock, ports.isMemoryLow);
  }

  /**
   * Returns the reply to a request. Does not throw.
   *
   * @param rows the rows of `API_ROUTES` for the path on this port
   */
  async answer(request: HttpRequest, rows: readonly ApiRoute[]): Promise<HttpReply> {
    try {
      return await this.#answer(request, rows);
    } catch (error) {
      const { path, method, remoteAddress: client, signal } = request;
      const failure = this.#toApiError(error, path, signal);
      const reply = problemReply(failure);
      // The message can name znodes. Invalid credentials are logged where they are checked.
      const { code } = failure.problem;
      if (method === 'POST' && (reply.status === 403 || code === 'LOGIN_REQUIRED')) {
        this.#ports.log.warn({ client, path, code }, 'HTTP request refused');
      }
      if (reply.status !== 405) return reply;
      const allow = rows.map(({ method }) => method).join(', ');
      return { ...reply, headers: { ...reply.headers, allow } };
    }
  }

  /** Returns as whom a request would be answered now; null if it would be refused. */
  callerOf(request: HttpRequest, rows: readonly ApiRoute[]): Caller | null {
    try {
      return this.#ports.admit(this.#routeOf(request, rows), request);
    } catch (error) {
      if (error instanceof ApiError) return null;
      throw error;
    }
  }

  async #answer(request: HttpRequest, rows: readonly ApiRoute[]): Promise<HttpReply> {
    const { admit, handlerOf } = this.#ports;
    const { path } = request;
    const fixed = (text: string): string => fixedMoment(text, this.#ports.clock.wallMs());
    // The `since` of a series is a number.
    const moments = path === `${API_PREFIX}series` ? [] : MOMENTS;
    const query = new URLSearchParams();
    for (const [name, text] of request.query) {
      const isNewest = name === 'at' && text === NOW;
      query.append(name, moments.includes(name) && !isNewest ? fixed(text) : text);
    }
    const route = this.#routeOf(request, rows);
    let caller = admit(route, request);
    if (route.isChange && !caller.isLoggedIn) {
      const remedy = 'log in, or send an Authorization header';
      throw new ApiError('LOGIN_REQUIRED', 'a change needs a login', remedy);
    }
    const handler = await handlerOf(`${route.method} ${path.slice(API_PREFIX.length)}`, request);
    if (handler === undefined) throw new ApiError('NOT_SUPPORTED', `${path} is not available here`);
    let body: unknown;
    const reader = path === `${API_PREFIX}import` ? new ImportBodyReader() : undefined;
    if (route.method === 'POST') {
      body = await this.#bodies.read(request, route, reader);
      const { to } = (body ?? {}) as { readonly to?: unknown };
      if (path.startsWith(`${API_PREFIX}undo`) && typeof to === 'string')
        body = { ...body!, to: fixed(to) };
      // The login can have ended while the body arrived.
      caller = admit(route, request);
    }
    const stop = new AbortController();
    if (request.signal.aborted) stop.abort(request.signal.reason);
    request.signal.addEventListener('abort', () => stop.abort(request.signal.reason));
    try {
      const answer = await handler({
        caller,
        query,
        body,
        file: reader?.file,
        signal: stop.signal,
      });
      if (answer.kind === 'json') return jsonReply(200, answer.value);
      const check = answer.kind === 'events' ? () => void admit(route, request) : () => {};
      if (answer.kind === 'events') this.#addListener(caller, stop.signal);
      return await this.#streamReply(answer, { path, check, stop });
    } catch (error) {
      if (caller.znodeAccess === 'acls' || !isApiError(error, 'NO_AUTH')) throw error;
      throw ApiError.of({ ...error.problem, remedy: NAMED_REMEDY });
    }
  }

  #routeOf({ path, method }: HttpRequest, rows: readonly ApiRoute[]): ApiRoute {
    const { mode, readOnlyReason } = this.#options;
    if (rows.length === 0) {
      const remedy = 'the API is on the client ports, and docs/reference/http.md lists its routes';
      throw new ApiError('NO_ROUTE', `this port does not have ${path}`, remedy);
    }
    const route = rows.find((row) => row.method === method);
    if (route === undefined) {
      const methods = rows.map((row) => row.method).join(' and ');
      throw new ApiError('BAD_METHOD', `${path} is for ${methods} requests`);
    }
    if (route.isConsole && mode === 'off') {
      const remedy = 'use okapi console, or remove that line from zoo.cfg';
      throw new ApiError('DISABLED', 'the server has http.console=false', remedy);
    }
    if (route.isChange && mode === 'readOnly') {
      const problem = `the console is read-only: ${readOnlyReason}`;
      throw new ApiError('READ_ONLY', problem, 'use the command line');
    }
    return route;
  }

  #addListener({ address }: Caller, signal: AbortSignal): void {
    signal.throwIfAborted();
    const own = [...this.#listeners].filter((other) => other.address === address);
    if (own.length >= EVENT_STREAMS.perAddress || this.#listeners.size >= EVENT_STREAMS.total) {
      throw new ApiError('BUSY', 'too many event streams are open', 'close other consoles');
    }
    const listener = { address };
    this.#listeners.add(listener);
    signal.addEventListener('abort', () => this.#listeners.delete(listener));
  }

  async #streamReply(
    answer: Exclude<ApiAnswer, { kind: 'json' }>,
    parts: Omit<Stream, 'lines'>,
  ): Promise<HttpReply> {
    const lines = answer.lines[Symbol.asyncIterator]();
    const { signal } = parts.stop;
    // Also if the body is never read, as for HEAD. The stream has reported each error before.
    const close = (): void => void lines.return?.().catch(() => {});
    signal.throwIfAborted();
    signal.addEventListener('abort', close);
    const first = lines.next();
    // An error before the first line gets its own status. Events can take long to begin.
    await (answer.kind === 'events' ? this.#beforePause(first) : first);
    if (answer.kind === 'file') {
      const disposition = `attachment; filename="${answer.name}"`;
      const headers = { ...LINES_HEADERS, 'content-disposition': disposition };
      return { status: 200, headers, body: fileBody(first, lines) };
    }
    return { status: 200, headers: LINES_HEADERS, body: this.#body(first, { ...parts, lines }) };
  }

  async *#body(
    first: Promise<IteratorResult<object>>,
    { lines, path, check, stop }: Stream,
  ): AsyncGenerator<Uint8Array> {
    let last: ApiLastLine = { kind: 'end' };
    try {
      for (let next = first; ;) {
        const result = await this.#beforePause(next);
        check();
        if (result?.done === true) break;
        yield result === null ? Buffer.from('\n') : bytesOf(result.value);
        if (result !== null) next = lines.next();
      }
    } catch (error) {
      last = { kind: 'error', ...this.#toApiError(error, path, stop.signal).problem };
    } finally {
      stop.abort();
    }
    yield bytesOf(last);
  }

  /** Settles as `step` does, or resolves with null after `KEEP_ALIVE_MS`. */
  #beforePause<T>(step: Promise<T>): Promise<T | null> {
    return new Promise((resolve, reject) => {
      const timer = this.#ports.clock.setTimer(KEEP_ALIVE_MS, () => resolve(null));
      void step.then(resolve, reject).finally(() => timer.cancel());
    });
  }

  #toApiError(error: unknown, path: string, signal: AbortSignal): ApiError {
    if (error instanceof ApiError) return error;
    if (signal.aborted) return new ApiError('UNAVAILABLE', 'the connection is closed');
    const text = error instanceof Error ? error.stack : String(error);
    this.#ports.log.error({ path, error: text }, 'cannot answer an HTTP request');
    return new ApiError('INTERNAL', 'internal error', 'see the server log');
  }
}

export function problemReply({ problem }: ApiError): HttpReply {
  return jsonReply(STATUS_OF[problem.code], problem);
}

async function* fileBody(
  first: Promise<IteratorResult<object>>,
  others: AsyncIterator<object>,
): AsyncGenerator<Uint8Array> {
  for (let next = await first; next.done !== true; next = await others.next()) {
    yield bytesOf(next.value);
  }
}

function jsonReply(status: number, value: object): HttpReply {
  const body = value instanceof Uint8Array ? value : line(value);
  return { status, headers: JSON_HEADERS, body };
}

function bytesOf(value: object): Uint8Array {
  if (value instanceof Uint8Array) return value;
  return Buffer.from(Array.isArray(value) ? value.map(line).join('') : line(value));
}

function line(value: object): string {
  return `${JSON.stringify(value)}\n`;
}
