/** Requests to `/api/v1/`. Addresses are relative to the page, for proxies with a prefix. */
import { type Signal, signal } from '@preact/signals';
import type { ApiErrorCode, ApiPageHeaders, ApiProblem } from '../../subtree/api/api-types.ts';
import { type Params, toQuery } from './query.ts';
import { readStored, writeStored } from './stored.ts';

/** 'LOST': no reply came. Whether a change was made is then unknown. */
export type FailureCode = ApiErrorCode | 'LOST';

/** A refusal by the server, or the lack of a reply. */
export class ApiFailure extends Error {
  readonly code: FailureCode;
  readonly remedy: string | null;
  /** The whole reply, for errors with further fields. */
  readonly body: unknown;

  constructor(problem: Omit<ApiProblem, 'code'> & { readonly code: FailureCode }) {
    super(problem.message);
    this.code = problem.code;
    this.remedy = problem.remedy;
    this.body = problem;
  }
}

/** Time in ms since 1970 at which the server stopped answering; undefined while it answers. */
export const lostSinceMs: Signal<number | undefined> = signal(undefined);
/** Grows when replies may be outdated: after a login, a logout, and the return of the server. */
export const generation: Signal<number> = signal(0);
/** Whether the server has ended the login, and the caller has not logged in or out since. */
export const hasLoginEnded: Signal<boolean> = signal(false);

/** Servers behind one proxy share an origin, so the key has the page's path. */
const TICKET_KEY = `okapi-ticket ${location.pathname}`;
/** The secret of the login. */
export const ticket: Signal<string | undefined> = signal(
  readStored('sessionStorage', TICKET_KEY) ?? readStored('localStorage', TICKET_KEY),
);

/**
 * @param scope a login lasts as long as its tab. The ticket from a link is for all tabs, because
 *   the link works once.
 */
export function setTicket(value: string | undefined, scope: 'tab' | 'browser' = 'tab'): void {
  const stored = readStored('localStorage', TICKET_KEY);
  if (scope === 'browser' || (stored !== undefined && stored === ticket.peek())) {
    writeStored('localStorage', TICKET_KEY, scope === 'browser' ? value : undefined);
  }
  writeStored('sessionStorage', TICKET_KEY, value);
  hasLoginEnded.value = false;
  ticket.value = value;
  generation.value += 1;
}

/** Returns whether `error` is a failure with one of `codes`. */
export function hasCode(error: unknown, ...codes: readonly FailureCode[]): error is ApiFailure {
  return error instanceof ApiFailure && codes.includes(error.code);
}

/** Returns whether another login could avoid `error`. */
export function isRefusal(error: unknown): boolean {
  return hasCode(error, 'UNAUTHENTICATED', 'LOGIN_REQUIRED', 'NO_AUTH', 'NOT_ADMINISTRATOR');
}

/** Returns the JSON of a route, as in `get<ApiNodeAt>('node', { path })`. Throws ApiFailure. */
export async function get<T>(name: string, query: Params = {}, abort?: AbortSignal): Promise<T> {
  return orLost((await send(name, { query, abort })).json(), {});
}

/** Sends JSON to a route, and returns the JSON of the reply. Throws ApiFailure. */
export async function post<T>(name: string, body: unknown = {}, abort?: AbortSignal): Promise<T> {
  return orLost((await send(name, { body, abort })).json(), { body });
}

export type RequestOptions = {
  readonly query?: Params;
  /** Makes the request a POST with this JSON. */
  readonly body?: unknown;
  readonly abort?: AbortSignal | undefined;
  /** Replaces the ticket of the tab. */
  readonly ticket?: string;
};

/**
 * Yields the lines of JSON of a route as they arrive, without the last line `{"kind":"end"}`.
 * Throws ApiFailure at a line of the kind 'error', and if the reply is incomplete.
 */
export async function* lines<T>(name: string, options: RequestOptions = {}): AsyncGenerator<T> {
  for await (const text of readLines(await send(name, options))) {
    if (text === '') continue;
    const line = JSON.parse(text);
    if (line.kind === 'error') throw new ApiFailure(line);
    if (line.kind === 'end') return;
    yield line;
  }
  throw new ApiFailure({
    code: 'UNAVAILABLE',
    message: 'the reply is incomplete',
    remedy: 'try again',
  });
}

/** Yields the complete lines of a reply. */
export async function* readLines(response: Response): AsyncGenerator<string> {
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  try {
    for (;;) {
      const part = await orLost(reader.read(), {});
      if (part.done) return;
      const texts = part.value.split('\n');
      texts[0] = rest + texts[0];
      rest = texts.pop()!;
      yield* texts;
    }
  } finally {
    reader.cancel().catch(() => undefined);
  }
}

/** Returns the reply of a route if its status is a success. Throws ApiFailure otherwise. */
export async function send(name: string, options: RequestOptions = {}): Promise<Response> {
  const sent = ticket.peek();
  const response = await exchange(name, options);
  if (response.ok) return response;
  const problem: Partial<ApiProblem> | null = await response.json().catch(() => null);
  if (typeof problem?.code !== 'string' || typeof problem.message !== 'string') {
    // A proxy has answered in place of the server.
    if (response.status >= 502) throw lost(options);
    const message = `the request failed with HTTP status ${response.status}`;
    throw new ApiFailure({ code: 'INTERNAL', message, remedy: 'check the proxy' });
  }
  if (problem.code === 'UNAUTHENTICATED' && sent !== undefined) {
    // A ticket ends after some hours, and with a restart of its server. Only `me` tells that from
    // other reasons for this code. The request was refused, so it can be sent again.
    const hasEnded = name === 'me' || (await exchange('me', {})).status === 401;
    if (hasEnded && ticket.peek() === sent) {
      setTicket(undefined);
      hasLoginEnded.value = true;
    }
    if (hasEnded) return send(name, options);
  }
  throw new ApiFailure({ remedy: null, ...problem } as ApiProblem);
}

async function exchange(name: string, options: RequestOptions): Promise<Response> {
  const { query = {}, body, abort, ticket: sent = ticket.peek() } = options;
  const headers: ApiPageHeaders = {
    'okapi-origin': location.origin,
    ...(sent !== undefined && { 'okapi-ticket': sent }),
    ...(body !== undefined && { 'content-type': 'application/json' }),
  };
  const request = new Request(`../api/v1/${name}${toQuery(query)}`, {
    headers,
    signal: abort ?? null,
    ...(body !== undefined && { method: 'POST', body: JSON.stringify(body) }),
  });
  return orLost(fetch(request), options);
}

/** Turns a failure of the network into 'LOST'. */
async function orLost<T>(step: Promise<T>, options: RequestOptions): Promise<T> {
  try {
    return await step;
  } catch (error) {
    throw error instanceof TypeError ? lost(options) : error;
  }
}

function lost({ body }: RequestOptions): ApiFailure {
  lostSinceMs.value ??= Date.now();
  const remedy =
    body === undefined
      ? 'the page retries automatically'
      : 'the outcome is unknown; check it before you try again';
  return new ApiFailure({ code: 'LOST', message: 'the server did not respond', remedy });
}
