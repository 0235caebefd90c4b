/** Which deleted znodes `--missing-since` restores. The comparison uses the same rule. */

import { isBelow } from '../../lib/text/znode-path.ts';
import type { Hex } from '../api/api-types.ts';
import type { DeletedPath, Incarnation } from './deletions.ts';

export class Selection {
  readonly #at: bigint;
  readonly #until: bigint;
  readonly #except: readonly string[];

  /** Selects what existed at some time from `at` to `until`. `except` has sessions and subtrees. */
  constructor(of: { readonly at: Hex; readonly until: Hex; readonly except: readonly string[] }) {
    this.#at = BigInt(of.at);
    this.#until = BigInt(of.until);
    this.#except = of.except;
  }

  existed({ created, deleted }: Incarnation): boolean {
    return created <= this.#until && deleted > this.#at;
  }

  isExcepted(path: string, incarnation: Incarnation): boolean {
    return this.#except.some((it) => excepts(it, path, incarnation));
  }

  /**
   * Returns the incarnation that is to return: the last selected one that has data. An empty one is
   * mostly a parent that a client has created between two attempts at a recursive delete.
   */
  pick({ path, incarnations }: DeletedPath): Incarnation | undefined {
    const lasting = incarnations.filter((it) => it.owner === null && it.deleted > this.#at);
    if (!lasting.some((it) => this.existed(it)) || this.isExcepted(path, lasting.at(-1)!))
      return undefined;
    const counted = lasting.filter((it) => !this.isExcepted(path, it));
    return counted.findLast((it) => it.hasData && this.existed(it)) ?? counted[0];
  }
}

/** Returns whether a value of `--except` concerns a delete. */
export function excepts(exception: string, path: string, { deleter }: Incarnation): boolean {
  return exception.startsWith('/') ? isBelow(path, exception) : exception === deleter;
}
