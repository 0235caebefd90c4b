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

  /** Returns how often in a row this has been the first message without a reply. */
  onClosed(message: SessionRequest | 'login'): number {
    if (this.#counts.size >= MAX_KIND_COUNT) this.#counts.clear();
    const count = (this.#counts.get(kindOf(message)) ?? 0) + 1;
    this.#counts.set(kindOf(message), count);
    return count;
  }

  onAnswered(message: SessionRequest | 'login'): void {
    if (this.#counts.size > 0) this.#counts.delete(kindOf(message));
  }
}

function kindOf(message: SessionRequest | 'login'): string {
  return message === 'login' ? message : `${opCodeOf(message)} ${message.frame.length}`;
}
