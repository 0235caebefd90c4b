import { basename } from 'node:path';
import type { Int64 } from 'jute-ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import type { Database } from '../database.ts';
import type { Chunks } from '../ports.ts';
import { type Disk, type Progress, SILENT_PROGRESS } from '../ports.ts';
import { UNRESOLVED_ACL } from '../tree/lost-acls.ts';
import { OPEN_ACL_KEY, PersistedOffset, pathOf, type SnapshotNode } from '../tree/node-record.ts';
import { LoadRefusal, type TreeLoader } from '../tree/tree-loader.ts';
import { DIGEST_VERSION } from '../txn/txn-codec.ts';
import { SnapshotError } from './snapshot-error.ts';
import {
  parseSnapshotFileName,
  type SnapshotDigest,
  type SnapshotForm,
} from './snapshot-format.ts';
import { type SnapshotFacts, SnapshotReader, type SnapshotSink } from './snapshot-reader.ts';
import { type CompressionPorts, decompressed, fileChunks } from './snapshot-stream.ts';

export type SnapshotLoadOptions = {
  /** Path of the file, for errors. */
  readonly file: string;
  /**
   * zxid of the last transaction that is completely in the snapshot. Only the name of a file
   * contains it.
   */
  readonly zxid: Int64;
  /** Default 'file'. */
  readonly form?: SnapshotForm;
  /**
   * Whether a node may refer to an ACL that the snapshot lacks. It then gets `UNRESOLVED_ACL`,
   * which later txns can replace.
   */
  readonly logsFollow: boolean;
};

/**
 * Result of comparing the digest in the snapshot:
 *
 * - 'equal', 'different': the digest is of the snapshot's zxid, and equals that of the tree or not.
 * - 'later': the snapshot was taken while the tree changed. The tree must have this digest after
 *   the log was replayed up to its zxid. Until then, no digest in the log can be compared.
 * - 'none': the snapshot has no digest, or one of another version, or digests are disabled.
 */
export type DigestVerdict =
  | { readonly kind: 'equal' | 'none' }
  | { readonly kind: 'different' | 'later'; readonly recorded: SnapshotDigest };

export type SnapshotLoad = {
  readonly facts: SnapshotFacts;
  readonly digest: DigestVerdict;
  /** Whether a node refers to an ACL that is not in the snapshot; see `UNRESOLVED_ACL`. */
  readonly lacksAcls: boolean;
};

/**
 * Loads a snapshot, chunk by chunk, into a new database: sessions, tree and zxid. After an error,
 * the database must not be used. A learner uses this class directly; for files there is
 * `loadSnapshotFile`.
 */
export class SnapshotLoader {
  readonly #database: Database;
  readonly #options: SnapshotLoadOptions;
  readonly #sink: DatabaseSink;
  readonly #reader: SnapshotReader;

  constructor(database: Database, options: SnapshotLoadOptions) {
    this.#database = database;
    this.#options = options;
    this.#sink = new DatabaseSink(database, options.file);
    this.#reader = new SnapshotReader(this.#sink, {
      file: options.file,
      form: options.form ?? 'file',
      allowUnknownAcls: options.logsFollow,
    });
  }

  /** Whether the end of a body was reached; see SnapshotReader. */
  get isDone(): boolean {
    return this.#reader.isDone;
  }

  /**
   * Loads the next chunk. The caller may change it afterwards. Returns how many bytes were used:
   * all, except for those after the end of a body.
   *
   * @throws SnapshotError
   */
  push(chunk: Buffer): number {
    return this.#reader.push(chunk);
  }

  /**
   * Checks that the snapshot is complete, and finishes the database.
   *
   * @throws SnapshotError
   */
  end(): SnapshotLoad {
    const { zxid } = this.#options;
    const facts = this.#reader.end();
    this.#sink.finish();
    this.#database.lastProcessedZxid = zxid;
    return {
      facts,
      digest: judgeDigest(this.#database, facts.digest, zxid),
      lacksAcls: this.#sink.lacksAcls,
    };
  }
}

/**
 * Loads a snapshot from its chunks, without compression.
 *
 * @throws SnapshotError; what the chunks throw
 */
export async function loadSnapshot(
  database: Database,
  chunks: Chunks,
  options: SnapshotLoadOptions,
): Promise<SnapshotLoad> {
  const loader = new SnapshotLoader(database, options);
  for await (const chunk of chunks) loader.push(chunk);
  return loader.end();
}

/**
 * Loads a snapshot file. Its name contains the zxid and the compression.
 *
 * @throws SnapshotError; the disk's errors
 */
