import assert from 'node:assert';
import { type Int64, JuteWriter, stringBytes } from 'jute-ts';
import { copyLong, copyWords } from '../../lib/copy-bytes.ts';
import { viewOf } from '../../lib/view-of.ts';
import { writeACL } from '../../protocol/generated/data.ts';
import { int64ToHex } from '../../protocol/int64.ts';
import { adler32Of } from '../adler32.ts';
import { copyContent, type SnapshotNode, STAT_PERSISTED_BYTES } from '../tree/node-record.ts';
import {
  NODE_TAIL_BYTES,
  SEAL_BYTES,
  SNAPSHOT_MAGIC,
  SNAPSHOT_MARK,
  SNAPSHOT_VERSION,
  type SnapshotAcl,
  type SnapshotForm,
  type SnapshotSession,
  type SnapshotTrailer,
} from './snapshot-format.ts';

export type SnapshotWriterOptions = {
  /** Default 'file'. */
  readonly form?: SnapshotForm;
  /** Size in bytes of the chunks that the sink receives, except the last one. Default 256 KiB. */
  readonly chunkBytes?: number;
};

/**
 * Receives the next bytes of the snapshot. The sink owns the chunk; the writer does not use its
 * memory again before `recycle`.
 */
export type ChunkSink = (chunk: Buffer) => void;

const DEFAULT_CHUNK_BYTES = 256 << 10;
/** Minimum size of a chunk. Values that are never split between two chunks must fit into it. */
const MIN_CHUNK_BYTES = 256;
const SPARE_CHUNKS = 16;
const DBID = -1;

/**
 * Writes a snapshot in Apache's format (see snapshot-format.ts), in memory for one chunk:
 *
 *     const writer = new SnapshotWriter((chunk) => ...);
 *     writer.beginList(count);    // and as many sessions; then the same for the ACL lists
 *     writer.node(node);          // for every node, parents first
 *     writer.end({ digest, lastProcessedZxid });
 *
 * The input is not checked. The caller must make sure that ACL keys are in the table and that
 * parents come first.
 */
export class SnapshotWriter {
  readonly #sink: ChunkSink;
  readonly #isFile: boolean;
  readonly #chunkBytes: number;
  readonly #spare: Buffer[] = [];
  #chunk: Buffer;
  #view: DataView;
  #at = 0;
  /** Checksum of the bytes before `#summedAt` in the chunk. */
  #checksum = 1;
  #summedAt = 0;
  /** Size of the emitted chunks in bytes. */
  #emittedBytes = 0;

