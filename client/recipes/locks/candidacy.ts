import {
  type ACL,
  type CreatedNode,
  type Data,
  ErrorCode,
  isZkError,
  type MultiOp,
  type OkapiClient,
  OPEN_ACL_UNSAFE,
  type WatchEvent,
} from '../../index.ts';
import { checkedSignal } from '../checked-signal.ts';
import { WAIT_OPTIONS } from '../recipe-checks.ts';
import {
  deleteOwnNode,
  isClosed,
  isOutcomeUnknown,
  isSessionOver,
  nullIf,
  repeat,
} from '../requests.ts';
import { createUniqueNode, uniqueName } from '../unique-node.ts';
import {
  abortable,
  awaitCleanup,
  LightSignal,
  onAbort,
  type WaitOptions,
  Wakeup,
} from '../waiting.ts';
import { FINISH, fenceOf, type Grant, LockLostError, type LossCause } from './held.ts';
import { HolderLease } from './holder-lease.ts';
import { type Listing, toListing } from './line.ts';
import { LocalLine } from './local-line.ts';
import type { LockPath } from './lock-path.ts';
import { risingTokenOf } from './token-floor.ts';

/** The marker in the names of Curator's `LeaderLatch`. */
export const LATCH_MARKER = '-latch-';

/** How a recipe joins a line of contenders, and when its turn has come. */
export type LineRules = {
  /** The parent of the contenders' znodes. */
  readonly path: string;
  /** The part of a contender's name that stands before the sequence number. */
  readonly marker: string;
  readonly data: Data | undefined;
  readonly acl: readonly ACL[] | undefined;
  readonly lockPath: LockPath;
  /** Whether the holder only goes on to another line, as in a semaphore. */
  readonly isGate?: boolean;
  /** Whether the holder has nobody ahead of it, which its release tells the next contender. */
  readonly isExclusive: boolean;
  /** Whether `awaitTurn` rarely needs a listing, so that none is sent with the create. */
  readonly countsFirst?: boolean;
  /** False for `tryAcquire`. */
  readonly waits: boolean;
  /** Resolves with true when the candidate may enter, or with false if it does not wait. */
  readonly awaitTurn: (candidacy: Candidacy) => Promise<boolean>;
};

/**
 * Joins a line, and resolves as its holder; with null if the rules give up. A candidate whose znode
 * is gone joins again at the end, also in the client's next session.
 */
export async function contend(
  client: OkapiClient,
  rules: LineRules,
  signal: AbortSignal | undefined,
): Promise<Grant | null> {
  const { value: local, end } = LocalLine.use(client, rules.path);
  const join = async (onCreated: () => void): Promise<Grant | null> => {
    for (;;) {
      const endCreation = rules.waits ? await local.beginCreation(rules, signal) : null;
      try {
        const id = await uniqueName(client, signal);
        signal?.throwIfAborted();
        return await new Candidacy(client, rules, id, local).run(signal, () => {
          endCreation?.();
          onCreated();
        });
      } catch (error) {
        signal?.throwIfAborted();
        if (client.hasEnded) throw client.sessionSignal.reason;
        if (!(error instanceof LockLostError) && !isSessionOver(error)) throw error;
      } finally {
        endCreation?.();
      }
    }
  };
  try {
    return await local.admit(rules, signal, join);
  } finally {
    end();
  }
}

/** One znode in a line of contenders, from its creation to its deletion. */
export class Candidacy {
  readonly client: OkapiClient;
  readonly rules: LineRules;
  /** The unique part of the znode's name. */
  readonly id: string;
  readonly local: LocalLine;
  /** A persistent znode that is deleted by a release, but remains if the lock is lost. */
  delayNode: string | null = null;
  /** Aborts when the candidacy ends, for whatever reason. */
  readonly signal: LightSignal = new LightSignal();
  readonly #lease: HolderLease;
  readonly #leaseChanged = new Wakeup();
  readonly #stops: (() => void)[] = [];
  #node: CreatedNode | null = null;
  /** The listing that was sent with the create; null if it has failed or has been used. */
  #firstListing: Promise<readonly string[] | null> | null = null;
  #watching: Promise<void> = Promise.resolve();
  #isHolder = false;
  #hasEnded = false;
  /** A loss of which only the reply to the release has told. */
  #lateLoss: LossCause | null = null;
  #removal: Promise<void> = Promise.resolve();

