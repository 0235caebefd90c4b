import { hasCode } from '../../lib/error-code.ts';
import { withoutSlash } from '../../lib/file-path.ts';
import { shellWord } from '../../lib/text/shell-word.ts';
import { lockDirectory, unlockDirectory } from '../../storage/disk/disk-promises.ts';
import { readSmallFile } from '../../storage/disk/read-file.ts';
import { replaceFile, temporaryPath } from '../../storage/disk/replace-file.ts';
import { dataDirectories, zxidOfDataFile } from '../../storage/files/data-directories.ts';
import { newestZxidIn } from '../../storage/files/newest-data.ts';
import { METADATA } from '../../storage/metadata/metadata-names.ts';
import { readMyid, readValue } from '../../storage/metadata/replica-metadata.ts';
import type { Disk } from '../../storage/ports.ts';
import { BackupError } from '../backup-error.ts';

/** The server that a restore is for. */
export type RestoreTarget = {
  readonly dataDir: string;
  /** May be the same as `dataDir`. */
  readonly dataLogDir: string;
  /** Id to write into `myid`; null if the operator has named none. */
  readonly myid: number | null;
};

/** What a target without data contains. */
export type FreeTarget = {
  /** Content of `myid`; null if there is none. */
  readonly myid: string | null;
  /** Paths of the files that an interrupted restore has written, without its record. */
  readonly leftovers: readonly string[];
};

/**
 * Checks that a restore can write to a target, and changes nothing.
 *
 * @throws BackupError; the disk's errors
 */
export async function checkTarget(target: RestoreTarget, disk: Disk): Promise<void> {
  await withFreeTarget(target, disk, async () => {});
}

/**
 * Runs `use` if the target has no data. No server and no other restore can use those of its
 * directories meanwhile that exist.
 *
 * @throws BackupError; the disk's errors
 */
export async function withFreeTarget<T>(
  target: RestoreTarget,
  disk: Disk,
  use: (free: FreeTarget) => Promise<T>,
): Promise<T> {
  for (const dir of new Set([target.dataDir, target.dataLogDir])) await checkPlace(dir, disk);
  const { snapDir, logDir } = dataDirectories(target);
  const locked: string[] = [];
  try {
    for (const dir of new Set([snapDir, logDir])) {
      if ((await list(dir, disk)) === null) continue;
      await lockDirectory(disk, dir, inUse);
      locked.push(dir);
    }
    return await use(await examine(target, disk));
  } finally {
    for (const dir of locked) await unlockDirectory(disk, dir);
  }
}

/** Returns whether the data in a directory began with a restore for this request. */
export async function wasRestored(dataDir: string, request: string, disk: Disk): Promise<boolean> {
  const { snapDir } = dataDirectories({ dataDir, dataLogDir: dataDir });
  const names = (await list(snapDir, disk))?.filter((name) => name !== 'lost+found') ?? [];
  const pending = [METADATA.snapDir.pendingRestore, temporaryPath(METADATA.snapDir.pendingRestore)];
  if (names.length === 0 || pending.some((name) => names.includes(name))) return false;
  const record = await readValue(snapDir, 'completeRestore', disk);
  if (record !== null)
    return record.request === request && (await newestZxidIn(dataDir, disk)) !== null;
  // A member that has joined can be stopped before it has any snapshot.
  const bytes = await readSmallFile(disk, `${dataDir}/${METADATA.dataDir.restoredFrom}`);
  return bytes !== null && withoutSlash(bytes.toString().trim()) === request;
}

/**
 * Records for `wasRestored` that a member gets the result of a request from its ensemble, in the
 * file that Helm chart 0.3.0 also writes.
 */
export async function recordJoin(dataDir: string, request: string, disk: Disk): Promise<void> {
  await disk.makeDirectory(dataDir);
  await replaceFile(
    disk,
    `${dataDir}/${METADATA.dataDir.restoredFrom}`,
    Buffer.from(`${request}\n`),
  );
}

/** Refuses a `version-2` in place of its parent, where no server would find the result. */
async function checkPlace(dir: string, disk: Disk): Promise<void> {
  const file = (await list(dir, disk))?.find((name) => zxidOfDataFile(name) !== null);
  if (file === undefined && !/(^|[/\\])version-2[/\\]?$/.test(dir)) return;
  const why = file === undefined ? 'version-2 is a part of a data directory' : `it has ${file}`;
  throw refusal(dir, `${why}; name the directory that zoo.cfg names, or a new one`);
}

async function examine(target: RestoreTarget, disk: Disk): Promise<FreeTarget> {
  const { dataDir } = target;
  const { snapDir, logDir } = dataDirectories(target);
  const record = `${snapDir}/${METADATA.snapDir.pendingRestore}`;
  const pending = await readValue(snapDir, 'pendingRestore', disk);
  const { epochIds, acceptedEpoch, currentEpoch } = METADATA.snapDir;
  const written = pending === null ? [] : [pending.snapshot, epochIds, acceptedEpoch, currentEpoch];
  const own = written.map((name) => `${snapDir}/${name}`).flatMap((it) => [it, temporaryPath(it)]);
  const leftovers: string[] = [];
  const used = new Map<string, string>();
  for (const dir of new Set([snapDir, logDir])) {
    for (const name of (await list(dir, disk)) ?? []) {
      const path = `${dir}/${name}`;
      if (name === 'lost+found' || path === record || path === temporaryPath(record)) continue;
      if (own.includes(path)) leftovers.push(path);
      else used.set(dir, path);
    }
  }
  if (used.size > 0) {
    const moves = await Promise.all([...used.keys()].map((dir) => moveCommand(dir, disk)));
    throw refusal(
      dataDir,
      `it has data (${[...used.values()].join(', ')}); name a new directory, or keep its server stopped, move the data away (${moves.join(' && ')}), also in any other dataLogDir, and run the command again`,
    );
  }
  const myid = (await readMyid(dataDir, disk))?.trim() || null;
  // An interrupted restore may have written the id itself.
  if (pending === null && myid !== null && target.myid !== null && Number(myid) !== target.myid) {
    throw refusal(
      dataDir,
      `its myid is ${myid}, not ${target.myid}; omit --myid to keep that id, or remove ${dataDir}/myid`,
    );
  }
  return { myid, leftovers };
}

async function moveCommand(dir: string, disk: Disk): Promise<string> {
  let aside = `${dir}.old`;
  for (let n = 2; (await list(aside, disk)) !== null; n++) aside = `${dir}.old${n}`;
  return `mv ${shellWord(dir)} ${shellWord(aside)}`;
}

function inUse(cause: Error): BackupError {
  const problem = cause.message.replace(/^EBUSY: /, '');
  const message = `cannot restore: ${problem}; stop all servers of the ensemble first`;
  return new BackupError('OTHER_WRITER', message, { cause });
}

/** Returns the sorted names in a directory; null if it does not exist. */
async function list(dir: string, disk: Disk): Promise<readonly string[] | null> {
  try {
    return (await disk.listDirectory(dir))?.map(({ name }) => name).sort() ?? null;
  } catch (error) {
    if (!hasCode(error, 'ENOTDIR')) throw error;
    throw refusal(dir, 'it is a file; name a directory');
  }
}

function refusal(dir: string, text: string): BackupError {
  return new BackupError('UNUSABLE', `cannot restore into ${dir}: ${text}`);
}
