/** Requests that show which watches a setWatches has left. Its reply does not tell. */
import { OpCode } from '../../../protocol/op-code.ts';
import { WatcherType } from '../../../protocol/watch-event.ts';
import { request } from './generate/requests.ts';
import type { Request, Slot, Step } from './step.ts';

/** Types of the lists of one-shot watches: data, exist, child. */
const LIST_TYPES = [WatcherType.Data, WatcherType.Data, WatcherType.Children] as const;

/**
 * Returns a step for each one-shot watch of a setWatches: whether its node is readable, and whether
 * the watch is set. Other requests have no steps.
 */
export function restoredWatchChecks({ body }: Request, slot: Slot): readonly Step[] {
  if (body.record !== 'SetWatches') return [];
  return LIST_TYPES.flatMap((type, list) =>
    (body.lists[list] ?? []).map((path): Step => {
      const requests = [
        request(OpCode.getData, { record: 'PathAndWatch', value: { path, watch: false } }),
        request(OpCode.checkWatches, { record: 'CheckWatches', value: { path, type } }),
      ];
      return { kind: 'pipeline', slot, requests, pieces: 1 };
    }),
  );
}
