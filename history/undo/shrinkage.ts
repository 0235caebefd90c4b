import type { ApiChange, ApiPoint, Hex } from '../../subtree/api/api-types.ts';
import { addToHex } from '../reader/history.ts';
import { ownerOf } from './deletions.ts';
import { excepts } from './selection.ts';

/** An application deletes about as much as it creates. A subtree shrinks above this ratio. */
const DELETES_PER_CREATE = 2;

/** The state before some transactions, and the state before the last of them. */
export type Period = { readonly at: ApiPoint; readonly until: Hex };

/**
 * Finds the transactions in which a subtree has shrunk most, from its size alone. They come newest
 * first. The result only divides a report: the deletes outside of it are reported, too.
 */
export class Shrinkage {
  largest: Period | null = null;
  readonly #except: readonly string[];
  #highest = 0;
  #sum = 0;
  /** The newest transaction of the sum. */
  #last: Hex | null = null;

  constructor(except: readonly string[]) {
    this.#except = except;
  }

  add({ zxid, op, path, session, cause, before, after }: ApiChange): void {
    this.#last ??= zxid;
    if (ownerOf(before ?? after) !== null) return;
    if (op === 'create') this.#sum -= DELETES_PER_CREATE;
    if (op !== 'delete' || cause !== 'client') return;
    if (!this.#except.some((it) => excepts(it, path, { deleter: session }))) this.#sum += 1;
  }

  /** Call it after all changes of a transaction with which the period may begin. */
  beginAt({ zxid, wallMs }: ApiChange): void {
    if (this.#sum <= this.#highest) return;
    this.#highest = this.#sum;
    this.largest = { at: { zxid: addToHex(zxid, -1), wallMs }, until: addToHex(this.#last!, -1) };
  }

  /** Lets the period end before the transactions so far, unless the subtree has shrunk in them. */
  mayEnd(): void {
    if (this.#sum <= 0) [this.#sum, this.#last] = [0, null];
  }
}
