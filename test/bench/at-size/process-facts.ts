import { readFileSync, statSync } from 'node:fs';

/** Memory of a process in bytes. */
export type ProcessMemory = {
  /** Its own: what is not a file's. */
  readonly anonBytes: number;
  /**
   * Pages of files that it has mapped, programs and an LMDB file among them, which the system can
   * take back.
   */
  readonly fileBytes: number;
  readonly totalBytes: number;
};

const CLOCK_TICK_MS = 10;
const SECTOR_BYTES = 512;

export function processMemory(pid: number): ProcessMemory {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const bytes = (name: string): number =>
    1024 * Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? Number.NaN);
  return {
    anonBytes: bytes('RssAnon'),
    fileBytes: bytes('RssFile'),
    totalBytes: bytes('VmRSS'),
  };
}

/** Bytes that the process has had written to storage so far; null when it has ended. */
export function writtenBytes(pid: number): number | null {
  try {
    const io = readFileSync(`/proc/${pid}/io`, 'utf8');
    const match = /^write_bytes: (\d+)$/m.exec(io);
    return match === null ? null : Number(match[1]);
  } catch {
    return null;
  }
}

/** CPU time of all threads so far, in ms, to 10 ms. */
export function cpuMs(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) * CLOCK_TICK_MS;
}

/**
 * Bytes that all processes have written so far to the block device of `directory`. The counter of a
 * process overstates them: it counts a whole folio of the page cache for each changed block.
 */
export function deviceWrittenBytes(directory: string): number {
  const { dev } = statSync(directory);
  const [major, minor] = [(dev >>> 8) & 0xfff, (dev & 0xff) | ((dev >>> 12) & 0xfff00)];
  if (major === 0) {
    throw new Error(
      `device writes cannot be counted: ${directory} has no block device; choose ext4 or XFS by --dir`,
    );
  }
  const fields = readFileSync(`/sys/dev/block/${major}:${minor}/stat`, 'utf8').trim().split(/ +/);
  return SECTOR_BYTES * Number(fields[6]);
}
