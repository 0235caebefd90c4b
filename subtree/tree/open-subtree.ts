import type { SubtreeState, Walked } from './tree-port.ts';
import { type TreeRequest, unreadError, walkIfPresent } from './tree-walk.ts';

/** What an export or a copy reads. */
export type Subtree = SubtreeState & {
  /** Why each pass walks the present tree from `zxid` on; null if it reads one state. */
  readonly whyWalked: string | null;
};

/** Opens one state of a subtree, which has all completed writes; or else a walk. */
export async function openSubtree(request: TreeRequest, path: string): Promise<Subtree> {
  const state = await request.tree.openState(path, request.signal);
  if (typeof state !== 'string') return { ...state, whyWalked: null };
  await request.tree.sync();
  return {
    zxid: request.tree.lastZxid(),
    batches: () => walkIfPresent(request, { path, parts: 'all' }),
    close: async () => {},
    whyWalked: state,
  };
}

/** Passes the batches of a subtree on. @throws ApiError NO_NODE or NO_AUTH for its top */
export async function* withTop(
  batches: AsyncIterable<readonly Walked[]>,
  path: string,
): AsyncGenerator<readonly Walked[]> {
  let hasTop = false;
  for await (const batch of batches) {
    if (!hasTop && batch[0]!.entry === 'denied') throw unreadError(path, 'denied');
    hasTop = true;
    yield batch;
  }
  if (!hasTop) throw unreadError(path, 'missing');
}

/** Returns the note about a subtree that was walked. */
export function walkedNote(why: string): string {
  return `the znodes were read one by one, so they can mix several states if clients wrote meanwhile: ${why}`;
}
