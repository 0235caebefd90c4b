import { Seqlock } from '../../../storage/tree/seqlock.ts';
import { count, type History } from './history.ts';

const { isStill } = Seqlock.prototype;

/** Counts the reads of this thread during which the main thread has changed the tree. */
export function probeReads({ counts }: History): void {
  Seqlock.prototype.isStill = function (sequence) {
    const isValid = isStill.call(this, sequence);
    if (!isValid) count(counts, 'reads discarded after a change');
    return isValid;
  };
}
