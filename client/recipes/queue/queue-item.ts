/** The claim of a consumer on an item of a queue. */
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
import { isOutcomeUnknown, isSessionOver, nullIf, repeat } from '../requests.ts';
import { awaitEarlierWrites, uniqueName } from '../unique-node.ts';
import { abortable, awaitCleanup, onAbort, type WaitOptions, Wakeup } from '../waiting.ts';
import { Watching } from '../watching.ts';
import { OutcomeUnknownError } from '../write-once.ts';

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
   * Gives the item back, at its old position; has no effect after `ack`. Without a connection it
   * resolves at once, and the item is free after the reconnect or with the end of the session.
   */
  release(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** The consumer does not have the item any more, and another one can take it. */
export class ClaimLostError extends Error {
  override readonly name: string = 'ClaimLostError';
}

export type ClaimOptions = {
  readonly name: string;
  /** Path of the item's znode. */
  readonly entry: string;
  /** Path of the ephemeral znode that claims it. */
  readonly claim: string;
  readonly acl: readonly ACL[];
  readonly signal: AbortSignal | undefined;
  readonly onAcknowledged: () => void;
};

/**
 * Claims an item, unless another consumer has `taken` it or it is `gone`. After a failure or an
 * abort the claim is removed, if necessary after the next reconnect.
 */
export async function claimItem(
  client: OkapiClient,
  options: ClaimOptions,
): Promise<QueueItem | 'taken' | 'gone'> {
  const { signal } = options;
  const claim = new Claim(client, options, await uniqueName(client, signal));
  signal?.throwIfAborted();
  claim.session.throwIfAborted();
  const leaseChanged = new Wakeup();
  const stopRenewing = claim.lease.retain(leaseChanged.notify);
  const creation = claim.create();
  try {
    const result = await abortable(creation, signal);
    if (typeof result === 'string') return result;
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
  readonly #client: OkapiClient;
  readonly #options: ClaimOptions;
  readonly #owner: string;
  readonly #inSession: { readonly signal: AbortSignal };

  constructor(client: OkapiClient, options: ClaimOptions, owner: string) {
    this.#client = client;
    this.#options = options;
    this.#owner = owner;
    this.session = client.sessionSignal;
    this.lease = HolderLease.of(client);
    this.#inSession = { signal: this.session };
  }

  /** Resolves with the item's data. */
  async create(): Promise<Buffer | 'taken' | 'gone'> {
    const client = this.#client;
    const { entry, claim, acl } = this.#options;
    const ops: MultiOp[] = [
      { kind: 'create', path: claim, data: this.#owner, acl, mode: CreateMode.EPHEMERAL },
      { kind: 'check', path: entry },
    ];
    try {
      await repeat(client, () => client.multi(ops, this.#inSession));
    } catch (error) {
      if (isZkError(error, ErrorCode.NONODE)) return 'gone';
      if (!isZkError(error, ErrorCode.NODEEXISTS)) throw error;
      if (!(await repeat(client, () => this.#isOwn()))) return 'taken';
    }
    const read = repeat(client, () => client.getData(entry, this.#inSession));
    const node = await nullIf(ErrorCode.NONODE, read);
    if (node !== null) return node.data ?? Buffer.alloc(0);
    await this.remove();
    return 'gone';
  }

  /** Resolves when the claim is gone, or its session has ended. */
  async remove(): Promise<void> {
    const client = this.#client;
    let isRepeated = false;
    const attempt = async (): Promise<void> => {
      if (isRepeated) await awaitEarlierWrites(client);
      isRepeated = true;
      if (await this.#isOwn()) await client.delete(this.#options.claim, -1, this.#inSession);
    };
    try {
      await repeat(client, attempt);
    } catch (error) {
      if (!isZkError(error, ErrorCode.NONODE) && !isSessionOver(error)) throw error;
    }
  }

  /**
   * Deletes the item and the claim. Resolves with false if the claim is lost.
   *
   * @throws OutcomeUnknownError
   */
  async consume(): Promise<boolean> {
    const client = this.#client;
    const { entry, claim } = this.#options;
    const ops = [claim, entry].map((path): MultiOp => ({ kind: 'delete', path }));
    let mayBeConsumed = false;
    const attempt = async (): Promise<boolean> => {
      if (mayBeConsumed) await awaitEarlierWrites(client);
      if (!(await this.#isOwn())) {
        return mayBeConsumed && (await client.exists(entry, this.#inSession)) === null;
      }
      mayBeConsumed = false;
      try {
        await client.multi(ops, this.#inSession);
        return true;
      } catch (error) {
        mayBeConsumed = isOutcomeUnknown(error) || isSessionOver(error);
        if (error instanceof MultiError && error.code === ErrorCode.NONODE) return false;
        throw error;
      }
    };
    try {
      return await repeat(client, attempt);
    } catch (error) {
      if (mayBeConsumed) throw new OutcomeUnknownError(`ack ${entry}`, error);
      if (isSessionOver(error)) return false;
      throw error;
    }
  }

  /** Resolves when the claim's znode is gone or replaced. Rejects when `signal` aborts. */
  async whenDeleted(signal: AbortSignal): Promise<void> {
    const client = this.#client;
    const { claim } = this.#options;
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
    const read = this.#client.getData(this.#options.claim, this.#inSession);
    return String((await nullIf(ErrorCode.NONODE, read))?.data) === this.#owner;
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
      this.#acknowledgement = this.#consume();
      this.#removal = this.#acknowledgement.catch(() => this.#claim.remove()).catch(() => {});
      this.#end.abort(new Error(`the item ${this.#options.entry} was acknowledged`));
    }
    await abortable(this.#acknowledgement, options.signal);
  }

  async release(): Promise<void> {
    this.#giveBack('it was given back');
    await awaitCleanup(this.#client, this.#removal!);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  async #consume(): Promise<void> {
    if (!(await this.#claim.consume())) throw this.#lost('its claim or its znode is gone');
    this.#options.onAcknowledged();
  }

  #checkLease(): void {
    if (!this.#claim.lease.hasExpired) return;
    this.#giveBack('the ensemble has not confirmed the session in time');
  }

  #giveBack(why: string, cause?: unknown): void {
    if (this.#removal !== null) return;
    // If an ACL forbids the delete, the claim ends with the session.
    this.#removal = this.#claim.remove().catch(() => {});
    this.#end.abort(this.#lost(why, cause));
  }

  #lost(why: string, cause?: unknown): ClaimLostError {
    const message = `the item ${this.#options.entry} is no longer claimed: ${why}; stop working on it`;
    return new ClaimLostError(message, cause === undefined ? {} : { cause });
  }
}
