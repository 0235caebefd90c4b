import { int64ToHex, int64ToNumber } from '../../../../protocol/int64.ts';
import { ZOOKEEPER_PATH } from '../../../../protocol/path.ts';
import { type PathBytes, pathText } from '../../../../protocol/path-bytes.ts';
import { type CounterName, canJumpTo } from '../../../../protocol/raising.ts';
import type { WriteRequest } from '../../../../protocol/write-request.ts';
import { childrenReplyBytes } from '../../../../storage/tree/large-nodes.ts';
import { checkQuota } from '../../../../storage/tree/quota.ts';
import type { PrepareContext, WriteOrigin } from './prepare-context.ts';

/**
 * Whether a hard quota rejects an addition of this size at a node. A soft quota only causes a
 * warning.
 */
export function exceedsQuota(
  context: PrepareContext,
  node: PathBytes,
  bytesDiff: number,
  countDiff: number,
  { sessionId, time }: WriteOrigin,
): boolean {
  if (!context.options.enforceQuota || !context.tree.hasQuotas) return false;
  const path = pathText(node);
  const verdict = checkQuota(context.tree, { path, bytesDiff, countDiff }, context.pending.usage);
  if (verdict.kind === 'within') return false;
  if (context.warnings.passes(`${verdict.kind} quota ${verdict.prefix}`, int64ToNumber(time))) {
    const session = `0x${int64ToHex(sessionId)}`;
    context.log.warn({ path, ...verdict, session }, 'quota exceeded');
  }
  if (verdict.kind === 'soft') return false;
  context.onQuotaExceeded(path);
  return true;
}

/** Counts a prepared change of a node toward its quota, until the tree has applied it. */
export function countUsage(
  { options, tree, pending }: PrepareContext,
  node: PathBytes,
  bytes: number,
  count: number,
  { zxid }: WriteOrigin,
): void {
  if (!options.enforceQuota || !tree.hasQuotas) return;
  const prefix = tree.quotaPrefix(pathText(node));
  if (prefix !== null) pending.usage.add(prefix, { count, bytes }, zxid);
}

/**
 * Whether there is too little disk space or memory for a write that makes the tree larger. Such a
 * write is rejected with SYSTEMERROR. This check comes last, so that all other errors take
 * precedence.
 *
 * deviates: Apache's server has no such limit: it writes until the disk is full, and terminates.
 * SYSTEMERROR is the only error code that refers to the server and that every client can handle.
 * QUOTAEXCEEDED exists since 3.7: older Java clients throw a NullPointerException for it
 * (ZOOKEEPER-4377), and in kazoo before 2.10 the thread of the connection ends. THROTTLEDOP is as
 * recent, and asks for an immediate retry. CONNECTIONLOSS and OPERATIONTIMEOUT mean that the write
 * may have been executed.
 */
export function refusesGrowth({ growthLimit }: PrepareContext, grows: boolean): boolean {
  if (!grows || !growthLimit.isLow) return false;
  growthLimit.onRefused();
  return true;
}

/**
 * Whether there is too little memory for the first change of a node, which makes it larger by a
 * whole Stat; see ZnodeBlocks. For many small nodes, that is more than the low-water mark covers.
 */
export function refusesFirstChange({ growthLimit }: PrepareContext, isFirst: boolean): boolean {
  if (!isFirst || growthLimit.isExhausted !== true) return false;
  growthLimit.onRefused();
  return true;
}

/**
 * Whether the list of the parent's children would exceed `maxChildrenReplyBytes`. Without that
 * limit there is only a warning (`LargeNodeLog`), because Apache's server accepts the node, and
 * clients other than Apache's Java client may be able to read the list.
 */
export function withTooManyChildren(
  context: PrepareContext,
  parent: PathBytes,
  childrenBytes: number,
  { time }: Pick<WriteOrigin, 'time'>,
): boolean {
  const replyBytes = childrenReplyBytes(childrenBytes);
  const limit = context.options.maxChildrenReplyBytes;
  if (limit === null || replyBytes <= limit) return false;
  const parentPath = pathText(parent);
  if (!context.warnings.passes(`children ${parentPath}`, int64ToNumber(time))) return true;
  context.log.warn(
    { path: parentPath === '' ? '/' : parentPath, replyBytes, limit },
    'create rejected: the reply to getChildren on this path would exceed maxChildrenReplyBytes; ' +
      'raise it, or spread the children over several parents',
  );
  return true;
}

/** Whether a counter may jump to the minimum of a request. Those of `/zookeeper` must not. */
export function isValidJump(counter: CounterName, request: WriteRequest): boolean {
  const isOwn = `${pathText(request)}/`.startsWith(`${ZOOKEEPER_PATH}/`);
  return !isOwn && canJumpTo(counter, request.minimum);
}
