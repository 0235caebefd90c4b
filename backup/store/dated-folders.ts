import { isAcrossRecovery } from '../../election/lineage.ts';
import { parseCompactUtcTime } from '../../lib/utc-time.ts';
import { removeFolder } from '../../storage/disk/disk-promises.ts';
import { firstBytes } from '../../storage/disk/new-file.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import type { Chunks, Disk } from '../../storage/ports.ts';
import { parseSnapshotFileName } from '../../storage/snapshot/snapshot-format.ts';
import type { Catalog } from './catalog.ts';
import { type BackupManifest, highestEpoch } from './manifest.ts';

export type DatedFolder = {
  /** As in 20261218T041530Z. */
  readonly name: string;
  readonly path: string;
  readonly savedMs: number;
  readonly snapshot: ZxidFile;
};

/** A file that the chart has written to each of its volumes. */
const CHART_MARK = 'ensemble';

/**
 * The backups of Helm chart 0.3.0: folders of `okapi snapshot save`, named after their time. They
 * stay outside the manifest, because their zxids need not ascend, and a rollback needs them.
 */
export class DatedFolders {
  readonly #path: string;
  readonly #disk: Disk;

  /** @param path the folder that contains them */
  constructor(path: string, disk: Disk) {
    this.#path = path;
    this.#disk = disk;
  }

  /** Returns them, oldest first. A folder with any other content is not one of them. */
  async list(): Promise<DatedFolder[]> {
    const folders: DatedFolder[] = [];
    for (const name of await this.#names(this.#path)) {
      const [path, savedMs] = [`${this.#path}/${name}`, parseCompactUtcTime(name)];
      if (savedMs === null || (await this.#names(path)).join() !== 'version-2') continue;
      const [file = '', other] = await this.#names(`${path}/version-2`);
      const zxid = parseSnapshotFileName(file)?.zxid;
      if (zxid === undefined || other !== undefined) continue;
      const snapshot = { name: file, path: `${path}/version-2/${file}`, zxid };
      folders.push({ name, path, savedMs, snapshot });
    }
    return folders;
  }

  /** Returns whether the chart has used the folder, which it has shared with any other files. */
  async isChartVolume(): Promise<boolean> {
    const entries = (await this.#disk.listDirectory(this.#path)) ?? [];
    const hasMark = entries.some(({ name, kind }) => name === CHART_MARK && kind === 'file');
    return hasMark || (await this.list()).length > 0;
  }

  async *read({ snapshot }: DatedFolder): Chunks {
    const file = await this.#disk.openForReading(snapshot.path);
    try {
      yield* firstBytes(file, file.bytes);
    } finally {
      await file.close();
    }
  }

  /** Frees the space that killed runs of the chart's script have taken. */
  async removeUnfinished(): Promise<void> {
    const entries = (await this.#disk.listDirectory(this.#path)) ?? [];
    if (!entries.some(({ name }) => name === CHART_MARK)) return;
    for (const { name, kind } of entries) {
      if (kind === 'directory' && name.startsWith('unfinished-')) {
        await removeFolder(this.#disk, `${this.#path}/${name}`);
      }
    }
  }

  /**
   * Removes the folders that the retention would not keep as snapshots of the backup.
   * The caller has checked that its newest state is whole.
   */
  async expire(
    catalog: Catalog,
    rules: { readonly snapshotCount: number | null; readonly keepMs: number | null },
    nowMs: number,
  ): Promise<void> {
    const folders = await this.list();
    if (folders.length === 0 || (rules.snapshotCount ?? rules.keepMs) === null) return;
    const times = folders.map(({ savedMs }) => savedMs);
    for await (const { copiedMs } of catalog.snapshots('oldest first')) times.push(copiedMs);
    for (const { path, savedMs, snapshot } of folders) {
      const later = times.filter((ms) => ms > savedMs);
      // A restore can be a mistake, so its first snapshot alone does not displace what was before.
      const least = isAcrossRecovery(snapshot.zxid.hi, highestEpoch(catalog.manifest)) ? 2 : 1;
      if (later.length < Math.max(least, rules.snapshotCount ?? 0)) return;
      if (!later.some((ms) => ms <= nowMs - (rules.keepMs ?? 0))) return;
      await removeFolder(this.#disk, path);
    }
  }

  async #names(path: string): Promise<string[]> {
    const entries = await this.#disk.listDirectory(path).catch((error: { code?: unknown }) => {
      if (error.code !== 'ENOTDIR') throw error;
      return null;
    });
    return (entries ?? []).map(({ name }) => name).sort();
  }
}

/** Returns the newest folder if it is later than the last complete run of the backup; else null. */
export function datedAfter(
  { asOfMs }: BackupManifest,
  folders: readonly DatedFolder[],
): DatedFolder | null {
  return folders.findLast(({ savedMs }) => savedMs > (asOfMs ?? -Infinity)) ?? null;
}

export function datedText({ name }: DatedFolder): string {
  return `restorable: the folder ${name}`;
}
