import { compareInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Moment, Point, StoredHistory } from '../../storage/history-types.ts';
import { HistoryError } from '../files/history-error.ts';
import { unlessRefused } from './history.ts';
import type { HistoryRights } from './history-rights.ts';

type View = { readonly storedHistory: StoredHistory; readonly rights: HistoryRights };

/**
 * Returns the point of a moment for one subtree. An ambiguous time is accepted if the choice makes
 * no difference to the subtree, nor to its ancestors, which an undo can restore with it.
 *
 * @throws as `Timeline.resolve`
 */
export async function subtreePoint(path: string, moment: Moment, view: View): Promise<Point> {
  const { storedHistory } = view;
  try {
    return await storedHistory.resolve(moment);
  } catch (error) {
    if (!(error instanceof HistoryError) || error.problem.code !== 'AMBIGUOUS_TIME') throw error;
    const zxids = await storedHistory.zxidsOf(moment);
    const range = { first: zxids[0]!, last: zxids.at(-1)! };
    if ((await unlessRefused(isUnchanged(path, range, view))) !== true) throw error;
    return storedHistory.resolve({ kind: 'zxid', zxid: range.last });
  }
}

/** Only what the caller may see counts, or the answer would reveal hidden changes. */
async function isUnchanged(
  top: string,
  { first, last }: { readonly first: Zxid; readonly last: Zxid },
  { storedHistory, rights }: View,
): Promise<boolean> {
  if (compareInt64(first, INT64_ZERO) < 0) return false;
  for (let path = top; ; path = parentPath(path)) {
    const changes = rights.changes(storedHistory, {
      path,
      isRecursive: path === top,
      since: { kind: 'zxid', zxid: first },
      until: { kind: 'zxid', zxid: last },
      needsAll: true,
    });
    for await (const _changeOrGap of changes) return false;
    if (path === ROOT_PATH) return true;
  }
}
