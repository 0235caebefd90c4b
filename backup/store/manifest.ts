import type { Int64 } from 'jute-ts';
import { type EpochIds, NO_EPOCH_IDS } from '../../election/membership/lineage.ts';
import { isoUtcTime } from '../../lib/utc-time.ts';
import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import type { Epochs } from '../../storage/metadata/epoch-files.ts';

/** Name of the record that describes a backup. A file is part of the backup only through it. */
export const MANIFEST_NAME = 'okapi-backup.json';

/** Anything that the manifest names. Bytes after the first `bytes` are ignored. */
export type StoredObject = {
  /** Where the store has it. */
  readonly key: string;
  readonly bytes: number;
  readonly crc32: number;
  /** Of a log, its first txn; of a snapshot, the zxid in its name. */
  readonly firstZxid: Zxid;
  /**
   * Of a log, its last txn; of a snapshot, the last txn of which it can contain parts. At this zxid
   * the state is consistent: for Okapi's snapshots at once, for those of Apache's server after the
   * logs up to it are replayed.
   */
  readonly lastZxid: Zxid;
};

export type BackupFile = StoredObject & {
  readonly name: string;
  /** 'dropped' is a log of txns that the ensemble has truncated after they were copied. */
  readonly kind: 'snapshot' | 'log' | 'dropped';
  /**
   * Adler-32 of the last txn of a log, or of the last bytes of a snapshot, by which the same one is
   * recognized on a server. Null for a snapshot that an earlier release has copied.
   */
  readonly lastEntry: number | null;
  /** The earliest and latest time of a log's txns; null if they are not known. */
  readonly times: { readonly minMs: number; readonly maxMs: number } | null;
  /** Path of the server's file. */
  readonly source: string;
  readonly copiedMs: number;
};

/** A list of older files, which keeps the manifest short. Its zxids span those of the files. */
export type IndexPage = StoredObject & {
  readonly fileCount: number;
  readonly snapshotCount: number;
};

/**
 * A range of history without a gap. Every txn from `fromZxid` to `toZxid` can be restored. If
 * `toZxid` is lower, none can yet, because the first snapshot contains parts of txns that are not
 * in the backup.
 */
export type BackupPiece = {
  readonly fromZxid: Zxid;
  readonly toZxid: Zxid;
  /** The piece is known to be committed up to here; null if nothing is known. */
  readonly committedZxid: Zxid | null;
  /** Time at which the server had nothing that the piece lacks; null if there was none. */
  readonly asOfMs: number | null;
  /** Counts from 1. Each restore or recovery of the ensemble begins the next one. */
  readonly generation: number;
};

/** Where the newest txn was in a server's log. It is only a hint. */
export type LogCursor = { readonly name: string; readonly offset: number };

/** A deployment whose backup it is, or was; see `Claim`. */
export type BackupOwner = {
  /** None if they are not known. */
  readonly names: readonly string[];
  /** The newest zxid before its first run; null if it has begun the backup. */
  readonly afterZxid: Zxid | null;
};

export type BackupManifest = {
  /** Number of commits so far; 0 if an earlier release has made the last one. */
  readonly sequence: number;
  /** The last owners, ending with the present one. None if release 0.4.0 has committed last. */
  readonly owners: readonly BackupOwner[];
  /** Directories of the server, or its address. */
  readonly dataDir: string;
  readonly dataLogDir: string;
  readonly myid: string | null;
  readonly epochs: Epochs;
  readonly epochIds: EpochIds;
  /** Time up to which the backup is complete; null before the first run has completed. */
  readonly asOfMs: number | null;
  readonly finishedMs: number | null;
  /** Digest of the tree at the newest zxid; null if it is not known. */
  readonly digest: Int64 | null;
  readonly cursor: LogCursor | null;
  /** Ascending, also across generations, because a restore makes zxids jump ahead. */
  readonly pieces: readonly BackupPiece[];
  readonly pages: readonly IndexPage[];
  /** The files that are in no page, ascending. */
  readonly files: readonly BackupFile[];
  /** Keys of objects that are no longer part of the backup, and may still exist. */
  readonly garbage: readonly string[];
  /** Interrupted runs have left nothing from before this sequence number. */
  readonly sweptSequence: number;
};

