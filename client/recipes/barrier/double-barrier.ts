import { type Check, optionsOf, wholeNumber } from '../../argument-checks.ts';
import {
  ErrorCode,
  int64ToHex,
  isZkError,
  type MultiOp,
  type OkapiClient,
  WatcherType,
} from '../../index.ts';
import { createdChildCount } from '../lifetime.ts';
import { SharedPerPath } from '../per-path.ts';
import { ACL_OPTION, CLIENT, FLAG, PATH, WAIT_OPTIONS } from '../recipe-checks.ts';
import { childPath, deleteOwnNode, ensurePath, modeOf, nullIf, repeat } from '../requests.ts';
import { acrossSessions } from '../sessions.ts';
import { Turns } from '../turns.ts';
import { createUniqueNode, uniqueName } from '../unique-node.ts';
import { abortable, awaitCleanup, onAbort, type WaitOptions } from '../waiting.ts';
import { Watching } from '../watching.ts';
import type { BarrierOptions } from './barrier.ts';

export type DoubleBarrierOptions = BarrierOptions & {
  /**
   * Whether the path is created as a container, which the server deletes, with its data, some time
   * after the last member. Default false.
   */
  readonly container?: boolean | undefined;
};

const OPTIONS: Check = optionsOf({ acl: ACL_OPTION, container: FLAG });

/** One transaction admits a round, and has to fit into a request of 1 MiB. */
const MEMBER_COUNT: Check = wholeNumber(1, 2000);
const MEMBER_NAME = /^member-.+-\d{10}$/;
/** Up to this number of children, each member lists them when it enters. */
const FEW_MEMBERS = 16;
/** Time that a member leaves to each later one to admit the round, before it does so itself. */
const DEFERRAL_MS = 50;

/** A member that was admitted, with the first and last sequence number of its round. */
type Membership = {
  readonly node: string;
  readonly first: number;
  readonly last: number;
  /** The zxid of the admission. */
  readonly roundId: string;
};

/** What the entering members of one client share, so that they do not each read all others. */
type Entrance = {
  readonly turns: Turns;
  /** The members of the last listing, whose complete rounds are admitted. */
  considered: ReadonlySet<string>;
};

/** What the leaving members of one client and round share. */
type Exit = {
  readonly stop: AbortController;
  /** The members of the round. */
  readonly listing: Promise<readonly string[]>;
  allLeft: Promise<void> | null;
};

const ENTRANCES = new SharedPerPath<Entrance>();
const EXITS = new SharedPerPath<Exit>();

type State =
  | { readonly kind: 'outside' }
  | { readonly kind: 'inside'; readonly membership: Membership }
  | { readonly kind: 'entering' | 'leaving'; readonly stop: AbortController };

/**
 * One member of a group of processes that begin and end a piece of work together. It can be used
 * for any number of rounds.
 *
 * Each member has an ephemeral sequential znode, which is empty while it waits. A member that finds
 * enough waiting members admits the first `memberCount` in one transaction, which writes the range
 * of their sequence numbers into each znode. So the admission lasts until the member has seen it,
 * however fast the others leave, and later members belong to the next round.
 */
export class DoubleBarrier {
  readonly #client: OkapiClient;
  readonly #path: string;
  readonly #memberCount: number;
  readonly #options: DoubleBarrierOptions;
  #state: State = { kind: 'outside' };
  /** Settles when the last `enter` or `leave` has. */
  #step: Promise<unknown> = Promise.resolve();

  constructor(
    client: OkapiClient,
    path: string,
    memberCount: number,
    options: DoubleBarrierOptions = {},
  ) {
    CLIENT(client, 'DoubleBarrier: client');
    PATH(path, 'DoubleBarrier: path');
    MEMBER_COUNT(memberCount, 'DoubleBarrier: memberCount');
    OPTIONS(options, 'DoubleBarrier: options');
    this.#client = client;
    this.#path = path;
    this.#memberCount = memberCount;
    this.#options = { ...options };
  }

