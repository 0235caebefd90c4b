import { removeIfThere } from '../../../storage/disk/disk-promises.ts';
import { replaceFile, TEMPORARY_PREFIX } from '../../../storage/disk/replace-file.ts';
import { zxidOfLogFile } from '../../../storage/files/log-file-name.ts';
import { parseSnapshotFileName } from '../../../storage/snapshot/snapshot-format.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import type { DataSource } from '../data-source.ts';
import { namesIn } from '../data-source.ts';
import {
  type BackupFile,
  type BackupManifest,
  emptyManifest,
  formatManifest,
  MANIFEST_NAME,
  parseManifest,
} from './backup-manifest.ts';

export type FolderPorts = Pick<DiskPorts, 'disk' | 'time' | 'readText'>;

/**
 * Returns the manifest of a backup folder; null if the directory has none.
 *
 * @throws CommandError if it is damaged
 */
export async function readManifest(
  folder: string,
  ports: FolderPorts,
): Promise<BackupManifest | null> {
  const path = `${folder}/${MANIFEST_NAME}`;
  const text = (await ports.readText(path))?.text ?? null;
  return text === null ? null : parseManifest(text, path, ports.time);
}

/**
 * A folder that a backup is written to. It is also a data directory: `version-2` contains what it
 * contains in a server.
 *
 * A file gets its name only when it is durable and was read again, and it is part of the backup
 * only when the manifest names it. Files do not change, except that a short log can be replaced by
 * a longer one with the same first bytes. After an interrupted run, all files that the manifest
 * names are therefore intact, and all others are leftovers.
 */
export class BackupFolder {
  readonly path: string;
  readonly #ports: FolderPorts;
  #manifest: BackupManifest;

  private constructor(path: string, manifest: BackupManifest, ports: FolderPorts) {
    this.path = path;
    this.#manifest = manifest;
    this.#ports = ports;
  }

  /**
   * Opens or creates a folder, and locks it until `close`.
   *
   * @throws CommandError if the folder is in use, is not a backup, or does not match its manifest
   */
  static async open(path: string, source: DataSource, ports: FolderPorts): Promise<BackupFolder> {
    const version = `${path}/version-2`;
    if ((await readManifest(path, ports)) === null) await checkIsEmpty(path, ports);
    await ports.disk.makeDirectory(version);
    await lock(version, ports);
    const folder = new BackupFolder(path, emptyManifest(source), ports);
    try {
      // Reads the manifest again, because only now no other process can write it.
      const known = await readManifest(path, ports);
      if (known === null) await folder.commit(folder.manifest);
      else await folder.#take(known);
      await folder.#removeLeftovers();
      return folder;
    } catch (error) {
      await folder.close();
      throw error;
    }
  }

  get manifest(): BackupManifest {
    return this.#manifest;
  }

  /** Directory of the logs and snapshots. */
  get version(): string {
    return `${this.path}/version-2`;
  }

  pathOf({ name }: Pick<BackupFile, 'name'>): string {
    return `${this.version}/${name}`;
  }

  /**
   * Replaces the manifest durably. If this rejects with an error of the disk, the old one remains.
   */
  async commit(manifest: BackupManifest): Promise<void> {
    const text = formatManifest(manifest, this.#ports.time);
    await replaceFile(this.#ports.disk, `${this.path}/${MANIFEST_NAME}`, Buffer.from(text));
    this.#manifest = manifest;
  }

  /** Removes files that the manifest no longer names, in this order. */
  async remove(files: readonly BackupFile[]): Promise<void> {
    for (const file of files) await removeIfThere(this.#ports.disk, this.pathOf(file));
  }

  async close(): Promise<void> {
    await new Promise<void>((resolve) =>
      this.#ports.disk.unlockDirectory(this.version, () => resolve()),
    );
  }

  async #take(manifest: BackupManifest): Promise<void> {
    this.#manifest = manifest;
    const names = (await namesIn(this.version, this.#ports)) ?? [];
    if (names.includes('checkpoint')) {
      throw new CommandError(
        `cannot continue the backup ${this.path}: a server was started on it, and its files are not part of the backup; move the folder away and back up to a new one`,
      );
    }
    for (const file of manifest.files) await this.#checkFile(file, names);
  }

  /** Checks only what costs nothing; `okapi backup --verify` reads everything. */
  async #checkFile(file: BackupFile, names: readonly string[]): Promise<void> {
    const path = this.pathOf(file);
    const remedy =
      'put the file back, or back up to a new folder (okapi restore still reads the rest of this one)';
    if (!names.includes(file.name)) {
      throw new CommandError(`cannot continue the backup: ${path} is missing; ${remedy}`);
    }
    const opened = await this.#ports.disk.openForReading(path);
    const { bytes } = opened;
    await opened.close();
    if (bytes >= file.bytes) return;
    throw new CommandError(
      `cannot continue the backup: ${path} has ${bytes} bytes instead of ${file.bytes}; ${remedy}`,
    );
  }

  /** Removes the files of interrupted runs. */
  async #removeLeftovers(): Promise<void> {
    const { disk } = this.#ports;
    const named = new Set(this.#manifest.files.map(({ name }) => name));
    for (const name of (await namesIn(this.version, this.#ports)) ?? []) {
      const isOurs = zxidOfLogFile(name) !== null || parseSnapshotFileName(name) !== null;
      const isLeftover = (isOurs && !named.has(name)) || name.startsWith(TEMPORARY_PREFIX);
      if (isLeftover) await removeIfThere(disk, `${this.version}/${name}`);
    }
  }
}

/** Accepts a folder without a manifest only if it is empty: other files belong to somebody else. */
async function checkIsEmpty(path: string, ports: FolderPorts): Promise<void> {
  // An interrupted first run can leave a manifest under its temporary name.
  const names = ((await namesIn(path, ports)) ?? []).filter(
    (name) => name !== `new.${MANIFEST_NAME}`,
  );
  const inVersion = (await namesIn(`${path}/version-2`, ports)) ?? [];
  if (names.every((name) => name === 'version-2') && inVersion.length === 0) return;
  throw new CommandError(
    `${path} is not a backup folder: it is not empty and has no ${MANIFEST_NAME}; name a new folder`,
  );
}

async function lock(directory: string, { disk }: FolderPorts): Promise<void> {
  try {
    await disk.lockDirectory(directory);
  } catch (error) {
    if ((error as { code?: unknown }).code !== 'EBUSY') throw error;
    throw new CommandError(
      `${directory} is in use by another okapi backup or by a server (${(error as Error).message}); wait until it ends, or stop it`,
    );
  }
}
