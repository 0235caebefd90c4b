/** Compares a subtree or an export with the place to which it is copied. */

import { equalData } from '../../lib/text/equal-data.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { equalInt64 } from '../../protocol/int64.ts';
import { KEEPER_PATH } from '../../protocol/keeper.ts';
import { isSystemPath, ROOT_PATH } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { isMaskedAcl, looksEqual, permitsAll } from '../tree/acls.ts';
import { countersOf, lowerCounters, NO_COUNTERS, shortfall } from '../tree/counters.ts';
import type { PresentNode } from '../tree/present-nodes.ts';
import { hasOwner, isOtherKind, missingParents, PresentNodes } from '../tree/present-nodes.ts';
import type { TreePort, Unread } from '../tree/tree-port.ts';
import type { TreeRequest } from '../tree/tree-walk.ts';
import { isPlainInterim } from '../write/interim-acl.ts';
import { IN_FLIGHT, opBytes, refusalOf } from '../write/multis.ts';
import type { NodeCreation, NodeUpdate } from '../write/node-change.ts';
import { opsOf, replacing } from '../write/node-change.ts';
import { type AclRemark, type AclRule, CopyAcls } from './copy-acls.ts';
import { withoutKeeper } from './copy-source.ts';
import type { SourceNode } from './export-reader.ts';
import { movedPath } from './export-reader.ts';

export type CopyJob = {
  /** Yields the subtree `from`, each znode followed by its descendants. Is called for each pass. */
  readonly read: () => AsyncIterable<SourceNode> | Iterable<SourceNode>;
  /** Returns the last zxid of the source, after a pass. Absent for an export. */
  readonly lastZxid?: () => Zxid;
  readonly from: string;
  readonly to: string;
  /** The chroot of the destination; empty if it has none. */
  readonly chroot: string;
  /** Whether the source is deleted afterwards, so that no znode may be left out. */
  readonly isMove: boolean;
  /** What happens to a znode that exists and differs. */
  readonly existing: 'refuse' | 'overwrite' | 'skip';
  readonly acl: AclRule;
  /** Whether containers and znodes with a TTL stay such. */
  readonly keepsKinds: boolean;
};

/** Why a znode is not written. */
export type CopyObstacle =
  | 'differs'
  | 'unreadable'
  | 'masked'
  | 'ephemeral'
  | 'occupied'
  | 'reserved'
  | 'tooLong'
  | 'kept'
  | 'keeper'
  | 'ownKeeper'
  | 'noTtl';

export type CopyStep = {
  readonly outcome: 'created' | 'overwritten' | 'raised' | 'unchanged' | 'skipped' | 'refused';
  /** At the destination, unless the obstacle lies in the source. */
  readonly path: string;
  readonly change?: NodeCreation | NodeUpdate;
  /** Present if it is skipped or refused. */
  readonly why?: CopyObstacle;
  /** Whether it exists, and stays of another kind than its original. */
  readonly hasOtherKind?: boolean;
  /** Whether it exists, and an ACL hides its counters. */
  readonly hidesCounters?: boolean;
  readonly aclRemark?: AclRemark | undefined;
};

/** A znode with its path at the destination. */
type Wanted = { readonly node: SourceNode; readonly path: string; hasChildren: boolean };

/** Data that is held while the destination is read. */
const CHUNK_BYTES = 4 << 20;
/** Bytes by which a create request alone is shorter than `opBytes`. */
const MULTI_OP_BYTES = 24;

/**
 * Yields what a copy does, in bounded memory, beginning with the missing parents. Znodes that are
 * equal stay untouched, so a copy can be repeated.
 *
 * @throws ApiError as `inheritedAcl` does
 */
export async function* copySteps(
  request: TreeRequest,
  job: CopyJob,
): AsyncGenerator<readonly CopyStep[]> {
  const { tree } = request;
  const acls = new CopyAcls(tree, job);
  const parents: CopyStep[] = [];
  for (const path of await missingParents(tree, job.to)) {
    const acl = await acls.ofMissingParent(path);
    parents.push({ outcome: 'created', path, change: { kind: 'create', path, data: null, acl } });
  }
  yield parents;
  const present = new PresentNodes(request);
  const ofKeeper: CopyStep[] = [];
  const nodes =
    job.from === ROOT_PATH
      ? withoutKeeper(job.read(), (path) =>
          ofKeeper.push({ outcome: 'skipped', why: 'keeper', path }),
        )
      : job.read();
  let ownsKeeper: boolean | undefined;
  const isInKeeper = ({ path }: Wanted): boolean => job.chroot === '' && isBelow(path, KEEPER_PATH);
  // The rest of a whole tree is still of use.
  const outcome = job.to === ROOT_PATH && !job.isMove ? 'skipped' : 'refused';
  for await (const chunk of chunksOf(nodes, job)) {
    if (chunk.some(isInKeeper)) ownsKeeper ??= await refusesKeeper(tree);
    for await (const pairs of present.beside(chunk)) {
      const steps: CopyStep[] = [];
      for (const [wanted, node] of pairs) {
        steps.push(
          ownsKeeper === true && isInKeeper(wanted)
            ? { outcome, why: 'ownKeeper', path: wanted.path }
            : await stepFor(wanted, node, job, { tree, acls }),
        );
      }
      yield steps;
    }
  }
  yield ofKeeper;
}

/** Asks whether `/keeper` is the server's, as on Keeper and with `clickhouse.enabled`. */
async function refusesKeeper(tree: TreePort): Promise<boolean> {
  const ops = opsOf({ kind: 'create', path: KEEPER_PATH, data: null, acl: OPEN_ACL_UNSAFE });
  return (await refusalOf(tree, ops)) === ErrorCode.BADARGUMENTS;
}

