import type { PathBytes } from '../../../../../protocol/path-bytes.ts';
import type { EncodedOp } from '../../../../../storage/txn/encoded-txn.ts';
import type { PrepareContext } from '../../write/prepare-context.ts';

/**
 * Writes an operation of ClickHouse Keeper that succeeds without a change: a check, which no server
 * evaluates when it applies it. Like every check it has the next version of its node, because a
 * reader of the log takes that for the version of a setData that follows.
 */
export function writeNoChange({ pending, txn }: PrepareContext, path: PathBytes): EncodedOp {
  return txn.check(path, ((pending.find(path)?.version ?? -1) + 1) | 0);
}