  /** Resolves when `memberCount` members wait at the same time. If it rejects, this one is out. */
  async enter(options: WaitOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'enter: options');
    if (this.#state.kind !== 'outside') {
      throw new Error(
        `enter ${this.#path}: this member is ${this.#state.kind}; call leave first, or use one DoubleBarrier for each member`,
      );
    }
    await this.#advance('entering', options, async (signal) => ({
      kind: 'inside',
      membership: await this.#enter(signal),
    }));
  }

  /**
   * Resolves when all members of this round have called `leave`, or have lost their sessions. If it
   * rejects, this member has left, too.
   */
  async leave(options: WaitOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'leave: options');
    const state = this.#state;
    if (state.kind !== 'inside') {
      throw new Error(`leave ${this.#path}: this member is ${state.kind}; await enter first`);
    }
    await this.#advance('leaving', options, async (signal) => {
      await this.#leave(state.membership, signal);
      return { kind: 'outside' };
    });
  }

  /** Withdraws this member without waiting for the others. A pending call rejects. */
  async [Symbol.asyncDispose](): Promise<void> {
    if ('stop' in this.#state) {
      this.#state.stop.abort(new Error(`the member of ${this.#path} was disposed`));
      await this.#step;
    }
    const state = this.#state;
    if (state.kind !== 'inside') return;
    this.#state = { kind: 'outside' };
    await this.#withdraw(state.membership.node);
  }

  #advance(
    kind: 'entering' | 'leaving',
    { signal }: WaitOptions,
    work: (signal: AbortSignal) => Promise<State>,
  ): Promise<void> {
    const stop = new AbortController();
    const unlink = onAbort(signal, () => stop.abort(signal?.reason));
    this.#state = { kind, stop };
    const step = work(stop.signal).then(
      (state) => {
        unlink();
        this.#state = state;
      },
      (error: unknown) => {
        unlink();
        this.#state = { kind: 'outside' };
        throw error;
      },
    );
    this.#step = step.catch(() => {});
    return step;
  }

  /** Fails with its session: if the member was admitted, it would wait alone in a new one. */
  async #enter(signal: AbortSignal): Promise<Membership> {
    const client = this.#client;
    const prefix = `member-${await uniqueName(client, signal)}-`;
    const [parent, { acl }] = [this.#path, this.#options];
    const { path: node } = await createUniqueNode(client, {
      parent,
      prefix,
      acl,
      createParent: () => ensurePath(client, parent, { acl, mode: modeOf(this.#options), signal }),
      signal,
    });
    const watching = new Watching(client, WatcherType.Data, signal);
    const entrance = ENTRANCES.use(client, parent, () => ({
      turns: new Turns(),
      considered: new Set(),
    }));
    try {
      const admit = (): Promise<void> => this.#admit(node, entrance.value, signal);
      let dutyMs: number | null = await repeat(client, () => this.#dutyMs(node), signal);
      for (;;) {
        const { data, stat } = await watching.read(node, (watch) => client.getData(node, watch));
        const [first = 0, last = 0] = String(data).split(' ').map(Number);
        if (stat.version > 0) return { node, first, last, roundId: int64ToHex(stat.mzxid) };
        if (dutyMs === null) await watching.changed();
        else if (dutyMs > 0) await watching.changed(dutyMs);
        else await entrance.value.turns.run(signal, () => repeat(client, admit, signal));
        dutyMs = dutyMs === null || dutyMs === 0 ? null : 0;
      }
    } catch (error) {
      await this.#withdraw(node);
      throw error;
    } finally {
      entrance.end();
      watching.close();
    }
  }

  /**
   * Resolves with the time after which a member has to admit rounds, unless it was admitted. In a
   * crowd, the last one goes first, so that not all read all others. The earlier ones follow,
   * because it can fail.
   */
  async #dutyMs(node: string): Promise<number> {
    const stat = await this.#client.exists(this.#path);
    // A listing also finds foreign children.
    if (stat === null || stat.numChildren <= FEW_MEMBERS) return 0;
    if (stat.numChildren < this.#memberCount) return DEFERRAL_MS * stat.numChildren;
    const laterCount = createdChildCount(stat) - 1 - sequenceOf(node);
    return laterCount > 0 ? DEFERRAL_MS * Math.min(laterCount, stat.numChildren) : 0;
  }

  /** Resolves with those that wait. Members are admitted in order, so they are the last ones. */
  async #waitingOf(members: readonly string[]): Promise<string[]> {
    const chunks: string[][] = [];
    const size = Math.max(this.#memberCount + 1, FEW_MEMBERS);
    for (let end = members.length; end > 0; end -= size) {
      const chunk = members.slice(Math.max(0, end - size), end);
      const stats = await Promise.all(chunk.map((path) => this.#client.exists(path)));
      chunks.push(chunk.filter((_, index) => stats[index]?.version === 0));
      if (stats.some((it) => it !== null && it.version > 0)) break;
    }
    return chunks.reverse().flat();
  }

  /**
   * Admits rounds until too few members wait. The last member that arrives sees all others, so no
   * complete round is overlooked.
   */
  async #admit(node: string, entrance: Entrance, signal: AbortSignal): Promise<void> {
    const [client, count] = [this.#client, this.#memberCount];
    if (entrance.considered.has(node)) return;
    // The first member lists in any case, to find foreign children.
    if (entrance.considered.size > 0) {
      if (((await client.exists(this.#path))?.numChildren ?? 0) < count) return;
    }
    while (!signal.aborted) {
      const members = await this.#members('refuse');
      const waiting = members.length < count ? [] : await this.#waitingOf(members);
      try {
        while (waiting.length >= count) {
          if (signal.aborted) return;
          const round = waiting.splice(0, count);
          const data = `${sequenceOf(round[0]!)} ${sequenceOf(round.at(-1)!)}`;
          await client.multi(
            round.map((path): MultiOp => ({ kind: 'setData', path, data, version: 0 })),
          );
        }
        entrance.considered = new Set(members);
        return;
      } catch (error) {
        // A member has gone, or another member has admitted the round.
        if (!isZkError(error, ErrorCode.NONODE) && !isZkError(error, ErrorCode.BADVERSION)) {
          throw error;
        }
      }
    }
  }

  async #leave({ node, first, last, roundId }: Membership, signal: AbortSignal): Promise<void> {
    const client = this.#client;
    const { value: exit, end } = EXITS.use(client, childPath(this.#path, roundId), () => {
      const stop = new AbortController();
      const listing = repeat(client, () => this.#members(), stop.signal).then((members) =>
        members.filter((path) => sequenceOf(path) >= first && sequenceOf(path) <= last),
      );
      return { stop, listing, allLeft: null };
    });
    try {
      let round: readonly string[];
      try {
        // Listed while the own znode exists: a parent that is created again repeats its numbers.
        const own = repeat(client, () => client.exists(node), signal);
        [round] = await abortable(Promise.all([exit.listing, own]), signal);
        if ((await own) === null || !round.includes(node)) {
          throw new Error(
            `leave ${this.#path}: the znode of this member is gone, with its session or by a delete; the others have not waited for it`,
          );
        }
      } catch (error) {
        await this.#withdraw(node);
        throw error;
      }
      await abortable(deleteOwnNode(client, node), signal);
      exit.allLeft ??= acrossSessions(client, () =>
        this.#awaitDeletions(
          round.filter((path) => path !== node),
          exit.stop.signal,
        ),
      );
      await abortable(exit.allLeft, signal);
    } finally {
      if (end()) exit.stop.abort();
    }
  }

  async #awaitDeletions(paths: string[], signal: AbortSignal): Promise<void> {
    const client = this.#client;
    const watching = new Watching(client, WatcherType.Data, signal);
    let others = paths;
    try {
      for (let step = 1; others.length > 0; step++) {
        const path = others.pop()!;
        // Unlike `exists`, this leaves no watch on a missing znode.
        const read = () => watching.read(path, (watch) => client.getData(path, watch));
        while ((await nullIf(ErrorCode.NONODE, read())) !== null) await watching.changed();
        // A listing skips all that have left, but one for each member would be quadratic.
        if (others.length === 0 || !Number.isInteger(Math.log2(step))) continue;
        const members = new Set(await repeat(client, () => this.#members(), signal));
        others = others.filter((it) => members.has(it));
      }
    } finally {
      watching.close();
    }
  }

  /** Resolves with the paths of all members, in the order of their arrival. */
  async #members(foreigners: 'refuse' | 'ignore' = 'ignore'): Promise<string[]> {
    const names = (await nullIf(ErrorCode.NONODE, this.#client.getChildren(this.#path))) ?? [];
    const foreign = names.find((name) => !MEMBER_NAME.test(name));
    if (foreign !== undefined && foreigners === 'refuse') {
      throw new Error(
        `enter ${this.#path}: its child ${JSON.stringify(foreign)} is no member of this recipe; use a path of its own, not shared with Curator or kazoo`,
      );
    }
    const members = foreign === undefined ? names : names.filter((it) => MEMBER_NAME.test(it));
    return members
      .map((name) => ({ name, number: sequenceOf(name) }))
      .sort((a, b) => a.number - b.number)
      .map(({ name }) => childPath(this.#path, name));
  }

  #withdraw(node: string): Promise<void> {
    return awaitCleanup(this.#client, deleteOwnNode(this.#client, node));
  }
}

function sequenceOf(path: string): number {
  return Number(path.slice(-10));
}
