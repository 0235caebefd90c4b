import type { Log } from '../lib/log.ts';
import { compareInt64, INT64_ZERO } from '../protocol/int64.ts';
import { purgeAuthors } from '../storage/authors/author-purge.ts';
import {
  AUTHOR_FILE_BYTES,
  authorsDirectory,
  findAuthorFiles,
  firstDamagedLine,
} from '../storage/authors/authors.ts';
import { removeIfThere } from '../storage/disk/disk-promises.ts';
import { writeNewFile } from '../storage/disk/new-file.ts';
import { fileSize, readSmallFile } from '../storage/disk/read-file.ts';
import { temporaryPath } from '../storage/disk/replace-file.ts';
import type { DataDirectories } from '../storage/files/data-directories.ts';
import type { Disk } from '../storage/ports.ts';
import type { FolderStore } from './store/folder-store.ts';
import { type BackupManifest, newestZxid } from './store/manifest.ts';

/**
 * Copies the files of authors that are new or have grown, and removes those whose logs the backup
 * no longer has. The manifest does not name them. An error is only a warning, because the data is
 * complete without authors.
 */
export async function backUpAuthors(
  source: DataDirectories,
  folder: FolderStore,
  manifest: BackupManifest,
  { disk, log }: { readonly disk: Disk; readonly log: Log },
): Promise<void> {
  const { pages, files: listed } = manifest;
  const from = authorsDirectory(source.snapDir);
  const to = authorsDirectory(folder.version);
  try {
    const firstZxid =
      (pages[0] ?? listed.find(({ kind }) => kind === 'log'))?.firstZxid ?? INT64_ZERO;
    const copies = await findAuthorFiles(to, disk);
    const files = await findAuthorFiles(from, disk);
    for (const { name, path, zxid } of copies) {
      // These are from a copy from which the backup was taken back.
      const isAhead = compareInt64(zxid, newestZxid(manifest) ?? zxid) > 0;
      if (isAhead && !files.some((it) => it.name === name)) await removeIfThere(disk, path);
    }
    const first = files.findLastIndex(({ zxid }) => compareInt64(zxid, firstZxid) <= 0);
    for (const { name, path } of files.slice(Math.max(first, 0))) {
      const copy = copies.find((file) => file.name === name);
      const knownBytes = (copy && (await fileSize(disk, copy.path))) ?? 0;
      const bytes = await readIfLonger(path, knownBytes, disk);
      if (bytes === null) continue;
      const temporary = temporaryPath(`${to}/authors`);
      await disk.makeDirectory(to);
      await removeIfThere(disk, temporary);
      await writeNewFile(temporary, [bytes], disk);
      await disk.rename(temporary, `${to}/${name}`);
    }
    await purgeAuthors(to, { firstZxid, maxBytes: Infinity, openPath: null }, disk);
  } catch (error) {
    log.warn(
      { directory: from, error: (error as Error).message },
      'cannot back up the authors of writes; the data is complete without them; only the user of the server can read them',
    );
  }
}

/**
 * Returns a problem for each damaged file of authors in a backup.
 *
 * @param version the `version-2` directory of the backup
 * @throws the disk's errors
 */
export async function verifyAuthors(version: string, disk: Disk): Promise<string[]> {
  const problems: string[] = [];
  for (const { path } of await findAuthorFiles(authorsDirectory(version), disk)) {
    const line = firstDamagedLine((await readIfLonger(path, 0, disk))?.toString() ?? '');
    if (line === null) continue;
    problems.push(
      `${path} is damaged in line ${line}, so some authors of writes are unknown; the data is complete without it: remove it, and the next backup copies it again if the server still has it`,
    );
  }
  return problems;
}

/** Returns a file's content; null if it has at most `knownBytes`, or was purged meanwhile. */
async function readIfLonger(path: string, knownBytes: number, disk: Disk): Promise<Buffer | null> {
  const maxBytes = 2 * AUTHOR_FILE_BYTES;
  const isLonger = Math.min((await fileSize(disk, path)) ?? 0, maxBytes) > knownBytes;
  return isLonger ? readSmallFile(disk, path, maxBytes) : null;
}
