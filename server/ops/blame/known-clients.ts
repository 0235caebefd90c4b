import type { Id } from '../../../protocol/generated/data.ts';

/** What a server knows of the client of a session, also after it has left. */
export type KnownClient = {
  /** Null if a server has forwarded its requests without it. */
  readonly address: string | null;
  /** 0 if the client is connected to another server. */
  readonly port: number;
  /** Users as `scheme:user`, up to MAX_USERS. */
  readonly users: readonly string[];
  /** Number of identities from which `users` was made. Identities are only ever added. */
  readonly idCount: number;
};

type Entry = KnownClient & { readonly place: number };

/** Number of remembered sessions. */
const MAX_CLIENTS = 10_000;
const MAX_USERS = 5;
const MAX_USER_CHARACTERS = 100;

/**
 * Remembers the clients of the last 10,000 sessions, by session key: 3 MB as a rule, and 8 MB with
 * the longest names.
 */
export class KnownClients {
  readonly #usersOf: (ids: readonly Id[]) => readonly string[];
  readonly #clients = new Map<string, Entry>();
  /**
   * Sessions in the order in which they were recorded; the oldest is replaced. The order of the map
   * is not used, because to find its first entry V8 passes all those that were deleted before it.
   */
  readonly #order: (string | undefined)[] = new Array(MAX_CLIENTS).fill(undefined);
  #next = 0;

  constructor(usersOf: (ids: readonly Id[]) => readonly string[]) {
    this.#usersOf = usersOf;
  }

  get(session: string): KnownClient | undefined {
    return this.#clients.get(session);
  }

  /** Records a client. Called for every write, so it does nothing if the client is unchanged. */
  note(session: string, address: string | null, port: number, ids: readonly Id[]): void {
    const known = this.#clients.get(session);
    const isUnchanged = known?.address === address && known.port === port;
    if (isUnchanged && known.idCount === ids.length) return;
    this.replace(session, address, port, ids);
  }

  /** Records a client that may differ from the known one, and returns it. */
  replace(session: string, address: string | null, port: number, ids: readonly Id[]): KnownClient {
    // A client must not be able to hide a verified user behind names that it only claims.
    const claims = ids.filter(isClaim).slice(0, MAX_USERS);
    const users = this.#usersOf([...ids.filter((id) => !isClaim(id)), ...claims])
      .slice(0, MAX_USERS)
      .map((user) => user.slice(0, MAX_USER_CHARACTERS));
    const place = this.#next;
    this.#next = (place + 1) % MAX_CLIENTS;
    const oldest = this.#order[place];
    if (oldest !== undefined && this.#clients.get(oldest)?.place === place) {
      this.#clients.delete(oldest);
    }
    this.#order[place] = session;
    const client = { address, port, users, idCount: ids.length, place };
    this.#clients.set(session, client);
    return client;
  }
}

function isClaim({ scheme }: Id): boolean {
  return scheme === 'digest';
}
