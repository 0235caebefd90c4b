import { dirname } from 'node:path';
import { compactUtcTime } from '../../lib/utc-time.ts';
import { removeIfThere } from '../disk/disk-promises.ts';
import { fileSize } from '../disk/read-file.ts';
import type { DataDirectories } from '../files/data-directories.ts';
import {
  type DatedFolder,
  findReplacedFolders,
  isRedundantFolder,
  newReplacedFolder,
  REPLACED_FILE,
  type ReplacedFolder,
} from '../files/replaced-folder.ts';
import type { Disk, StoragePorts } from '../ports.ts';
import { bytesOf } from './file-listing.ts';
import { spacesOf } from './history-retention.ts';

export type ReplacedFoldersOptions = {
  readonly directories: DataDirectories;
  /** Time for which a redundant folder is kept, in ms; null for no limit. */
  readonly retainMs: number | null;
};

export type SizedFolder = DatedFolder & {
  /** Number of logs, snapshots and other files in it. */
  readonly fileCount: number;
  /** Disk space that only this folder uses, in bytes. */
  readonly bytes: number;
  /** See `isRedundantFolder`. */
  readonly isRedundant: boolean;
};

/** Interval between regular purges, in ms. */
const PURGE_MS = 3_600_000;
/** Maximum number of redundant folders. */
const MAX_COUNT = 10;
/**
 * Time before the first release of Okapi, in ms since 1970. A folder with an earlier date was
 * created while the clock was wrong.
 */
const FIRST_MS = 1_767_225_600_000;

/**
 * Removes redundant folders of replaced files (see ReplacedFolder) after their retention time, and
 * earlier if they are too many or disk space is low. Any other folder may be the only copy of
 * committed writes, so only an operator removes it.
 */
export class ReplacedFolders {
  readonly #options: ReplacedFoldersOptions;
  readonly #ports: StoragePorts;
  #last: Promise<void> = Promise.resolve();
  #timer: { cancel(): void } | null = null;
  #isStopping = false;
  /** The folder for which the log message about its disk space was written. */
  #named: string | null = null;
  /** Name of the folder that is being filled, which must not be removed. */
  #filling: string | null = null;

  constructor(options: ReplacedFoldersOptions, ports: StoragePorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /**
   * Returns a new folder for files that are about to be replaced. Purges do not remove it until
   * `filled` is called.
   */
  async fill(): Promise<ReplacedFolder> {
    const folder = await newReplacedFolder(this.#options.directories, this.#ports);
    this.#filling = folder.name;
    return folder;
  }

  /** Ends the filling of the folder, and purges. */
  filled(): void {
    this.#filling = null;
    void this.purge();
  }

  /** Purges now and every hour. */
  start(): void {
    this.#timer = this.#ports.clock.setTimer(PURGE_MS, () => this.start());
    void this.purge();
  }

  /** Stops removing folders. Resolves after the current one is removed. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#timer?.cancel();
    await this.#last;
  }

  /**
   * Removes the folders whose retention time has passed, and those above the limits. Never rejects.
   */
  purge(): Promise<void> {
    return this.#after(async () => {
      const { directories, retainMs } = this.#options;
      const { disk, clock } = this.#ports;
      const folders = await this.#listing();
      const spaces = await spacesOf(directories, disk);
      const freeBytes = Math.min(...spaces.map((space) => space.freeBytes));
      const rule = { nowMs: clock.wallMs(), retainMs, freeBytes };
      for (const { folder, why } of superfluousFolders(folders, rule)) {
        await this.#remove(folder, why);
      }
    });
  }

  /**
   * Frees disk space by removing the largest redundant folder. If there is none, names the largest
   * other one in the log. Never rejects.
   */
  freeDiskSpace(): Promise<void> {
    return this.#after(async () => {
      const folders = (await this.#listing()).filter(({ bytes }) => bytes > 0);
      const [largest] = folders.sort((a, b) => b.bytes - a.bytes);
      const redundant = folders.find(({ isRedundant }) => isRedundant);
      if (redundant !== undefined) {
        await this.#remove(redundant, 'the disk is almost full');
      } else if (largest !== undefined && largest.name !== this.#named) {
        this.#named = largest.name;
        this.#ports.log.error(
          { folder: largest.path, bytes: largest.bytes },
          'the disk is almost full, and the folder may contain the only copy of a replaced history; remove it if it is not needed',
        );
      }
    });
  }

  #after(work: () => Promise<void>): Promise<void> {
    const done = this.#last.then(async () => {
      if (!this.#isStopping) await work();
    });
    this.#last = done.catch((error: unknown) => {
      const fields = { error: String(error) };
      this.#ports.log.warn(fields, 'cannot purge replaced files; the server retries');
    });
    return this.#last;
  }

  /** Returns all folders except the one that is being filled. */
  async #listing(): Promise<readonly SizedFolder[]> {
    const folders = await measureReplacedFolders(this.#options.directories, this.#ports.disk);
    return folders.filter(({ name }) => name !== this.#filling);
  }

  async #remove(folder: SizedFolder, why: string): Promise<void> {
    if (this.#isStopping || folder.name === this.#filling) return;
    const { disk, log } = this.#ports;
    await removeFolder(folder, disk);
    const { path, bytes, madeMs } = folder;
    log.warn({ folder: path, bytes, made: compactUtcTime(madeMs), why }, 'purged replaced files');
  }
}

