import { MULTI_HEADER_BYTES } from '../../../protocol/multi-codec.ts';
import { isMulti, OpCode, opCodeName } from '../../../protocol/op-code.ts';

/** What the first bytes of a request show. It has no data, and nothing of an authentication. */
export type RequestHead = {
  readonly operation?: string;
  /** Of a multi. */
  readonly firstOperation?: string;
  /** Of a multi: that of its first operation. Ends in an ellipsis if it is not complete. */
  readonly path?: string;
};

/** Bytes of a request that are read for its head. A longer path is shortened. */
export const HEAD_BYTES = 2048;

const HEADER_BYTES = 8;

/** Operations whose record begins with a path. */
const WITH_PATH: ReadonlySet<number> = new Set([
  OpCode.create,
  OpCode.create2,
  OpCode.createContainer,
  OpCode.createTTL,
  OpCode.delete,
  OpCode.setData,
  OpCode.setACL,
  OpCode.check,
  OpCode.exists,
  OpCode.getData,
  OpCode.getACL,
  OpCode.getChildren,
  OpCode.getChildren2,
  OpCode.getAllChildrenNumber,
  OpCode.getEphemerals,
  OpCode.sync,
  OpCode.addWatch,
  OpCode.checkWatches,
  OpCode.removeWatches,
  OpCode.explainAccess,
  OpCode.raisingSetACL,
  OpCode.raise,
  OpCode.filteredList,
  OpCode.checkNotExists,
  OpCode.createIfNotExists,
  OpCode.removeRecursive,
  OpCode.checkStat,
  OpCode.tryRemove,
  OpCode.listWithStatAndData,
  OpCode.listRecursive,
]);

/**
 * Reads the first bytes of a request, which may end anywhere. `isComplete` says that further bytes
 * would add nothing.
 *
 *   head = int xid, int type, MultiHeader?, (int length, path)?
 */
export function readRequestHead(bytes: Buffer): { head: RequestHead; isComplete: boolean } {
  if (bytes.length < HEADER_BYTES) return { head: {}, isComplete: false };
  let type = bytes.readInt32BE(4);
  let head: RequestHead = { operation: opCodeName(type) };
  let at = HEADER_BYTES;
  if (isMulti(type) || type === OpCode.multiRead) {
    if (bytes.length < at + MULTI_HEADER_BYTES) return { head, isComplete: false };
    type = bytes.readInt32BE(at);
    head = { ...head, firstOperation: opCodeName(type) };
    at += MULTI_HEADER_BYTES;
  }
  if (!WITH_PATH.has(type)) return { head, isComplete: true };
  if (bytes.length <= at + 4) return { head, isComplete: false };
  const end = at + 4 + bytes.readInt32BE(at);
  const path = bytes.toString('utf8', at + 4, end);
  if (!path.startsWith('/')) return { head, isComplete: true };
  const isComplete = end <= bytes.length;
  // The last character can lack bytes.
  const shown = isComplete ? path : path.replace(/\uFFFD?$/, '…');
  return { head: { ...head, path: shown }, isComplete };
}
