import type { Hex } from '../../subtree/api/api-types.ts';
import type { ApiBySession, ApiSessionShare } from '../../subtree/api/undo-types.ts';
import { commonAncestor } from '../files/rows.ts';
import type { Incarnation } from './deletions.ts';

/** Znodes, and sessions, that a tally names. */
const NAMED = 100;

type Share = { count: number; path: string; first: Deleted; last: Deleted; example: string };
type Deleted = Pick<Incarnation, 'deleted' | 'wallMs'>;

/** Counts deleted znodes by a session: the one that has deleted them, or their owner. */
export class SessionTally {
  readonly #shares = new Map<Hex | null, Share>();
  readonly #paths: string[] = [];
  #count = 0;

  add(session: Hex | null, path: string, { deleted, wallMs }: Incarnation): void {
    if (this.#count++ < NAMED) this.#paths.push(path);
    const when = { deleted, wallMs };
    const share = this.#shares.get(session);
    if (share === undefined) {
      this.#shares.set(session, { count: 1, path, first: when, last: when, example: path });
      return;
    }
    share.count += 1;
    share.path = commonAncestor(share.path, path);
    if (deleted < share.first.deleted) share.first = when;
    if (deleted > share.last.deleted) share.last = when;
  }

  /** The authors are null. */
  toJson(): ApiBySession {
    const pointOf = ({ deleted, wallMs }: Deleted) => ({
      zxid: `0x${deleted.toString(16)}`,
      wallMs,
    });
    const sessions = [...this.#shares]
      .sort(([, a], [, b]) => b.count - a.count)
      .slice(0, NAMED)
      .map(
        ([session, { first, last, ...rest }]): ApiSessionShare => ({
          ...{ session, author: null, ...rest },
          ...{ first: pointOf(first), last: pointOf(last) },
        }),
      );
    return { count: this.#count, paths: this.#paths, sessions, sessionCount: this.#shares.size };
  }
}
