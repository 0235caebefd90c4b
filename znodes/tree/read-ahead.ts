import type { SliceClock } from './pace.ts';

/** Enough for the next multi. */
const AHEAD_BATCHES = 4;

/**
 * Yields the batches of `source`, and produces the next ones while the consumer waits for the reply
 * to a write. An error keeps its place in the order, and `source` is idle when this ends.
 */
export async function* readAhead<Batch>(
  source: AsyncGenerator<Batch, void>,
  clock: Pick<SliceClock, 'afterTurn'>,
): AsyncGenerator<Batch, void> {
  const ahead: Promise<IteratorResult<Batch, void>>[] = [];
  let isScheduled = false;
  const fill = (): void => {
    isScheduled = false;
    // A generator queues these calls, and answers them with `done` after its end.
    while (ahead.length < AHEAD_BATCHES) ahead.push(source.next());
    // A rejection is thrown when its turn comes, and must not count as unhandled until then.
    void Promise.allSettled(ahead);
  };
  try {
    for (;;) {
      const step = await (ahead.shift() ?? source.next());
      if (step.done === true) return;
      // The consumer's request leaves at the end of this turn, and must not wait for the batches.
      if (!isScheduled) clock.afterTurn(() => clock.afterTurn(fill));
      isScheduled = true;
      yield step.value;
    }
  } finally {
    await source.return();
  }
}
