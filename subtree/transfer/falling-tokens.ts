/** A fencing token is a zxid, and no copy keeps zxids. */
import { compareInt64 } from '../../protocol/int64.ts';
import { ROOT_PATH } from '../../protocol/path.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import type { TreePort } from '../tree/tree-port.ts';

const DANGER =
  'A resource that checks tokens then rejects every new lock holder. If the application uses them, see "Fencing tokens" in docs/znodes.md before you start it.';

/** The warning for an import. An export has no zxids, so that equal subtrees give equal files. */
export const UNKNOWN_TOKENS: string = `The file does not record the zxids of its source. If it comes from another ensemble, fencing tokens can fall. ${DANGER}`;

/**
 * Resolves with a warning if the destination can give a token that the source has passed. Locks are
 * not looked for: one that nobody holds leaves no znode.
 */
export async function fallingTokens(destination: TreePort, source: Zxid): Promise<string | null> {
  const isLower = (): boolean => compareInt64(destination.lastZxid(), source) < 0;
  if (!isLower()) return null;
  // Both can be one ensemble, of which this session has seen less.
  await destination.sync();
  await destination.read([ROOT_PATH], 'stat');
  if (!isLower()) return null;
  const zxids = `${zxidToString(destination.lastZxid())} < ${zxidToString(source)} of epoch ${source.hi}`;
  return `The zxids of the destination are lower than those of the source (${zxids}), so fencing tokens fall. ${DANGER}`;
}
