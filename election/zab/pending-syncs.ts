import { compareInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';

type PendingSync<W> = {
  readonly waiter: W;
  /** Zxid that must be committed before the reply; null if the leader has committed enough. */
  readonly zxid: Zxid | null;
  /** Zxid of the last proposal at the time of the sync. */
  readonly proposed: Zxid;
  /** Round of PINGs in which a quorum must confirm the leader. */
  readonly round: number;
};

/**
 * Pending syncs of a leader, in order. The leader replies to a sync when all earlier proposals are
 * committed and a quorum has confirmed since then that it still follows this leader.
 *
 * deviates: Apache's leader does not ask for confirmation. After a pause or a network partition, it
 * replies to syncs until it notices that there is another leader, and a client can read old data.
 * This leader asks its followers by PING, which Apache's followers answer too. Syncs that arrive
 * during a round of PINGs share the next one.
 */
export class PendingSyncs<W> {
  readonly #ask: () => void;
  readonly #answer: (waiter: W) => void;
  #pending: PendingSync<W>[] = [];
  #asked = 0;
  #confirmed = 0;

  /**
   * @param effects `ask` sends a PING of a new `round` to every follower; `answer` completes a sync
   */
  constructor(effects: { readonly ask: () => void; readonly answer: (waiter: W) => void }) {
    this.#ask = effects.ask;
    this.#answer = effects.answer;
  }

  /** The present round of PINGs; 0 before the first. */
  get round(): number {
    return this.#asked;
  }

  get count(): number {
    return this.#pending.length;
  }

  /** Returns the last proposal before the oldest pending sync of `waiter`; null if it has none. */
  proposedBefore(waiter: W): Zxid | null {
    return this.#pending.find((it) => it.waiter === waiter)?.proposed ?? null;
  }

  /** @param sync see PendingSync */
  add(waiter: W, { zxid, proposed }: Pick<PendingSync<W>, 'zxid' | 'proposed'>): void {
    const isAsking = this.#asked > this.#confirmed;
    this.#pending.push({ waiter, zxid, proposed, round: this.#asked + 1 });
    if (!isAsking) this.#askNext();
  }

  /** Records that a quorum has answered the PINGs of the present round. */
  onConfirmed(lastCommitted: Zxid): void {
    if (this.#confirmed === this.#asked) return;
    this.#confirmed = this.#asked;
    this.onCommitted(lastCommitted);
    if (this.#pending.some(({ round }) => round > this.#asked)) this.#askNext();
  }

  /**
   * Completes the syncs that arrived before `zxid` was proposed. It must be called before `zxid` is
   * committed, because clients and learners rely on this order. The syncs need no further
   * confirmation: all earlier proposals are committed, and the quorum that acknowledged `zxid` has
   * thereby confirmed the leader.
   */
  onCommitting(zxid: Zxid): void {
    for (;;) {
      const first = this.#pending[0];
      if (first === undefined || compareInt64(first.proposed, zxid) >= 0) return;
      this.#pending.shift();
      this.#answer(first.waiter);
    }
  }

  onCommitted(lastCommitted: Zxid): void {
    for (;;) {
      const first = this.#pending[0];
      if (first === undefined || first.round > this.#confirmed) return;
      if (first.zxid !== null && compareInt64(first.zxid, lastCommitted) > 0) return;
      this.#pending.shift();
      this.#answer(first.waiter);
    }
  }

  /** Removes the syncs of disconnected learners. */
  forget(isGone: (waiter: W) => boolean): void {
    this.#pending = this.#pending.filter(({ waiter }) => !isGone(waiter));
  }

  #askNext(): void {
    this.#asked++;
    this.#ask();
  }
}
