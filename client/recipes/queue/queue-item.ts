/** The claim of a consumer on an item of a queue. */
import { type Check, optionsOf } from '../../argument-checks.ts';
import {
  type ACL,
  CreateMode,
  ErrorCode,
  isZkError,
  MultiError,
  type MultiOp,
  type OkapiClient,
  WatcherType,
} from '../../index.ts';
import { checkedSignal } from '../checked-signal.ts';
import { HolderLease } from '../locks/holder-lease.ts';
import { WAIT_OPTIONS } from '../recipe-checks.ts';
import {
  childPath,
  ensurePath,
  isOutcomeUnknown,
  isSessionOver,
  nullIf,
  repeat,
} from '../requests.ts';
import { uniqueName } from '../unique-node.ts';
import { abortable, awaitCleanup, onAbort, type WaitOptions, Wakeup } from '../waiting.ts';
import { Watching } from '../watching.ts';
import { OutcomeUnknownError } from '../write-once.ts';
import { DELAY_OPTION, delayOps, type QueueLayout } from './queue-layout.ts';

export type ReleaseOptions = WaitOptions & {
  /** Time before which no consumer gets the item again, by the clock of the leader. Default 0. */
  readonly delayMs?: number | undefined;
};

const RELEASE_OPTIONS: Check = optionsOf(
  { delayMs: DELAY_OPTION },
  new Map([['delay', 'delayMs']]),
);

/** An item that this consumer has claimed. Disposal gives it back, unless it was acknowledged. */
export interface QueueItem {
  /** Name of its znode, which is the same for each consumer that takes it. */
  readonly id: string;
  readonly data: Buffer;
  /** Aborts when the claim is lost, as the signal of a lock does; also by `ack` and `release`. */
  readonly signal: AbortSignal;
  /**
   * Removes the item from the queue. The option `signal` ends only the wait for that.
   *
   * @throws ClaimLostError if the item was given back, or the claim is lost
   * @throws OutcomeUnknownError if the session has ended before the reply
   */
  ack(options?: WaitOptions): Promise<void>;
  /**
   * Gives the item back; this client then takes the other waiting items first. Has no effect after
   * `ack`. Without a connection it resolves at once, and the item is free after the reconnect or
   * with the end of the session. With `delayMs` the item keeps its position, and the call waits and
   * fails as `ack` does.
   */
  release(options?: ReleaseOptions): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** The consumer does not have the item any more, and another one can take it. */
export class ClaimLostError extends Error {
  override readonly name: string = 'ClaimLostError';
}

export type ClaimOptions = {
  readonly name: string;
  readonly layout: QueueLayout;
  readonly acl: readonly ACL[];
  readonly signal: AbortSignal | undefined;
  readonly onReleased: () => void;
  /** Called once for an item that was claimed, when its claim is gone. */
  readonly onEnded: () => void;
};

/**
 * Claims an item; resolves with null if it is claimed, delayed or gone. After a failure or an
 * abort the claim is removed, if necessary after the next reconnect.
 */
export async function claimItem(
  client: OkapiClient,
  options: ClaimOptions,
): Promise<QueueItem | null> {
  const { signal } = options;
  const claim = new Claim(client, options, await uniqueName(client, signal));
  signal?.throwIfAborted();
  claim.session.throwIfAborted();
  const leaseChanged = new Wakeup();
  const stopRenewing = claim.lease.retain(leaseChanged.notify);
  const creation = claim.create();
  try {
    const result = await abortable(creation, signal);
    if (result === null) return null;
    while (!claim.lease.allowsEntry) await leaseChanged.wait(signal, claim.session);
    claim.session.throwIfAborted();
    return new ClaimedItem(client, claim, result, options);
  } catch (error) {
    const remove = (): Promise<void> => claim.remove();
    await awaitCleanup(client, creation.then(remove, remove));
    throw error;
  } finally {
    stopRenewing();
  }
}

/**
 * The znode of a claim. All consumers of an item use the same path, so its data, a unique name,
 * says whose it is, and a delete is only sent after a read has confirmed that.
 */
class Claim {
  /** Aborts at the end of the claim's session. */
  readonly session: AbortSignal;
  readonly lease: HolderLease;
  /** Paths of the item's znode, and of the claim's. */
  readonly paths: { readonly entry: string; readonly claim: string };
  readonly #client: OkapiClient;
  readonly #options: ClaimOptions;
  readonly #owner: string;
  readonly #inSession: { readonly signal: AbortSignal };

