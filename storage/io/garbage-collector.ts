/// <reference lib="es2024.arraybuffer" />

import { constants, type NodeGCPerformanceDetail, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics, type HeapInfo } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { GarbagePolicy, type ThreadHeap } from '../garbage-policy.ts';
import { memoryBytes } from './memory-size.ts';

type Gc = (options?: { readonly type: 'minor' }) => void;

/** V8 starts a collection after 64 MiB of new buffers; garbage-collector.test.ts checks that. */
const BALLAST_BYTES = 65 << 20;
/** Shortest time between two collections of `collectInSteps`, and its ratio to the last pause. */
const INTERVAL_MS = 900;
const INTERVAL_PER_PAUSE = 30;
/** Longer than an incremental collection takes. After that, V8 has ignored the ballast. */
const OVERDUE_MS = 10_000;

/**
 * Runs a garbage collection on request. V8 hardly counts the memory of buffers, so tens of
 * megabytes of unused buffers can remain without causing a collection.
 */
export class GarbageCollector implements ThreadHeap {
  readonly #maxYoungBytes: number = maxYoungBytes(memoryBytes());
  #gc: Gc | null = null;
  #nextMs = 0;
  #hasAddressSpace = true;
  /** Ballasts that V8 still counts. One can survive the collection that it starts. */
  #ballastCount = 0;
  readonly #ballasts = new FinalizationRegistry<null>(() => this.#ballastCount--);
  /** True from a ballast until the whole heap was collected. */
  #isWaiting = false;

  /** Size of this thread's objects, including garbage. */
  get objectBytes(): number {
    return getHeapStatistics().used_heap_size;
  }

  /** Size of this thread's buffers, including garbage, without shared ones. */
  get bufferBytes(): number {
    return this.#bufferBytes(getHeapStatistics());
  }

  /** Memory of this thread's heap and its buffers, beyond twice the size of its objects. */
  get slackBytes(): number {
    const heap = getHeapStatistics();
    return heap.total_physical_size + this.#bufferBytes(heap) - 2 * heap.used_heap_size;
  }

  /**
   * Runs a collection. Takes about 5 ms, plus 1 to 2 ms for each megabyte of objects in use,
   * and blocks this thread. Has no effect in a process that has not called `setV8Flags`.
   */
  collect(): void {
    this.#load()();
  }

  /**
   * Starts an incremental collection, whose pauses are those of V8's own. Runs `collect` instead
   * if the limit of the heap is small, and later if V8 ignores the request. Returns false if the
   * last one was too recent.
   */
  collectInSteps(): boolean {
    const startMs = performance.now();
    if (startMs < this.#nextMs) return false;
    if (this.#addBallast()) this.#collectIfOverdue();
    else this.collect();
    const pauseMs = performance.now() - startMs;
    this.#nextMs = startMs + Math.max(INTERVAL_MS, INTERVAL_PER_PAUSE * pauseMs);
    return true;
  }

  /**
   * A large buffer starts an incremental collection. `gc` blocks even with `execution: 'async'`;
   * `vm.measureMemory` is experimental, and blocks if a collection is under way.
   */
  #addBallast(): boolean {
    const heap = getHeapStatistics();
    // New buffers of half the old generation's limit cause V8's slowest collection.
    const bytes = this.#bufferBytes(heap) + BALLAST_BYTES;
    if (!this.#hasAddressSpace || 2 * bytes > heap.heap_size_limit - this.#maxYoungBytes)
      return false;
    try {
      // A resizable buffer has pages of its own, which stay untouched.
      this.#ballasts.register(
        new ArrayBuffer(BALLAST_BYTES, { maxByteLength: BALLAST_BYTES }),
        null,
      );
      this.#ballastCount++;
    } catch {
      this.#hasAddressSpace = false;
    }
    return this.#hasAddressSpace;
  }

  /** A finalizer would be no evidence: on Node.js 26, young collections also cause those. */
  #collectIfOverdue(): void {
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    const timer = setTimeout(() => this.collect(), OVERDUE_MS).unref();
    const observer = new PerformanceObserver((list) => {
      if (!list.getEntries().some(isFullCollection)) return;
      observer.disconnect();
      clearTimeout(timer);
      this.#isWaiting = false;
    });
    observer.observe({ entryTypes: ['gc'] });
  }

  /**
   * Collects only the young generation. The time depends on the new objects that are still in use,
   * and not on the size of the heap.
   */
  collectYoung(): void {
    this.#load()({ type: 'minor' });
  }

  #bufferBytes(heap: HeapInfo): number {
    return Math.max(0, heap.external_memory - this.#ballastCount * BALLAST_BYTES);
  }

  #load(): Gc {
    // The context of the main thread is older than the flag, and lacks the function.
    this.#gc ??= runInNewContext('globalThis.gc ?? (() => {})') as Gc;
    return this.#gc;
  }
}

/** Returns a policy for the calling thread, all of whose parts must share it. */
export function createGarbagePolicy(): GarbagePolicy {
  return new GarbagePolicy(new GarbageCollector(), () => performance.now());
}

function isFullCollection(entry: object): boolean {
  const { detail } = entry as { readonly detail: NodeGCPerformanceDetail };
  return detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}

/**
 * Returns the most that the limit of the heap includes for the young generation. V8 derives that
 * from the memory of the machine or container, and does not report it.
 */
function maxYoungBytes(totalBytes: number): number {
  return totalBytes <= 512 << 20 ? 12 << 20 : Math.min(totalBytes / 10, 192 << 20);
}
