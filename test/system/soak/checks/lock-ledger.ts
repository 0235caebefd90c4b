import type { Held } from '../../../../client/recipes/index.ts';
import { Violation } from './violation.ts';

type Holder = Pick<Held, 'signal' | 'fencingToken' | 'sequencer'>;

/** Checks that the holders of one lock exclude each other, and that their tokens grow. */
export class LockLedger {
  #last: Holder | null = null;

  onAcquired(held: Holder): void {
    // It was lost before its owner could learn of it.
    if (held.signal.aborted) return;
    const last = this.#last;
    if (last !== null && !last.signal.aborted) {
      throw new Violation('LockExclusion', `${held.sequencer} holds beside ${last.sequencer}`);
    }
    if (last !== null && held.fencingToken <= last.fencingToken) {
      const tokens = `${held.fencingToken} follows ${last.fencingToken}`;
      throw new Violation('LockExclusion', `the token ${tokens}, for ${held.sequencer}`);
    }
    this.#last = held;
  }
}
