import { opCodeOf } from './retry-policy.ts';
import type { SessionRequest } from './session-events.ts';

const MAX_KIND_COUNT = 1000;

/**
 * Counts the connections that servers have closed in place of a reply. That is how they refuse an
 * oversized request or the name of another ensemble, and only its repetition distinguishes it from
 * a failure. A repeated request is a new object, so requests count by operation and length.
 */
export class Refusals {
  readonly #counts = new Map<string, number>();

  /**
   * Returns the messages that have had no reply `limit` times in a row. Each counts, because the
   * replies to those before the refused one can be lost, too.
   */
  onClosed<M extends SessionRequest | 'login'>(unanswered: readonly M[], limit: number): M[] {
    const counts = this.#counts;
    if (counts.size >= MAX_KIND_COUNT) counts.clear();
    for (const kind of new Set(unanswered.map(kindOf)))
      counts.set(kind, (counts.get(kind) ?? 0) + 1);
    return unanswered.filter((it) => counts.get(kindOf(it))! >= limit);
  }

  onAnswered(message: SessionRequest | 'login'): void {
    if (this.#counts.size > 0) this.#counts.delete(kindOf(message));
  }
}

function kindOf(message: SessionRequest | 'login'): string {
  return message === 'login' ? message : `${opCodeOf(message)} ${message.frame.length}`;
}
