import { TextMap } from '../../lib/text-map.ts';
import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { pathText } from '../../protocol/path-bytes.ts';
import { isCreate } from '../../protocol/write-request.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { zxidOf } from '../../storage/log/txn-log-format.ts';
import { isExcluded } from '../../storage/tree/digest.ts';
import { pathOf, type SnapshotNode, statOf } from '../../storage/tree/node-record.ts';
import { TxnScanner } from '../../storage/txn/txn-scanner.ts';
import { BackupReader } from '../read/backup-reader.ts';
import { checkedChunks } from '../store/checksum.ts';
import type { BackupFile } from '../store/manifest.ts';
import type { CopyContext } from './copy-context.ts';
import { SnapshotInspector } from './snapshot-facts.ts';

/** The value of a counter of a znode after a txn. */
type Count = { readonly zxid: Zxid; readonly value: number };

const MAX_PATHS = 10_000;
const MAX_LOGS = 16;
/** Above this, a counter may have overflowed or stopped. */
const MAX_COUNT = 2 ** 30;

/**
 * Finds out from a later snapshot whether a server lacks the last committed writes of a backup.
 *
 * A server that was reset to an older copy of its disk has the right epoch ids, and its logs show
 * the branch only until they are purged. But a znode counts its versions and its created children,
 * so a lost write shows in a counter that is too low, unless later changes and deletions of the
 * same znodes make up for it.
 */
export class RollbackDetector {
  /** Whether a visited znode lacks a write. */
  hasLoss = false;
  /** By path; that of the root is empty. A deleted znode has no version that is high enough. */
  readonly #versions = new TextMap<Count>();
  readonly #creates = new TextMap<Count>();
  /** For visited parents: the number of children that can have been created after the txn. */
  readonly #room = new TextMap<Count>();

  /** Reads the newest snapshot of the backup, and the last logs after it. */
  static async read({ writer: { catalog }, ports }: CopyContext): Promise<RollbackDetector> {
    const writes = new RollbackDetector();
    const { committedZxid, fromZxid } = catalog.manifest.pieces.at(-1)!;
    if (committedZxid === null || compareInt64(committedZxid, fromZxid) < 0) return writes;
    const base: BackupFile | null = (await catalog.basesOf(committedZxid).next()).value ?? null;
    if (base !== null && equalInt64(base.firstZxid, base.lastZxid)) {
      const place = { name: base.name, path: catalog.store.pathOf(base.key), zxid: base.firstZxid };
      const inspector = new SnapshotInspector(place, null, (node) => writes.#addNode(node));
      for await (const _ of inspector.passing(checkedChunks(catalog.store, base), ports.gzip));
    }
    const logs = (await catalog.chain(base, committedZxid)).filter((file) => file !== base);
    for (const log of logs.slice(-MAX_LOGS)) {
      await new BackupReader(catalog).searchLog(log, (txn) => {
        const isLater = compareInt64(zxidOf(txn), committedZxid) > 0;
        if (!isLater) writes.#addTxn(txn);
        return isLater;
      });
    }
    return writes;
  }

  /** Receives the znodes of a snapshot that is not fuzzy, parents first. */
  visit(node: SnapshotNode): void {
    if (isExcluded(node)) return;
    const path = pathOf(node);
    const { czxid, mzxid, version, cversion } = statOf(node);
    const isAfter = (zxid: Zxid, count: Count): boolean => compareInt64(zxid, count.zxid) > 0;
    const set = this.#versions.get(path);
    if (set !== undefined && !isAfter(czxid, set) && isCounting(version)) {
      this.hasLoss ||= version < set.value + (isAfter(mzxid, set) ? 1 : 0);
    }
    const created = this.#creates.get(path);
    if (created !== undefined && !isAfter(czxid, created) && isCounting(cversion)) {
      this.#setRoom(path, { ...created, value: cversion - created.value });
    }
    const room = this.#room.get(parentOf(path));
    if (room !== undefined && isAfter(czxid, room)) {
      this.#setRoom(parentOf(path), { ...room, value: room.value - 1 });
    }
  }

  #setRoom(path: string, room: Count): void {
    this.#room.set(path, room);
    this.hasLoss ||= room.value < 0;
  }

  #addTxn(bytes: Buffer): void {
    const txn = new TxnScanner().scan(bytes);
    const { zxid } = txn.header;
    const ops = txn.type === OpCode.multi ? txn.ops : [txn.op];
    if (ops.some(({ type }) => type === OpCode.error)) return;
    for (const op of ops) {
      const { type, value } = op;
      const path = op.pathBytes <= 1 ? '' : pathText(op);
      if (type === OpCode.setData) keep(this.#versions, path, { zxid, value });
      if (type === OpCode.delete) keep(this.#versions, path, { zxid, value: Infinity });
      if (!isCreate(type)) continue;
      // A multi can delete a znode and create it again, with one zxid.
      this.#versions.delete(path);
      this.#creates.delete(path);
      keep(this.#creates, parentOf(path), { zxid, value });
    }
  }

  #addNode(node: SnapshotNode): void {
    const { mzxid, pzxid, version, cversion } = statOf(node);
    if (version > 0) keep(this.#versions, pathOf(node), { zxid: mzxid, value: version });
    if (cversion > 0) keep(this.#creates, pathOf(node), { zxid: pzxid, value: cversion });
  }
}

/** Adds a count, and forgets the oldest ones if there are too many. */
function keep(counts: TextMap<Count>, path: string, count: Count): void {
  counts.set(path, count);
  if (counts.size <= 2 * MAX_PATHS) return;
  const oldestFirst = [...counts].sort(([, a], [, b]) => compareInt64(a.zxid, b.zxid));
  for (const [old] of oldestFirst.slice(0, MAX_PATHS)) counts.delete(old);
}

function isCounting(value: number): boolean {
  return value >= 0 && value < MAX_COUNT;
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}
