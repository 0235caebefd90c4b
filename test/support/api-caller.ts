import type { OkapiClient } from '../../client/index.ts';
import type { ApiProblem } from '../../subtree/api/api-types.ts';
import type { ApiChangeDetails, ApiChanged, ApiEdit } from '../../subtree/api/tree-types.ts';
import { adminHeaders } from './admin-token.ts';

export type Refusal = ApiProblem & { readonly status: number; readonly details?: ApiChangeDetails };

/** The rejection of a request whose status is not 200. */
export class RefusedError extends Error {
  readonly refusal: Refusal;

  constructor(refusal: Refusal) {
    super(`${refusal.status} ${refusal.code}: ${refusal.message}`);
    this.refusal = refusal;
  }
}

type Headers = Readonly<Record<string, string>>;
type Query = Readonly<Record<string, string | number>> | [string, string][];

/** Sends requests to `/api/v1/` of a server on loopback. Methods reject with RefusedError. */
export class ApiCaller {
  readonly #base: string;
  readonly #logIn: () => Promise<Headers>;
  #headers: Promise<Headers> | undefined;

  /**
   * @param login as in `ann:secret`; null for none
   * @param proof what makes `world:anyone` apply: the admin token, or the ticket of a connection
   */
  constructor(
    port: number,
    login: string | null = null,
    proof: 'token' | 'none' | OkapiClient = 'token',
  ) {
    this.#base = `http://127.0.0.1:${port}/api/v1/`;
    this.#logIn = async () => {
      if (proof === 'token') return adminHeaders(port, login);
      const own = login === null ? { 'okapi-request': '1' } : { authorization: `digest ${login}` };
      return proof === 'none' ? own : { ...own, 'okapi-ticket': (await proof.httpTicket())! };
    };
  }

  headers(): Promise<Headers> {
    this.#headers ??= this.#logIn();
    return this.#headers;
  }

  async get<Reply>(route: string, query: Query): Promise<Reply> {
    return (await (await this.open(route, query)).json()) as Reply;
  }

  async post<Reply>(
    route: string,
    body: unknown,
    signal: AbortSignal | null = null,
  ): Promise<Reply> {
    const headers = { ...(await this.headers()), 'content-type': 'application/json' };
    const init = { method: 'POST', headers, body: JSON.stringify(body), signal };
    return (await (await checked(await fetch(this.#base + route, init))).json()) as Reply;
  }

  change(...changes: readonly ApiEdit[]): Promise<ApiChanged> {
    return this.post('changes', { changes });
  }

  async open(route: string, query: Query, signal: AbortSignal | null = null): Promise<Response> {
    const pairs = Array.isArray(query) ? query : Object.entries(query);
    const search = new URLSearchParams(
      pairs.map(([name, value]): [string, string] => [name, String(value)]),
    );
    return checked(
      await fetch(`${this.#base}${route}?${search}`, { headers: await this.headers(), signal }),
    );
  }

  async *lines<Line>(
    route: string,
    query: Query,
    signal: AbortSignal | null = null,
  ): AsyncGenerator<Line> {
    const { body } = await this.open(route, query, signal);
    let rest = '';
    for await (const text of body!.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + text).split('\n');
      rest = lines.pop()!;
      for (const line of lines) if (line !== '') yield JSON.parse(line);
    }
  }

  async allLines<Line>(route: string, query: Query): Promise<Line[]> {
    const lines: Line[] = [];
    for await (const line of this.lines<Line>(route, query)) lines.push(line);
    return lines;
  }
}

/** Resolves with the refusal of a request that must fail. */
export function refusalOf(reply: Promise<unknown>): Promise<Refusal> {
  return reply.then(
    (value) => Promise.reject(new Error(`the request has succeeded: ${JSON.stringify(value)}`)),
    (error) => (error instanceof RefusedError ? error.refusal : Promise.reject(error)),
  );
}

async function checked(reply: Response): Promise<Response> {
  if (reply.status === 200) return reply;
  throw new RefusedError({
    ...((await reply.json()) as Omit<Refusal, 'status'>),
    status: reply.status,
  });
}
