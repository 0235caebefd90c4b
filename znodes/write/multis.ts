/** Sizes of multis. */
import type { WriteOp } from '../tree/tree-port.ts';

/** Limit of a multi where several are needed anyway: other clients' writes wait for each. */
export const SHORT_MULTI_BYTES = 100_000;
/** Bytes of an operation besides path, data and ACL, in the request or in the transaction. */
const OP_BYTES = 48;

/** Returns an upper limit of the bytes that an operation adds to a multi. */
export function opBytes(op: WriteOp): number {
  let bytes = OP_BYTES + Buffer.byteLength(op.path);
  if ('data' in op) bytes += op.data?.length ?? 0;
  if (op.kind !== 'create') return bytes;
  for (const { id } of op.acl) bytes += 12 + Buffer.byteLength(`${id.scheme}${id.id}`);
  return bytes;
}

/** Divides operations into multis of at most `maxBytes`. A larger operation is alone. */
export function toMultis<Op extends WriteOp>(ops: readonly Op[], maxBytes: number): Op[][] {
  const multis: Op[][] = [];
  let bytes = Infinity;
  for (const op of ops) {
    const own = opBytes(op);
    if (bytes + own > maxBytes) {
      multis.push([]);
      bytes = 0;
    }
    bytes += own;
    multis.at(-1)!.push(op);
  }
  return multis;
}
