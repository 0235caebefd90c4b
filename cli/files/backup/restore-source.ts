import { openHistoryAround } from '../../../backup/read/backup-history.ts';
import { type BackupReader, readBackup } from '../../../backup/read/backup-reader.ts';
import { loadState } from '../../../backup/read/load-state.ts';
import {
  type LaterHistory,
  NO_LATER_HISTORY,
  readLaterHistory,
} from '../../../backup/restore/later-history.ts';
import {
  type BackupManifest,
  handoversText,
  highestEpoch,
  pieceOf,
} from '../../../backup/store/manifest.ts';
import { openFileHistory } from '../../../history/files/file-history.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { compareInt64, equalInt64, incrementInt64, int64Key } from '../../../protocol/int64.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { Database } from '../../../storage/database.ts';
import { findDataFiles } from '../../../storage/files/data-directories.ts';
import type { Epochs } from '../../../storage/metadata/epoch-files.ts';
import { readEpochs } from '../../../storage/metadata/replica-metadata.ts';
import { RecoveryError } from '../../../storage/recovery-error.ts';
import type { DataTreeOptions } from '../../../storage/tree/data-tree.ts';
import type { CommonArguments } from '../../command/command.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { hexText } from '../../output/value-text.ts';
import type { DataSource } from '../data-source.ts';
import { dataDirectoriesOf, type LoadedData, loadData, treeOptionsOf } from '../load-data.ts';
import { originText } from '../origin-text.ts';
import { readReplacedFacts } from '../replaced-facts.ts';
import { findHistoryLocation } from './backup-location.ts';
import { findBackup } from './find-backup.ts';
import {
  findPoint,
  type LoggedFacts,
  loggedFacts,
  type RestorePoint,
  type RestoreTarget,
} from './restore-point.ts';

/** The state that a restore writes, and what is known of the history that it is from. */
export type RestoreSource = {
  readonly database: Database;
  readonly tree: DataTreeOptions;
  /** The files that it was loaded from; see `originText`. */
  readonly origin: string;
  /** Time of its last txn; null if no log has that. */
  readonly txnMs: number | null;
  /** Whether a log has its digest, which then matches. */
  readonly isVerified: boolean;
  readonly notes: readonly string[];
  readonly epochs: Epochs;
  /** Highest epoch in the whole source, also after the state. */
  readonly highestEpoch: number;
  /** Nothing for an exact copy. */
  readonly later: LaterHistory;
  /** When the whole source ends, whichever state is restored; null if that is not known. */
  readonly newestMs: number | null;
  /** Content of the original server's file; null if there is none. */
  readonly myid: string | null;
};

type SourceArguments = CommonArguments & {
  readonly backup: string;
  readonly exact: boolean;
  readonly 'log-dir': string | null;
};

type Wish = { readonly target: RestoreTarget; readonly isExact: boolean };

/** Loads a state from the first operand of `okapi restore`. */
export async function loadRestoreSource(
  target: RestoreTarget,
  args: SourceArguments,
  ports: DiskPorts,
): Promise<RestoreSource> {
  const found = await findBackup(args.backup, { wantsNewest: target.kind === 'newest' }, ports);
  if (found === null) return loadPlace(target, args, ports);
  const loaded = await loadPlace(target, { ...args, backup: found.place }, ports);
  const highestEpoch = Math.max(loaded.highestEpoch, found.highestEpoch);
  return {
    ...loaded,
    origin: `${loaded.origin}, in ${found.place}`,
    highestEpoch,
    newestMs: found.newestMs,
  };
}

async function loadPlace(
  target: RestoreTarget,
  args: SourceArguments,
  ports: DiskPorts,
): Promise<RestoreSource> {
  const place = await findHistoryLocation(args.backup, args, ports);
  const wish = { target, isExact: args.exact };
  if (place.kind === 'data') return fromDirectory(place.source, wish, ports);
  return readBackup(
    place.store,
    (reader) => fromBackup(reader, wish, ports),
    ({ later }) => later.damaged.length > 0,
  );
}

export async function fromBackup(
  reader: BackupReader,
  { target, isExact }: Wish,
  ports: DiskPorts,
): Promise<RestoreSource> {
  const { manifest, store } = reader.catalog;
  const point = await findPoint(target, {
    name: store.name,
    manifest,
    ports,
    openFileHistory: (ms) => openHistoryAround(reader, ms, ports),
  });
  const zxid = point.zxid!;
  const tree = treeOptionsOf({ config: null }, ports);
  const state = await loadState(reader, { zxid, tree, allowsDropped: isExact }, ports);
  const handovers = target.kind === 'newest' ? handoversText(manifest) : [];
  return {
    ...state,
    tree,
    origin: originText({ ...state, mayLackLogs: false }),
    notes: [...point.notes, ...handovers, ...doubtsOf(manifest, target, zxid)],
    epochs: manifest.epochs,
    highestEpoch: highestEpoch(manifest),
    later: isExact ? NO_LATER_HISTORY : await laterIn(reader, state.database, ports),
    newestMs: manifest.files.at(-1)?.copiedMs ?? null,
    myid: manifest.myid,
  };
}

