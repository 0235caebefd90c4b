import { Violation } from './violation.ts';

type Entry = {
  /** False while the put or an ack has no known outcome. */
  isOwed: boolean;
  isAcking: boolean;
  /** Name of the item's znode, once a consumer has seen it. */
  id: string | null;
};

/** Checks that numbered items are neither lost nor doubled. It forgets acknowledged ones. */
export class QueueLedger {
  readonly #entries = new Map<number, Entry>();
  #nextNumber = 0;

  /** Numbers of the items that are certainly in the queue. */
  get owed(): number[] {
    return [...this.#entries].filter(([, { isOwed }]) => isOwed).map(([number]) => number);
  }

  /** Returns the number of a new item. */
  beginPut(): number {
    this.#entries.set(this.#nextNumber, { isOwed: false, isAcking: false, id: null });
    return this.#nextNumber++;
  }

  onPut(number: number): void {
    const entry = this.#entries.get(number);
    if (entry !== undefined && !entry.isAcking) entry.isOwed = true;
  }

  onDelivered(number: number, id: string): void {
    const entry = this.#entries.get(number);
    if (entry === undefined) {
      const why = number < this.#nextNumber ? 'after it was acknowledged' : 'but was never put';
      throw new Violation('QueueDelivery', `item ${number} was delivered as ${id}, ${why}`);
    }
    if (entry.id !== null && entry.id !== id) {
      throw new Violation('QueueDelivery', `item ${number} exists as ${entry.id} and as ${id}`);
    }
    entry.id = id;
  }

  beginAck(number: number): void {
    const entry = this.#entries.get(number)!;
    entry.isOwed = false;
    entry.isAcking = true;
  }

  onAcknowledged(number: number): void {
    if (this.#entries.delete(number)) return;
    throw new Violation('QueueDelivery', `item ${number} was acknowledged twice`);
  }

  /** Called when the queue is empty, and no put is in flight. */
  onEmpty(): void {
    const { owed } = this;
    if (owed.length > 0) throw new Violation('QueueDelivery', `items are lost: ${owed.join(', ')}`);
  }
}
