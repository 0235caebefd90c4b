import { Violation } from './violation.ts';

/** A request for a number. It must get one above `floor`. */
export type Ticket = { readonly floor: number };

/**
 * Checks that no sequential number is given twice. A number must exceed all that were known when
 * its request began, so only those of overlapping requests are stored.
 */
export class NumberLedger {
  #highest = -1;
  readonly #open = new Set<Ticket>();
  readonly #recent = new Set<number>();

  get storedCount(): number {
    return this.#recent.size;
  }

  begin(): Ticket {
    const ticket = { floor: this.#highest };
    this.#open.add(ticket);
    return ticket;
  }

  /** Later requests must get at least this number. */
  onRaised(sequence: number): void {
    this.#highest = Math.max(this.#highest, sequence - 1);
  }

  /** @param number null if the reply was lost */
  end(ticket: Ticket, number: number | null): void {
    this.#open.delete(ticket);
    if (number !== null) {
      if (!(number > ticket.floor)) {
        throw new Violation('UniqueNumber', `${number} was given after ${ticket.floor}`);
      }
      if (this.#recent.has(number))
        throw new Violation('UniqueNumber', `${number} was given twice`);
      this.#recent.add(number);
      this.#highest = Math.max(this.#highest, number);
    }
    // The oldest ticket has the lowest floor.
    const [oldest] = this.#open;
    const floor = oldest?.floor ?? this.#highest;
    for (const known of this.#recent) {
      if (known > floor) break;
      this.#recent.delete(known);
    }
  }
}