  constructor(sink: ChunkSink, options: SnapshotWriterOptions = {}) {
    this.#sink = sink;
    this.#isFile = (options.form ?? 'file') === 'file';
    this.#chunkBytes = Math.max(options.chunkBytes ?? DEFAULT_CHUNK_BYTES, MIN_CHUNK_BYTES);
    this.#chunk = Buffer.allocUnsafeSlow(this.#chunkBytes);
    this.#view = viewOf(this.#chunk);
    if (!this.#isFile) return;
    this.#int(SNAPSHOT_MAGIC);
    this.#int(SNAPSHOT_VERSION);
    this.#long(DBID, DBID);
  }

  /** Size of the snapshot so far in bytes, including the chunk that was not emitted yet. */
  get bytes(): number {
    return this.#emittedBytes + this.#at;
  }

  /**
   * Begins `count` sessions, and on the second call `count` ACL lists; `OPEN_ACL_KEY` needs none.
   * Both must precede the nodes, unless the body is `encoded`.
   */
  beginList(count: number): void {
    this.#reserve(4);
    this.#int(count);
  }

  session({ id, timeoutMs }: SnapshotSession): void {
    this.#reserve(12);
    this.#int64(id);
    this.#int(timeoutMs);
  }

  acl({ key, acl }: SnapshotAcl): void {
    let bytes = 12;
    for (const { id } of acl) bytes += 4 + stringBytes(id.scheme) + stringBytes(id.id);
    const writer = new JuteWriter().reset(Buffer.allocUnsafe(bytes));
    assert(Number.isSafeInteger(key), 'an ACL key must be a safe integer');
    writer.writeLongParts(Math.floor(key / 0x1_0000_0000), key | 0);
    writer.writeCount(acl.length);
    for (const entry of acl) writeACL(writer, entry);
    this.#copy(writer.buffer, 0, bytes);
  }

  /** Writes one node. Keeps no reference to it. */
  node(node: SnapshotNode): void {
    const { pathAt, pathBytes } = node;
    const contentBytes = node.dataAt + Math.max(node.dataBytes, 0) - pathAt;
    const bytes = 4 + contentBytes + NODE_TAIL_BYTES;
    // Avoid splitting the node between chunks, because a reader can then use it without copying.
    this.#reserve(bytes <= this.#chunkBytes ? bytes : 4);
    this.#int(pathBytes);
    if (bytes <= this.#chunkBytes) this.#at = copyContent(node, this.#chunk, this.#view, this.#at);
    else this.#copy(node.bytes, pathAt, contentBytes);
    this.#reserve(NODE_TAIL_BYTES);
    this.#key(node.aclKey);
    copyWords(node.stat, node.statAt, this.#view, this.#at, STAT_PERSISTED_BYTES);
    this.#at += STAT_PERSISTED_BYTES;
  }

  /** Writes a part of a body that another writer has encoded; see `flush`. */
  encoded(chunk: Buffer): void {
    this.#copy(chunk, 0, chunk.length);
  }

  /** Emits the current chunk, if it is not empty. */
  flush(): void {
    if (this.#at > 0) this.#emit();
  }

  /** Takes back the memory of a chunk that the sink no longer needs. New memory is slow. */
  recycle(chunk: Buffer): void {
    if (this.#spare.length < SPARE_CHUNKS) this.#spare.push(Buffer.from(chunk.buffer));
  }

  /** Writes everything after the nodes, and emits the last chunk. A body has no trailer. */
  end(trailer: SnapshotTrailer): void {
    this.#reserve(SNAPSHOT_MARK.length);
    this.#copy(SNAPSHOT_MARK, 0, SNAPSHOT_MARK.length);
    this.endEncoded(trailer);
  }

  /** Like `end`, after a whole body was `encoded`. */
  endEncoded(trailer: SnapshotTrailer): void {
    if (this.#isFile) {
      this.#seal();
      this.#trailer(trailer);
    }
    this.flush();
  }

  #trailer({ digest, lastProcessedZxid }: SnapshotTrailer): void {
    if (digest !== null) {
      this.#reserve(12);
      this.#int64(digest.zxid);
      this.#int(digest.version);
      if (digest.version >= 2) {
        this.#reserve(8);
        this.#int64(digest.value);
      } else {
        const hex = Buffer.from(int64ToHex(digest.value), 'latin1');
        this.#reserve(4 + hex.length);
        this.#int(hex.length);
        this.#copy(hex, 0, hex.length);
      }
      this.#seal();
    }
    if (lastProcessedZxid !== null) {
      this.#reserve(8);
      this.#int64(lastProcessedZxid);
      this.#seal();
    }
  }

  #seal(): void {
    this.#reserve(SEAL_BYTES);
    this.#sum();
    this.#long(0, this.#checksum);
    this.#copy(SNAPSHOT_MARK, 0, SNAPSHOT_MARK.length);
  }

  #key(key: number): void {
    if (key >= 0 && key <= 0x7fff_ffff) this.#long(0, key);
    else this.#long(Math.floor(key / 0x1_0000_0000), key | 0);
  }

  #int64(value: Int64): void {
    this.#long(value.hi, value.lo);
  }

  #long(hi: number, lo: number): void {
    this.#view.setInt32(this.#at, hi);
    this.#view.setInt32(this.#at + 4, lo);
    this.#at += 8;
  }

  #int(value: number): void {
    this.#view.setInt32(this.#at, value);
    this.#at += 4;
  }

  /** Copies bytes into as many chunks as needed. */
  #copy(from: Buffer, start: number, length: number): void {
    let at = start;
    let left = length;
    while (left > 0) {
      if (this.#at === this.#chunkBytes) this.#emit();
      const piece = Math.min(left, this.#chunkBytes - this.#at);
      copyLong(from.subarray(at, at + piece), this.#chunk, this.#at);
      this.#at += piece;
      at += piece;
      left -= piece;
    }
  }

  /** Makes sure that the current chunk has space for `bytes`, which must fit into one chunk. */
  #reserve(bytes: number): void {
    if (this.#at + bytes > this.#chunkBytes) this.#emit();
  }

  #sum(): void {
    const length = this.#at - this.#summedAt;
    this.#checksum = adler32Of(this.#view, this.#summedAt, length, this.#checksum);
    this.#summedAt = this.#at;
  }

  #emit(): void {
    if (this.#isFile) this.#sum();
    const full = this.#chunk.subarray(0, this.#at);
    this.#emittedBytes += this.#at;
    this.#chunk = this.#spare.pop() ?? Buffer.allocUnsafeSlow(this.#chunkBytes);
    this.#view = viewOf(this.#chunk);
    this.#at = 0;
    this.#summedAt = 0;
    this.#sink(full);
  }
}
