/** A client that changes its own folder as fast as possible, and checks the data after a crash. */
import { CreateMode } from '../../../protocol/create-mode.ts';
import type { Random } from '../../support/random.ts';
import { ConnectionLostError, type WireSession } from '../../support/wire-client.ts';
import { aclPool, COMMON_ACLS } from './node-kinds.ts';
import {
  type Address,
  type Body,
  create,
  deleteNode,
  forEachInFlight,
  multi,
  openAsSuper,
  setAcl,
  setData,
} from './requests.ts';
import type { ServerState } from './server-state.ts';

/** Result of a write: data by path. Null stands for a missing node. */
type Outcome = readonly (readonly [path: string, data: string | null])[];

type Write = { readonly body: Body; readonly outcome: Outcome };

const NODE_COUNT = 400;
const IN_FLIGHT = 64;
const STAT_BYTES = 68;

export type ChurnOptions = {
  /**
   * `common` for ACLs that other nodes have too, `own` for some that exist only with these nodes.
   * Default: common.
   */
  readonly acls?: 'common' | 'own';
  /** Whether creates may request a Stat. Default: true. */
  readonly create2?: boolean;
};

/**
 * Sends all writes over one session, so that a server executes them in order. After a crash the
 * nodes must be the result of a prefix of the writes that contains all acknowledged ones.
 */
export class Churn {
  readonly folder: string;
  readonly session: WireSession;
  readonly #random: Random;
  readonly #create2: boolean;
  readonly #acls: ReturnType<typeof aclPool>;
  /** Expected nodes after all writes. */
  readonly #nodes: Map<string, string> = new Map();
  /** Results of the writes, in order. The first `acknowledgedCount` are acknowledged. */
  readonly #outcomes: Outcome[] = [];
  acknowledgedCount = 0;

  private constructor(
    folder: string,
    session: WireSession,
    random: Random,
    { acls = 'common', create2 = true }: ChurnOptions,
  ) {
    this.folder = folder;
    this.session = session;
    this.#random = random;
    this.#create2 = create2;
    this.#acls = acls === 'common' ? COMMON_ACLS : aclPool(folder);
  }

  static async begin(
    address: Address,
    folder: string,
    random: Random,
    options: ChurnOptions = {},
  ): Promise<Churn> {
    // The session is that of the superuser, because it also changes nodes that only the superuser
    // may change.
    const session = await openAsSuper(address);
    await session.get(create({ path: folder, data: null }));
    return new Churn(folder, session, random, options);
  }

  /** Number of sent writes. */
  get writeCount(): number {
    return this.#outcomes.length;
  }

  /** Sends `writeCount` writes, or fewer if the server ends. Returns which of the two happened. */
  async run(writeCount: number): Promise<'done' | 'server gone'> {
    try {
      await forEachInFlight(this.#writes(writeCount), IN_FLIGHT, async ({ body }) => {
        await this.session.get(body);
        this.acknowledgedCount++;
      });
      return 'done';
    } catch (error) {
      if (!(error instanceof ConnectionLostError)) throw error;
      return 'server gone';
    }
  }

  /**
   * Searches for the prefix of the writes whose result equals the nodes.
   *
   * @returns the number of writes in the prefix. Null if no prefix with all acknowledged writes
   *   matches.
   */
  findIn(nodes: ServerState['nodes']): number | null {
    const found = new Map<string, string>();
    for (const name of nodes.get(this.folder)?.children ?? []) {
      const path = `${this.folder}/${name}`;
      const answer = nodes.get(path)?.data ?? Buffer.alloc(0);
      found.set(path, answer.toString('latin1', 4, answer.length - STAT_BYTES));
    }
    const is = new Map<string, string>();
    const differing = new Set(found.keys());
    for (const [index, outcome] of this.#outcomes.entries()) {
      if (index >= this.acknowledgedCount && differing.size === 0) return index;
      for (const [path, data] of outcome) {
        if (data === null) is.delete(path);
        else is.set(path, data);
        if (is.get(path) === found.get(path)) differing.delete(path);
        else differing.add(path);
      }
    }
    return differing.size === 0 ? this.#outcomes.length : null;
  }

  *#writes(count: number): Generator<Write, void> {
    for (let i = 0; i < count; i++) {
      const write = this.#nextWrite(`${this.#outcomes.length}`);
      for (const [path, data] of write.outcome) {
        if (data === null) this.#nodes.delete(path);
        else this.#nodes.set(path, data);
      }
      this.#outcomes.push(write.outcome);
      yield write;
    }
  }

  /** @param data differs from that of all other writes */
  #nextWrite(data: string): Write {
    const random = this.#random;
    const one = this.#nextOf(data);
    const [[path, now] = ['', null]] = this.#nodes;
    if (now !== null && random.chance(10)) {
      return { body: setAcl(path, random.pick(this.#acls)), outcome: [[path, now]] };
    }
    if (!random.chance(20)) return one;
    let other = this.#nextOf(data);
    while (other.outcome[0]?.[0] === one.outcome[0]?.[0]) other = this.#nextOf(data);
    return { body: multi([one.body, other.body]), outcome: [...one.outcome, ...other.outcome] };
  }

  #nextOf(data: string): Write {
    const random = this.#random;
    const path = `${this.folder}/n${random.below(NODE_COUNT)}`;
    const bytes = Buffer.from(data);
    if (!this.#nodes.has(path)) {
      const acl = random.chance(50) ? random.pick(this.#acls) : undefined;
      const mode = random.chance(20) ? CreateMode.EPHEMERAL : CreateMode.PERSISTENT;
      const withStat = random.chance(30) && this.#create2;
      const node = { path, data: bytes, mode, withStat, ...(acl === undefined ? {} : { acl }) };
      return { body: create(node), outcome: [[path, data]] };
    }
    if (random.chance(45)) return { body: deleteNode(path), outcome: [[path, null]] };
    return { body: setData(path, bytes), outcome: [[path, data]] };
  }
}
