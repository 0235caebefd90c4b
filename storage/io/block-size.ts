import { execFile, spawnSync } from 'node:child_process';
import type { StatsFs } from 'node:fs';
import { promisify } from 'node:util';
import { withoutNativeFiles } from '../../lib/io/native-files.ts';

/**
 * `f_type` of local file systems on Linux (linux/magic.h). They count in the block size that they
 * report, and support locking and mapping of files.
 */
const LOCAL_FILE_SYSTEMS: ReadonlySet<number> = new Set([
  0xef53, // ext2, ext3, ext4
  0x5846_5342, // xfs
  0x9123_683e, // btrfs
  0x0102_1994, // tmpfs
  0x2fc1_2fc1, // zfs
  0x794c_7630, // overlayfs
  0xf2f5_2010, // f2fs
]);

/** Maximum time to wait for a network file system that does not respond, in ms. */
const TIMEOUT_MS = 2000;

/** Cache of sizes by path, because the file system mounted at a path rarely changes. */
const found: Map<string, number> = new Map();

export function isLocalFileSystem({ type }: Pick<StatsFs, 'type'>): boolean {
  // Some systems report it as a signed number.
  return process.platform === 'linux' && LOCAL_FILE_SYSTEMS.has(type >>> 0);
}

/**
 * Returns the block size in which `blocks` and `bavail` of a file system are counted, in bytes.
 * This is `frsize`, which Node.js provides since version 26, whereas `bsize` is the preferred size
 * of a transfer. They differ on network and shared file systems (NFS, virtiofs, FUSE), often by a
 * factor of 256. Earlier versions need the program `stat`. Without it, `bsize` is used, and the
 * disk appears to have more free space than it has.
 */
export async function blockBytesOf(path: string, stats: StatsFs): Promise<number> {
  const known = knownBlockBytes(path, stats);
  if (known !== null) return known;
  const [program, args] = statCommand(path);
  const output = await promisify(execFile)(program, args, { timeout: TIMEOUT_MS }).then(
    ({ stdout }) => stdout,
    () => '',
  );
  return keep(path, stats, output);
}

/** Synchronous version of `blockBytesOf`, for threads that may block. */
export function blockBytesOfSync(path: string, stats: StatsFs): number {
  const known = knownBlockBytes(path, stats);
  if (known !== null) return known;
  const [program, args] = statCommand(path);
  const { stdout } = withoutNativeFiles('pipe', (stdio) =>
    spawnSync(program, args, { stdio, timeout: TIMEOUT_MS, encoding: 'utf8' }),
  );
  return keep(path, stats, stdout ?? '');
}

function knownBlockBytes(path: string, stats: StatsFs): number | null {
  const { frsize } = stats as StatsFs & { readonly frsize?: number };
  if (frsize !== undefined && frsize > 0) return frsize;
  if (process.platform !== 'linux' || isLocalFileSystem(stats)) return stats.bsize;
  return found.get(keyOf(path, stats)) ?? null;
}

/** Returns the command, which works with `stat` of GNU, BusyBox and others. */
function statCommand(path: string): readonly [string, string[]] {
  return ['stat', ['-f', '-c', '%S', path]];
}

function keep(path: string, stats: StatsFs, output: string): number {
  const bytes = Number(output);
  const blockBytes = Number.isInteger(bytes) && bytes > 0 ? bytes : stats.bsize;
  found.set(keyOf(path, stats), blockBytes);
  return blockBytes;
}

function keyOf(path: string, { type, bsize }: StatsFs): string {
  return `${type} ${bsize} ${path}`;
}
