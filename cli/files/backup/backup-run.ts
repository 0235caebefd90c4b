import type { Int64 } from 'jute-ts';
import { compareInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { removeIfThere } from '../../../storage/disk/disk-promises.ts';
import { replaceFile, temporaryPath } from '../../../storage/disk/replace-file.ts';
import type { DataFiles, ZxidFile } from '../../../storage/files/data-directories.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { hexText } from '../../output/value-text.ts';
import type { DataSource } from '../data-source.ts';
import { backUpAuthors } from './backup-authors.ts';
import { BackupFolder } from './backup-folder.ts';
import { LogShipper, type ShipContext, type ShipEnd } from './backup-logs.ts';
import {
  type BackupFile,
  type BackupManifest,
  extended,
  filesOf,
  newestZxid,
  withFile,
} from './backup-manifest.ts';
import { type RetentionOptions, retained } from './backup-retention.ts';
import {
  publishSnapshot,
  type SnapshotCopy,
  snapshotOfCheckpoint,
  stageSnapshot,
} from './backup-snapshots.ts';
import { BackupSource } from './backup-source.ts';

export type BackupOptions = {
  readonly source: DataSource;
  readonly folder: string;
  readonly retention: Omit<RetentionOptions, 'nowMs'>;
};

/** Result of a run. */
export type BackupRun = {
  readonly manifest: BackupManifest;
  /** Files that are new or have grown. */
  readonly copied: readonly BackupFile[];
  readonly removed: readonly BackupFile[];
  /** Gaps of history that this run found. */
  readonly gaps: readonly string[];
  /** Damaged files of the server. The backup has the txns before the damage. */
  readonly problems: readonly string[];
  /** Whether the backup has everything that the server has. */
  readonly isComplete: boolean;
};

/** Limit of attempts in a row at which the server purged a file before it was read. */
const MAX_ATTEMPTS = 10;

/**
 * Updates a backup to the current files of the server.
 *
 * @throws CommandError if the folder or the server's history does not allow it; the disk's errors
 */
export async function runBackup(options: BackupOptions, ports: DiskPorts): Promise<BackupRun> {
  const startMs = ports.time.nowMs();
  const folder = await BackupFolder.open(options.folder, options.source, ports);
  const source = new BackupSource(options.source, ports);
  try {
    const before = folder.manifest;
    await source.hold(newestZxid(before) ?? INT64_ZERO);
    const found = await copyUntilStable({ folder, source, ports });
    const asOfMs = found.isComplete ? startMs : before.asOfMs;
    const removed = await finish({ folder, source, ports }, { startMs, asOfMs }, options);
    await backUpAuthors({ folder, source, ports });
    const known = new Set(before.files);
    const copied = folder.manifest.files.filter((file) => !known.has(file));
    return { manifest: folder.manifest, copied, removed, ...found };
  } finally {
    await source.release();
    await folder.close();
  }
}

type Found = Pick<BackupRun, 'gaps' | 'problems' | 'isComplete'>;

/** Starts again with the current files if the server purged a file before it was read. */
async function copyUntilStable(context: ShipContext): Promise<Found> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await new Shipment(context).ship();
    } catch (error) {
      const isGone = (error as { code?: unknown }).code === 'ENOENT';
      if (!isGone || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}

/** One pass over the server's files. */
class Shipment {
  readonly #context: ShipContext;
  readonly #gaps: string[] = [];
  readonly #problems: string[] = [];
  /** Snapshots that were examined, by name. */
  readonly #copies: Map<string, SnapshotCopy> = new Map();

  constructor(context: ShipContext) {
    this.#context = context;
  }

  async ship(): Promise<Found> {
    const { source } = this.#context;
    const { snapshots } = await source.files();
    const newest = await this.#stageNewest(snapshots);
    // Lists the files again: the logs must contain the txns that arrived while a snapshot was
    // written or copied.
    const files = await source.files();
    let end = await this.#shipLogs(files);
    while (end.kind !== 'complete') {
      const problem = end.problem;
      const hasBase = await this.#beginPiece(files);
      this.#report(end, hasBase);
      if (!hasBase) break;
      end = await this.#shipLogs(files);
      if (end.kind !== 'complete' && end.problem === problem) break;
    }
    if (newest !== null) await this.#publishNewest(newest);
    await this.#copySmallFiles();
    const isComplete = end.kind === 'complete';
    return { gaps: this.#gaps, problems: this.#problems, isComplete };
  }

  async #shipLogs({ logs, snapshots }: DataFiles): Promise<ShipEnd> {
    const to = newestZxid(this.#manifest);
    if (to === null) return { kind: 'gap', problem: '' };
    const end = await new LogShipper(this.#context).ship(logs);
    const last = newestZxid(this.#manifest)!;
    const ahead = snapshots.at(-1);
    if (end.kind !== 'complete' || ahead === undefined) return end;
    if (compareInt64(ahead.zxid, last) <= 0 || isEpochStart(ahead.zxid, last)) return end;
    const copy = await this.#stage(ahead);
    if (copy.kind !== 'staged') return end;
    const problem = `the server's logs end at ${hexText(last)}, but it has a snapshot of ${hexText(ahead.zxid)}`;
    return { kind: 'gap', problem };
  }

  #report(end: ShipEnd & { readonly problem: string }, hasBase: boolean): void {
    if (end.kind === 'damaged') this.#problems.push(end.problem);
    if (end.problem === '' && !hasBase) {
      const { dataDir, dataLogDir } = this.#context.source.data;
      throw new CommandError(
        `cannot start a backup of ${dataDir} (logs in ${dataLogDir}): it has no complete snapshot or checkpoint, and no logs from the first txn on${this.#problems.map((it) => `\n${it}`).join('')}`,
      );
    }
    if (end.kind === 'gap' && end.problem !== '') {
      const from = hasBase ? hexText(this.#manifest.pieces.at(-1)!.fromZxid) : null;
      if (from !== null) this.#gaps.push(`${end.problem}; the backup continues from ${from}`);
      else this.#problems.push(`${end.problem}, and has no snapshot to continue the backup from`);
    }
  }

  /** Starts a new piece of history after the last one, with the oldest possible state. */
  async #beginPiece({ logs, snapshots }: DataFiles): Promise<boolean> {
    const above = newestZxid(this.#manifest);
    if (above === null && logs[0] !== undefined && isFirstOfAll(logs[0].zxid)) {
      await this.#commitPiece(null);
      return true;
    }
    this.#checkSameServer();
    for (const snapshot of snapshots) {
      if (above !== null && compareInt64(snapshot.zxid, above) <= 0) continue;
      const copy = await this.#stage(snapshot);
      if (copy.kind !== 'staged') continue;
      await publishSnapshot(copy.file, this.#context);
      await this.#commitPiece(copy.file);
      return true;
    }
    const made = await snapshotOfCheckpoint(above, this.#context);
    if (made !== null) await this.#commitPiece(made);
    return made !== null;
  }

  /** Compares the directories, because nothing else shows that the histories belong together. */
  #checkSameServer(): void {
    const { manifest, path } = this.#context.folder;
    const { dataDir, dataLogDir } = this.#context.source.data;
    if (manifest.dataDir === dataDir && manifest.dataLogDir === dataLogDir) return;
    throw new CommandError(
      `${path} is the backup of ${manifest.dataDir} (logs in ${manifest.dataLogDir}), and the data in ${dataDir} does not continue it; use one folder for each server`,
    );
  }

  /** @param base snapshot that the piece begins with; null for the beginning of history */
  #commitPiece(base: BackupFile | null): Promise<void> {
    const manifest = base === null ? this.#manifest : withFile(this.#manifest, base);
    const piece =
      base === null
        ? { fromZxid: INT64_ZERO, toZxid: INT64_ZERO }
        : { fromZxid: base.lastZxid, toZxid: base.firstZxid };
    return this.#context.folder.commit({
      ...manifest,
      digest: null,
      pieces: [...manifest.pieces, piece],
    });
  }

  /** Copies the newest complete snapshot; null if the backup has it already, or there is none. */
  async #stageNewest(snapshots: readonly ZxidFile[]): Promise<BackupFile | null> {
    const known = filesOf(this.#manifest, 'snapshot').at(-1)?.firstZxid ?? null;
    for (const snapshot of snapshots.toReversed()) {
      if (known !== null && compareInt64(snapshot.zxid, known) <= 0) return null;
      const copy = await this.#stage(snapshot);
      if (copy.kind === 'staged') return copy.file;
    }
    return null;
  }

  async #publishNewest(file: BackupFile): Promise<void> {
    const manifest = this.#manifest;
    // This snapshot is already the base of a piece.
    if (manifest.files.some(({ name }) => name === file.name)) return;
    const piece = manifest.pieces.at(-1);
    const isCovered =
      piece !== undefined &&
      (compareInt64(file.firstZxid, piece.toZxid) <= 0 ||
        isEpochStart(file.firstZxid, piece.toZxid));
    if (!isCovered) {
      const { disk } = this.#context.ports;
      await removeIfThere(disk, temporaryPath(this.#context.folder.pathOf(file)));
      return;
    }
    await publishSnapshot(file, this.#context);
    await this.#context.folder.commit(extended(withFile(manifest, file), file.firstZxid));
  }

  async #stage(snapshot: ZxidFile): Promise<SnapshotCopy> {
    const known = this.#copies.get(snapshot.name);
    if (known !== undefined) return known;
    const copy = await stageSnapshot(snapshot, this.#context);
    this.#copies.set(snapshot.name, copy);
    if (copy.kind === 'damaged') this.#problems.push(copy.problem);
    return copy;
  }

  async #copySmallFiles(): Promise<void> {
    const { folder, source, ports } = this.#context;
    const { myid, epochs } = await source.smallFiles();
    const files = epochs.map(({ name, text }) => ({ path: `${folder.version}/${name}`, text }));
    if (myid !== null) files.push({ path: `${folder.path}/myid`, text: myid });
    for (const { path, text } of files) {
      if ((await ports.readText(path))?.text === text) continue;
      await replaceFile(ports.disk, path, Buffer.from(text));
    }
  }

  get #manifest(): BackupManifest {
    return this.#context.folder.manifest;
  }
}

/**
 * Writes to the manifest up to when the backup is complete, and removes files that no rule keeps.
 */
async function finish(
  { folder, source, ports }: ShipContext,
  { startMs, asOfMs }: { readonly startMs: number; readonly asOfMs: number | null },
  { retention }: BackupOptions,
): Promise<readonly BackupFile[]> {
  const { manifest, removed } = retained(folder.manifest, { ...retention, nowMs: startMs });
  const { dataDir, dataLogDir } = source.data;
  await folder.commit({
    ...manifest,
    dataDir,
    dataLogDir,
    asOfMs,
    finishedMs: ports.time.nowMs(),
  });
  await folder.remove(removed);
  return removed;
}

function isFirstOfAll({ hi, lo }: Int64): boolean {
  return lo === 1 && (hi === 0 || hi === 1);
}

/** Whether a snapshot is that of a new leader, before the first txn of its epoch. */
function isEpochStart(zxid: Int64, last: Int64): boolean {
  return zxid.lo === 0 && zxid.hi > last.hi;
}
