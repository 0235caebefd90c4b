import { createRequire } from 'node:module';
import type { Log } from '../../lib/log.ts';

/** The part of koffi that is used. It is an optional package, so its types may be missing. */
type Koffi = { load(library: string): { func(declaration: string): CFunction } };
type CFunction = ((...args: number[]) => number) & {
  async(arg: number, onDone: () => void): void;
};

/** Options of `mallopt`, from malloc.h. */
const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
const M_MMAP_MAX = -4;

/** Each with the name of the tunable and variable by which an operator can set it instead. */
const SETTINGS: readonly (readonly [name: string, option: number, value: number])[] = [
  // Slabs and large znodes get mappings of their own. Trimming 750 MB of them would lock the
  // allocator for 150 ms. The buffer of a transaction of 100 kB is just below this size.
  ['mmap_threshold', M_MMAP_THRESHOLD, 136 << 10],
  // Half of the default of `vm.max_map_count`. V8 and the threads need mappings, too.
  ['mmap_max', M_MMAP_MAX, 1 << 15],
  // `malloc_trim` leaves this much at the end of each thread's arena; by default up to 64 MiB.
  ['trim_threshold', M_TRIM_THRESHOLD, 4 << 20],
];

/**
 * Configures glibc's allocator, and returns a function that gives its free pages to the system.
 * Without that, a process keeps the most memory that its buffers have ever needed. Node.js has no
 * API for it. Returns null with other C libraries, which release pages by themselves.
 */
export function openCAllocator(log: Pick<Log, 'warn'>): (() => Promise<void>) | null {
  if (process.platform !== 'linux') return null;
  let koffi: Koffi;
  try {
    koffi = createRequire(import.meta.url)('koffi');
  } catch (error) {
    log.warn(
      { error: (error as Error).message.split('\n')[0] },
      'freed memory may stay in the process: the optional package koffi cannot be loaded; install Okapi with its optional dependencies, or start it with MALLOC_MMAP_THRESHOLD_=131072',
    );
    return null;
  }
  const glibc = findGlibc(koffi);
  if (glibc === null) return null;
  const { env } = process;
  for (const [name, option, value] of SETTINGS) {
    const isTuned = env['GLIBC_TUNABLES']?.includes(`glibc.malloc.${name}=`) === true;
    if (!isTuned && env[`MALLOC_${name.toUpperCase()}_`] === undefined) glibc.set(option, value);
  }
  return () => new Promise((resolve) => glibc.trim.async(0, () => resolve()));
}

function findGlibc(koffi: Koffi): { readonly set: CFunction; readonly trim: CFunction } | null {
  try {
    const libc = koffi.load('libc.so.6');
    return { set: libc.func('int mallopt(int, int)'), trim: libc.func('int malloc_trim(size_t)') };
  } catch {
    // musl has neither function.
    return null;
  }
}