export type FolderRule = {
  readonly nowMs: number;
  readonly retainMs: number | null;
  /** Free space on the disk that has the least, in bytes. */
  readonly freeBytes: number;
};

/**
 * Returns the folders to remove, in this order, with the reasons. Together, the redundant folders
 * may use as much disk space as is free besides them.
 *
 * @param folders the oldest first
 */
export function superfluousFolders(
  folders: readonly SizedFolder[],
  { nowMs, retainMs, freeBytes }: FolderRule,
): readonly { readonly folder: SizedFolder; readonly why: string }[] {
  const reasonToRemove = ({ madeMs, fileCount, isRedundant }: SizedFolder): string | null => {
    const ageMs = nowMs - madeMs;
    // A crash came before files were moved into it.
    if (fileCount === 0 && ageMs >= PURGE_MS) return 'it is empty';
    const isOver = retainMs !== null && madeMs >= FIRST_MS && ageMs >= retainMs;
    return isOver && isRedundant ? 'it is older than replacedRetainDays' : null;
  };
  const superfluous = folders.flatMap((folder) => {
    const why = reasonToRemove(folder);
    return why === null ? [] : [{ folder, why }];
  });
  const left = folders.filter((folder) => folder.isRedundant && reasonToRemove(folder) === null);
  let count = left.length;
  let bytes = bytesOf(left);
  let freeAfter = freeBytes + bytesOf(superfluous.map(({ folder }) => folder));
  // The latest replacement is the one that an operator may be investigating.
  const last = left.findLast(({ kind }) => kind === 'replaced');
  for (const folder of left.filter((it) => it !== last)) {
    if (count <= MAX_COUNT && bytes <= freeAfter) break;
    superfluous.push({
      folder,
      why: 'there are too many folders, or they take too much disk space',
    });
    count -= 1;
    bytes -= folder.bytes;
    freeAfter += folder.bytes;
  }
  return superfluous;
}

/**
 * Returns the folders with their sizes, the oldest first.
 *
 * @throws the disk's errors
 */
export async function measureReplacedFolders(
  directories: DataDirectories,
  disk: Disk,
): Promise<readonly SizedFolder[]> {
  const folders: SizedFolder[] = [];
  for (const folder of await findReplacedFolders(directories, disk)) {
    const isRedundant = await isRedundantFolder(folder, disk);
    folders.push({ ...folder, ...(await sizesOf(folder, directories, disk)), isRedundant });
  }
  return folders;
}

async function sizesOf(
  { directories }: DatedFolder,
  inUse: DataDirectories,
  disk: Disk,
): Promise<Pick<SizedFolder, 'fileCount' | 'bytes'>> {
  let [fileCount, bytes] = [0, 0];
  const places = new Map([
    [directories.snapDir, inUse.snapDir],
    [directories.logDir, inUse.logDir],
  ]);
  for (const [dir, beside] of places) {
    for (const file of await filesBelow(dir, disk)) {
      const size = await fileSize(disk, file);
      // If a file in use has the same name and size, both are hard links to the same file.
      const sizeInUse = await fileSize(disk, `${beside}${file.slice(dir.length)}`);
      if (size !== null && size !== sizeInUse) bytes += size;
      fileCount++;
    }
  }
  return { fileCount, bytes };
}

/**
 * Removes a folder with its content. Logs are removed after the states, the oldest first, so that
 * the leftovers of a crash cannot be mistaken for a complete history. The description is removed
 * last, so that they are still known to be redundant.
 */
async function removeFolder({ path, directories }: DatedFolder, disk: Disk): Promise<void> {
  const { logDir } = directories;
  const logFolder = dirname(logDir);
  const folders = new Set([path, logFolder]);
  const files: string[] = [];
  for (const folder of folders) files.push(...(await filesBelow(folder, disk)));
  const isLog = (file: string): boolean => file.startsWith(`${logDir}/log.`);
  const description = `${path}/${REPLACED_FILE}`;
  const others = files.filter((file) => !isLog(file) && file !== description);
  for (const file of [...others, ...files.filter(isLog).sort(byZxid), description]) {
    await removeIfThere(disk, file);
  }
  for (const folder of folders) await removeDirectories(folder, disk);
}

async function removeDirectories(dir: string, disk: Disk): Promise<void> {
  const entries = await disk.listDirectory(dir);
  if (entries === null) return;
  for (const { name, kind } of entries) {
    if (kind === 'directory') await removeDirectories(`${dir}/${name}`, disk);
  }
  await disk.removeDirectory(dir);
}

/**
 * Compares the names of two logs by zxid. They have no leading zeros, so the shorter one is lower.
 */
function byZxid(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : 1);
}

async function filesBelow(dir: string, disk: Disk): Promise<string[]> {
  const files: string[] = [];
  for (const { name, kind } of (await disk.listDirectory(dir)) ?? []) {
    if (kind === 'directory') files.push(...(await filesBelow(`${dir}/${name}`, disk)));
    else files.push(`${dir}/${name}`);
  }
  return files;
}
