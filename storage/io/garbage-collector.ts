/// <reference lib="es2024.arraybuffer" />

import { getHeapStatistics } from 'node:v8';
import { runInNewContext } from 'node:vm';

type Gc = (options?: { readonly type: 'minor' }) => void;

/** V8 starts a collection after 64 MiB of new buffers; garbage-collector.test.ts checks that. */
const BALLAST_BYTES = 65 << 20;

/**
 * Returns a lower bound of the memory of buffers, from V8's count. That can include ballasts, which
 * have survived the collection that they started.
 */
export function withoutBallast(externalBytes: number): number {
  return externalBytes % BALLAST_BYTES;
}

/**
 * Runs a garbage collection on request. V8 hardly counts the memory of buffers, so tens of
 * megabytes of unused buffers can remain without causing a collection.
 */
export class GarbageCollector {
  #gc: Gc | null = null;

  /** Memory of this thread's heap and its buffers, beyond twice the size of its objects. */
  get slackBytes(): number {
    const heap = getHeapStatistics();
    return (
      heap.total_physical_size + withoutBallast(heap.external_memory) - 2 * heap.used_heap_size
    );
  }

  /**
   * Runs a collection. Takes about 5 ms, plus one millisecond for each megabyte of objects in use,
   * and blocks this thread. Has no effect in a process that has not called `setV8Flags`.
   */
  collect(): void {
    this.#load()();
  }

  /**
   * Starts an incremental collection, whose pauses are those of V8's own. There is no function for
   * that, so it allocates a ballast. A resizable buffer has pages of its own, which stay untouched.
   */
  collectInSteps(): void {
    try {
      new ArrayBuffer(BALLAST_BYTES, { maxByteLength: BALLAST_BYTES });
    } catch {
      // The address space is limited. V8 has collected before it gave up.
    }
  }

  /**
   * Collects only the young generation. The time depends on the new objects that are still in use,
   * and not on the size of the heap.
   */
  collectYoung(): void {
    this.#load()({ type: 'minor' });
  }

  #load(): Gc {
    // The context of the main thread is older than the flag, and lacks the function.
    this.#gc ??= runInNewContext('globalThis.gc ?? (() => {})') as Gc;
    return this.#gc;
  }
}
