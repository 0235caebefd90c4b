import type { OkapiClient } from '../../../../client/okapi-client.ts';
import { isZkError } from '../../../../client/zk-error.ts';
import { CreateMode } from '../../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';

/** A write of the guarded node by the owner of the lock. */
export type GuardedWrite = {
  /** Sequence number of the lock's node. Later owners have higher ones. */
  readonly token: number;
  /** Version of the guarded node after the write. */
  readonly version: number;
};

/**
 * Errors after which the client retries: there was no reply; the node was deleted by a request
 * without a reply; the disk of the leader is full, so that it accepts no new nodes.
 */
const TRANSIENT = [ErrorCode.CONNECTIONLOSS, ErrorCode.NONODE, ErrorCode.SYSTEMERROR];

/**
 * Takes a lock with the usual recipe (the owner of the lowest ephemeral sequential node has the
 * lock), changes the guarded node, and releases the lock.
 *
 * Each write is in a multi with a check that the node of the lock exists. So the tree decides who
 * owns the lock, and not a client that may have been paused. A write of an earlier owner after one
 * of a later owner would show that the lock had two owners.
 */
export class LockClient {
  readonly writes: GuardedWrite[] = [];
  readonly #client: OkapiClient;
  readonly #lock: string;
  readonly #guarded: string;

  constructor(client: OkapiClient, paths: { readonly lock: string; readonly guarded: string }) {
    this.#client = client;
    this.#lock = paths.lock;
    this.#guarded = paths.guarded;
  }

  /**
   * Takes the lock, uses it and releases it, with as many attempts as necessary. Resolves with
   * false if the session has ended.
   */
  async act(): Promise<boolean> {
    for (;;) {
      try {
        await this.#holdOnce();
        return true;
      } catch (error) {
        if (isZkError(error, ErrorCode.SESSIONEXPIRED)) return false;
        if (!TRANSIENT.some((code) => isZkError(error, code))) throw error;
      }
    }
  }

  async #holdOnce(): Promise<void> {
    const node = await this.#enter();
    await this.#whenFirst(node);
    const token = numberOf(node);
    await this.#writeGuarded(node, token);
    await this.#writeGuarded(node, token);
    await this.#client.delete(node);
  }

  /** Returns this session's node in the queue: that of an attempt without a reply, or a new one. */
  async #enter(): Promise<string> {
    const [mine] = await this.#client.getEphemerals(`${this.#lock}/`);
    if (mine !== undefined) return mine;
    const mode = CreateMode.EPHEMERAL_SEQUENTIAL;
    return this.#client.create(`${this.#lock}/n-`, null, { mode });
  }

  async #whenFirst(node: string): Promise<void> {
    for (;;) {
      const children = await this.#client.getChildren(this.#lock);
      const before = children
        .filter((name) => numberOf(name) < numberOf(node))
        .sort((a, b) => numberOf(b) - numberOf(a))[0];
      if (before === undefined) return;
      await this.#whenGone(`${this.#lock}/${before}`);
    }
  }

  async #whenGone(path: string): Promise<void> {
    let cancel = (): void => {};
    const change = new Promise<void>((resolve) => {
      // A lost connection needs no special handling: the client sets the watch again, and receives
      // the missed events.
      cancel = this.#client.onState((state) => {
        if (state === 'expired' || state === 'closed') resolve();
      });
      this.#client.exists(path, { watch: () => resolve() }).then(
        (stat) => {
          if (stat === null) resolve();
        },
        () => resolve(),
      );
    });
    await change;
    cancel();
  }

  async #writeGuarded(node: string, token: number): Promise<void> {
    const data = Buffer.from(String(token));
    const steps = this.#client.transaction().check(node).setData(this.#guarded, data);
    const [, written] = await steps.commit();
    if (written?.kind === 'setData') this.writes.push({ token, version: written.stat.version });
  }
}

/** Returns the writes that show a lock with two owners. */
export function findDoubleHolders(writes: readonly GuardedWrite[]): string[] {
  const sorted = [...writes].sort((a, b) => a.version - b.version);
  return sorted.flatMap(({ token, version }, index) => {
    const previous = sorted[index - 1];
    if (previous === undefined || previous.token <= token) return [];
    return [
      `holder ${token} wrote version ${version} after holder ${previous.token} had written ${previous.version}`,
    ];
  });
}

function numberOf(node: string): number {
  return Number(node.slice(-10));
}
