import { lstat, readdir, readlink, stat } from 'node:fs/promises';
import path from 'node:path';
import { ifGoneOrHidden } from '../../lib/io/proc-errors.ts';
import { zxidOfLogFile } from '../files/log-file-name.ts';

/** The program of a process; the kernel marks one that an upgrade has replaced. */
export const JAVA: RegExp = /\/java( \(deleted\))?$/;
/** In the mode of a descriptor's link: it is open for writing. */
const WRITES = 0o200;

/**
 * Returns a Java process that has a transaction log of this directory open for writing; null if
 * none is known. Apache ZooKeeper locks nothing, so only this shows that it uses the directory.
 *
 * It needs Linux, and sees other users' processes only as root. Apache's server opens a log with
 * its first transaction after a start or a snapshot. Rejects after errors such as EMFILE.
 */
export async function findJavaWriter(directory: string): Promise<number | null> {
  if (process.platform !== 'linux') return null;
  const pids = (await namesIn('/proc')).filter((name) => /^\d+$/.test(name));
  if (pids.length === 0) {
    process.emitWarning(
      `cannot check whether Apache ZooKeeper uses ${directory}: /proc cannot be read; make sure that it is stopped`,
    );
  }
  const programs = await Promise.all(pids.map((pid) => targetOf(`/proc/${pid}/exe`)));
  for (const pid of pids.filter((_, at) => JAVA.test(programs[at]!))) {
    const links = (await namesIn(`/proc/${pid}/fd`)).map((fd) => `/proc/${pid}/fd/${fd}`);
    const found = await Promise.all(links.map((link) => writesLogOf(directory, link)));
    if (found.includes(true)) return Number(pid);
  }
  return null;
}

async function writesLogOf(directory: string, link: string): Promise<boolean> {
  const name = path.basename(await targetOf(link));
  return (
    zxidOfLogFile(name) !== null && writesFile(`${directory}/${name}`, link).catch(() => false)
  );
}

/** Compares inodes, because in a container the same file has another path. */
async function writesFile(file: string, link: string): Promise<boolean> {
  const ours = await stat(file, { bigint: true });
  if (((await lstat(link)).mode & WRITES) === 0) return false;
  // This comes last: it waits for the other file system, which can be a dead mount.
  const theirs = await stat(link, { bigint: true });
  return theirs.dev === ours.dev && theirs.ino === ours.ino;
}

/** Processes end at any moment, and those of other users cannot be read. */
function namesIn(folder: string): Promise<readonly string[]> {
  return readdir(folder).catch(ifGoneOrHidden([]));
}

function targetOf(link: string): Promise<string> {
  return readlink(link).catch(() => '');
}
