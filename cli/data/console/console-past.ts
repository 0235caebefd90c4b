import type { OkapiClient } from '../../../client/okapi-client.ts';
import type { MonotonicClock } from '../../../lib/clock.ts';
import { TimelineCache } from '../../../storage/timeline/timeline.ts';
import { type Address, addressText } from '../../../survey/address.ts';
import { examineMember } from '../../../survey/member-answer.ts';
import { ApiError } from '../../../znodes/api/api-error.ts';
import type { PastApi } from '../../../znodes/api/api-types.ts';
import type { Past } from '../../../znodes/past/past.ts';
import type { Arguments } from '../../command/arguments.ts';
import type { Context, Target } from '../../command/context.ts';
import { hasFailed } from '../../command/exit.ts';
import { openPast } from '../past/open-past.ts';
import { explained, explainedLines } from './api-failure.ts';
import type { KeptSession } from './kept-session.ts';

export type ConsolePastParts = {
  readonly args: Arguments;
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
  readonly past: Promise<Past>;
};

/** Where `okapi console` reads the past: the files of `--from`, or else Okapi's servers. */
export class ConsolePast {
  readonly #parts: ConsolePastParts;
  readonly #cache = new TimelineCache();
  /** Sessions with other members, by their addresses. */
  readonly #members = new Map<string, OkapiClient>();
  #opened: Opened | null = null;

  constructor(parts: ConsolePastParts) {
    this.#parts = parts;
  }

  /** Returns the past for one request. Rejects with ApiError, as the methods of its `api` do. */
  async open(): Promise<Past> {
    const isFiles = this.#parts.args.text('from') !== null;
    const past = await explained(isFiles ? this.openFiles() : this.#ofServers());
    return { ...past, api: explainedApi(past.api), others: () => explained(past.others()) };
  }

  /** Opens the files anew, because a running server adds to them. @throws CommandError */
  openFiles(): Promise<Past> {
    const { args, context, target } = this.#parts;
    const withChroot = args.withOptions({ server: target.connectString });
    return openPast(withChroot, context, { cache: this.#cache });
  }

  async #ofServers(): Promise<Past> {
    const { session, clock } = this.#parts;
    const client = await session.client();
    const address = client.endpoint!;
    const server = addressText(address);
    const last = this.#opened;
    const nowMs = clock.monotonicMs();
    if (last?.client === client && last.server === server && nowMs < last.endMs) return last.past;
    const past = this.#openServers(client, address);
    const opened: Opened = { client, server, endMs: nowMs + MEMBERS_MS, past };
    this.#opened = opened;
    past.catch((error: unknown) => {
      if (!(error instanceof ApiError) && this.#opened === opened) this.#opened = null;
    });
    return past;
  }

  /** @throws ApiError NOT_SUPPORTED if the server has no history */
  async #openServers(client: OkapiClient, address: Address): Promise<Past> {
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
      return await openPast(args, context, {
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

function explainedApi(api: PastApi): PastApi {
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