  constructor(client: OkapiClient, rules: LineRules, id: string, local: LocalLine) {
    this.local = local;
    this.client = client;
    this.rules = rules;
    this.id = id;
    this.#lease = HolderLease.of(client);
  }

  get node(): CreatedNode {
    if (this.#node === null) throw new Error('the candidate must have its znode');
    return this.#node;
  }

  /** Resolves when a deletion of the znode would be reported before any later event. */
  get watching(): Promise<void> {
    return this.#watching;
  }

  /** Creates the znode and waits for its turn. Unless it becomes the holder, it is deleted. */
  async run(callerSignal: AbortSignal | undefined, onCreated: () => void): Promise<Grant | null> {
    const { client, rules, signal } = this;
    const stopCaller = onAbort(callerSignal, () => this.#end(callerSignal?.reason, 'withdrawn'));
    this.#stops.push(onAbort(client.sessionSignal, () => this.#lose('sessionEnded')));
    try {
      signal.throwIfAborted();
      this.#stops.push(this.#lease.retain(() => this.#onLease()));
      const { path: parent, data, acl, lockPath } = rules;
      const prefix = this.id + rules.marker;
      const createParent = (): Promise<void> => lockPath.create(parent, signal.toAbortSignal());
      const options = { parent, prefix, data, acl, createParent, signal };
      const creation = createUniqueNode(client, options);
      if (!this.local.isCrowded && rules.countsFirst !== true) {
        this.#firstListing = client.getChildren(parent).catch(() => null);
      }
      this.#node = await creation;
      onCreated();
      // The candidacy has ended without a znode to delete if the signal has aborted meanwhile.
      if (signal.aborted) this.#startRemoval('withdrawn');
      this.#watching = this.#watchOwnNode();
      this.#watching.catch((error) => this.#onWatchFailure(error));
      // Only an ACL can forbid the watch, and the caller must learn that before it enters.
      if ((acl ?? client.defaultAcl) !== OPEN_ACL_UNSAFE) await this.#watching;
      if (!(await rules.awaitTurn(this))) {
        this.#end(RELEASED, 'withdrawn');
        await abortable(this.#removal, callerSignal);
        return null;
      }
      while (!this.#lease.allowsEntry) await this.#leaseChanged.wait(signal);
      signal.throwIfAborted();
      const held = this.#toGrant();
      this.#isHolder = true;
      // A holder remains a user of the line.
      this.#stops.push(LocalLine.use(client, rules.path).end);
      return held;
    } catch (error) {
      this.#end(error, 'withdrawn');
      await awaitCleanup(client, this.#removal);
      throw error;
    } finally {
      stopCaller();
    }
  }

  /** Resolves with the line, and the number of contenders ahead. */
  async look(): Promise<{ listing: Listing; place: number }> {
    const { client, signal } = this;
    const { path } = this.rules;
    const name = this.node.path.slice(this.node.path.lastIndexOf('/') + 1);
    const first = this.#firstListing === null ? null : await abortable(this.#firstListing, signal);
    this.#firstListing = null;
    // If the create had to be repeated, the first listing is older than the znode.
    const listing = first?.includes(name)
      ? await toListing(client, { path, children: first }, signal)
      : await abortable(this.local.list(), signal);
    const place = listing.placeOf(name) ?? -1;
    if (place < 0) this.#lose('deleted');
    signal.throwIfAborted();
    return { listing, place };
  }

  /** A child watch reports the deletion alone, and the deletion removes the watch. */
  async #watchOwnNode(): Promise<void> {
    const watch = (event: WatchEvent): void => {
      if (event.type === 'NodeDeleted') this.#lose('deleted');
    };
    const arm = (): Promise<unknown> => this.client.getChildren(this.node.path, { watch });
    const reply = await nullIf(ErrorCode.NONODE, repeat(this.client, arm, this.signal));
    if (reply === null) this.#lose('deleted');
  }

  #onWatchFailure(error: unknown): void {
    if (!this.#isHolder) this.#end(error, 'withdrawn');
    else this.#lose(isSessionOver(error) ? 'sessionEnded' : 'unconfirmed');
  }

  #onLease(): void {
    if (!this.#isHolder) this.#leaseChanged.notify();
    else if (this.#lease.hasExpired) this.#lose('unconfirmed');
  }

  #lose(cause: LossCause): void {
    if (this.#hasEnded) return;
    this.#end(new LockLostError(this.rules.path, cause), this.#isHolder ? 'lost' : 'withdrawn');
  }

  /** Aborts the signal, and only then deletes the znode. */
  #end(reason: unknown, how: Ending): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    for (const stop of this.#stops) stop();
    // A listener of the signal can call `release`, which awaits the removal.
    this.#startRemoval(how);
    this.signal.abort(reason);
  }

  /** Sends its first request after the present call has returned. */
  #startRemoval(how: Ending): void {
    if (this.#node === null) return;
    this.#removal = Promise.resolve(how).then((ending) => this.#remove(ending));
    // `release` reports the failure.
    this.#removal.catch(() => {});
  }

  async #remove(how: Ending): Promise<void> {
    const { client } = this;
    const { path } = this.node;
    const paths = how === 'lost' || this.delayNode === null ? [path] : [this.delayNode, path];
    let mayBeDeleted = false;
    const send = (request: () => Promise<unknown>): Promise<unknown> =>
      repeat(client, () =>
        request().catch((error: unknown) => {
          mayBeDeleted ||=
            isOutcomeUnknown(error) || (isZkError(error) && error.mayHaveBeenExecuted);
          throw error;
        }),
      );
    try {
      const { lockPath, isGate, isExclusive, marker } = this.rules;
      const isHolder = how !== 'withdrawn';
      const removal =
        lockPath.needsCheck && !isGate
          ? await lockPath.beforeLeaving(paths.length, { isHolder })
          : [];
      // Curator's LeaderLatch would wait forever: a change uses up its watch, and it sets no other.
      const isAnnounced = how === 'released' && isExclusive && marker !== LATCH_MARKER;
      if (isAnnounced || removal.length > 0) {
        // A change and the deletion with one zxid tell the next contender that a holder has left.
        const ops: MultiOp[] = isAnnounced ? [{ kind: 'setData', path, data: '' }] : [];
        for (const it of paths) ops.push({ kind: 'delete', path: it });
        ops.push(...removal);
        try {
          await send(() => client.multi(ops));
          return;
        } catch (error) {
          // The reply was lost, an ACL forbids the change, or another client has begun to use the
          // lock's path. The deletions report other errors.
          if (isSessionOver(error)) throw error;
        }
      }
      for (const it of paths.slice(0, -1)) await deleteOwnNode(client, it);
      await send(() => client.delete(path));
    } catch (error) {
      if (isSessionOver(error)) {
        // No session expires during its lease, so another client has ended it.
        if (!this.#lease.hasExpired && !isClosed(client)) this.#lateLoss = 'sessionEnded';
      } else if (!isZkError(error, ErrorCode.NONODE)) throw error;
      else if (!mayBeDeleted) this.#lateLoss = 'deleted';
    }
  }

  #toGrant(): Grant {
    const { path, stat } = this.node;
    const currentSignal = (): AbortSignal => {
      // After a pause of the process, the holder's code can run before the lease's timer.
      this.#onLease();
      return checkedSignal(this.signal.toAbortSignal(), () => this.#onLease());
    };
    const release = async (options: WaitOptions = {}): Promise<void> => {
      WAIT_OPTIONS(options, 'release: options');
      this.#end(RELEASED, 'released');
      await abortable(this.#removal, options.signal);
    };
    // Within the literal, the engine would derive their names from the symbols for each holder.
    const dispose = (): Promise<void> => release();
    const finish = async (): Promise<void> => {
      await release();
      if (this.#lateLoss !== null) throw new LockLostError(this.rules.path, this.#lateLoss);
    };
    const grant: Omit<Grant, 'signal'> & LazySignal = {
      fencingToken: risingTokenOf(this.client, this.rules.path, stat),
      fence: fenceOf(path),
      sequencer: path,
      release,
      [Symbol.asyncDispose]: dispose,
      [CURRENT_SIGNAL]: currentSignal,
      [FINISH]: finish,
    };
    return Object.defineProperty(grant, 'signal', SIGNAL_GETTER) as Grant & LazySignal;
  }
}

const CURRENT_SIGNAL = Symbol('currentSignal');
type LazySignal = { [CURRENT_SIGNAL](): AbortSignal };

/**
 * A getter of its own would give each holder a new shape in the engine, which slows a hand-over.
 */
const SIGNAL_GETTER: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: LazySignal): AbortSignal {
    return this[CURRENT_SIGNAL]();
  },
};

/** `withdrawn` ends a candidacy that has not become the holder. */
type Ending = 'released' | 'lost' | 'withdrawn';

/** One reason for all releases, because a stack trace costs more than a request. */
const RELEASED = new DOMException('the lock was released', 'AbortError');
