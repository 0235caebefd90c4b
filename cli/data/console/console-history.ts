import type { OkapiClient } from '../../../client/okapi-client.ts';
import { type Address, addressText } from '../../../health/address.ts';
import { examineMember } from '../../../health/member-answer.ts';
import { HistoryCache } from '../../../history/files/file-history.ts';
import type { History } from '../../../history/reader/history.ts';
import type { MonotonicClock } from '../../../lib/clock.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { HistoryApi } from '../../../subtree/api/api-types.ts';
import type { Context, Target } from '../../command/context.ts';
import { hasFailed } from '../../command/exit.ts';
import type { HistoryArguments } from '../history-source/history-options.ts';
import { openHistory } from '../history-source/open-history.ts';
import { explained, explainedLines } from './api-failure.ts';
import type { KeptSession } from './kept-session.ts';

export type ConsoleHistoryParts = {
  readonly args: HistoryArguments;
  readonly context: Context;
  readonly target: Target & { connectTo(server: string): Promise<OkapiClient> };
  readonly session: KeptSession;
  readonly clock: Pick<MonotonicClock, 'monotonicMs'>;
};

/** Time after which the members are looked for again. */
const MEMBERS_MS = 30_000;
const FROM_FILES = 'start okapi console with --from and its data directory, or a backup';

type Opened = {
  readonly client: OkapiClient;
  readonly server: string;
  readonly endMs: number;
  readonly history: Promise<History>;
};

/** Where `okapi console` reads the history: the files of `--from`, or else Okapi's servers. */
export class ConsoleHistory {
  readonly #parts: ConsoleHistoryParts;
  readonly #cache = new HistoryCache();
  /** Sessions with other members, by their addresses. */
  readonly #members = new Map<string, OkapiClient>();
  #opened: Opened | null = null;

  constructor(parts: ConsoleHistoryParts) {
    this.#parts = parts;
  }

  /** Returns the history for one request. Rejects with ApiError, as the methods of its `api` do. */
  async open(): Promise<History> {
    const isFiles = this.#parts.args.from !== null;
    const history = await explained(isFiles ? this.openFiles() : this.#ofServers());
    return {
      ...history,
      api: explainedApi(history.api),
      others: () => explained(history.others()),
    };
  }

  /** Opens the files anew, because a running server adds to them. @throws CommandError */
  openFiles(): Promise<History> {
    const { args, context, target } = this.#parts;
    const withChroot = { ...args, server: target.connectString ?? args.server };
    return openHistory(withChroot, context, { cache: this.#cache });
  }

  async #ofServers(): Promise<History> {
    const { session, clock } = this.#parts;
    const client = await session.client();
    const address = client.endpoint!;
    const server = addressText(address);
    const last = this.#opened;
    const nowMs = clock.monotonicMs();
    if (last?.client === client && last.server === server && nowMs < last.endMs)
      return last.history;
    const history = this.#openServers(client, address);
    const opened: Opened = { client, server, endMs: nowMs + MEMBERS_MS, history };
    this.#opened = opened;
    history.catch((error: unknown) => {
      if (!(error instanceof ApiError) && this.#opened === opened) this.#opened = null;
    });
    return history;
  }

  /** @throws ApiError NOT_SUPPORTED if the server has no history */
  async #openServers(client: OkapiClient, address: Address): Promise<History> {
    const { args, context, target } = this.#parts;
    const answer = await examineMember((word) => target.servers.askWord(address, word));
    // Apache's server closes the connection of a client that asks for its API.
    if (answer.kind === 'serves' && answer.facts.isOkapi === false) {
      const problem = `${addressText(address)} is Apache ZooKeeper, which serves no history`;
      throw new ApiError('NOT_SUPPORTED', problem, FROM_FILES);
    }
    const openApiOf: Target['openApiOf'] = async (server) =>
      target.openApi(await this.#sessionWith(server));
    try {
      return await openHistory(args, context, {
        session: { target: { ...target, openApiOf }, client },
      });
    } catch (error) {
      throw hasFailed(error, 'NO_HISTORY') ? new ApiError('NOT_SUPPORTED', error.message) : error;
    }
  }

  async #sessionWith(server: string): Promise<OkapiClient> {
    const known = this.#members.get(server);
    if (known?.state === 'connected') return known;
    const client = await this.#parts.target.connectTo(server);
    void this.#members.get(server)?.close();
    this.#members.set(server, client);
    return client;
  }
}

function explainedApi(api: HistoryApi): HistoryApi {
  return {
    history: (query) => explained(api.history(query)),
    activity: (query) => explained(api.activity(query)),
    changes: (query) => explainedLines(api.changes(query)),
    node: (query) => explained(api.node(query)),
    children: (query) => explained(api.children(query)),
    export: (query) => explainedLines(api.export(query)),
    authors: (txns) => explained(api.authors(txns)),
  };
}
