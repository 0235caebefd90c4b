import type { Log } from '../../../../lib/log.ts';
import { type PathBytes, pathText } from '../../../../protocol/path-bytes.ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';

/** Largest number of creates that a parent can count (`cversion` is an int). */
export const MAX_CVERSION = 0x7fff_ffff;
/** Number of creates at which a warning is logged. At 100 creates a second, two weeks remain. */
export const NEAR_MAX_CVERSION = 2_000_000_000;
/** Creates after which the warning is repeated, because a jump can skip the first one. */
const WARNING_CREATES = 1_000_000;

const REMEDY = 'create further nodes below another parent, and delete this one when it is empty';

/**
 * Assigns the numbers of sequential nodes: the number of nodes that were ever created below the
 * parent.
 *
 * deviates: when that counter is at its maximum, Apache's server rejects every further sequential
 * node with NODEEXISTS, because the counter no longer changes. Okapi continues after the highest
 * child, in ten digits, so that names sort as before. Apache's servers can apply these
 * transactions.
 */
export class SequenceNumbers {
  readonly #tree: DataTree;
  readonly #log: Log;
  /** Last number assigned below each parent whose counter is at its maximum. */
  readonly #last: Map<string, number> = new Map();

  constructor(tree: DataTree, log: Log) {
    this.#tree = tree;
    this.#log = log;
  }

  /** Returns the number of the next sequential node below a parent with this `cversion`. */
  next(parent: PathBytes, cversion: number): number {
    if (cversion < MAX_CVERSION) {
      if (cversion >= NEAR_MAX_CVERSION && cversion % WARNING_CREATES === 0) {
        this.#log.warn(
          { path: pathText(parent), created: cversion, remedy: REMEDY },
          'the numbers of sequential nodes approach 2147483647, beyond which some clients cannot read them',
        );
      }
      return cversion;
    }
    const parentPath = pathText(parent);
    const next = (this.#last.get(parentPath) ?? this.#highestBelow(parentPath)) + 1;
    this.#last.set(parentPath, next);
    return next;
  }

  #highestBelow(parentPath: string): number {
    this.#log.error(
      { path: parentPath, remedy: REMEDY },
      'the numbers of sequential nodes have reached 2147483647; clients that expect a 32-bit integer fail, and Apache ZooKeeper as the leader cannot create more',
    );
    let highest = MAX_CVERSION - 1;
    for (const name of this.#tree.children(this.#tree.find(parentPath))) {
      // A number with more digits is something else, such as a time in milliseconds.
      const digits = /(?:^|\D)(\d{10})$/.exec(name)?.[1];
      if (digits !== undefined) highest = Math.max(highest, Number(digits));
    }
    return highest;
  }
}
