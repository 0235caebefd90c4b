/** Sizes of multis. */

import { ErrorCode } from '../../protocol/error-code.ts';
import { sizeACL } from '../../protocol/generated/data.ts';
import { ROOT_PATH } from '../../protocol/path.ts';
import type { TreePort, WriteOp } from '../tree/tree-port.ts';

/** A little less than the default of `jute.maxbuffer`, which a client cannot ask for. */
export const MAX_MULTI_BYTES = 1_000_000;
/** Number of single requests that are sent before their replies are awaited. */
export const IN_FLIGHT = 256;
/** Limit of a multi where several are needed anyway: other clients' writes wait for each. */
export const SHORT_MULTI_BYTES = 100_000;
/** Bytes of an operation besides path, data and ACL, in the request or in the transaction. */
const OP_BYTES = 48;
/** Covers the Stat in the reply, which is longer than the headers in the request. */
export const REPLY_BYTES = 32;
/** Covers the longest name of the child with which a counter is raised. */
const COUNTER_CHILD_BYTES = 40;

/** No znode has two versions, so a multi that ends with these only tries its other operations. */
export const FAILING_CHECKS: readonly WriteOp[] = [0, 1].map((version) => ({
  kind: 'check',
  path: ROOT_PATH,
  version,
}));

/** Resolves with the ErrorCode of a multi that tries these operations, and cannot succeed. */
export async function refusalOf(tree: TreePort, ops: readonly WriteOp[]): Promise<number> {
  const outcome = await tree.write((session) => session.multi([...ops, ...FAILING_CHECKS]));
  return outcome.kind === 'done' ? ErrorCode.OK : outcome.code;
}

/** Returns an upper limit of the bytes that an operation adds to a multi. */
export function opBytes(op: WriteOp): number {
  let bytes = OP_BYTES + Buffer.byteLength(op.path);
  // The transaction has two operations for each of these.
  if (op.kind === 'raise') return 2 * (bytes + COUNTER_CHILD_BYTES);
  if (op.kind === 'create' && op.minVersion !== undefined) bytes *= 2;
  if ('data' in op) bytes += op.data?.length ?? 0;
  if (op.kind !== 'create') return bytes;
  for (const entry of op.acl) bytes += sizeACL(entry);
  return bytes;
}

/** Divides items into multis of at most `maxBytes`. A larger item is alone. */
export function divided<Item>(
  items: readonly Item[],
  bytesOf: (item: Item) => number,
  maxBytes: number,
): Item[][] {
  const multis: Item[][] = [];
  let bytes = Infinity;
  for (const item of items) {
    const own = bytesOf(item);
    if (bytes + own > maxBytes) {
      multis.push([]);
      bytes = 0;
    }
    bytes += own;
    multis.at(-1)!.push(item);
  }
  return multis;
}

/** Returns whether the error of a whole multi means that it is too long. */
export function isOfLength(code: number): boolean {
  return code === ErrorCode.MARSHALLINGERROR || code === ErrorCode.BADARGUMENTS;
}
