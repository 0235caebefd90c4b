import { ApiError } from '../../subtree/api/api-error.ts';
import { MAX_AUTHORS } from '../../subtree/api/api-query.ts';
import type { ApiAuthor, ApiRow, ApiTxn } from '../../subtree/api/api-types.ts';
import { type History, type HistorySource, isApiError, unlessRefused } from './history.ts';

/** A row, or anything else that ends with a transaction of a session. */
type Authored = Pick<ApiRow, 'session' | 'lastZxid'>;

/** Finds the clients that have made rows, on whichever member they were connected. */
export class AuthorFinder {
  readonly #history: History;
  /** What makes the user an administrator, after a server has refused. */
  #remedy: string | null = null;
  readonly #unasked = new Set<string>();

  constructor(history: History) {
    this.#history = history;
  }

  /** Why authors are missing, in one line; null if there is no reason to give. */
  get note(): string | null {
    const other = this.#history.isFiles ? '' : '; or add --from DATADIR';
    if (this.#remedy !== null) return `To see who it was: ${this.#remedy}${other}.`;
    if (this.#unasked.size === 0) return null;
    return `Could not query ${[...this.#unasked].join(', ')} for unknown clients.`;
  }

  /** What makes the user an administrator; null unless a server has refused. */
  get remedy(): string | null {
    return this.#remedy;
  }

  /** The members that may know a missing author, and did not answer. */
  get unasked(): readonly string[] {
    return [...this.#unasked];
  }

  /** Whether the user may not see authors. */
  get isDenied(): boolean {
    return this.#remedy !== null;
  }

  /** @throws ApiError NOT_ADMINISTRATOR: a filter by author would tell who it was */
  async checkMayFilter(): Promise<void> {
    try {
      await this.#history.api.authors([{ session: '0x0', zxid: '0x0' }]);
    } catch (error) {
      if (!isApiError(error, 'NOT_ADMINISTRATOR')) throw error;
      const problem = 'cannot filter by user or address: authors need an administrator';
      throw new ApiError('NOT_ADMINISTRATOR', problem, error.problem.remedy);
    }
  }

  /** Returns the author of each row that has a known one. */
  async find(rows: readonly Authored[]): Promise<Map<Authored, ApiAuthor>> {
    const found = new Map<Authored, ApiAuthor>();
    const ofClients = rows.filter(({ session }) => session !== '0x0');
    for (let at = 0; at < ofClients.length && this.#remedy === null; at += MAX_AUTHORS) {
      const some = ofClients.slice(at, at + MAX_AUTHORS);
      try {
        await ask(this.#history, some, found);
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        const { remedy, message } = error.problem;
        if (isApiError(error, 'NOT_ADMINISTRATOR')) this.#remedy = remedy ?? message;
        else this.#unasked.add(this.#history.name);
      }
      if (this.#remedy === null) await this.#askOthers(some, found);
    }
    return found;
  }

  /** Only the member to which a client was connected knows its port. */
  async #askOthers(rows: readonly Authored[], found: Map<Authored, ApiAuthor>): Promise<void> {
    const open = (): Authored[] => rows.filter((row) => (found.get(row)?.port ?? null) === null);
    if (open().length === 0) return;
    const { sources, unreachable } = await this.#history.others();
    const unasked = [...unreachable];
    for (const source of sources) {
      if (open().length === 0) return;
      if ((await unlessRefused(ask(source, open(), found))) === null) unasked.push(source.name);
    }
    if (open().length > 0) for (const name of unasked) this.#unasked.add(name);
  }
}

/**
 * An author whose port is unknown matches any port, since only the client's member knows that.
 *
 * @param wanted as in `bob`, `digest:bob`, `10.0.0.5`, `10.0.0.5:4711` or `[::1]:4711`
 */
export function isAuthor({ address, port, users }: ApiAuthor, wanted: string): boolean {
  const names = users.flatMap(({ scheme, name }) => [name || scheme, `${scheme}:${name}`]);
  if (names.includes(wanted)) return true;
  // `cons` has a slash before an address.
  const [, host = wanted, wantedPort] = /^\/?([\d.]+|\[.*\])(?::(\d+))?$/.exec(wanted) ?? [];
  const hasPort = wantedPort === undefined || port === null || port === Number(wantedPort);
  return address !== null && hasPort && canonicalHost(host) === canonicalHost(address);
}

/** Lists of clients write IPv6 addresses in full as Java does, and mapped IPv4 addresses as such. */
function canonicalHost(text: string): string {
  const host = text.replace(/^\[|(%.*)?\]?$/g, '').replace(/^::ffff:(?=\d+\.)/i, '');
  return URL.canParse(`http://[${host}]`) ? new URL(`http://[${host}]`).host : host;
}

async function ask(
  { api }: HistorySource,
  rows: readonly Authored[],
  found: Map<Authored, ApiAuthor>,
): Promise<void> {
  const txns = rows.map(({ session, lastZxid }): ApiTxn => ({ session, zxid: lastZxid }));
  const { authors } = await api.authors(txns);
  for (const [i, row] of rows.entries()) {
    const author = authors[i] ?? null;
    // A leader lacks the address of a change that another member has received over HTTP.
    if (author !== null && (author.port !== null || !found.get(row)?.address))
      found.set(row, author);
  }
}
