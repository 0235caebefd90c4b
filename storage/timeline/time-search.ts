import { compareInt64, INT64_ZERO } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { BlockReader } from './block-reader.ts';
import type { LogBlock } from './log-index.ts';
import { previousZxid } from './old-values.ts';
import type { Piece } from './pieces.ts';
import type { Gap, Point } from './timeline-types.ts';

export type LoggedPoint = { readonly zxid: Zxid; readonly wallMs: number };

/** The place of a time among the logged transactions. */
export type TimePlace = {
  /** The first transaction that is later than the time; null if there is none. */
  readonly later: LoggedPoint | null;
  /** The transaction before `later`, or the last of all; null if there is none. */
  readonly before: LoggedPoint | null;
  /** The first gap between the two. */
  readonly gap: Gap | null;
};

/**
 * Finds the place of a time. Transactions have the time of their leader's clock, so times can
 * decrease from one to the next; only zxids are ordered.
 */
export async function searchTime(
  pieces: readonly Piece[],
  wallMs: number,
  reader: BlockReader,
): Promise<TimePlace> {
  let before: LoggedPoint | null = null;
  let gap: Gap | null = null;
  for (const piece of pieces) {
    gap ??= piece.gapBefore;
    for (const block of piece.blocks) {
      if (block.maxMs > wallMs) {
        const positions = await loadAll(block, reader);
        const index = positions.findIndex((at) => reader.wallMsAt(at) > wallMs);
        if (index === 0) return { before, later: pointAt(reader, positions[0]!), gap };
        if (index > 0) {
          before = pointAt(reader, positions[index - 1]!);
          return { before, later: pointAt(reader, positions[index]!), gap: null };
        }
      }
      before = { zxid: block.last, wallMs: block.lastMs };
      gap = null;
    }
  }
  return { before, later: null, gap };
}

/**
 * Returns the state before the last transactions that are all newer than `limit`, in zxid and time.
 * Searches from the end, so that an old transaction with a wrong time makes no others new.
 */
export async function stateBeforeNewer(
  pieces: readonly Piece[],
  limit: LoggedPoint,
  reader: BlockReader,
): Promise<Point> {
  const isOld = ({ zxid, wallMs }: LoggedPoint): boolean =>
    compareInt64(zxid, limit.zxid) <= 0 || wallMs <= limit.wallMs;
  const parts = pieces.flatMap((piece) => piece.blocks.map((block) => ({ piece, block })));
  const index = parts.findLastIndex(({ block }) =>
    isOld({ zxid: block.first, wallMs: Math.min(block.firstMs, block.lastMs) }),
  );
  if (index >= 0) {
    const positions = await loadAll(parts[index]!.block, reader);
    const last = positions.findLast((at) => isOld(pointAt(reader, at)))!;
    if (last !== positions.at(-1)) return pointAt(reader, last);
  }
  const next = parts[index + 1];
  if (next === undefined) return pieces.at(-1)!.end;
  return pointOf(next.piece, previousZxid(next.block.first), reader);
}

/** Counts the transactions above a zxid that are not later than a time. */
export async function countEarlier(
  pieces: readonly Piece[],
  { zxid, wallMs }: LoggedPoint,
  reader: BlockReader,
): Promise<number> {
  let count = 0;
  for (const block of pieces.flatMap(({ blocks }) => blocks)) {
    if (compareInt64(block.last, zxid) <= 0) continue;
    for (const at of await reader.load(block, { after: zxid, upTo: block.last })) {
      if (reader.wallMsAt(at) <= wallMs) count++;
    }
  }
  return count;
}

/** Returns the point of a zxid: the last transaction or snapshot that is not above it. */
export async function pointOf(piece: Piece, zxid: Zxid, reader: BlockReader): Promise<Point> {
  const block = piece.blocks.findLast(({ first }) => compareInt64(first, zxid) <= 0);
  const base = piece.bases.findLast((each) => compareInt64(each.zxid, zxid) <= 0);
  if (block === undefined) {
    return { zxid: base?.zxid ?? zxid, wallMs: piece.blocks[0]?.firstMs ?? null };
  }
  if (compareInt64(block.last, zxid) <= 0) {
    const isBaseLater = base !== undefined && compareInt64(base.zxid, block.last) > 0;
    return { zxid: isBaseLater ? base.zxid : block.last, wallMs: block.lastMs };
  }
  return pointAt(reader, (await reader.load(block, { after: INT64_ZERO, upTo: zxid })).at(-1)!);
}

function loadAll(block: LogBlock, reader: BlockReader): Promise<number[]> {
  return reader.load(block, { after: INT64_ZERO, upTo: block.last });
}

function pointAt(reader: BlockReader, at: number): LoggedPoint {
  return { zxid: reader.zxidAt(at), wallMs: reader.wallMsAt(at) };
}
