import { compareInt64, INT64_ZERO } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Gap, Point } from '../../storage/history-types.ts';
import type { BlockReader } from './block-reader.ts';
import type { LogBlock } from './log-index.ts';
import { previousZxid } from './old-values.ts';
import type { Piece } from './pieces.ts';

export type LoggedPoint = { readonly zxid: Zxid; readonly wallMs: number };

/** A place between two logged transactions. */
export type TimePosition = {
  /** Null before the first transaction. */
  readonly before: LoggedPoint | null;
  /** Null after the last transaction. */
  readonly later: LoggedPoint | null;
  /** The first gap between the two. */
  readonly gap: Gap | null;
};

/** Consecutive transactions that are all later than a time, or all not. */
type Run = {
  readonly isLater: boolean;
  readonly start: TimePosition;
  end: TimePosition;
  /** The timestamp that is nearest to the time, and the place beside it towards the time. */
  nearestMs: number;
  nearest: TimePosition;
};

/** Clocks that differ by no more than this are not taken for wrong. */
const MAX_SKEW_MS = 2000;
/** 2008, when ZooKeeper was first released. An earlier timestamp is from an unset clock. */
const MIN_SET_CLOCK_MS = 1_199_145_600_000;

/**
 * Returns the places that a time can mean, oldest first: one, unless a clock was wrong.
 *
 * Transactions have the time of their leader's clock, so only zxids are ordered. A time can mean
 * each place where the timestamps rise across it. If those next to such a place are out of order,
 * it can also mean their other side: in 10, 7200, 30, the second may have been before 20 or after.
 *
 * @param presentMs shows that the last timestamps are ahead; null if it is not known
 */
export async function searchTime(
  pieces: readonly Piece[],
  { wallMs, presentMs }: { readonly wallMs: number; readonly presentMs: number | null },
  reader: BlockReader,
): Promise<TimePosition[]> {
  const places = new Set<TimePosition>();
  for (const { isLater, start, end, nearest, nearestMs } of await runsOf(pieces, wallMs, reader)) {
    if (isLater) {
      const isAheadOf = (ms: number): boolean => start.later!.wallMs - ms > MAX_SKEW_MS;
      places.add(start);
      if (isAheadOf(nearestMs)) places.add(nearest);
      const isFuture = presentMs !== null && wallMs <= presentMs && presentMs < nearestMs;
      if (end.later === null && isFuture && isAheadOf(presentMs)) places.add(end);
    } else {
      if (end.before !== null && nearestMs - end.before.wallMs > MAX_SKEW_MS) places.add(nearest);
      places.add(end);
    }
  }
  return [...places];
}

/**
 * Returns the oldest state that only transactions after `sinceMs` and after `start` have changed.
 * In doubt about `sinceMs` it is the newer state, so that a clock that was ahead reveals nothing.
 */
export async function stateBeforeNewer(
  pieces: readonly Piece[],
  { sinceMs, start }: { readonly sinceMs: number; readonly start: LoggedPoint },
  reader: BlockReader,
): Promise<Point> {
  const isUnset = (ms: number): boolean => ms < MIN_SET_CLOCK_MS && sinceMs >= MIN_SET_CLOCK_MS;
  const expired = (await runsOf(pieces, sinceMs, reader)).findLast(
    ({ isLater, nearestMs }, index) => index === 0 || !(isLater || isUnset(nearestMs)),
  );
  // What is older than `start` precedes all else. A later run is from a clock that was behind.
  const [inherited] = await runsOf(pieces, start.wallMs, reader);
  const ends = [expired, inherited].flatMap((run) => run?.end.before?.zxid ?? []);
  const lastOld = [start.zxid, ...ends].sort(compareInt64).at(-1)!;
  for (const piece of pieces) {
    const next = piece.blocks.find(({ last }) => compareInt64(last, lastOld) > 0);
    if (next === undefined) continue;
    const isWithin = compareInt64(next.first, lastOld) <= 0;
    return pointOf(piece, isWithin ? lastOld : previousZxid(next.first), reader);
  }
  return pieces.at(-1)!.end;
}

/** Divides the logs into runs. The first is not later than the time, and can be empty. */
async function runsOf(
  pieces: readonly Piece[],
  wallMs: number,
  reader: BlockReader,
): Promise<Run[]> {
  const runs: Run[] = [];
  let before: LoggedPoint | null = null;
  let gap: Gap | null = null;
  const begin = (start: TimePosition, nearestMs: number): void => {
    runs.push({ isLater: nearestMs > wallMs, start, end: start, nearest: start, nearestMs });
  };
  const add = (later: LoggedPoint | null): void => {
    const place = { before, later, gap };
    if (before === null) begin(place, Number.NEGATIVE_INFINITY);
    const run = runs.at(-1)!;
    run.end = place;
    if (!run.isLater && before !== null && before.wallMs >= run.nearestMs) {
      run.nearest = place;
      run.nearestMs = before.wallMs;
    }
    if (later === null) return;
    if (later.wallMs > wallMs !== run.isLater) begin(place, later.wallMs);
    else if (run.isLater && later.wallMs < run.nearestMs) {
      run.nearest = place;
      run.nearestMs = later.wallMs;
    }
    before = later;
    gap = null;
  };
  for (const piece of pieces) {
    gap ??= piece.gapBefore;
    for (const block of piece.blocks) {
      const { first, firstMs, last, lastMs, minMs, maxMs } = block;
      if ((minMs > wallMs && minMs === firstMs) || (maxMs <= wallMs && maxMs === lastMs)) {
        // No place is within this block.
        add({ zxid: first, wallMs: firstMs });
        add({ zxid: last, wallMs: lastMs });
      } else {
        for (const at of await loadAll(block, reader)) add(pointAt(reader, at));
      }
    }
  }
  add(null);
  return runs;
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
