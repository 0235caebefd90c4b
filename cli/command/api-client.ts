import { escapeUnprintable } from '../../lib/client-text.ts';
import { parseShaped } from '../../lib/json-shape.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import { API_PREFIX, targetOf } from '../../subtree/api/api-query.ts';
import type * as Api from '../../subtree/api/api-types.ts';
import type { ApiStateStart, ApiWalked } from '../../subtree/api/tree-types.ts';
import { CommandError } from './exit.ts';

/** A reply whose body is read on demand. Leaving the loop over `lines` closes the connection. */
export type LinesReply = {
  readonly status: number;
  readonly lines: AsyncIterable<string> | Iterable<string>;
};

/** Sends a GET request with credentials. Fails with CommandError, also while `lines` are read. */
export type ApiTransport = (target: string) => Promise<LinesReply>;

/**
 * The API of one server. Paths are those of the server, without a chroot. Methods fail with
 * ApiError if the server refuses, and with CommandError if it does not answer.
 */
export class ApiClient implements Api.HistoryApi {
  /** As in `zk1:2181`. */
  readonly server: string;
  readonly #get: ApiTransport;
  #isOtherMember = false;

  constructor(server: string, get: ApiTransport) {
    this.server = server;
    this.#get = get;
  }

  /** Returns a client that fails with ApiError UNAVAILABLE if the server does not answer. */
  asOtherMember(): ApiClient {
    const client = new ApiClient(this.server, this.#get);
    client.#isOtherMember = true;
    return client;
  }

  me(): Promise<Api.ApiMe> {
    return this.#value(`${API_PREFIX}me`);
  }

  history(query: Api.HistoryQuery): Promise<Api.ApiHistory> {
    return this.#value(targetOf({ route: 'history', query }));
  }

  activity(query: Api.ActivityQuery): Promise<Api.ApiActivity> {
    return this.#value(targetOf({ route: 'activity', query }));
  }

  changes(query: Api.ChangesQuery): AsyncGenerator<Api.ApiChange | Api.ApiGap> {
    return this.#stream(targetOf({ route: 'changes', query }));
  }

  node(query: Api.NodeQuery): Promise<Api.ApiNodeAt> {
    return this.#value(targetOf({ route: 'node', query }));
  }

  children(query: Api.ChildrenQuery): Promise<Api.ApiChildren> {
    return this.#value(targetOf({ route: 'children', query }));
  }

  export(query: Api.ExportQuery): AsyncGenerator<Api.ApiStart | Api.ApiNode | Api.ApiDenied> {
    return this.#stream(targetOf({ route: 'export', query }));
  }

  subtree(path: string): AsyncGenerator<ApiStateStart | ApiWalked> {
    return this.#stream(`${API_PREFIX}subtree?${new URLSearchParams({ path })}`);
  }

  async authors(txns: readonly Api.ApiTxn[]): Promise<Api.ApiAuthors> {
    if (txns.length === 0) return { authors: [] };
    return this.#value(targetOf({ route: 'authors', query: txns }));
  }

  async #value<T>(target: string): Promise<T> {
    const values: unknown[] = [];
    for await (const value of this.#values(target)) values.push(value);
    if (values.length !== 1) throw this.#invalid('it is incomplete');
    return values[0] as T;
  }

  async *#stream<T>(target: string): AsyncGenerator<T> {
    for await (const value of this.#values(target)) {
      const last = value as Api.ApiLastLine;
      if (last.kind === 'end') return;
      if (last.kind === 'error') throw errorOf(last);
      yield value as T;
    }
    throw this.#invalid('it is incomplete');
  }

  async *#values(target: string): AsyncGenerator<object> {
    try {
      yield* this.#lines(target);
    } catch (error) {
      throw error instanceof CommandError ? this.#unanswered(error) : error;
    }
  }

  async *#lines(target: string): AsyncGenerator<object> {
    const { status, lines } = await this.#get(target);
    for await (const line of lines) {
      if (line === '') continue;
      const value = objectIn(line);
      if (value !== null && status === 200) yield value;
      else if (value !== null && 'code' in value) throw errorOf(value as Api.ApiProblem);
      else throw this.#invalid(`status ${status}, ${escapeUnprintable(line.slice(0, 200))}`);
    }
    if (status === 431) throw this.#invalid('status 431, the path is too long for HTTP');
    if (status !== 200) throw this.#invalid(`status ${status}`);
  }

  #invalid(why: string): Error {
    const message = `cannot use the reply of ${this.server}: ${why}; see its log`;
    return this.#unanswered(new CommandError(message));
  }

  #unanswered(error: CommandError): Error {
    return this.#isOtherMember ? new ApiError('UNAVAILABLE', error.message) : error;
  }
}

function errorOf({ code, message, remedy, details }: Api.ApiProblem): ApiError {
  const safe = (text: unknown): string => escapeUnprintable(String(text));
  return new ApiError(code, safe(message), remedy === null ? null : safe(remedy), details);
}

/** Returns null unless a text is a JSON object or list. */
export function objectIn(line: string): object | null {
  return parseShaped(line, (value): value is object | null => typeof value === 'object');
}
