import type { Int64 } from 'jute-ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { CONFIG_PATH, QUOTA_PATH, ROOT_PATH, ZOOKEEPER_PATH } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, READ_ACL_UNSAFE } from '../../protocol/permission.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import { SnapshotError } from '../../storage/snapshot/snapshot-error.ts';
import { parseSnapshotFileName } from '../../storage/snapshot/snapshot-format.ts';
import { SnapshotReader } from '../../storage/snapshot/snapshot-reader.ts';
import { decompressed, fileChunks } from '../../storage/snapshot/snapshot-stream.ts';
import { UNRESOLVED_ACL } from '../../storage/tree/lost-acls.ts';
import {
  OPEN_ACL_KEY,
  PersistedOffset,
  type SnapshotNode,
  snapshotNode,
} from '../../storage/tree/node-record.ts';
import { DIGEST_VERSION } from '../../storage/txn/txn-codec.ts';
import { type FileSource, filesChanged, withFile } from './history-files.ts';
import type { PathFilter } from './path-filter.ts';

/** A state from which logs are replayed: a snapshot, or the empty tree if `file` is null. */
export type Base = { readonly zxid: Zxid; readonly file: ZxidFile | null };

export type BaseFacts = {
  /**
   * The last transaction of which the base may contain parts. Apache's server takes its snapshots
   * while the tree changes, so states are exact only from this zxid on.
   */
  readonly exactFrom: Zxid;
  /**
   * The digest of the tree at `exactFrom`. If null, `exactFrom` is only the highest zxid in a Stat,
   * and a later setACL or delete can have left no trace.
   */
  readonly digest: Int64 | null;
  readonly hasEphemerals: boolean;
  /** Size without compression. */
  readonly bytes: number;
};

/** Facts of snapshots that were read to their end, by path. `bytes` is the size of the file. */
export type SnapshotCache = Map<string, { readonly bytes: number; readonly facts: BaseFacts }>;

/** Receives a node, which is valid until the call returns. */
export type VisitNode = (node: SnapshotNode, acl: readonly ACL[]) => void;

/** Awaited between the blocks of a file, so that a caller can write what it has collected. */
export type Drain = () => Promise<void>;

const EMPTY_FACTS: BaseFacts = {
  exactFrom: INT64_ZERO,
  digest: null,
  hasEphemerals: false,
  bytes: 0,
};
/** Offsets of czxid, mzxid and pzxid in a StatPersisted. */
const ZXID_OFFSETS = [0, 8, PersistedOffset.PZXID] as const;

/** Streams the nodes of bases, and remembers what that shows about them. */
export class BaseReader {
  readonly #source: FileSource;
  readonly #cache: SnapshotCache;
  /** Null for a damaged or incomplete snapshot, which is not cached: it may be being written. */
  readonly #facts = new Map<Base, BaseFacts | null>();

  constructor(source: FileSource, cache: SnapshotCache) {
    this.#source = source;
    this.#cache = cache;
  }

  /** Returns the facts of a base; null if it is damaged. Reads it, unless that was done before. */
  async facts(base: Base): Promise<BaseFacts | null> {
    const { file } = base;
    if (file === null) return EMPTY_FACTS;
    const known = this.#facts.get(base);
    if (known !== undefined) return known;
    const cached = this.#cache.get(file.path);
    const bytes = await withFile(file, this.#source, async (opened) => opened.bytes);
    if (cached?.bytes !== bytes) return this.tryRead(base, selectNone, () => {});
    this.#facts.set(base, cached.facts);
    return cached.facts;
  }

  /** Visits the selected nodes of a base whose facts are known, parents first. */
  async read(base: Base, filter: PathFilter, visit: VisitNode, drain?: Drain): Promise<void> {
    if ((await this.tryRead(base, filter, visit, drain)) === null) throw filesChanged(base.file!);
  }

  /** Visits the selected nodes. Returns null if the base is damaged: they are then worthless. */
  async tryRead(
    base: Base,
    filter: PathFilter,
    visit: VisitNode,
    drain?: Drain,
  ): Promise<BaseFacts | null> {
    const { file } = base;
    if (file === null) {
      visitBuiltIns(filter, visit);
      return EMPTY_FACTS;
    }
    if (this.#facts.get(base) === null) return null;
    const facts = await this.#readFile(file, filter, visit, drain).catch((error: unknown) => {
      if (!(error instanceof SnapshotError)) throw error;
      this.#cache.delete(file.path);
      return null;
    });
    this.#facts.set(base, facts);
    return facts;
  }

