import { childPath } from '../../lib/text/znode-path.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { parentPath } from '../../protocol/path.ts';
import { encodePath, isSameBytes } from '../../protocol/path-bytes.ts';
import type { AclPart, AclStep, NodesQuery } from '../../storage/history-types.ts';
import { changeOpOf, type LoggedOp } from './block-reader.ts';
import type { LogBlock } from './log-index.ts';
import { type OldValueSource, OldValues } from './old-values.ts';
import { type PathFilter, subtreeFilter } from './path-filter.ts';

const SLASH = 0x2f;
const SEQUENCE_DIGITS = 10;

/** Yields the parts of one piece for `StoredHistory.aclLog`. */
export function* aclParts(
  { path: top, depth = Number.POSITIVE_INFINITY }: Pick<NodesQuery, 'path' | 'depth'>,
  source: OldValueSource,
): Generator<AclPart> {
  const { piece, reader } = source;
  const [isWithin, isAbove] = [subtreeFilter(top, depth), ancestorFilter(top)];
  const filter: PathFilter = (type, view, at, length) => {
    const op = changeOpOf(type);
    if (op === 'set') return false;
    return isAbove(type, view, at, length) || (op !== 'delete' && isWithin(type, view, at, length));
  };
  const oldValues = new OldValues(source);

  const oldAclOf = async (
    ops: readonly LoggedOp[],
    index: number,
  ): Promise<readonly ACL[] | 'unknown'> => {
    const op = ops[index]!;
    const path = op.op === 'create' ? parentPath(op.path) : op.path;
    const inSameTxn = ops.findLast((it, at) => at < index && it.path === path);
    if (inSameTxn !== undefined) return inSameTxn.acl;
    // For the create of a child, only the ACL is searched for, and is remembered.
    const child = { ...op, op: 'create', path: childPath(path, 'x') } as const;
    return (await oldValues.before([child], []))?.get(path)?.value.acl ?? 'unknown';
  };

  const read = async (block: LogBlock): Promise<AclStep[]> => {
    const steps: AclStep[] = [];
    for (const at of await reader.load(block, { after: INT64_MINUS_ONE, upTo: block.last })) {
      const ops = reader.opsAt(at, filter);
      for (let index = 0; index < ops.length; index++) {
        const { op, path, acl, txn, value, isHelper } = ops[index]!;
        if (isHelper || op === 'set') continue;
        const { zxid } = txn;
        if (path.length < top.length || (path === top && op === 'create')) {
          steps.push({ kind: 'above', zxid, op, oldAcl: () => oldAclOf(ops, index) });
        }
        if (path.length < top.length || op === 'delete') continue;
        const isSequential =
          op === 'create' &&
          path !== top &&
          path.endsWith(`${value - 1}`.padStart(SEQUENCE_DIGITS, '0'));
        steps.push({ kind: 'within', zxid, op, path, acl, isSequential });
      }
    }
    return steps;
  };

  for (const block of piece.blocks.toReversed()) {
    yield { key: block, last: block.last, read: () => read(block) };
  }
}

function ancestorFilter(path: string): PathFilter {
  const { view: own, pathBytes } = encodePath(path);
  return (_type, view, at, length) =>
    length < pathBytes &&
    (length <= 1 || (own.getUint8(length) === SLASH && isSameBytes(view, at, own, 0, length)));
}
