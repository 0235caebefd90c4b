import { TextMap } from '../../../lib/text-map.ts';
import type { TreeEvent } from './tree-event.ts';

/** An element of a doubly linked list. */
type Slot = { event: TreeEvent; older: Slot | null; newer: Slot | null };

/**
 * The events of a cache that a loop has not taken yet. Events of one node are merged, so there are
 * at most two for each node (`deleted`, then `created`) and two marks, however slow the loop is.
 * Applied in order, the merged events have the same result as the original ones.
 */
export class EventBacklog {
  #oldest: Slot | null = null;
  #newest: Slot | null = null;
  /** The waiting `created` or `changed` of each path. */
  readonly #byPath = new TextMap<Slot>();
  #synced: Slot | null = null;
  /** Whether `stale` is the last mark that was added and not withdrawn. */
  #isStale = false;
  /** Value of `#isStale` before `#synced` was added. */
  #wasStale = false;

  add(event: TreeEvent): void {
    const slot = this.#byPath.get(event.path);
    const waiting = slot?.event;
    switch (event.type) {
      case 'created':
        this.#byPath.set(event.path, this.#append(event));
        break;
      case 'changed':
        if (slot !== undefined && (waiting?.type === 'created' || waiting?.type === 'changed')) {
          slot.event = { ...waiting, node: event.node };
        } else this.#byPath.set(event.path, this.#append(event));
        break;
      case 'deleted':
        if (slot !== undefined) this.#remove(slot);
        this.#byPath.delete(event.path);
        if (waiting?.type === 'changed') this.#append({ ...event, previous: waiting.previous });
        else if (waiting === undefined) this.#append(event);
        break;
      case 'stale':
        if (this.#synced !== null) {
          this.#remove(this.#synced);
          this.#synced = null;
          this.#isStale = this.#wasStale;
        }
        if (!this.#isStale) this.#append(event);
        this.#isStale = true;
        break;
      case 'synced':
        this.#synced = this.#append(event);
        this.#wasStale = this.#isStale;
        this.#isStale = false;
        break;
    }
  }

  /** Removes and returns the oldest event; undefined if there is none. */
  take(): TreeEvent | undefined {
    const slot = this.#oldest;
    if (slot === null) return undefined;
    this.#remove(slot);
    if (this.#byPath.get(slot.event.path) === slot) this.#byPath.delete(slot.event.path);
    if (this.#synced === slot) this.#synced = null;
    return slot.event;
  }

  #append(event: TreeEvent): Slot {
    const slot: Slot = { event, older: this.#newest, newer: null };
    if (this.#newest === null) this.#oldest = slot;
    else this.#newest.newer = slot;
    this.#newest = slot;
    return slot;
  }

  #remove({ older, newer }: Slot): void {
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
    if (newer === null) this.#newest = older;
    else newer.older = older;
  }
}
