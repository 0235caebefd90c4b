import type { Int64 } from 'jute-ts';
import { viewOf } from '../../lib/view-of.ts';
import { compareInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { readAt, withOpenFile } from '../../storage/disk/read-file.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import {
  ENTRY_OVERHEAD_BYTES,
  ENTRY_PREFIX_BYTES,
  TXN_HEADER_BYTES,
  TXN_TIME_OFFSET,
  TXN_TYPE_OFFSET,
  TXN_ZXID_OFFSET,
} from '../../storage/log/txn-log-format.ts';
import { TxnLogReader } from '../../storage/log/txn-log-reader.ts';
import type { Disk, Progress } from '../../storage/ports.ts';
import { RecoveryError } from '../../storage/recovery-error.ts';
import { longAt } from '../../storage/txn/long-view.ts';
import { DIGEST_BYTES, DIGEST_VERSION } from '../../storage/txn/txn-codec.ts';

/** A range of a log file whose transactions have consecutive zxids. It is read in one piece. */
export type LogBlock = {
  readonly file: ZxidFile;
  readonly offset: number;
  readonly bytes: number;
  /** Entries below this zxid are ignored: an earlier file has them too. */
  readonly first: Zxid;
  readonly last: Zxid;
  readonly firstMs: number;
  readonly lastMs: number;
  /** These need not be the first and the last time, because a leader's clock can step back. */
  readonly minMs: number;
  readonly maxMs: number;
  /** Whether a session ends without a list of its ephemerals, or with an empty one. */
  readonly hasUnlistedClose: boolean;
  /** Digests of the tree before and after the block; null if the block does not show them. */
  readonly digestBefore: Int64 | null;
  readonly digestAfter: Int64 | null;
};

/** The blocks of a log file, with which it can be read backwards and searched by time. */
export type LogIndex = {
  readonly blocks: readonly LogBlock[];
  /** 'open': more entries may follow. 'damaged': what follows the blocks cannot be read. */
  readonly end: 'open' | 'closed' | 'damaged';
  /** Offset and first bytes of the last entry, which show that the file is still the same. */
  readonly mark: { readonly offset: number; readonly bytes: Buffer } | null;
};

export type LogIndexOptions = {
  /** The last zxid to index; null for all. */
  readonly upTo: Zxid | null;
  /** Whether a later log exists, so that this one no longer grows. */
  readonly isClosed: boolean;
  /** An earlier index of this path. */
  readonly known: LogIndex | undefined;
  readonly blockBytes: number;
  readonly signal: AbortSignal | undefined;
  readonly progress: Progress;
};

const MARK_BYTES = ENTRY_PREFIX_BYTES + TXN_HEADER_BYTES;
const CHUNK_BYTES = 1 << 20;
/** Size of a createSession with a digest, which is also that of the tree before it. */
const CREATE_SESSION_BYTES = TXN_HEADER_BYTES + 4 + DIGEST_BYTES;

/**
 * Indexes a log file, and verifies its checksums. Reads only what `known` lacks.
 *
 * @throws the disk's errors
 */
export async function indexLog(
  file: ZxidFile,
  options: LogIndexOptions,
  disk: Disk,
): Promise<LogIndex> {
  const known = (await isValid(file, options, disk)) ? options.known : undefined;
  if (known?.end === 'closed') return known;
  // The last block is indexed again, so that a growing log does not get many small ones.
  const blocks = known?.blocks.slice(0, -1) ?? [];
  const startOffset = known?.blocks.at(-1)?.offset;
  const indexer = new Indexer(file, blocks, options);
  const end = await indexer.read(disk, startOffset);
  const offset = indexer.lastOffset;
  const mark = offset < 0 ? null : { offset, bytes: await readMark(file, offset, disk) };
  return { blocks, end, mark };
}

async function isValid(
  file: ZxidFile,
  { known, upTo }: LogIndexOptions,
  disk: Disk,
): Promise<boolean> {
  if (known === undefined || known.mark === null) return false;
  if (upTo !== null && compareInt64(known.blocks.at(-1)!.last, upTo) > 0) return false;
  return known.mark.bytes.equals(await readMark(file, known.mark.offset, disk));
}

function readMark({ path }: ZxidFile, offset: number, disk: Disk): Promise<Buffer> {
  return withOpenFile(disk, path, (file) => readAt(file, offset, MARK_BYTES));
}

/** Divides entries into blocks. Its fields describe the current block. */
class Indexer {
  /** Offset of the last indexed entry; −1 if there is none. */
  lastOffset = -1;
  readonly #file: ZxidFile;
  readonly #blocks: LogBlock[];
  readonly #options: LogIndexOptions;
  #memory: ArrayBufferLike | null = null;
  #view: DataView = viewOf(Buffer.alloc(0));
  #start: Pick<LogBlock, 'offset' | 'first' | 'firstMs' | 'digestBefore'> | null = null;
  #endOffset = 0;
  #hi: number;
  #lo: number;
  #lastMs = 0;
  #minMs = 0;
  #maxMs = 0;
  #hasUnlistedClose = false;
  #hasDigest = false;
  #digestHi = 0;
  #digestLo = 0;

  constructor(file: ZxidFile, blocks: LogBlock[], options: LogIndexOptions) {
    this.#file = file;
    this.#blocks = blocks;
    this.#options = options;
    const last = blocks.at(-1)?.last ?? INT64_MINUS_ONE;
    this.#hi = last.hi;
    this.#lo = last.lo;
  }