  #readFile(
    file: ZxidFile,
    filter: PathFilter,
    visit: VisitNode,
    drain?: Drain,
  ): Promise<BaseFacts> {
    const acls = new Map<number, readonly ACL[]>([[OPEN_ACL_KEY, OPEN_ACL_UNSAFE]]);
    let { hi, lo } = file.zxid;
    let hasEphemerals = false;
    const node = (each: SnapshotNode): void => {
      const { stat, statAt } = each;
      // The mzxid of the configuration node, whose version is −1, is not that of a transaction.
      for (let i = stat.getInt32(statAt + 32) === -1 ? 2 : 0; i < ZXID_OFFSETS.length; i++) {
        const at = statAt + ZXID_OFFSETS[i]!;
        if ((stat.getInt32(at) - hi || stat.getUint32(at + 4) - (lo >>> 0)) <= 0) continue;
        hi = stat.getInt32(at);
        lo = stat.getInt32(at + 4);
      }
      const ownerAt = statAt + PersistedOffset.EPHEMERAL_OWNER;
      hasEphemerals ||= (stat.getInt32(ownerAt) | stat.getInt32(ownerAt + 4)) !== 0;
      if (!filter(0, each.view, each.pathAt, each.pathBytes)) return;
      visit(each, acls.get(each.aclKey) ?? UNRESOLVED_ACL);
    };
    const reader = new SnapshotReader(
      { session: () => {}, acl: (key, acl) => acls.set(key, acl), node },
      { file: file.path, allowUnknownAcls: true },
    );
    const { gzip, signal } = this.#source;
    const compression = parseSnapshotFileName(file.name)?.compression ?? 'none';
    return withFile(file, this.#source, async (opened) => {
      const stored = fileChunks(opened, Math.min(opened.bytes + 1, 1 << 20));
      let bytes = 0;
      for await (const chunk of decompressed(stored, compression, { gzip, file: file.path })) {
        signal?.throwIfAborted();
        reader.push(chunk);
        bytes += chunk.length;
        await drain?.();
      }
      const { digest } = reader.end();
      const isKnown = digest?.version === DIGEST_VERSION && !equalInt64(digest.zxid, INT64_ZERO);
      const exactFrom =
        isKnown && compareInt64(digest.zxid, { hi, lo }) > 0 ? digest.zxid : { hi, lo };
      const facts = { exactFrom, digest: isKnown ? digest.value : null, hasEphemerals, bytes };
      this.#cache.set(file.path, { bytes: opened.bytes, facts });
      return facts;
    });
  }
}

function selectNone(): boolean {
  return false;
}

/** Visits the nodes of a new database (see `TreeWriter.createBuiltIns`). */
function visitBuiltIns(filter: PathFilter, visit: VisitNode): void {
  const zero = INT64_ZERO;
  const longs = { czxid: zero, mzxid: zero, ctime: zero, mtime: zero, pzxid: zero };
  for (const path of [ROOT_PATH, ZOOKEEPER_PATH, CONFIG_PATH, QUOTA_PATH]) {
    const aversion = path === CONFIG_PATH ? -1 : 0;
    const stat = { ...longs, version: 0, cversion: 0, aversion, ephemeralOwner: zero };
    const node = snapshotNode({ path, data: Buffer.alloc(0), aclKey: OPEN_ACL_KEY, stat });
    if (!filter(0, node.view, node.pathAt, node.pathBytes)) continue;
    visit(node, path === CONFIG_PATH ? READ_ACL_UNSAFE : OPEN_ACL_UNSAFE);
  }
}
