/** An application that lives in the subtree of an accident. The model gets what it writes. */
import { setTimeout as delay } from 'node:timers/promises';
import {
  CreateMode,
  ErrorCode,
  isZkError,
  type OkapiClient,
  OPEN_ACL_UNSAFE,
} from '../../../../client/index.ts';
import { type Model, type ModelNode, numberOf, plainNode, takeNumber } from './model.ts';

const HEARTBEAT = '/tenant/heartbeat';
/** It has a high counter and no children, like the block numbers of ClickHouse. */
const NUMBERS = '/tenant/numbers';
const LOG = '/tenant/log';
export const TENANT_PATHS: readonly string[] = ['/tenant', HEARTBEAT, NUMBERS, LOG];
/** Limits the rate of the rounds. */
const PAUSE_MS = 100;
/** So many writes make an undo take a znode for a heartbeat. */
const HEARTBEAT_WRITES = 5;

export class Tenant {
  readonly #client: OkapiClient;
  readonly #top: string;
  readonly #model: Model;
  readonly #heartbeatAcl: ModelNode['acl'];
  #roundCount = 0;

  constructor(client: OkapiClient, top: string, model: Model) {
    this.#client = client;
    this.#top = top;
    this.#model = model;
    this.#heartbeatAcl = model.get(HEARTBEAT)!.acl;
  }

  /** Makes its missing znodes again, writes a heartbeat and a log entry, and takes a number. */
  async round(): Promise<void> {
    const [client, top, model] = [this.#client, this.#top, this.#model];
    await Promise.all(['', ...TENANT_PATHS].map((below) => this.#ensure(below)));
    const round = ++this.#roundCount;
    const data = Buffer.from(`round ${round}`);
    const [{ version }, entry, number] = await Promise.all([
      client.setData(top + HEARTBEAT, data),
      client.create(`${top}${LOG}/${round}-`, data, { mode: CreateMode.PERSISTENT_SEQUENTIAL }),
      takeNumber(client, top + NUMBERS),
    ]);
    model.get(HEARTBEAT)!.data = data;
    model.set(entry.slice(top.length), plainNode(data));
    this.#raise(HEARTBEAT, 'version', version);
    this.#raise(LOG, 'sequence', numberOf(entry) + 1);
    this.#raise(NUMBERS, 'sequence', number + 1);
  }

  /** Repeats its round as long as `work` takes. */
  async beside(work: () => Promise<void>): Promise<void> {
    let isOver = false;
    const repeat = async (): Promise<void> => {
      for (; !isOver; await delay(PAUSE_MS)) await this.round();
    };
    await Promise.all([
      repeat(),
      work().finally(() => {
        isOver = true;
      }),
    ]);
  }

  /** Like `beside`, for an undo that gives the heartbeat its old value and ACL. */
  async besideOverwrite(work: () => Promise<void>): Promise<void> {
    for (let count = 0; count < HEARTBEAT_WRITES; count += 1) await this.round();
    await this.beside(work);
    this.#model.get(HEARTBEAT)!.acl = this.#heartbeatAcl;
    // Either of them may have written last.
    await this.round();
  }

  /** Accepts the ACL of any heartbeat that it has had, after several of them were deleted. */
  async adoptHeartbeat(): Promise<void> {
    const { acl } = await this.#client.getACL(this.#top + HEARTBEAT);
    this.#model.get(HEARTBEAT)!.acl = acl.length === 1 ? OPEN_ACL_UNSAFE : this.#heartbeatAcl;
    await this.round();
  }

  async #ensure(below: string): Promise<void> {
    try {
      await this.#client.create(this.#top + below);
      // An undo keeps a newer value together with its ACL. The empty parents get their old ones.
      if (below === HEARTBEAT) this.#model.get(below)!.acl = OPEN_ACL_UNSAFE;
    } catch (error) {
      if (!isZkError(error, ErrorCode.NODEEXISTS)) throw error;
    }
  }

  #raise(path: string, counter: 'sequence' | 'version', value: number): void {
    const node = this.#model.get(path)!;
    node[counter] = Math.max(node[counter], value);
  }
}