export const EMPTY_MANIFEST: BackupManifest = {
  sequence: 0,
  owners: [],
  dataDir: '',
  dataLogDir: '',
  myid: null,
  epochs: { accepted: null, current: null },
  epochIds: NO_EPOCH_IDS,
  asOfMs: null,
  finishedMs: null,
  digest: null,
  cursor: null,
  pieces: [],
  pages: [],
  files: [],
  garbage: [],
  sweptSequence: 0,
};

/** Returns the last zxid of the backup; null if it is empty. */
export function newestZxid({ pieces }: BackupManifest): Zxid | null {
  return pieces.at(-1)?.toZxid ?? null;
}

/** Returns the last zxid that can be restored; null if there is none. */
export function newestRestorable(manifest: BackupManifest): Zxid | null {
  return manifest.pieces.findLast((it) => pieceOf(manifest, it.toZxid) !== null)?.toZxid ?? null;
}

/** Returns the piece from which a zxid can be restored; null if there is none. */
export function pieceOf({ pieces }: BackupManifest, zxid: Zxid): BackupPiece | null {
  const has = ({ fromZxid, toZxid }: BackupPiece): boolean =>
    compareInt64(fromZxid, zxid) <= 0 && compareInt64(zxid, toZxid) <= 0;
  return pieces.findLast(has) ?? null;
}

/** Returns the highest epoch that the backup knows of, from which a restore must jump. */
export function highestEpoch(manifest: BackupManifest): number {
  const { accepted, current } = manifest.epochs;
  return Math.max(accepted ?? 0, current ?? 0, newestZxid(manifest)?.hi ?? 0);
}

export function fileCount({ pages, files }: BackupManifest): number {
  return pages.reduce((sum, page) => sum + page.fileCount, files.length);
}

export function byZxid(a: BackupFile, b: BackupFile): number {
  return compareInt64(a.firstZxid, b.firstZxid) || (a.name < b.name ? -1 : 1);
}

/** Returns a line for each generation that a new owner has begun. */
export function handoversText({ owners, pieces }: BackupManifest): string[] {
  return generationEnds(pieces).flatMap((end) => {
    const owner = owners.slice(1).findLast((it) => it.afterZxid && equalInt64(it.afterZxid, end));
    if (owner === undefined) return [];
    return `${owner.names.join(', ')} has continued the backup after zxid ${zxidToString(end)}; if that was a rehearsal, restore with --to ${zxidToString(end)}`;
  });
}

/** Returns the last zxid of each generation that another one has followed. */
export function generationEnds(pieces: readonly BackupPiece[]): Zxid[] {
  return pieces
    .filter(({ generation }, at) => generation < (pieces[at + 1]?.generation ?? 0))
    .map(({ toZxid }) => toZxid);
}

/** Returns a line for each piece of history. */
export function piecesText({ pieces }: BackupManifest): string[] {
  const loneCount = pieces.filter((it) => equalInt64(it.fromZxid, it.toZxid)).length;
  return pieces.map(({ fromZxid, toZxid, generation, asOfMs }) => {
    const [from, to] = [zxidToString(fromZxid), zxidToString(toZxid)];
    if (compareInt64(fromZxid, toZxid) > 0) {
      return `not yet restorable: zxid ${to}, because the snapshot contains parts of txns up to ${from}`;
    }
    // No txn tells the time of a lone snapshot.
    const showsTime = loneCount > 1 && equalInt64(fromZxid, toZxid) && asOfMs !== null;
    const time = showsTime ? `, the state at ${isoUtcTime(asOfMs)}` : '';
    const label = generation > 1 ? ` (generation ${generation})` : '';
    return `restorable: every zxid from ${from} to ${to}${time}${label}`;
  });
}

/** Size from which a log is never rewritten. */
const SHORT_LOG_BYTES = 1 << 20;

/** Returns the logs at the end that the next run may merge with its txns, newest first. */
export function shortLogs({ files }: BackupManifest): BackupFile[] {
  const logs = files.filter(({ kind }) => kind === 'log').reverse();
  const count = logs.findIndex(
    (it) => it.bytes >= SHORT_LOG_BYTES || it.source !== logs[0]!.source,
  );
  return count < 0 ? logs : logs.slice(0, count);
}
