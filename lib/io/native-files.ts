/**
 * Keeps the descriptors of native libraries from child processes. LMDB opens its data file without
 * O_CLOEXEC, and a child that holds a deleted checkpoint keeps its disk space in use.
 *
 * Node.js can neither set that flag nor close a descriptor in the child, so the child gets /dev/null
 * under the same number. Only Linux needs this: on macOS and Windows, libuv passes nothing else on.
 */
import { ChildProcess, type StdioOptions } from 'node:child_process';
import { closeSync, openSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

const O_CLOEXEC = 0o200_0000;
const KEY = 'okapi.nativeFiles';
/** A process has one such file at a time, or few. Older entries are overwritten. */
const CAPACITY = 64;
const [OPENING, COUNT, FIRST] = [0, 1, 2];

/**
 * The number of running opens, the number of descriptors found, and those descriptors. Threads that
 * start later share it. A search reads all descriptors, so it is left to the thread that opens.
 */
const SHARED = new Int32Array(
  (getEnvironmentData(KEY) as SharedArrayBuffer | undefined) ??
    new SharedArrayBuffer(4 * (FIRST + CAPACITY)),
);
setEnvironmentData(KEY, SHARED.buffer);

/** Runs a call of a native library that opens files, and notes the inheritable ones. */
export function openNativeFiles<T>(open: () => T): T {
  Atomics.add(SHARED, OPENING, 1);
  try {
    return open();
  } finally {
    for (const fd of allDescriptors().filter(isInheritableFile)) {
      Atomics.store(SHARED, FIRST + (Atomics.add(SHARED, COUNT, 1) % CAPACITY), fd);
    }
    Atomics.sub(SHARED, OPENING, 1);
  }
}

/** Calls `start` with an option `stdio` that also replaces the noted descriptors. */
export function withoutNativeFiles<T>(stdio: StdioOptions, start: (stdio: StdioOptions) => T): T {
  const candidates =
    Atomics.load(SHARED, OPENING) > 0 ? allDescriptors() : [...new Set(SHARED.subarray(FIRST))];
  const found = candidates.filter(isInheritableFile);
  if (found.length === 0) return start(stdio);
  const all = Array.isArray(stdio) ? [...stdio] : [stdio, stdio, stdio];
  const nothing = openSync('/dev/null', 'r');
  try {
    // Beyond standard error, `ignore` leaves a descriptor as it is.
    while (all.length <= Math.max(...found)) all.push(all.length < 3 ? 'pipe' : 'ignore');
    for (const fd of found) if ((all[fd] ?? 'ignore') === 'ignore') all[fd] = nothing;
    return start(all);
  } finally {
    closeSync(nothing);
  }
}

/**
 * Applies `withoutNativeFiles` to every asynchronous start of a process in this thread, also in
 * dependencies. All of them pass through this method; `spawnSync` does not.
 */
export function withholdNativeFiles(): void {
  type Spawn = (this: ChildProcess, options: { stdio?: StdioOptions }) => unknown;
  const prototype = ChildProcess.prototype as unknown as { spawn: Spawn };
  const { spawn } = prototype;
  if (KEY in spawn) return;
  const replacement: Spawn = function (options) {
    return withoutNativeFiles(options.stdio ?? 'pipe', (stdio) =>
      spawn.call(this, { ...options, stdio }),
    );
  };
  prototype.spawn = Object.assign(replacement, { [KEY]: true });
}

/** Empty without /proc, and if no descriptor is free. */
function allDescriptors(): readonly number[] {
  try {
    return process.platform === 'linux' ? readdirSync('/proc/self/fd').map(Number) : [];
  } catch {
    return [];
  }
}

function isInheritableFile(fd: number): boolean {
  try {
    if (fd < 3 || !readlinkSync(`/proc/self/fd/${fd}`).startsWith('/')) return false;
    const flags = /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'latin1'))![1]!;
    return (Number.parseInt(flags, 8) & O_CLOEXEC) === 0;
  } catch {
    // It was closed meanwhile.
    return false;
  }
}
