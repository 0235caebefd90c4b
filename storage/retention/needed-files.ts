import { basename } from 'node:path';
import { compareInt64, incrementInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { DataDirectories, ZxidFile } from '../files/data-directories.ts';
import { logFileName } from '../files/log-file-name.ts';
import type { Disk } from '../ports.ts';

type NamedFile = Pick<ZxidFile, 'name' | 'zxid'>;

/**
 * The files that have the data of a running server: its newest snapshot, and the logs after it.
 * Cleanup jobs that were written for Apache's server can remove them.
 */
export class NeededFiles {
  #snapshot: NamedFile | null = null;
  /** Ascending. */
  #logs: NamedFile[] = [];

  /** The logs that can have transactions after the snapshot, in ascending order. */
  get logs(): readonly NamedFile[] {
    return this.#logs;
  }

  /** Records a log that this server has written to, by the zxid in its name. */
  addLog(zxid: Zxid): void {
    const last = this.#logs.at(-1);
    if (last !== undefined && compareInt64(zxid, last.zxid) <= 0) return;
    this.#logs.push({ name: logFileName(zxid), zxid });
    this.#trim();
  }

  /** Records the logs that were there before, in ascending order. */
  addEarlierLogs(logs: readonly NamedFile[]): void {
    const [first] = this.#logs;
    const earlier = logs.filter(({ zxid }) => !first || compareInt64(zxid, first.zxid) < 0);
    this.#logs = [...earlier, ...this.#logs];
    this.#trim();
  }

  setSnapshot({ path, zxid }: Pick<ZxidFile, 'path' | 'zxid'>): void {
    this.#snapshot = { name: basename(path), zxid };
    this.#trim();
  }

  /** Forgets the logs that a truncation after `zxid` will remove. */
  forgetAbove(zxid: Zxid): void {
    this.#logs = this.#logs.filter((log) => compareInt64(log.zxid, zxid) <= 0);
  }

  /**
   * Returns the names of the files that are gone, and that the snapshot does not replace.
   *
   * @param lastZxid zxid of the last transaction; null if more can be added to its log
   * @throws the disk's errors
   */
  async findMissing(
    { logDir, snapDir }: DataDirectories,
    lastZxid: Zxid | null,
    disk: Disk,
  ): Promise<string[]> {
    const before = new Set(this.#filesUpTo(lastZxid));
    const names = new Set<string>();
    for (const dir of new Set([logDir, snapDir])) {
      for (const { name } of (await disk.listDirectory(dir)) ?? []) names.add(name);
    }
    // Only a file that was needed during the whole listing must be in it.
    return this.#filesUpTo(lastZxid).flatMap((file) =>
      before.has(file) && !names.has(file.name) ? [file.name] : [],
    );
  }

  #filesUpTo(lastZxid: Zxid | null): readonly NamedFile[] {
    const snapshot = this.#snapshot;
    if (snapshot === null) return this.#logs;
    const hasAll = lastZxid !== null && compareInt64(snapshot.zxid, lastZxid) >= 0;
    return hasAll ? [snapshot] : [snapshot, ...this.#logs];
  }

  #trim(): void {
    if (this.#snapshot === null) return;
    const next = incrementInt64(this.#snapshot.zxid);
    const first = this.#logs.findLastIndex(({ zxid }) => compareInt64(zxid, next) <= 0);
    if (first > 0) this.#logs.splice(0, first);
  }
}
