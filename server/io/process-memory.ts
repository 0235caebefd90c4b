import { close, open, read } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { totalmem } from 'node:os';
import { promisify } from 'node:util';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { type Cgroup, cgroupsOf } from '../../lib/cgroups.ts';
import { isOutOfFiles } from '../../storage/disk/disk-full.ts';
import type { GarbagePolicy } from '../../storage/garbage-policy.ts';
import { createGarbagePolicy } from '../../storage/io/garbage-collector.ts';
import { memoryBytes } from '../../storage/io/memory-size.ts';
import { LiveHeap, oldGenerationLimitBytes } from '../clients/memory/live-heap.ts';
import {
  CGROUP_FILES,
  type CgroupFiles,
  cgroupLevel,
  isLimited,
  type MemoryLevel,
  type MemorySource,
  machineLevel,
} from '../clients/memory/memory-levels.ts';

/** Several times the size of `memory.stat`. */
const BUFFER_BYTES = 16 << 10;

const openFile = promisify(open);
const readAt = promisify(read);

/**
 * Reads the memory limits of this process: those of its cgroups, of the machine, and of the heap.
 */
export class ProcessMemory implements MemorySource {
  readonly #files: KernelFiles = new KernelFiles();
  readonly #heap: LiveHeap = new LiveHeap();
  readonly #heapLimitBytes: number = oldGenerationLimitBytes(
    getHeapStatistics().heap_size_limit,
    [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' '),
  );
  readonly #trim: (() => Promise<void>) | null;
  #trimming: Promise<void> | null = null;
  #cgroups: readonly Cgroup[] | null = null;

  readonly garbage: GarbagePolicy;
  readonly totalBytes: number = memoryBytes();
  readonly socketThreadCount: number;

  /** @param trim the result of `openCAllocator` */
  constructor(
    socketThreadCount = 0,
    trim: (() => Promise<void>) | null = null,
    garbage: GarbagePolicy = createGarbagePolicy(),
  ) {
    this.garbage = garbage;
    this.#trim = trim;
    this.socketThreadCount = socketThreadCount;
  }

  async levels(): Promise<readonly MemoryLevel[]> {
    const heap = this.#heap.level(this.#heapLimitBytes, oldGenerationBytes());
    this.#cgroups ??= await findCgroups();
    const [machine, ...cgroups] = await Promise.all([
      readMachine(),
      ...this.#cgroups.map((cgroup) => readCgroup(this.#files, cgroup)),
    ]);
    return [heap, machine, ...cgroups.filter((level) => level !== null)];
  }

  async trim(): Promise<void> {
    // It waits in the thread pool, which a hung disk can fill.
    this.#trimming ??= this.#trim?.() ?? null;
    await this.#trimming;
    this.#trimming = null;
  }

  collectGarbage(when: 'always' | 'if quick'): void {
    if (this.garbage.collect(when)) this.#heap.onCollected();
  }
}

function oldGenerationBytes(): number {
  return getHeapSpaceStatistics()
    .filter((space) => !space.space_name.startsWith('new_'))
    .reduce((bytes, space) => bytes + space.space_used_size, 0);
}

async function findCgroups(): Promise<readonly Cgroup[]> {
  const [cgroups, mounts] = await Promise.all(
    ['/proc/self/cgroup', '/proc/self/mountinfo'].map((path) => ifReadable(readFile(path, 'utf8'))),
  );
  return cgroups === undefined || mounts === undefined ? [] : cgroupsOf('memory', cgroups, mounts);
}

async function readCgroup(files: KernelFiles, cgroup: Cgroup): Promise<MemoryLevel | null> {
  const read = (names: readonly string[]): Promise<CgroupFiles> => readTexts(files, cgroup, names);
  const { limits, usage } = CGROUP_FILES[cgroup.version];
  const limitFiles = await read(limits);
  // For a large group, the kernel needs milliseconds to add up the statistics.
  if (!isLimited(cgroup, limitFiles)) return null;
  return cgroupLevel(cgroup, { ...limitFiles, ...(await read(usage)) });
}

async function readTexts(
  files: KernelFiles,
  { directory }: Cgroup,
  names: readonly string[],
): Promise<CgroupFiles> {
  const texts = await Promise.all(
    names.map((name) => ifReadable(files.read(`${directory}/${name}`))),
  );
  return Object.fromEntries(names.map((name, at) => [name, texts[at]]));
}

async function readMachine(): Promise<MemoryLevel> {
  // Opened each time, because a substitute such as that of LXCFS can be mounted over it.
  const level = machineLevel((await ifReadable(readFile('/proc/meminfo', 'utf8'))) ?? '');
  if (level !== null) return level;
  // Other systems report only unused memory as free, and not memory that they could reclaim.
  const limitBytes = totalmem();
  const availableBytes = Math.max(0, limitBytes - process.memoryUsage.rss());
  return { limitedBy: 'machine', limitBytes, availableBytes, lowWaterBytes: null };
}

/**
 * Returns the content of a file; undefined if it does not exist or may not be read. Rejects if no
 * descriptor is free, because a limit that was not read would count as no limit.
 */
async function ifReadable(text: Promise<string>): Promise<string | undefined> {
  return text.catch((error: Error) => {
    if (isOutOfFiles(error)) throw error;
    return undefined;
  });
}

type OpenFile = { readonly fd: number; buffer: Buffer };

/**
 * Polls files of cgroups, whose text the kernel generates in one piece, anew for each
 * read at offset 0. They stay open, so that a reading takes one task of the thread pool, not five.
 */
export class KernelFiles {
  /** The open files that are not being read. */
  readonly #files = new Map<string, OpenFile>();

  /** Resolves with the present text. Rejects with the error of the system. */
  async read(path: string): Promise<string> {
    const kept = this.#files.get(path);
    this.#files.delete(path);
    const file = kept ?? { fd: await openFile(path, 'r'), buffer: Buffer.alloc(BUFFER_BYTES) };
    try {
      const text = await readWhole(file);
      if (!this.#files.has(path)) this.#files.set(path, file);
      return text;
    } finally {
      // The read has failed, or a concurrent one has left its descriptor.
      if (this.#files.get(path) !== file) close(file.fd, () => {});
    }
  }
}

async function readWhole(file: OpenFile): Promise<string> {
  for (;;) {
    const { fd, buffer } = file;
    const { bytesRead } = await readAt(fd, buffer, 0, buffer.length, 0);
    if (bytesRead < buffer.length) return buffer.toString('utf8', 0, bytesRead);
    file.buffer = Buffer.alloc(2 * buffer.length);
  }
}
