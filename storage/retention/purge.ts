import type { Int64 } from 'jute-ts';
import { removeIfThere } from '../disk/disk-promises.ts';
import type { DataDirectories } from '../files/data-directories.ts';
import {
  makeReplacedFolder,
  newReplacedFolder,
  type ReplacedFolder,
} from '../files/replaced-folder.ts';
import type { StoragePorts } from '../ports.ts';
import { type FileListing, listFileSizes, type SizedFile } from './file-listing.ts';
import {
  historyStart,
  isShortOfSpace,
  spacesOf,
  superfluousBeyondHistory,
} from './history-retention.ts';
import { MINIMUM_RULE, type RetentionRule, superfluousFiles } from './retention.ts';
import { RetentionHoldWatcher } from './retention-hold.ts';

/** Number and size of the files that a purge removed. */
export type Purged = { readonly fileCount: number; readonly byteCount: number };

export type PurgerOptions = {
  /**
   * Whether the existing files may belong to another server, whose operator may still need them. If
   * so, the first purge moves unneeded files into a folder, from which they are removed later.
   * Default false.
   */
  readonly isFirstStart?: boolean;
};

/**
 * Removes logs and snapshots that are no longer needed (see retention.ts), one purge at a time.
 * Before each file, it checks the holds of readers.
 */
export class Purger {
  readonly #directories: DataDirectories;
  readonly #ports: StoragePorts;
  readonly #holds: RetentionHoldWatcher;
  #last: Promise<unknown> = Promise.resolve();
  /** The last purge, until it begins. Each reads all files, so equal ones must not pile up. */
  #waiting: { readonly rule: RetentionRule; checkpoint: Int64 | null } | null = null;
  #isStopping = false;
  #isFirst: boolean;
  /** The files after the last purge, if only the history needs some of them; else null. */
  #withHistory: FileListing | null = null;

  constructor(
    directories: DataDirectories,
    ports: StoragePorts,
    { isFirstStart = false }: PurgerOptions = {},
  ) {
    this.#isFirst = isFirstStart;
    this.#directories = directories;
    this.#ports = ports;
    this.#holds = new RetentionHoldWatcher(directories.snapDir, ports);
  }

  /**
   * Purges after the current purge has ended. Never rejects: the next purge retries files that
   * could not be removed.
   *
   * @param checkpoint zxid of the durable checkpoint; null if there is none.
   */
  purge(rule: RetentionRule, checkpoint: Int64 | null): Promise<Purged> {
    if (this.#waiting?.rule === rule) {
      this.#waiting.checkpoint = checkpoint;
      return this.#last.then(() => ({ fileCount: 0, byteCount: 0 }));
    }
    const asked = { rule, checkpoint };
    this.#waiting = asked;
    const purged = this.#last.then(() => {
      if (this.#waiting === asked) this.#waiting = null;
      return this.#purge(rule, asked.checkpoint);
    });
    this.#last = purged;
    return purged;
  }

  /** Whether the last purge has left files that only the history needs. */
  get hasHistoryFiles(): boolean {
    return this.#withHistory !== null;
  }

  /** Whether files of the history should be purged to free disk space. Never rejects. */
  async mustYield({ history }: RetentionRule): Promise<boolean> {
    const listing = this.#withHistory;
    if (listing === null || history == null) return false;
    const spaces = await spacesOf(this.#directories, this.#ports.disk).catch(() => []);
    return isShortOfSpace(spaces, listing, history);
  }

  /** Stops removing files. Resolves after the current one is removed. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#last;
  }

  async #purge(rule: RetentionRule, checkpoint: Int64 | null): Promise<Purged> {
    const { disk, clock, log } = this.#ports;
    this.#withHistory = null;
    const purged = { fileCount: 0, byteCount: 0 };
    // Moving files does not free disk space.
    const isMoving = this.#isFirst && rule !== MINIMUM_RULE;
    let folder: ReplacedFolder | null = null;
    try {
      if (this.#isStopping) return purged;
      let { logs, snapshots } = await listFileSizes(this.#directories, disk);
      const start = await historyStart({ logs, snapshots }, rule, clock.wallMs(), disk);
      while (!this.#isStopping) {
        const spaces = start === null ? [] : await spacesOf(this.#directories, disk);
        const needs = { checkpoint, held: await this.#holds.lowest() };
        const listing = { logs, snapshots };
        const [file] = superfluousBeyondHistory(listing, rule, needs, { start, spaces });
        if (file === undefined && superfluousFiles(listing, rule, needs).length > 0) {
          this.#withHistory = listing;
        }
        if (file === undefined || this.#isStopping) break;
        if (isMoving) {
          folder ??= await this.#makeFolder();
          await this.#move(file, folder);
        } else {
          await removeIfThere(disk, file.path);
          log.info({ file: file.path, bytes: file.bytes }, 'purged an old snapshot or log');
        }
        logs = logs.filter(({ path }) => path !== file.path);
        snapshots = snapshots.filter(({ path }) => path !== file.path);
        purged.fileCount++;
        purged.byteCount += file.bytes;
      }
      this.#isFirst = false;
    } catch (error) {
      log.warn({ error: String(error) }, 'cannot purge old files; the server retries');
    }
    return purged;
  }

  async #makeFolder(): Promise<ReplacedFolder> {
    const { disk, log } = this.#ports;
    const folder = await newReplacedFolder(this.#directories, this.#ports, 'unneeded');
    const reason = 'written by another server, and not needed by this one';
    await makeReplacedFolder(folder, { reason, lastZxid: null }, disk);
    log.warn(
      { folder: folder.path },
      'moving old snapshots and logs that this server does not need into the folder; it is removed after replacedRetainDays',
    );
    return folder;
  }

  async #move({ name, path }: SizedFile, { directories }: ReplacedFolder): Promise<void> {
    const dir = name.startsWith('log.') ? directories.logDir : directories.snapDir;
    await this.#ports.disk.rename(path, `${dir}/${name}`);
    this.#ports.log.info({ file: path }, 'moved an old snapshot or log');
  }
}
