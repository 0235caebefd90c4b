import type { Int64 } from 'jute-ts';
import {
  compareInt64,
  equalInt64,
  INT64_MINUS_ONE,
  incrementInt64,
} from '../../../protocol/int64.ts';
import { adler32 } from '../../../storage/adler32.ts';
import type { ZxidFile } from '../../../storage/files/data-directories.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { hexText } from '../../output/value-text.ts';
import { decodeEntry } from '../txnlog/txn-view.ts';
import { type ScannedEntry, scanLog } from '../txnlog/txnlog-scan.ts';
import type { BackupFolder } from './backup-folder.ts';
import { type BackupFile, extended, filesOf, withFile } from './backup-manifest.ts';
import { LogSegment } from './backup-segment.ts';
import type { BackupSource } from './backup-source.ts';

/** Why copying the logs of a server ended. */
export type ShipEnd =
  /** All logs were copied to their end. */
  | { readonly kind: 'complete' }
  /**
   * The next txns are missing: the server purged them before they were copied, or never had them
   * because it received a snapshot instead.
   */
  | { readonly kind: 'gap'; readonly problem: string }
  /** The next bytes are damaged. */
  | { readonly kind: 'damaged'; readonly problem: string };

export type ShipContext = {
  readonly folder: BackupFolder;
  readonly source: BackupSource;
  readonly ports: DiskPorts;
};

/**
 * Size up to which a log of the backup is rewritten when the same log of the server has grown. This
 * avoids many small files after many small runs. Larger logs stay as they are, and new txns go to a
 * new file, so that a run writes only new txns.
 */
const SHORT_LOG_BYTES = 1 << 20;

/**
 * Copies the txns after the newest one of the backup from the server's logs, in order and each
 * once. It stops at a missing or damaged txn; the backup then has all txns before.
 */
export class LogShipper {
  readonly #context: ShipContext;
  /** Newest zxid of the piece that is being continued. */
  #last: Int64;
  /** Newest log of the piece; null if it has none yet. */
  readonly #newestLog: BackupFile | null;
  #isNewestSeen = false;
  /** Whether the server has a txn that the backup also has. */
  #isOlderSeen = false;
  #segment: LogSegment | null = null;
  #pending: Buffer[] = [];
  #stop: ShipEnd | null = null;
  /** Newest txn, for its digest. */
  #newest: Buffer | null = null;

  constructor(context: ShipContext) {
    this.#context = context;
    const { manifest } = context.folder;
    const piece = manifest.pieces.at(-1)!;
    this.#last = piece.toZxid;
    const log = filesOf(manifest, 'log').at(-1) ?? null;
    const isOfPiece = log !== null && compareInt64(log.lastZxid, piece.fromZxid) >= 0;
    this.#newestLog = isOfPiece ? log : null;
  }

