import type { Int64 } from 'jute-ts';
import { compareInt64, equalInt64, INT64_ZERO, int64ToNumber } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import type { Chunks } from '../../storage/ports.ts';
import { SnapshotError } from '../../storage/snapshot/snapshot-error.ts';
import { parseSnapshotFileName } from '../../storage/snapshot/snapshot-format.ts';
import { SnapshotReader, type SnapshotSink } from '../../storage/snapshot/snapshot-reader.ts';
import { verdictOf } from '../../storage/snapshot/snapshot-scan.ts';
import { decompressed, type GzipCodec } from '../../storage/snapshot/snapshot-stream.ts';
import { DigestSum, isExcluded } from '../../storage/tree/digest.ts';
import { PersistedOffset, type SnapshotNode } from '../../storage/tree/node-record.ts';
import { longAt } from '../../storage/txn/long-view.ts';

export type SnapshotFacts = {
  /** The last txn of which the snapshot can contain parts. */
  readonly lastZxid: Zxid;
  /** Digest of its tree; null if that has parts of txns after the snapshot's zxid. */
  readonly digest: Int64 | null;
};

/** Receives the zxid and time of each txn that has created a znode, or last set its data. */
export type VisitMark = (zxid: Zxid, ms: number) => void;

export type VisitNode = (node: SnapshotNode) => void;

/** Offsets of czxid and mzxid in a Stat. Their times are 16 bytes later. */
const MARK_OFFSETS: readonly number[] = [0, 8];

/** Checks a snapshot while it passes, with one znode at a time in memory. */
export class SnapshotInspector implements SnapshotSink {
  readonly #file: ZxidFile;
  readonly #visit: VisitMark | null;
  readonly #visitNode: VisitNode | undefined;
  readonly #sum: DigestSum = new DigestSum();
  #lastZxid: Zxid;
  #digest: Int64 | null = null;

  constructor(file: ZxidFile, visit: VisitMark | null, visitNode?: VisitNode) {
    this.#file = file;
    this.#visit = visit;
    this.#visitNode = visitNode;
    this.#lastZxid = file.zxid;
  }

  /** Valid after the last chunk. */
  get facts(): SnapshotFacts {
    return { lastZxid: this.#lastZxid, digest: this.#digest };
  }

  /** Yields the chunks of the file. @throws SnapshotError, at the latest after the last one */
  async *passing(chunks: Chunks, gzip: GzipCodec): Chunks {
    const { path: file, name, zxid } = this.#file;
    const compression = parseSnapshotFileName(name)?.compression ?? 'none';
    const reader = new SnapshotReader(this, { file, allowUnknownAcls: true });
    const passed: Buffer[] = [];
    async function* kept(): Chunks {
      for await (const chunk of chunks) {
        // A decompressor reads ahead, and the memory of a chunk is used again.
        passed.push(compression === 'none' ? chunk : Buffer.from(chunk));
        yield chunk;
      }
    }
    for await (const plain of decompressed(kept(), compression, { gzip, file })) {
      reader.push(plain);
      yield* passed.splice(0);
    }
    yield* passed;
    const { digest: recorded } = reader.end();
    if (verdictOf(recorded, this.#sum.value, zxid) === 'different') {
      const problem = 'its digest does not match its znodes';
      throw new SnapshotError({ code: 'BAD_CHECKSUM', file, problem });
    }
    if (recorded !== null) this.#see(recorded.zxid);
    if (equalInt64(this.#lastZxid, zxid)) this.#digest = this.#sum.value;
  }

  node(node: SnapshotNode): void {
    this.#sum.addPersisted(node);
    this.#visitNode?.(node);
    const { stat, statAt } = node;
    this.#see(longAt(stat, statAt + PersistedOffset.PZXID));
    for (const offset of MARK_OFFSETS) {
      const zxid = longAt(stat, statAt + offset);
      this.#see(zxid);
      // Each server writes the znodes below /zookeeper for itself.
      if (this.#visit === null || compareInt64(zxid, INT64_ZERO) <= 0 || isExcluded(node)) continue;
      this.#visit(zxid, int64ToNumber(longAt(stat, statAt + offset + 16)));
    }
  }

  #see(zxid: Zxid): void {
    if (compareInt64(zxid, this.#lastZxid) > 0) this.#lastZxid = zxid;
  }
}