  async read(disk: Disk, startOffset: number | undefined): Promise<LogIndex['end']> {
    const afterZxid = { hi: this.#hi, lo: this.#lo };
    const start = startOffset === undefined ? {} : { startOffset };
    const { signal, progress } = this.#options;
    let reader: TxnLogReader | undefined;
    try {
      const options = { afterZxid, chunkBytes: CHUNK_BYTES, ...start };
      reader = await TxnLogReader.open(this.#file.path, disk, options);
      progress.begin(`reading ${this.#file.name}`, reader.fileBytes);
      do {
        signal?.throwIfAborted();
        progress.advance(reader.offset);
        if (!this.#addEntries(reader)) return 'open';
      } while (await reader.fill());
      return this.#options.isClosed ? 'closed' : 'open';
    } catch (error) {
      if (error instanceof RecoveryError) return 'damaged';
      throw error;
    } finally {
      this.#endBlock();
      progress.end();
      await reader?.close();
    }
  }

  /** Returns false once `upTo` is reached. What follows it may be in flight to the disk. */
  #addEntries(reader: TxnLogReader): boolean {
    const { upTo, blockBytes } = this.#options;
    let view: DataView | null = null;
    while (reader.next()) {
      const { txn, offset } = reader;
      view ??= this.#viewOf(txn);
      const at = txn.byteOffset;
      const hi = view.getInt32(at + TXN_ZXID_OFFSET);
      const lo = view.getInt32(at + TXN_ZXID_OFFSET + 4);
      // Apache's server logs a transaction again when a learner receives it a second time.
      if ((hi - this.#hi || (lo >>> 0) - (this.#lo >>> 0)) <= 0) continue;
      const order = upTo === null ? -1 : hi - upTo.hi || (lo >>> 0) - (upTo.lo >>> 0);
      if (order > 0) return false;
      const isNext = hi === this.#hi && lo === ((this.#lo + 1) | 0) && offset === this.#endOffset;
      if (!isNext || offset - (this.#start?.offset ?? 0) >= blockBytes) this.#endBlock();
      this.#hi = hi;
      this.#lo = lo;
      this.#add(view, at, txn.length, offset);
      if (order === 0) return false;
    }
    return true;
  }

  #viewOf({ buffer }: Buffer): DataView {
    if (buffer !== this.#memory) this.#view = new DataView(buffer);
    this.#memory = buffer;
    return this.#view;
  }

  #add(view: DataView, at: number, length: number, offset: number): void {
    const type = view.getInt32(at + TXN_TYPE_OFFSET);
    const ms = timeOf(view, at);
    const digestAt = at + length - DIGEST_BYTES;
    const hasDigest =
      length >= TXN_HEADER_BYTES + DIGEST_BYTES && view.getInt32(digestAt) === DIGEST_VERSION;
    if (this.#start === null) {
      const showsDigest = type === OpCode.createSession && length === CREATE_SESSION_BYTES;
      const digestBefore = showsDigest && hasDigest ? longAt(view, digestAt + 4) : null;
      this.#start = { offset, first: { hi: this.#hi, lo: this.#lo }, firstMs: ms, digestBefore };
      this.#minMs = ms;
      this.#maxMs = ms;
    }
    if (hasDigest) {
      this.#hasDigest = true;
      this.#digestHi = view.getInt32(digestAt + 4);
      this.#digestLo = view.getInt32(digestAt + 8);
    } else if (type !== OpCode.error && type !== OpCode.createSession) {
      this.#hasDigest = false;
    }
    if (type === OpCode.closeSession && listedCount(view, at, length) === 0) {
      this.#hasUnlistedClose = true;
    }
    if (ms < this.#minMs) this.#minMs = ms;
    if (ms > this.#maxMs) this.#maxMs = ms;
    this.#lastMs = ms;
    this.lastOffset = offset;
    this.#endOffset = offset + length + ENTRY_OVERHEAD_BYTES;
  }

  #endBlock(): void {
    const start = this.#start;
    if (start === null) return;
    this.#blocks.push({
      ...start,
      file: this.#file,
      bytes: this.#endOffset - start.offset,
      last: { hi: this.#hi, lo: this.#lo },
      lastMs: this.#lastMs,
      minMs: this.#minMs,
      maxMs: this.#maxMs,
      hasUnlistedClose: this.#hasUnlistedClose,
      digestAfter: this.#hasDigest ? { hi: this.#digestHi, lo: this.#digestLo } : null,
    });
    this.#start = null;
    this.#hasUnlistedClose = false;
  }
}

/** Returns the time of the transaction at `at`, in ms since 1970. */
export function timeOf(view: DataView, at: number): number {
  const timeAt = at + TXN_TIME_OFFSET;
  return view.getInt32(timeAt) * 0x1_0000_0000 + view.getUint32(timeAt + 4);
}

/** Returns the number of paths that the closeSession at `at` lists (see `hasPathsToDelete`). */
export function listedCount(view: DataView, at: number, length: number): number {
  const bodyBytes = length - TXN_HEADER_BYTES;
  if (bodyBytes < 4) return 0;
  const count = view.getInt32(at + TXN_HEADER_BYTES);
  return bodyBytes === DIGEST_BYTES && count === DIGEST_VERSION ? 0 : Math.max(count, 0);
}
