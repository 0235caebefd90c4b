import { equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import type { Change, ChangeCause, NodeValue } from '../../storage/history-types.ts';
import type { LoggedOp } from './block-reader.ts';
import { lifetimeOf } from './replay.ts';

/** What is known about a znode before an operation. */
export type OldNode = {
  readonly value: NodeValue;
  readonly aversion: number | 'unknown';
  sequence: number | 'unknown';
};

const UNKNOWN_VALUE: NodeValue = {
  data: 'unknown',
  version: 'unknown',
  acl: 'unknown',
  lifetime: 'unknown',
};

/** Returns the change that an operation makes to a znode. */
export function changeOf(
  logged: LoggedOp,
  old: OldNode | undefined,
  parentAcl: Change['parentAcl'],
): Change {
  const { txn, op, path } = logged;
  const before = valueBefore(logged, old);
  const after = valueAfter(logged, before ?? UNKNOWN_VALUE);
  const { zxid, wallMs, session } = txn;
  const cause = causeOf(logged, before);
  return { kind: 'change', zxid, wallMs, session, op, cause, path, before, after, parentAcl };
}

/** A version that is skipped, and not raised, reveals a gap that nothing else shows. */
function valueBefore(
  { txn, op, version: next }: LoggedOp,
  old: OldNode | undefined,
): NodeValue | null {
  if (op === 'create') return null;
  const found = old?.value ?? UNKNOWN_VALUE;
  const { data, version, acl, lifetime } = found;
  if (op === 'delete') {
    const { sequence = 'unknown', aversion = 'unknown' } = old ?? {};
    return { data, version, acl, lifetime, sequence, aversion };
  }
  if (op !== 'set' || txn.type === OpCode.reconfig || version === 'unknown') return found;
  // Apache's server skips −1, which means «any version».
  const isNext = next === ((version + 1) | 0) || (version === -2 && next === 0);
  return isNext ? found : UNKNOWN_VALUE;
}

function valueAfter(
  { op, data, acl, owner, value, version }: LoggedOp,
  old: NodeValue,
): NodeValue | null {
  switch (op) {
    case 'create':
      return { data, version, acl, lifetime: lifetimeOf(owner) };
    case 'set':
      return { data, version: value, acl: old.acl, lifetime: old.lifetime };
    case 'acl':
      return { data: old.data, version: old.version, acl, lifetime: old.lifetime };
    case 'delete':
      return null;
  }
}

function causeOf({ txn, op }: LoggedOp, before: NodeValue | null): ChangeCause {
  if (txn.type === OpCode.closeSession) return 'session end';
  const lifetime = before?.lifetime ?? 'unknown';
  const kind = lifetime === 'unknown' ? lifetime : lifetime.kind;
  if (txn.type === OpCode.deleteContainer) return kind === 'ttl' ? 'ttl' : 'container';
  // Okapi 0.1.0 deleted the ephemerals of a large session in multis without a session.
  const isByServer = op === 'delete' && equalInt64(txn.session, INT64_ZERO);
  return isByServer && kind === 'ephemeral' ? 'session end' : 'client';
}
