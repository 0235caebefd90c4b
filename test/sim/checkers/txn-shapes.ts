import { OpCode } from '../../../protocol/op-code.ts';
import type { Txn } from '../../../storage/txn/txn-codec.ts';
import { type RareShape, rareShapesOf } from '../../support/shapes.ts';

/** Returns what is rare in the znodes that a transaction creates or sets. */
export function rareShapesIn(txn: Txn): RareShape[] {
  return (txn.type === OpCode.multi ? txn.body.ops : [txn]).flatMap(({ body }) =>
    body !== null && 'data' in body && 'path' in body
      ? rareShapesOf(body.path ?? '', body.data?.length ?? 0)
      : [],
  );
}
