import { runInNewContext } from 'node:vm';

/**
 * Runs a garbage collection on request. V8 hardly counts the memory of buffers, so tens of
 * megabytes of unused buffers can remain without causing a collection.
 */
export class GarbageCollector {
  #collect: (() => void) | null = null;

  /**
   * Runs a collection. Takes about 5 ms, plus one millisecond for each megabyte of objects in use,
   * and blocks this thread. Has no effect in a process that has not called `setV8Flags`.
   */
  collect(): void {
    // The context of the main thread is older than the flag, and lacks the function.
    this.#collect ??= runInNewContext('globalThis.gc ?? (() => {})') as () => void;
    this.#collect();
  }
}
