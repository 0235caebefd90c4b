import type { Int64 } from 'jute-ts';
import { compareInt64, equalInt64, INT64_ZERO, incrementInt64 } from '../../protocol/int64.ts';
import { isSuccessor, mayFollow, type Zxid } from '../../protocol/zxid.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import type { Gap, Point } from '../../storage/history-types.ts';
import type { Base, BaseFacts, BaseReader } from './base-reader.ts';
import type { LogBlock, LogIndex } from './log-index.ts';

/** A part of the history without a gap. Nothing is ever concluded from one piece for another. */
export type Piece = {
  /** Null for the first piece. */
  readonly gapBefore: Gap | null;
  /** Ascending. */
  readonly blocks: LogBlock[];
  /** Ascending. The blocks have all transactions of the piece after each base. */
  readonly bases: Base[];
  /** The first and the last transaction or snapshot. */
  readonly start: Point;
  end: Point;
};

/** A range that a backup has recorded as having no gap. Between two of them there is one. */
export type RecordedPiece = { readonly fromZxid: Zxid; readonly toZxid: Zxid };

export type IndexedFiles = {
  /** Ascending. */
  readonly logs: readonly { readonly file: ZxidFile; readonly index: LogIndex }[];
  readonly snapshots: readonly ZxidFile[];
  readonly recorded: readonly RecordedPiece[];
  readonly committedZxid: Zxid | null;
};

/** The digest of a tree that has only its built-in nodes. */
export const EMPTY_TREE_DIGEST: Int64 = { hi: 0, lo: 1371985504 };

/** Arranges logs and snapshots in pieces, oldest first. There is at least one. */
export async function findPieces(files: IndexedFiles, bases: BaseReader): Promise<Piece[]> {
  const builder = new PieceBuilder(files.recorded, bases);
  const snapshots = [...files.snapshots];
  const addSnapshotsBelow = async (zxid: Zxid | null): Promise<void> => {
    while (snapshots.length > 0 && (zxid === null || compareInt64(snapshots[0]!.zxid, zxid) < 0)) {
      await builder.addSnapshot(snapshots.shift()!);
    }
  };
  for (const { file, index } of files.logs) {
    await addSnapshotsBelow(file.zxid);
    for (const block of index.blocks) {
      await addSnapshotsBelow(block.first);
      builder.addBlock(block, files.snapshots.length > 0);
    }
    if (index.end === 'damaged') builder.damaged ??= file;
  }
  await addSnapshotsBelow(null);
  return builder.end(files.committedZxid);
}

class PieceBuilder {
  /** A log that could not be read after the last block. */
  damaged: ZxidFile | null = null;
  readonly #pieces: Piece[] = [];
  readonly #recorded: readonly RecordedPiece[];
  readonly #bases: BaseReader;
  /** Digest of the tree at the end of the last piece; null if it is not known. */
  #digest: Int64 | null = null;

  constructor(recorded: readonly RecordedPiece[], bases: BaseReader) {
    this.#recorded = recorded;
    this.#bases = bases;
  }

