import type { Cgroup } from '../../../lib/cgroups.ts';
import type { Garbage } from '../../../storage/ports.ts';

/** A memory limit, and how much memory is available below it. */
export type MemoryLevel = {
  /** Source of the limit as the log shows it: a cgroup, the machine, or the heap. */
  readonly limitedBy: string;
  readonly limitBytes: number;
  /** Includes memory that the kernel or the garbage collector can reclaim. */
  readonly availableBytes: number;
  /** Available bytes below which nothing may be added; null for the configured value. */
  readonly lowWaterBytes: number | null;
};

/** Provides the memory limits of this process. */
export interface MemorySource extends Garbage {
  /** Memory of the machine or the container. */
  readonly totalBytes: number;
  /** Number of socket threads, whose buffers grow under load; absent for none. */
  readonly socketThreadCount?: number;
  /**
   * Returns all limits, because any of them can be reached first. Rejects if they cannot be read.
   */
  levels(): Promise<readonly MemoryLevel[]>;
  /** Returns the memory of collected buffers to the system. Absent in a simulation. */
  trim?(): Promise<void>;
}

/** Contents of the memory files of a cgroup, by name; undefined if there is no such file. */
export type CgroupFiles = Readonly<Record<string, string | undefined>>;

/**
 * Names of these files, for the limits and for the usage, and names of the fields with reclaimable
 * memory.
 */
export const CGROUP_FILES = {
  v1: {
    limits: ['memory.limit_in_bytes'],
    usage: ['memory.usage_in_bytes', 'memory.stat'],
    reclaimable: ['total_active_file', 'total_inactive_file'],
  },
  v2: {
    // Above `high`, the kernel constantly reclaims memory, and the process makes hardly any
    // progress.
    limits: ['memory.max', 'memory.high'],
    usage: ['memory.current', 'memory.stat'],
    reclaimable: ['active_file', 'inactive_file', 'slab_reclaimable'],
  },
} as const;

/** Whether a cgroup has a limit. `files` need only contain the files with the limits. */
export function isLimited({ version }: Cgroup, files: CgroupFiles): boolean {
  return limitOf(version, files) < UNLIMITED_BYTES;
}

/** Returns the level of a cgroup that has a limit; null if its files do not exist. */
export function cgroupLevel(
  { directory, version }: Cgroup,
  files: CgroupFiles,
): MemoryLevel | null {
  const { usage, reclaimable } = CGROUP_FILES[version];
  const [usageText, stat] = usage.map((name) => files[name]);
  if (usageText === undefined || stat === undefined) return null;
  const limitBytes = limitOf(version, files);
  const usedBytes = reclaimable.reduce(
    (rest, name) => rest - fieldOf(stat, name),
    Number(usageText),
  );
  const availableBytes = Math.max(0, limitBytes - Math.max(0, usedBytes));
  return { limitedBy: `cgroup ${directory}`, limitBytes, availableBytes, lowWaterBytes: null };
}

/**
 * Returns the level of the machine according to `/proc/meminfo`; null if the text has another
 * format.
 */
export function machineLevel(meminfo: string): MemoryLevel | null {
  const kib = (name: string): number =>
    Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(meminfo)?.[1]);
  const [total, available] = [kib('MemTotal'), kib('MemAvailable')];
  if (Number.isNaN(total) || Number.isNaN(available)) return null;
  return {
    limitedBy: 'machine',
    limitBytes: total * 1024,
    availableBytes: available * 1024,
    lowWaterBytes: null,
  };
}

/** More than any machine has. In cgroup v1, a group without a limit has a value above this. */
const UNLIMITED_BYTES = 2 ** 60;

/** Returns the memory limit of a cgroup in bytes; more than any machine has if there is none. */
export function limitOf(version: Cgroup['version'], files: CgroupFiles): number {
  return Math.min(...CGROUP_FILES[version].limits.map((name) => toLimit(files[name])));
}

function toLimit(text: string | undefined): number {
  const bytes = Number.parseInt(text ?? '', 10);
  // Version 2 has the value `max` for no limit.
  return Number.isNaN(bytes) ? UNLIMITED_BYTES : bytes;
}

function fieldOf(stat: string, name: string): number {
  return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(stat)?.[1] ?? 0);
}
