/** Compares a subtree or an export with the place to which it is copied. */

import type { ACL } from '../../protocol/generated/data.ts';
import { isSystemPath, parentPath } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import { isMaskedAcl, looksEqual, permitsAll } from '../tree/acls.ts';
import type { PresentNode } from '../tree/present-nodes.ts';
import { equalData, hasOwner, missingParents, PresentNodes } from '../tree/present-nodes.ts';
import type { TreePort, Unread } from '../tree/tree-port.ts';
import type { TreeRequest } from '../tree/tree-walk.ts';
import { isPlainInterim } from '../write/interim-acl.ts';
import { IN_FLIGHT, opBytes } from '../write/multis.ts';
import type { NodeChange } from '../write/node-change.ts';
import { opsOf } from '../write/node-change.ts';
import type { SourceNode } from './export-reader.ts';
import { movedPath } from './export-reader.ts';

export type CopyJob = {
  /** Yields the subtree `from`, each znode followed by its descendants. Is called for each pass. */
  readonly read: () => AsyncIterable<SourceNode> | Iterable<SourceNode>;
  readonly from: string;
  readonly to: string;
  /** The chroot of the destination; empty if it has none. */
  readonly chroot: string;
  /** Whether the source is deleted afterwards, so that no znode may be left out. */
  readonly isMove: boolean;
  /** What happens to a znode that exists and differs. */
  readonly existing: 'refuse' | 'overwrite' | 'skip';
  /** Whether only the data of an existing znode counts, and its ACL and its owner stay. */
  readonly isDataOnly: boolean;
  /** Replaces the ACLs of the source; null keeps them. */
  readonly acl: readonly ACL[] | null;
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
  | 'kept';

export type CopyStep = {
  readonly outcome: 'created' | 'overwritten' | 'unchanged' | 'skipped' | 'refused';
  /** At the destination, unless the obstacle lies in the source. */
  readonly path: string;
  readonly change?: NodeChange;
  /** Present if it is skipped or refused. */
  readonly why?: CopyObstacle;
};

/** A znode with its path and its ACL at the destination. */
type Wanted = {
  readonly node: SourceNode;
  readonly path: string;
  readonly acl: readonly ACL[];
  hasChildren: boolean;
};

/** Data that is held while the destination is read. */
const CHUNK_BYTES = 4 << 20;
/** Bytes by which a create request alone is shorter than `opBytes`. */
const MULTI_OP_BYTES = 24;

/**
 * Yields what a copy does, in bounded memory, beginning with the missing parents. Znodes that are
 * equal stay untouched, so a copy can be repeated.
 */
export async function* copySteps(
  request: TreeRequest,
  job: CopyJob,
): AsyncGenerator<readonly CopyStep[]> {
  const { tree } = request;
  const acl = job.acl ?? OPEN_ACL_UNSAFE;
  yield (await missingParents(tree, job.to)).map((path) => ({
    outcome: 'created',
    path,
    change: { kind: 'create', path, data: null, acl },
  }));
  const present = new PresentNodes(request);
  for await (const chunk of chunksOf(job)) {
    for await (const pairs of present.beside(chunk)) {
      yield pairs.map(([wanted, node]) => stepFor(wanted, node, job, tree));
    }
  }
}

async function* chunksOf(job: CopyJob): AsyncGenerator<readonly Wanted[]> {
  const chunk: Wanted[] = [];
  let bytes = 0;
  for await (const node of job.read()) {
    const previous = chunk.at(-1);
    if (previous?.node.path === parentPath(node.path)) previous.hasChildren = true;
    if (chunk.length >= IN_FLIGHT || bytes >= CHUNK_BYTES) {
      yield chunk.splice(0);
      bytes = 0;
    }
    chunk.push({
      node,
      path: movedPath(node.path, job),
      acl: job.acl ?? node.acl,
      hasChildren: false,
    });
    bytes += node.data?.length ?? 0;
  }
  yield chunk;
}

function stepFor(
  wanted: Wanted,
  present: PresentNode | Unread,
  job: CopyJob,
  { maxRequestBytes }: TreePort,
): CopyStep {
  const { node, path, acl } = wanted;
  const omitted = job.isMove ? 'refused' : 'skipped';
  if (isSystemPath(job.chroot + path)) return { outcome: omitted, why: 'reserved', path };
  if (node.isEphemeral) return { outcome: omitted, why: 'ephemeral', path: node.path };
  if (isMaskedAcl(acl) && (present === 'missing' || !job.isDataOnly)) {
    return { outcome: 'refused', why: 'masked', path: node.path };
  }
  const change = { kind: 'create', path, data: node.data, acl } as const;
  const step =
    present === 'missing'
      ? ({ outcome: 'created', path, change } as const)
      : stepForExisting(wanted, present, job);
  const isTooLong =
    step.change !== undefined && opBytes(opsOf(change)[0]!) - MULTI_OP_BYTES > maxRequestBytes;
  return isTooLong ? { outcome: 'refused', why: 'tooLong', path: node.path } : step;
}

function stepForExisting(
  { node: { data }, path, acl, hasChildren }: Wanted,
  present: PresentNode | 'denied',
  { existing, isMove, isDataOnly }: CopyJob,
): CopyStep {
  const unreadable = {
    outcome: existing === 'overwrite' || isMove ? 'refused' : 'skipped',
    why: 'unreadable',
    path,
  } as const;
  if (present === 'denied' || (isDataOnly && present.data === 'unknown')) return unreadable;
  const { stat } = present;
  if (hasOwner(stat) && existing !== 'skip' && !isDataOnly)
    return { outcome: 'refused', why: 'occupied', path };
  const hasData = present.data !== 'unknown' && equalData(present.data, data);
  const hasAcl = isDataOnly || looksEqual(present.acl, acl);
  if (hasData && hasAcl) return { outcome: 'unchanged', path };
  const update = { kind: 'change', path, present } as const;
  if (existing === 'overwrite') {
    const change = { ...update, ...(hasData ? {} : { data }), ...(hasAcl ? {} : { acl }) };
    return { outcome: 'overwritten', path, change };
  }
  const isAsCreated =
    stat.version === 0 && stat.aversion === 0 && (hasData || present.data === 'unknown');
  const canBeInterim = isAsCreated && hasChildren && !permitsAll(acl, Permission.CREATE);
  if (canBeInterim && isPlainInterim(present.acl, acl)) {
    return { outcome: 'overwritten', path, change: { ...update, acl } };
  }
  if (present.data === 'unknown') return unreadable;
  return existing === 'skip'
    ? { outcome: 'skipped', why: 'kept', path }
    : { outcome: 'refused', why: 'differs', path };
}
