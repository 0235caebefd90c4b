import { createHash } from 'node:crypto';
import type { MonotonicClock } from '../../../lib/clock.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';

export type ConsoleAccessPorts = {
  readonly clock: Pick<MonotonicClock, 'monotonicMs'>;
  /** Returns an unpredictable text that a link and a header can carry. */
  newSecret(): string;
};

export const CODE_MINUTES = 5;
const NEW_LINK = 'press Enter in the terminal of okapi console, and open the new link';

/**
 * Decides who may use `okapi console`. The code of a link buys one ticket, which lasts until the
 * command ends. Only hashes are kept, so that the time of a lookup says nothing about a secret.
 */
export class ConsoleAccess {
  readonly #ports: ConsoleAccessPorts;
  /** Monotonic time in ms at which each unused code expires. */
  readonly #codes = new Map<string, number>();
  readonly #tickets = new Set<string>();

  constructor(ports: ConsoleAccessPorts) {
    this.#ports = ports;
  }

  /** Returns a code that `redeem` accepts once, within {@link CODE_MINUTES}. */
  newCode(): string {
    const nowMs = this.#ports.clock.monotonicMs();
    for (const [hash, endMs] of this.#codes) if (endMs <= nowMs) this.#codes.delete(hash);
    const code = this.#ports.newSecret();
    this.#codes.set(hashOf(code), nowMs + CODE_MINUTES * 60_000);
    return code;
  }

  /** Returns a new ticket. @throws ApiError UNAUTHENTICATED */
  redeem(code: string): string {
    const endMs = this.#codes.get(hashOf(code)) ?? Number.NEGATIVE_INFINITY;
    this.#codes.delete(hashOf(code));
    if (endMs <= this.#ports.clock.monotonicMs()) {
      throw new ApiError(
        'UNAUTHENTICATED',
        'this link has already been used or has expired',
        NEW_LINK,
      );
    }
    const ticket = this.#ports.newSecret();
    this.#tickets.add(hashOf(ticket));
    return ticket;
  }

  /** @throws ApiError UNAUTHENTICATED unless `redeem` has returned this ticket */
  check(ticket: string | undefined): void {
    if (ticket !== undefined && this.#tickets.has(hashOf(ticket))) return;
    // The details keep the page from asking for a password.
    const details = { logins: [] };
    throw new ApiError(
      'UNAUTHENTICATED',
      'this console can be opened only through its link',
      NEW_LINK,
      details,
    );
  }

  revoke(ticket: string): void {
    this.#tickets.delete(hashOf(ticket));
  }
}

function hashOf(secret: string): string {
  return createHash('sha256').update(secret).digest('base64');
}
