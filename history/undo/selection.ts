/** Which deleted znodes `--missing-since` restores. The comparison uses the same rule. */

import { isBelow } from '../../lib/text/znode-path.ts';
import type { Hex } from '../../subtree/api/api-types.ts';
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
   * Returns the incarnation that is to return: the first one. A later one is mostly an empty parent
   * that a client has created again, or a sequential znode that has got a lost number.
   */
  pick({ path, incarnations }: DeletedPath): Incarnation | undefined {
    const lasting = incarnations.filter((it) => it.owner === null && it.deleted > this.#at);
    const picked = lasting.find((it) => !this.isExcepted(path, it));
    if (picked === undefined || !this.existed(lasting[0]!)) return undefined;
    // An earlier undo has restored it, and the application has consumed it since.
    const last = lasting.at(-1)!;
    return last.dataHash === picked.dataHash && this.isExcepted(path, last) ? undefined : picked;
  }
}

/** Returns whether a value of `--except` concerns a delete. */
export function excepts(
  exception: string,
  path: string,
  { deleter }: Pick<Incarnation, 'deleter'>,
): boolean {
  return exception.startsWith('/') ? isBelow(path, exception) : exception === deleter;
}
