import type { OkapiClient } from '../../../client/okapi-client.ts';
import type { History } from '../../../history/reader/history.ts';
import type { MonotonicClock } from '../../../lib/clock.ts';
import type { ClientInfo } from '../../../protocol/generated/data.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { ApiMe } from '../../../subtree/api/api-types.ts';
import { MAX_REQUEST_BYTES } from '../../connect/client-tree.ts';
import { identitiesOf } from '../../connect/session-user.ts';
import { GIVE_CREDENTIALS } from './api-failure.ts';
import type { ServerConsole } from './server-console.ts';

export type ConsoleUserParts = {
  /** The servers, as the command line names them. */
  readonly name: string;
  readonly isReadOnly: boolean;
  /** Whether the command has a token, or logs in as the super user. */
  readonly hasProof: boolean;
  readonly digestIds: readonly string[];
  readonly hasFiles: boolean;
  /** Returns the session if it is connected. */
  readonly current: () => OkapiClient | null;
  readonly historyOf: () => Promise<History>;
  readonly serverConsole: Pick<ServerConsole, 'ask'>;
  readonly pause: (ms: number) => Promise<void>;
  readonly clock: Pick<MonotonicClock, 'monotonicMs'>;
};

/** A page that gets no reply to `me` for some seconds says that its server is lost. */
const PATIENCE_MS = 3000;
const REFRESH_MS = 30_000;

/** Answers `me`: who the command is to the servers, and what its console has. */
export class ConsoleUser {
  readonly #parts: ConsoleUserParts;
  readonly #identities = new WeakMap<OkapiClient, Promise<readonly ClientInfo[]>>();
  #me: ApiMe;
  #asked: { client: OkapiClient; endMs: number; done: Promise<void> } | null = null;

  constructor(parts: ConsoleUserParts) {
    const { name, isReadOnly, hasProof, digestIds, hasFiles } = parts;
    this.#parts = parts;
    this.#me = {
      serverId: null,
      address: '',
      users: [],
      digestIds,
      isAdministrator: hasProof || hasFiles,
      remedy: hasProof || hasFiles ? null : GIVE_CREDENTIALS,
      isLoggedIn: true,
      hasProof,
      console: {
        servedBy: 'command',
        mode: isReadOnly ? 'readOnly' : 'on',
        // Until a server says otherwise, the routes of the history explain what is missing.
        hasHistory: true,
        logins: [],
        hasSuperUser: false,
        maxRequestBytes: MAX_REQUEST_BYTES,
        name,
      },
    };
  }

  /** Resolves with what is known, also without a connection. */
  async me(): Promise<ApiMe> {
    const { current, clock, pause } = this.#parts;
    const client = current();
    const nowMs = clock.monotonicMs();
    if (client !== null && (this.#asked?.client !== client || this.#asked.endMs <= nowMs)) {
      const asked = this.#ask(client).catch(() => {
        this.#asked = null;
      });
      const done = Promise.race([asked, pause(PATIENCE_MS)]);
      this.#asked = { client, endMs: nowMs + REFRESH_MS, done };
    }
    await this.#asked?.done;
    return this.#me;
  }

  async #ask(client: OkapiClient): Promise<void> {
    const { hasFiles, serverConsole } = this.#parts;
    // An old server closes the connection of a client that asks.
    this.#identities.set(client, this.#identities.get(client) ?? identitiesOf(client));
    const identities = await this.#identities.get(client)!;
    const [ofServer, servesHistory] = await Promise.all([
      serverConsole.ask('GET me') as Promise<ApiMe | null>,
      hasFiles || this.#servesHistory(),
    ]);
    const isAdministrator = hasFiles || (ofServer ?? this.#me).isAdministrator;
    this.#me = {
      ...this.#me,
      address: identities.find(({ authScheme }) => authScheme === 'ip')?.user ?? '',
      users: identities
        .filter(({ authScheme, user }) => authScheme !== 'ip' && Boolean(user))
        .map(({ authScheme, user }) => `${authScheme}:${user}`),
      isAdministrator,
      remedy: isAdministrator ? null : GIVE_CREDENTIALS,
      hasProof: ofServer?.hasProof ?? this.#me.hasProof,
      console: {
        ...this.#me.console,
        hasHistory: hasFiles || (servesHistory && ofServer?.console?.hasHistory !== false),
      },
    };
  }

  async #servesHistory(): Promise<boolean> {
    try {
      await this.#parts.historyOf();
      return true;
    } catch (error) {
      if (error instanceof ApiError && error.problem.code === 'NOT_SUPPORTED') return false;
      throw error;
    }
  }
}
