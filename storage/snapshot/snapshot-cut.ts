import type { Int64 } from 'jute-ts';
import { equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import type { CutFacts, Database, FullCut } from '../database.ts';
import type { NodeImage } from '../tree/node-image.ts';
import type { CutSink } from '../tree/tree-cut.ts';
import { DIGEST_VERSION } from '../txn/txn-codec.ts';
import type { SnapshotDigest, SnapshotTrailer } from './snapshot-format.ts';
import { type ChunkSink, SnapshotWriter, type SnapshotWriterOptions } from './snapshot-writer.ts';

export type SnapshotCutOptions = SnapshotWriterOptions & {
  /**
   * Whether a file also contains its last zxid at the end (`serializeLastProcessedZxid.enabled`).
   * Without digests, it is left out; see `trailerOf`.
   */
  readonly namesLastZxid: boolean;
};

/**
 * A snapshot of a database at the moment of construction, in Apache's format. It is passed to a
 * sink chunk by chunk while the database continues to change. Sessions, ACLs, digest, zxid and all
 * nodes are those of that moment, so it is consistent, unlike the snapshots of Apache's server. The
 * sink writes the chunks to a file or sends them to a learner.
 *
 * A chunk can be emitted while a transaction is being applied. So the sink must not throw, and must
 * not access the database.
 */
export class SnapshotCut implements CutSink {
  readonly facts: CutFacts;
  readonly nodeCount: number;
  readonly #cut: FullCut;
  readonly #writer: SnapshotWriter;
  readonly #trailer: SnapshotTrailer;
  /** Number of sessions and ACL lists written so far. */
  #sessions = 0;
  #acls = 0;
  /** Nodes that changed before the writer reached the nodes; null after that. */
  #early: EarlyNodes | null = new EarlyNodes();

  constructor(database: Database, sink: ChunkSink, options: SnapshotCutOptions) {
    this.#cut = database.beginFullCut(this);
    const { facts, tree, sessions } = this.#cut;
    this.facts = facts;
    this.nodeCount = tree.nodeCount;
    this.#trailer = trailerOf(database, facts, options.namesLastZxid);
    this.#writer = new SnapshotWriter(sink, options);
    this.#writer.beginList(sessions.length);
  }

  /** Size of the snapshot so far, in bytes, including chunks that were not emitted yet. */
  get bytes(): number {
    return this.#writer.bytes + (this.#early?.bytes ?? 0);
  }

  /**
   * Whether the sink has received everything before the nodes, and the nodes that changed
   * meanwhile.
   */
  get hasReachedNodes(): boolean {
    return this.#early === null;
  }

  /**
   * Writes up to `count` sessions, ACL lists or nodes, fewer if they are large. Returns true when
   * the snapshot is complete.
   */
  step(count: number): boolean {
    if (this.#early !== null) {
      if (!this.#stepHead(count)) return false;
      for (const chunk of this.#early.take()) this.#writer.encoded(chunk);
      this.#early = null;
      return false;
    }
    if (!this.#cut.tree.step(count)) return false;
    this.#cut.tree.keep();
    this.#writer.end(this.#trailer);
    return true;
  }

  /** As in SnapshotWriter. */
  recycle(chunk: Buffer): void {
    this.#writer.recycle(chunk);
  }

  /** Ends the snapshot before it is complete. */
  cancel(): void {
    this.#cut.tree.cancel();
  }

  // --- CutSink ---

  node(image: NodeImage): void {
    if (this.#early === null) this.#writer.node(image);
    else this.#early.node(image);
  }

  #stepHead(count: number): boolean {
    const { sessions, acls } = this.#cut;
    const sessionsEnd = Math.min(this.#sessions + count, sessions.length);
    if (this.#sessions < sessions.length) {
      while (this.#sessions < sessionsEnd) this.#writer.session(sessions[this.#sessions++]!);
      return false;
    }
    if (this.#acls === 0) this.#writer.beginList(acls.length);
    const aclsEnd = Math.min(this.#acls + count, acls.length);
    while (this.#acls < aclsEnd) this.#writer.acl(acls[this.#acls++]!);
    return this.#acls === acls.length;
  }
}

/** Stores encoded nodes until the writer reaches the nodes. */
class EarlyNodes {
  readonly #chunks: Buffer[] = [];
  #writer: SnapshotWriter | null = null;

  node(image: NodeImage): void {
    this.#writer ??= new SnapshotWriter((chunk) => this.#chunks.push(chunk), { form: 'body' });
    this.#writer.node(image);
  }

  get bytes(): number {
    return this.#writer?.bytes ?? 0;
  }

  take(): readonly Buffer[] {
    this.#writer?.flush();
    return this.#chunks;
  }
}

/**
 * Returns the sections at the end of the file. They contain no type. Apache's server reads the
 * section that its own settings make it expect, and rejects the snapshot if it finds another one:
 * with digests enabled, it expects the digest first. So the last zxid is never written without a
 * digest before it. A file without both sections can be read by every server, whatever its
 * settings.
 */
export function trailerOf(
  { tree, isConsistent }: Database,
  { zxid, digest }: Pick<CutFacts, 'zxid' | 'digest'>,
  namesLastZxid: boolean,
): SnapshotTrailer {
  if (!tree.digestEnabled) return { digest: null, lastProcessedZxid: null };
  // If a tree contains parts of later transactions, its digest belongs to no zxid.
  const known = { zxid, version: DIGEST_VERSION, value: digestAt(zxid, digest) };
  return {
    digest: isConsistent ? known : NO_DIGEST,
    lastProcessedZxid: namesLastZxid ? zxid : null,
  };
}

/** Apache's server writes these values if it does not know the digest. */
const NO_DIGEST: SnapshotDigest = { zxid: INT64_ZERO, version: DIGEST_VERSION, value: INT64_ZERO };

/** As in Apache's server, there is no digest before the first transaction. */
function digestAt(zxid: Int64, digest: Int64): Int64 {
  return equalInt64(zxid, INT64_ZERO) ? INT64_ZERO : digest;
}