  constructor(client: OkapiClient, options: ClaimOptions, owner: string) {
    this.#client = client;
    this.#options = options;
    this.#owner = owner;
    const { layout, name } = options;
    this.paths = { entry: childPath(layout.entries, name), claim: childPath(layout.taken, name) };
    this.session = client.sessionSignal;
    this.lease = HolderLease.of(client);
    this.#inSession = { signal: this.session };
  }

  /** Resolves with the item's data. */
  async create(): Promise<Buffer | null> {
    const client = this.#client;
    const { entry, claim } = this.paths;
    const { acl } = this.#options;
    const ops: MultiOp[] = [
      { kind: 'create', path: claim, data: this.#owner, acl, mode: CreateMode.EPHEMERAL },
      { kind: 'check', path: entry },
    ];
    try {
      await repeat(client, () => client.multi(ops, this.#inSession));
    } catch (error) {
      if (isZkError(error, ErrorCode.NONODE)) return null;
      if (!isZkError(error, ErrorCode.NODEEXISTS)) throw error;
      if (!(await repeat(client, () => this.#isOwn()))) return null;
    }
    const read = repeat(client, () => client.getData(entry, this.#inSession));
    const node = await nullIf(ErrorCode.NONODE, read);
    if (node !== null) return node.data ?? Buffer.alloc(0);
    await this.remove();
    return null;
  }

  /** Resolves when the claim is gone, or its session has ended. */
  async remove(): Promise<void> {
    const client = this.#client;
    let isRepeated = false;
    const attempt = async (): Promise<void> => {
      if (isRepeated) await client.confirmSession();
      isRepeated = true;
      if (await this.#isOwn()) await client.delete(this.paths.claim, -1, this.#inSession);
    };
    try {
      await repeat(client, attempt);
    } catch (error) {
      if (!isZkError(error, ErrorCode.NONODE) && !isSessionOver(error)) throw error;
    }
  }

  /** Deletes the item and the claim, by the rules of `#finish`. */
  consume(): Promise<boolean> {
    const { entry } = this.paths;
    const isGone = async (): Promise<boolean> =>
      (await this.#client.exists(entry, this.#inSession)) === null;
    return this.#finish('ack', [{ kind: 'delete', path: entry }], isGone);
  }

  /** Replaces the claim by a delay, by the rules of `#finish`. */
  async postpone(delayMs: number): Promise<boolean> {
    const client = this.#client;
    const { layout, name, acl } = this.#options;
    try {
      const stat = await repeat(client, () => client.exists(layout.delays, this.#inSession));
      if (stat === null) await ensurePath(client, layout.delays, { acl });
    } catch (error) {
      if (isSessionOver(error) || this.session.aborted) return false;
      throw error;
    }
    const writes = delayOps(layout, { item: name, delayMs, id: this.#owner }, acl);
    // A delay can be over, and leaves no trace then.
    return await this.#finish('release', writes, async () => true);
  }

  /**
   * Deletes the claim in one transaction with `writes`. Resolves with false if the claim is lost.
   *
   * @param wasExecuted asked if the claim is gone after a lost reply
   * @throws OutcomeUnknownError
   */
  async #finish(
    method: string,
    writes: readonly MultiOp[],
    wasExecuted: () => Promise<boolean>,
  ): Promise<boolean> {
    const client = this.#client;
    const ops: MultiOp[] = [{ kind: 'delete', path: this.paths.claim }, ...writes];
    let mayBeExecuted = false;
    const attempt = async (): Promise<boolean> => {
      if (mayBeExecuted) await client.confirmSession();
      if (!(await this.#isOwn())) {
        return mayBeExecuted && (await wasExecuted());
      }
      mayBeExecuted = false;
      try {
        await client.multi(ops, this.#inSession);
        return true;
      } catch (error) {
        mayBeExecuted = isOutcomeUnknown(error) || isSessionOver(error);
        if (error instanceof MultiError && error.code === ErrorCode.NONODE) return false;
        throw error;
      }
    };
    try {
      return await repeat(client, attempt);
    } catch (error) {
      if (mayBeExecuted) throw new OutcomeUnknownError(`${method} ${this.paths.entry}`, error);
      if (isSessionOver(error)) return false;
      throw error;
    }
  }

  /** Resolves when the claim's znode is gone or replaced. Rejects when `signal` aborts. */
  async whenDeleted(signal: AbortSignal): Promise<void> {
    const client = this.#client;
    const { claim } = this.paths;
    const watching = new Watching(client, WatcherType.Data, signal);
    try {
      for (;;) {
        const read = watching.read(claim, (watch) => client.getData(claim, watch));
        if (String((await nullIf(ErrorCode.NONODE, read))?.data) !== this.#owner) return;
        await watching.changed();
      }
    } finally {
      watching.close();
    }
  }

  async #isOwn(): Promise<boolean> {
    const read = nullIf(ErrorCode.NONODE, this.#client.getData(this.paths.claim, this.#inSession));
    return String((await nullIf(ErrorCode.NOAUTH, read))?.data) === this.#owner;
  }
}

class ClaimedItem implements QueueItem {
  readonly id: string;
  readonly data: Buffer;
  readonly #client: OkapiClient;
  readonly #claim: Claim;
  readonly #options: ClaimOptions;
  readonly #end = new AbortController();
  #acknowledgement: Promise<void> | null = null;
  /** Settles when the claim's znode is gone; null while the item is claimed. */
  #removal: Promise<void> | null = null;

  constructor(client: OkapiClient, claim: Claim, data: Buffer, options: ClaimOptions) {
    this.id = options.name;
    this.data = data;
    this.#client = client;
    this.#claim = claim;
    this.#options = options;
    const { signal } = this.#end;
    const stopRenewing = claim.lease.retain(() => this.#checkLease());
    const stopListening = onAbort(claim.session, () => this.#giveBack('the session has ended'));
    onAbort(signal, () => {
      stopRenewing();
      stopListening();
    });
    claim.whenDeleted(signal).then(
      () => this.#giveBack('its claim was deleted'),
      (error: unknown) => this.#giveBack('its claim cannot be watched', error),
    );
  }

  get signal(): AbortSignal {
    // After a pause of the process, the consumer's code can run before the lease's timer.
    this.#checkLease();
    return checkedSignal(this.#end.signal, () => this.#checkLease());
  }

  async ack(options: WaitOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'ack: options');
    if (this.#acknowledgement === null) {
      this.signal.throwIfAborted();
      options.signal?.throwIfAborted();
      this.#acknowledgement = this.#finish(this.#claim.consume());
      this.#end.abort(new Error(`the item ${this.#claim.paths.entry} was acknowledged`));
    }
    await abortable(this.#acknowledgement, options.signal);
  }

  async release(options: ReleaseOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'release: options');
    RELEASE_OPTIONS(options, 'release: options');
    const delayMs = options.delayMs ?? 0;
    if (delayMs === 0 || this.#acknowledgement !== null) {
      if (this.#removal === null) this.#options.onReleased();
      this.#giveBack('it was given back');
      await abortable(awaitCleanup(this.#client, this.#removal!), options.signal);
      return;
    }
    this.signal.throwIfAborted();
    const postponed = this.#finish(this.#claim.postpone(delayMs));
    // Without its delay, the item would block the head of the queue.
    postponed.catch(this.#options.onReleased);
    this.#end.abort(this.#lost('it was given back'));
    await abortable(postponed, options.signal);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Removes the claim if `ending` fails to. */
  #finish(ending: Promise<boolean>): Promise<void> {
    const result = ending.then((isDone) => {
      if (!isDone) throw this.#lost('its claim or its znode is gone');
    });
    this.#setRemoval(result.catch(() => this.#claim.remove()));
    return result;
  }

  #checkLease(): void {
    if (!this.#claim.lease.hasExpired) return;
    this.#giveBack('the ensemble has not confirmed the session in time');
  }

  #giveBack(why: string, cause?: unknown): void {
    if (this.#removal !== null) return;
    this.#setRemoval(this.#claim.remove());
    this.#end.abort(this.#lost(why, cause));
  }

  #setRemoval(removal: Promise<void>): void {
    const { onEnded } = this.#options;
    // If an ACL forbids the delete, the claim ends with the session.
    this.#removal = removal.then(onEnded, onEnded);
  }

  #lost(why: string, cause?: unknown): ClaimLostError {
    const message = `the item ${this.#claim.paths.entry} is no longer claimed: ${why}; stop working on it`;
    return new ClaimLostError(message, cause === undefined ? {} : { cause });
  }
}