export async function loadSnapshotFile(
  database: Database,
  path: string,
  ports: CompressionPorts & {
    readonly disk: Pick<Disk, 'openForReading'>;
    readonly progress?: Progress;
  },
  options: { readonly logsFollow: boolean },
): Promise<SnapshotLoad> {
  const fileName = basename(path);
  const name = parseSnapshotFileName(fileName);
  const progress = ports.progress ?? SILENT_PROGRESS;
  if (name === null) {
    throw new SnapshotError({
      code: 'NOT_A_SNAPSHOT',
      file: path,
      problem: 'the file name is not snapshot.<zxid>, optionally with .gz or .snappy',
      remedy: 'give the file its original name, which contains its zxid',
    });
  }
  const file = await ports.disk.openForReading(path);
  progress.begin(`reading ${fileName}`, file.bytes);
  try {
    const stored = withProgress(fileChunks(file), progress);
    const chunks = decompressed(stored, name.compression, { ...ports, file: path });
    return await loadSnapshot(database, chunks, { ...options, file: path, zxid: name.zxid });
  } finally {
    progress.end();
    await file.close();
  }
}

/** Passes chunks on, and reports the bytes that their reader has used. */
export async function* withProgress(chunks: Chunks, progress: Progress): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of chunks) {
    yield chunk;
    bytes += chunk.length;
    progress.advance(bytes);
  }
}

function judgeDigest(
  database: Database,
  recorded: SnapshotDigest | null,
  zxid: Int64,
): DigestVerdict {
  if (recorded === null || recorded.version !== DIGEST_VERSION) return { kind: 'none' };
  if (!database.tree.digestEnabled || equalInt64(recorded.zxid, INT64_ZERO))
    return { kind: 'none' };
  const order = compareInt64(recorded.zxid, zxid);
  // A new leader's snapshot is named after its epoch's zxid 0, for which there is no digest yet.
  if (order < 0) return { kind: 'none' };
  if (order > 0) return { kind: 'later', recorded };
  const isEqual = equalInt64(recorded.value, database.tree.digest);
  return isEqual ? { kind: 'equal' } : { kind: 'different', recorded };
}

class DatabaseSink implements SnapshotSink {
  lacksAcls = false;
  readonly #database: Database;
  readonly #file: string;
  readonly #loader: TreeLoader;
  /** Maps the snapshot's ACL keys to ACL ids of the tree. */
  readonly #aclIds: Map<number, number> = new Map([[OPEN_ACL_KEY, -1]]);
  #lastKey: number = OPEN_ACL_KEY;
  #lastId = -1;

  constructor(database: Database, file: string) {
    this.#database = database;
    this.#file = file;
    this.#loader = database.tree.beginLoad();
  }

  session(id: Int64, timeoutMs: number): void {
    this.#database.loadSession({ id, timeoutMs });
  }

  acl(key: number, acl: readonly ACL[]): void {
    this.#aclIds.set(key, this.#loader.acl(acl));
  }

  node(node: SnapshotNode, offset: number): void {
    const aclId = node.aclKey === this.#lastKey ? this.#lastId : this.#aclId(node);
    const slot = this.#loader.add(node, aclId);
    if (slot < 0) this.#refuse(node, offset, slot);
    else if (slot === 0) this.#checkRoot(node, offset);
  }

  finish(): void {
    const doubled = this.#loader.finish();
    if (doubled !== null) throw this.#error(null, `node ${JSON.stringify(doubled)} occurs twice`);
  }

  #aclId(node: SnapshotNode): number {
    if (!this.#aclIds.has(node.aclKey)) this.lacksAcls = true;
    const id = this.#aclIds.get(node.aclKey) ?? this.#loader.acl(UNRESOLVED_ACL);
    this.#lastKey = node.aclKey;
    this.#lastId = id;
    return id;
  }

  #checkRoot({ stat, statAt }: SnapshotNode, offset: number): void {
    const at = statAt + PersistedOffset.EPHEMERAL_OWNER;
    if (stat.getInt32(at) === 0 && stat.getInt32(at + 4) === 0) return;
    throw this.#error(offset, 'the root has an ephemeralOwner');
  }

  #refuse(node: SnapshotNode, offset: number, refusal: number): never {
    const path = JSON.stringify(pathOf(node).slice(0, 200));
    switch (refusal) {
      case LoadRefusal.SECOND_ROOT:
        throw this.#error(offset, 'the root occurs twice');
      case LoadRefusal.NOT_A_PATH:
        throw this.#error(offset, `${path} is not the path of a node`);
      default:
        throw this.#error(offset, `node ${path} precedes its parent, or has none`);
    }
  }

  #error(offset: number | null, problem: string): SnapshotError {
    return new SnapshotError({ code: 'BAD_STRUCTURE', file: this.#file, offset, problem });
  }
}