async function* chunksOf(
  nodes: ReturnType<CopyJob['read']>,
  job: CopyJob,
): AsyncGenerator<readonly Wanted[]> {
  const chunk: Wanted[] = [];
  let bytes = 0;
  for await (const node of nodes) {
    const previous = chunk.at(-1);
    if (previous !== undefined && isBelow(node.path, previous.node.path))
      previous.hasChildren = true;
    if (chunk.length >= IN_FLIGHT || bytes >= CHUNK_BYTES) {
      yield chunk.splice(0);
      bytes = 0;
    }
    chunk.push({
      node,
      path: movedPath(node.path, job),
      hasChildren: false,
    });
    bytes += node.data?.length ?? 0;
  }
  yield chunk;
}

async function stepFor(
  wanted: Wanted,
  present: PresentNode | Unread,
  job: CopyJob,
  { tree, acls }: { readonly tree: TreePort; readonly acls: CopyAcls },
): Promise<CopyStep> {
  const { node, path } = wanted;
  const { data, counters } = node;
  const omitted = job.isMove ? 'refused' : 'skipped';
  if (isSystemPath(job.chroot + path)) return { outcome: omitted, why: 'reserved', path };
  if (node.isEphemeral) return { outcome: omitted, why: 'ephemeral', path: node.path };
  const { acl, isStated, remark } = await acls.choose(node, path, present);
  if (isStated && isMaskedAcl(acl)) return { outcome: 'refused', why: 'masked', path: node.path };
  const lifetime = job.keepsKinds ? node.lifetime : undefined;
  const change = { kind: 'create', path, data, acl, lifetime, counters } as const;
  const step =
    present === 'missing'
      ? ({ outcome: 'created', path, change } as const)
      : stepForExisting({ creation: change, hasChildren: wanted.hasChildren }, present, job);
  const presentAcl = typeof present === 'string' ? 'denied' : present.acl;
  await acls.note(node, { path, acl: step.change?.acl ?? presentAcl }, present);
  const isTooLong =
    step.change !== undefined && opBytes(opsOf(change)[0]!) - MULTI_OP_BYTES > tree.maxRequestBytes;
  if (isTooLong) return { outcome: 'refused', why: 'tooLong', path: node.path };
  return remark === undefined || step.outcome === 'skipped' ? step : { ...step, aclRemark: remark };
}

function stepForExisting(
  { creation, hasChildren }: { readonly creation: NodeCreation; readonly hasChildren: boolean },
  present: PresentNode | 'denied',
  { existing, isMove }: CopyJob,
): CopyStep {
  const { path, data, acl, lifetime, counters = NO_COUNTERS } = creation;
  const unreadable = {
    outcome: existing === 'overwrite' || isMove ? 'refused' : 'skipped',
    why: 'unreadable',
    path,
  } as const;
  if (present === 'denied') return { ...unreadable, hidesCounters: counters.sequence !== 0 };
  const { stat } = present;
  if (hasOwner(stat) && existing !== 'skip') return { outcome: 'refused', why: 'occupied', path };
  const hasData = present.data !== 'unknown' && equalData(present.data, data);
  const hasAcl = looksEqual(present.acl, acl);
  const hasOtherKind = isOtherKind(present.lifetime, lifetime);
  if (
    hasOtherKind &&
    existing === 'overwrite' &&
    !isMaskedAcl(acl) &&
    stat.numChildren === 0 &&
    path !== ROOT_PATH
  ) {
    return { outcome: 'overwritten', path, change: replacing(present, creation) };
  }
  const lower = hasOwner(stat) ? [] : lowerCounters(countersOf(stat), counters);
  const update = {
    kind: 'change',
    path,
    present,
    counters: hasOwner(stat) ? undefined : counters,
  } as const;
  if (hasData && hasAcl) {
    return lower.length === 0
      ? { outcome: 'unchanged', path, hasOtherKind }
      : { outcome: 'raised', path, change: update, hasOtherKind };
  }
  if (existing === 'overwrite') {
    const change = { ...update, ...(hasData ? {} : { data }), ...(hasAcl ? {} : { acl }) };
    return { outcome: 'overwritten', path, change, hasOtherKind };
  }
  const isAsCreated =
    (hasData || present.data === 'unknown') &&
    shortfall(counters.version, stat.version) === 0 &&
    (stat.aversion === 0 || lower.includes('aversion'));
  const hadWork = hasChildren || lowerCounters(NO_COUNTERS, counters).length > 0;
  if (
    isAsCreated &&
    hadWork &&
    !permitsAll(acl, Permission.ALL) &&
    isPlainInterim(present.acl, acl)
  ) {
    // Raising a version needs the data, which the interim ACL can hide.
    const known = equalInt64(stat.czxid, stat.mzxid) ? { ...present, data } : present;
    const change = { ...update, present: known, acl };
    return { outcome: 'overwritten', path, change, hasOtherKind };
  }
  if (existing === 'refuse' && present.data !== 'unknown')
    return { outcome: 'refused', why: 'differs', path };
  const step =
    present.data === 'unknown' ? unreadable : ({ outcome: 'skipped', why: 'kept', path } as const);
  if (!lower.includes('sequence')) return step;
  // It gets the children of its original, so it must not give their numbers again.
  return {
    ...step,
    change: { ...update, counters: { ...NO_COUNTERS, sequence: counters.sequence } },
  };
}