  /** @throws CommandError if the server has another history; the disk's errors */
  async ship(logs: readonly ZxidFile[]): Promise<ShipEnd> {
    const first = this.#newestLog?.lastZxid ?? incrementInt64(this.#last);
    const start = logs.findLastIndex(({ zxid }) => compareInt64(zxid, first) <= 0);
    for (const log of logs.slice(Math.max(0, start))) {
      await this.#context.source.keepHolding();
      await this.#shipFile(log);
      if (this.#stop !== null) return this.#stop;
    }
    this.#checkNotTruncated();
    return { kind: 'complete' };
  }

  async #shipFile(log: ZxidFile): Promise<void> {
    const { ports } = this.#context;
    const out = { drained: () => this.#write(log) };
    try {
      const end = await scanLog(log.path, { afterZxid: INT64_MINUS_ONE }, { ...ports, out }, (it) =>
        this.#onEntry(it),
      );
      await this.#write(log);
      if (end.kind === 'damaged') this.#stop ??= { kind: 'damaged', problem: end.problem };
      await this.#publish(log);
    } finally {
      await this.#segment?.discard();
      this.#segment = null;
      this.#pending = [];
    }
  }

  #onEntry({ zxid, bytes }: ScannedEntry): void {
    if (this.#stop !== null) return;
    if (compareInt64(zxid, this.#last) <= 0) {
      this.#onKnown(zxid, bytes);
      return;
    }
    this.#stop = this.#whyNotNext(zxid);
    if (this.#stop !== null) return;
    this.#last = zxid;
    this.#isNewestSeen = true;
    this.#newest = Buffer.from(bytes);
    this.#pending.push(this.#newest);
  }

  /** Handles a txn that the backup has, and compares it if it is the newest of the backup. */
  #onKnown(zxid: Int64, bytes: Buffer): void {
    const newest = this.#newestLog;
    if (newest === null || this.#isNewestSeen) return;
    this.#isOlderSeen = true;
    if (!equalInt64(zxid, newest.lastZxid)) return;
    if (adler32(bytes, 0, bytes.length) !== newest.lastEntry) {
      throw this.#differs(`txn ${hexText(zxid)} of the server differs from that of the backup`);
    }
    this.#isNewestSeen = true;
  }

  #whyNotNext(zxid: Int64): ShipEnd | null {
    this.#checkNotTruncated();
    const expected = incrementInt64(this.#last);
    if (equalInt64(zxid, expected)) return null;
    // A new epoch can follow immediately if the old epoch is known to end here.
    const isEndKnown = this.#newestLog === null || this.#isNewestSeen;
    if (isEndKnown && zxid.hi > this.#last.hi && zxid.lo === 1) return null;
    return {
      kind: 'gap',
      problem: `the server no longer has the txns between ${hexText(this.#last)} and ${hexText(zxid)}`,
    };
  }

  /**
   * An ensemble can truncate uncommitted txns, and a directory can be restored to an earlier state.
   */
  #checkNotTruncated(): void {
    const newest = this.#newestLog;
    if (newest === null || this.#isNewestSeen || !this.#isOlderSeen) return;
    throw this.#differs(`the server does not have txn ${hexText(newest.lastZxid)} of the backup`);
  }

  #differs(what: string): CommandError {
    const { path } = this.#context.folder;
    return new CommandError(
      `cannot continue the backup ${path}: ${what}. The history of the server has changed: its data was restored, or the ensemble truncated uncommitted txns; back up to a new folder, and keep this one for the earlier history`,
    );
  }

  /** Writes the pending txns to a new segment, or to one that continues a short log. */
  async #write(log: ZxidFile): Promise<void> {
    const pending = this.#pending;
    if (pending.length === 0) return;
    this.#pending = [];
    const { folder, ports, source } = this.#context;
    this.#segment ??= await LogSegment.begin(folder, this.#shortLog(log), pending[0]!, ports.disk);
    await this.#segment.append(pending);
    await source.keepHolding();
  }

  #shortLog(log: ZxidFile): BackupFile | null {
    const last = filesOf(this.#context.folder.manifest, 'log').at(-1);
    if (last === undefined || this.#newestLog === null) return null;
    return last.source === log.path && last.bytes < SHORT_LOG_BYTES ? last : null;
  }

  async #publish(log: ZxidFile): Promise<void> {
    const segment = this.#segment;
    if (segment === null) return;
    const { folder, ports } = this.#context;
    // A txn of the backup must not get lost on the server, so the server's own pending write
    // becomes durable first.
    await syncSource(log.path, ports);
    const written = await segment.finish(ports);
    const digest = digestOf(this.#newest);
    const file = { ...written, source: log.path, copiedMs: ports.time.nowMs() };
    await folder.commit({
      ...extended(withFile(folder.manifest, file), written.lastZxid),
      digest,
    });
  }
}

/** If the file is on a read-only disk, or was purged, it has no pending writes. */
async function syncSource(path: string, { disk }: DiskPorts): Promise<void> {
  try {
    await disk.syncFile(path);
  } catch (error) {
    const { code } = error as { code?: unknown };
    if (code !== 'ENOENT' && code !== 'EROFS' && code !== 'EINVAL') throw error;
  }
}

/** Returns the digest of the tree after a txn; null if the log does not contain it. */
function digestOf(txn: Buffer | null): Int64 | null {
  if (txn === null) return null;
  const decoded = decodeEntry(txn);
  return decoded.kind === 'txn' ? (decoded.digest?.treeDigest ?? null) : null;
}
