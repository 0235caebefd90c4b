import { type Cgroup, type CgroupController, cgroupsOf } from '../../../lib/cgroups.ts';
import { CGROUP_FILES, limitOf } from '../../clients/memory/memory-levels.ts';

/** How much of the machine a process may use. A limit that is not set is `Infinity`. */
export type ProcessResources = {
  /** Whole processors, by affinity and by the CPU quota; at least 1. */
  readonly processorCount: number;
  /** Smallest CPU quota of its cgroups, in processors; it can be a fraction. */
  readonly cpuQuota: number;
  /** Memory of the machine, or the smallest limit of its cgroups. */
  readonly memoryBytes: number;
  /** Smallest limit of threads and processes: `pids.max` of its cgroups, and `ulimit -u`. */
  readonly taskLimit: number;
  readonly openFileLimit: number;
  /** Whether `ulimit -v` or `ulimit -d` is set. V8 ends the process if a new thread exceeds it. */
  readonly hasAddressLimit: boolean;
  /** Whether several sockets can listen on one port: the option `reusePort` of Node.js. */
  readonly canSharePort: boolean;
  /** Kind of the processors, as in `process.arch`. */
  readonly architecture: string;
};

/** What Node.js and the kernel report. */
export type ResourceSources = {
  /** Returns the content of a file in /proc or /sys; undefined if it cannot be read. */
  readonly readText: (path: string) => string | undefined;
  /** Node.js 20 ignores CPU quotas here, and later versions those of ancestors. */
  readonly processorCount: number;
  readonly memoryBytes: number;
  readonly platform: string;
  readonly architecture: string;
  /** Such as `22.12.0`. */
  readonly nodeVersion: string;
};

/** First minor version with `reusePort`, by major version of Node.js before 24. */
const FIRST_MINORS: Readonly<Record<number, number>> = { 22: 12, 23: 1 };

/** Combines the limits of a process, of its cgroups and of their ancestors. */
export function readResources(sources: ResourceSources): ProcessResources {
  const [cgroups = '', mounts = '', limits = ''] = ['cgroup', 'mountinfo', 'limits'].map((name) =>
    sources.readText(`/proc/self/${name}`),
  );
  const smallest = (controller: CgroupController, limitIn: CgroupLimit): number =>
    Math.min(
      ...cgroupsOf(controller, cgroups, mounts).map(({ directory, version }) =>
        limitIn(version, (name) => sources.readText(`${directory}/${name}`)),
      ),
    );
  const softLimit = (name: string): number => softLimitIn(limits, name) || Infinity;
  const cpuQuota = smallest('cpu', cpuQuotaOf);
  const pidLimit = smallest('pids', (_, read) => toLimit(read('pids.max')));
  const [major = 0, minor = 0] = sources.nodeVersion.split('.').map(Number);
  return {
    processorCount: Math.max(1, Math.min(sources.processorCount, Math.floor(cpuQuota))),
    cpuQuota,
    memoryBytes: Math.min(sources.memoryBytes, smallest('memory', memoryLimitOf)),
    taskLimit: Math.min(pidLimit, softLimit('processes')),
    openFileLimit: softLimit('open files'),
    hasAddressLimit: Math.min(softLimit('address space'), softLimit('data size')) < Infinity,
    architecture: sources.architecture,
    canSharePort:
      sources.platform === 'linux' && (major > 23 || minor >= (FIRST_MINORS[major] ?? Infinity)),
  };
}

/** Returns a soft limit in the text of `/proc/self/limits`; null if there is none. */
export function softLimitIn(limits: string, name: string): number | null {
  const count = new RegExp(`^Max ${name}\\s+(\\d+)`, 'm').exec(limits)?.[1];
  return count === undefined ? null : Number(count);
}

/** Returns a limit of one cgroup, whose files `read` returns by name. */
type CgroupLimit = (
  version: Cgroup['version'],
  read: (name: string) => string | undefined,
) => number;

const cpuQuotaOf: CgroupLimit = (version, read) => {
  const [quota, period] =
    version === 'v2'
      ? (read('cpu.max') ?? '').split(' ')
      : [read('cpu.cfs_quota_us'), read('cpu.cfs_period_us')];
  return toLimit(period) === Infinity ? Infinity : toLimit(quota) / toLimit(period);
};

const memoryLimitOf: CgroupLimit = (version, read) =>
  limitOf(
    version,
    Object.fromEntries(CGROUP_FILES[version].limits.map((name) => [name, read(name)])),
  );

/** Parses a limit. `max`, `-1` and a missing file mean that there is none. */
function toLimit(text: string | undefined): number {
  const limit = Number.parseInt(text ?? '', 10);
  return limit > 0 ? limit : Infinity;
}
