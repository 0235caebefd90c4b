import path from 'node:path';
import type { Int64 } from 'jute-ts';
import { objectOf, parseShaped } from '../../lib/json-shape.ts';
import { compactUtcTime, parseCompactUtcTime } from '../../lib/utc-time.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import { readSmallFile } from '../disk/read-file.ts';
import { replaceFile } from '../disk/replace-file.ts';
import type { Disk, LogClock } from '../ports.ts';
import { type DataDirectories, dataDirectories } from './data-directories.ts';

/**
 * A folder of files that a server no longer uses, and that may be the only copy of some data:
 *
 *     version-2/replaced-20261218T041530Z/replaced.json
 *     version-2/replaced-20261218T041530Z/version-2/{log.*,snapshot.*,checkpoint/}
 *
 * The folder is a valid data directory, which tools and servers can open. Servers that use the
 * directory around it, including Apache's, ignore it. If logs have a separate directory, they have
 * a folder with the same name there.
 */
export type ReplacedFolder = {
  /** `<kind>-<time>`, followed by a number if there are several from the same second. */
  readonly name: string;
  /** Path of the folder beside the snapshots. */
  readonly path: string;
  /** The directories of its logs and snapshots. */
  readonly directories: DataDirectories;
};

/** Reason why the files are no longer used, for operators. */
export type ReplacedFacts = {
  readonly reason: string;
  /** zxid of the last transaction in the files; null if it is not known. */
  readonly lastZxid: Int64 | null;
  /** Whether other files or servers are known to have all its committed writes. Default false. */
  readonly isRedundant?: boolean;
};

/**
 * File that contains the reason for the folder, and the location of its logs if they are elsewhere.
 */
export const REPLACED_FILE = 'replaced.json';

/**
 * Why a folder exists, and the prefix of its name:
 *
 * - 'replaced': other files have replaced these, which may be the only copy of some data.
 * - 'unneeded': a purge found the files at the first start on a directory. Another server wrote
 *   them, and its operator may still need them.
 */
export type FolderKind = 'replaced' | 'unneeded';

const NAME = /^(replaced|unneeded)-(\d{8}T\d{6}Z)(?:-(\d{1,6}))?$/;

/** Returns the folder with this name, whether it exists or not. */
export function replacedFolder({ logDir, snapDir }: DataDirectories, name: string): ReplacedFolder {
  const [dataDir, dataLogDir] = [`${snapDir}/${name}`, `${logDir}/${name}`];
  return { name, path: dataDir, directories: dataDirectories({ dataDir, dataLogDir }) };
}

/** Returns the command that creates a new data directory from the content of a folder. */
export function restoreCommand({ path: folder }: ReplacedFolder): string {
  return `okapi restore ${folder} <new directory>`;
}

/** Returns a folder that does not exist yet, named after the current time. */
export async function newReplacedFolder(
  directories: DataDirectories,
  { disk, clock }: { readonly disk: Disk; readonly clock: Pick<LogClock, 'wallMs'> },
  kind: FolderKind = 'replaced',
): Promise<ReplacedFolder> {
  const name = `${kind}-${compactUtcTime(clock.wallMs())}`;
  const taken = new Set((await findReplacedFolders(directories, disk)).map((it) => it.name));
  let free = name;
  for (let count = 2; taken.has(free); count++) free = `${name}-${count}`;
  return replacedFolder(directories, free);
}

/**
 * Creates the directories of a folder, and writes the reason for it. Does not fail if the folder
 * exists.
 *
 * @throws the disk's errors
 */
export async function makeReplacedFolder(
  { name, path: folder, directories }: ReplacedFolder,
  { reason, lastZxid, isRedundant }: ReplacedFacts,
  disk: Disk,
): Promise<void> {
  const { logDir, snapDir } = directories;
  for (const dir of new Set([logDir, snapDir])) await disk.makeDirectory(dir);
  const facts = {
    time: name.slice(name.indexOf('-') + 1),
    reason,
    ...(lastZxid === null ? {} : { lastZxid: zxidToString(lastZxid) }),
    ...(isRedundant === true ? { isRedundant } : {}),
    ...(logDir === snapDir ? {} : { dataLogDir: path.resolve(path.dirname(logDir)) }),
  };
  await replaceFile(disk, `${folder}/${REPLACED_FILE}`, Buffer.from(`${JSON.stringify(facts)}\n`));
}

/**
 * Returns whether a folder is known not to be the only copy of a committed write. A description
 * that is missing, unreadable or from an earlier release proves nothing.
 */
export async function isRedundantFolder(
  { kind, path: folder }: DatedFolder,
  disk: Pick<Disk, 'openForReading'>,
): Promise<boolean> {
  if (kind === 'unneeded') return true;
  const bytes = await readSmallFile(disk, `${folder}/${REPLACED_FILE}`).catch(() => null);
  const shape = objectOf<{ isRedundant: true }>({ isRedundant: (value) => value === true });
  return parseShaped(bytes?.toString() ?? '', shape) !== null;
}

export type DatedFolder = ReplacedFolder & {
  readonly kind: FolderKind;
  /** Time at which the folder was created, in ms since 1970, by the clock of that time. */
  readonly madeMs: number;
};

/** Returns the folders in the directories of logs and snapshots, the oldest first. */
export async function findReplacedFolders(
  directories: DataDirectories,
  disk: Pick<Disk, 'listDirectory'>,
): Promise<readonly DatedFolder[]> {
  const names = new Set<string>();
  for (const dir of new Set([directories.snapDir, directories.logDir])) {
    for (const { name, kind } of (await disk.listDirectory(dir)) ?? []) {
      if (kind === 'directory') names.add(name);
    }
  }
  const folders: (DatedFolder & { readonly number: number })[] = [];
  for (const name of names) {
    const [, kind, time, number = '1'] = NAME.exec(name) ?? [];
    const madeMs = parseCompactUtcTime(time ?? '');
    if (madeMs === null) continue;
    const folder = replacedFolder(directories, name);
    folders.push({ ...folder, kind: kind as FolderKind, madeMs, number: Number(number) });
  }
  return folders.sort((a, b) => a.madeMs - b.madeMs || a.number - b.number);
}