  async addSnapshot(file: ZxidFile): Promise<void> {
    const base = { zxid: file.zxid, file };
    let piece = this.#pieces.at(-1);
    if (piece === undefined || compareInt64(file.zxid, piece.end.zxid) > 0) {
      const point = { zxid: file.zxid, wallMs: null };
      // A snapshot that is named after the start of an epoch can have the state that the logs end
      // with. Any other snapshot beyond the logs has transactions that they lack.
      const mayBeSame = piece !== undefined && file.zxid.lo === 0 && this.damaged === null;
      const digest = mayBeSame ? ((await this.#bases.facts(base))?.digest ?? null) : null;
      if (piece !== undefined && this.#hasDigest(digest)) {
        piece.end = { zxid: file.zxid, wallMs: piece.end.wallMs };
      } else {
        piece = this.#begin(point, 'snapshot', file);
      }
    }
    piece.bases.push(base);
  }

  addBlock(whole: LogBlock, hasSnapshots: boolean): void {
    let piece = this.#pieces.at(-1);
    const last = piece?.end.zxid ?? INT64_ZERO;
    if (compareInt64(whole.last, last) <= 0) return;
    const isRepeated = compareInt64(whole.first, last) <= 0;
    const block = isRepeated ? { ...whole, first: incrementInt64(last) } : whole;
    if (piece === undefined || !this.#follows(last, block)) {
      const isFirst = piece === undefined;
      piece = this.#begin({ zxid: block.first, wallMs: block.firstMs }, 'missing', null);
      if (isFirst && beginsHistory(block, hasSnapshots)) piece.bases.push(EMPTY_BASE);
    }
    piece.blocks.push(block);
    piece.end = { zxid: block.last, wallMs: block.lastMs };
    this.#digest = block.digestAfter;
    this.damaged = null;
  }

  end(committedZxid: Zxid | null): Piece[] {
    if (this.#pieces.length === 0) {
      const isNew = this.damaged === null && (committedZxid?.lo ?? 0) === 0;
      const piece = this.#begin({ zxid: INT64_ZERO, wallMs: null }, 'missing', null, this.damaged);
      if (isNew) piece.bases.push(EMPTY_BASE);
    }
    if (this.damaged !== null) {
      const next = incrementInt64(this.#pieces.at(-1)!.end.zxid);
      const zxid = committedZxid ?? next;
      if (compareInt64(zxid, next) >= 0) this.#begin({ zxid, wallMs: null }, 'damaged', null);
    }
    return this.#pieces;
  }

  /** Whether nothing is missing between a zxid and a block. */
  #follows(last: Zxid, { first, digestBefore }: LogBlock): boolean {
    if (!mayFollow(last, first)) return false;
    if (isSuccessor(last, first)) return true;
    // The zxids do not show whether an epoch had more transactions.
    const isEnd = ({ toZxid }: RecordedPiece): boolean =>
      compareInt64(last, toZxid) <= 0 && compareInt64(first, toZxid) > 0;
    if (this.damaged !== null || this.#recorded.slice(0, -1).some(isEnd)) return false;
    return digestBefore === null || this.#digest === null || this.#hasDigest(digestBefore);
  }

  #hasDigest(digest: Int64 | null): boolean {
    return digest !== null && this.#digest !== null && equalInt64(digest, this.#digest);
  }

  #begin(
    start: Point,
    reason: Gap['reason'],
    snapshot: ZxidFile | null,
    stillDamaged: ZxidFile | null = null,
  ): Piece {
    const after = this.#pieces.at(-1)?.end;
    const file = (this.damaged ?? snapshot)?.name ?? null;
    const cause = { reason: this.damaged === null ? reason : 'damaged', file } as const;
    const gapBefore: Gap | null =
      after === undefined ? null : { kind: 'gap', after, before: start, ...cause };
    const piece = { gapBefore, blocks: [], bases: [], start, end: start };
    this.#pieces.push(piece);
    this.damaged = stillDamaged;
    this.#digest = null;
    return piece;
  }
}

const EMPTY_BASE: Base = { zxid: INT64_ZERO, file: null };

/**
 * Whether the tree was empty before a block. Epoch 1 can also follow the transactions of a
 * standalone server. There is then a snapshot, because no server starts without one.
 */
export function beginsHistory(
  { first, digestBefore }: Pick<LogBlock, 'first' | 'digestBefore'>,
  hasSnapshots: boolean,
): boolean {
  if (!mayFollow(INT64_ZERO, first)) return false;
  if (first.hi === 0) return true;
  if (digestBefore === null) return first.hi === 1 && !hasSnapshots;
  return (first.hi === 1 || !hasSnapshots) && equalInt64(digestBefore, EMPTY_TREE_DIGEST);
}

export type ExactBase = { readonly base: Base; readonly facts: BaseFacts };

/** Returns the best base from which the state at a zxid can be replayed; null if there is none. */
export async function findBase(
  piece: Piece,
  zxid: Zxid,
  reader: BaseReader,
): Promise<ExactBase | null> {
  const candidates = basesUpTo(piece, zxid);
  let doubtful: ExactBase | null = null;
  for (const base of candidates) {
    const facts = await reader.facts(base);
    if (facts === null || compareInt64(facts.exactFrom, zxid) > 0) continue;
    if (facts.digest !== null || base !== candidates[0]) return { base, facts };
    // The end of this snapshot is not certain. The one before it was complete when this one began.
    doubtful = { base, facts };
  }
  return doubtful;
}

/** Returns the bases that are not above a zxid, newest first. */
export function basesUpTo({ bases }: Piece, zxid: Zxid): Base[] {
  return bases.filter((base) => compareInt64(base.zxid, zxid) <= 0).reverse();
}

/** Returns the oldest zxid of a piece whose state is known; null if there is none. */
export async function firstState(piece: Piece, reader: BaseReader): Promise<Zxid | null> {
  for (const base of piece.bases) {
    const exactFrom = (await reader.facts(base))?.exactFrom;
    if (exactFrom !== undefined && compareInt64(exactFrom, piece.end.zxid) <= 0) return exactFrom;
  }
  return null;
}