/** Reads the later logs, and the snapshots that can have more: after a gap, and the newest. */
async function laterIn(
  reader: BackupReader,
  database: Database,
  ports: DiskPorts,
): Promise<LaterHistory> {
  const { catalog, directories } = reader;
  catalog.skipsLostPages = true;
  const all = await catalog.files(incrementInt64(database.lastTxnZxid));
  const newest = all.findLast(({ kind }) => kind === 'snapshot');
  const starts = new Set(catalog.manifest.pieces.map(({ fromZxid }) => int64Key(fromZxid)));
  const wanted = all.filter(
    (it) =>
      it.kind === 'log' ||
      (it.kind === 'snapshot' && (it === newest || starts.has(int64Key(it.lastZxid)))),
  );
  const disk = reader.disk(wanted);
  const files = await findDataFiles(directories, disk);
  const later = await readLaterHistory(database, files, { ...ports, disk });
  const lostPages = [...catalog.lostPages.keys()].map(({ key }) => key);
  return { ...later, damaged: [...later.damaged, ...lostPages] };
}

function doubtsOf(manifest: BackupManifest, target: RestoreTarget, zxid: Zxid): string[] {
  const piece = pieceOf(manifest, zxid);
  if (piece === null) return ['the ensemble has discarded this txn as uncommitted'];
  const next = manifest.pieces[manifest.pieces.indexOf(piece) + 1];
  if (target.kind === 'newest' && (manifest.asOfMs === null || next !== undefined)) {
    return ['the last run of the backup was not completed, so the server may have had later txns'];
  }
  // Logs of a data directory can end with proposals, and a gap hides what has become of them.
  const endsEpoch =
    zxid.hi > 0 &&
    zxid.hi === piece.toZxid.hi &&
    next?.generation === piece.generation &&
    next.fromZxid.hi > zxid.hi;
  const isKnown = piece.committedZxid !== null && compareInt64(zxid, piece.committedZxid) <= 0;
  return endsEpoch && !isKnown ? ['the backup does not show whether this txn was committed'] : [];
}

async function fromDirectory(
  source: DataSource,
  { target, isExact }: Wish,
  ports: DiskPorts,
): Promise<RestoreSource> {
  const directories = dataDirectoriesOf(source);
  const point = await findPoint(target, {
    name: source.dataDir,
    manifest: null,
    ports,
    openFileHistory: () => openFileHistory({ directories, nowMs: ports.time.nowMs() }, ports),
  });
  const loaded = await load(source, point, ports);
  const { database } = loaded;
  const logged = await loggedFacts(database.lastProcessedZxid, { source, ports });
  const epochs = await readEpochs(directories.snapDir, ports.disk);
  const { logs, snapshots } = await findDataFiles(directories, ports.disk);
  const lastLog = logs.at(-1);
  // Replaced files lie beside the epochs of the history that clients have seen since.
  const isReplaced = (await readReplacedFacts(source.dataDir, ports)) !== null;
  const { accepted } = isReplaced ? await readEpochs(`${source.dataDir}/..`, ports.disk) : epochs;
  const zxids = [database.lastProcessedZxid, lastLog?.zxid, snapshots.at(-1)?.zxid];
  return {
    database,
    tree: treeOptionsOf(source, ports),
    origin: originText(loaded),
    txnMs: logged?.ms ?? null,
    isVerified: checkDigest(loaded, logged) === 'verified',
    notes: point.notes,
    epochs,
    highestEpoch: Math.max(
      epochs.accepted ?? 0,
      accepted ?? 0,
      ...zxids.map((zxid) => zxid?.hi ?? 0),
    ),
    later:
      isExact || target.kind === 'newest'
        ? NO_LATER_HISTORY
        : await readLaterHistory(database, { logs, snapshots }, ports),
    newestMs:
      lastLog === undefined
        ? null
        : ((await loggedFacts(lastLog.zxid, { source, ports }))?.ms ?? null),
    myid: await ports.readText(`${source.dataDir}/myid`),
  };
}

/** Loads the state after exactly this txn. */
async function load(
  source: DataSource,
  { zxid }: RestorePoint,
  ports: DiskPorts,
): Promise<LoadedData> {
  const loaded = await loadData(source, ports, { placesHold: true, upTo: zxid }).catch((error) => {
    const isBefore = error instanceof RecoveryError && error.code === 'NO_SNAPSHOT';
    if (!isBefore || zxid === null) throw error;
    const { snapDir } = dataDirectoriesOf(source);
    throw new CommandError(
      `cannot restore zxid ${hexText(zxid)}: it is before the oldest state in ${snapDir} (${error.problem}); name a later zxid, or another backup`,
      { cause: error },
    );
  });
  const last = loaded.database.lastProcessedZxid;
  if (zxid === null || equalInt64(zxid, last)) return loaded;
  throw new CommandError(
    `${source.dataDir} has no txn ${hexText(zxid)}; the last one before it is ${hexText(last)}; okapi txnlog dump lists all txns`,
  );
}

/** Compares the digest of the state with that in the log. @throws CommandError if they differ */
function checkDigest(
  { database, digestMismatchCount, hasLoggedDigest }: LoadedData,
  logged: LoggedFacts | null,
): 'verified' | 'none' {
  const { tree } = database;
  const isOther =
    tree.digestEnabled && logged?.digest != null && !equalInt64(logged.digest, tree.digest);
  if (digestMismatchCount > 0 || isOther) {
    throw new CommandError(
      `cannot restore this state: its digest differs from that in the log (${toPlural(digestMismatchCount, 'difference')}), so the server had another state. Nothing was written; restore from the backup of another server of the ensemble, and report this as a bug`,
    );
  }
  return hasLoggedDigest || (tree.digestEnabled && logged?.digest != null) ? 'verified' : 'none';
}
