/** The heap of the calling thread; see `GarbageCollector`. */
export interface ThreadHeap {
  readonly objectBytes: number;
  readonly bufferBytes: number;
  readonly slackBytes: number;
  collect(): void;
  collectYoung(): void;
  collectInSteps(): boolean;
}

/** A collection that blocks the thread. 'if quick' skips a full one that would delay clients. */
export type Collection = 'young' | 'if quick' | 'always';

const MAX_QUICK_BYTES = 64 << 20;
/** Limits of the young generation. A connection allocates about 12 kB, and an input 1 kB. */
const YOUNG = { bytes: 6 << 20, connectionCount: 128, inputCount: 2048, intervalMs: 500 };
/** Freed memory that is collected at once, and at the next tick. */
const URGENT_BYTES = 32 << 20;
const MIN_FREED_BYTES = 4 << 20;
/** Growth of the buffers at which sent ones are taken to have reached the old generation. */
const MAX_GROWTH_BYTES = 32 << 20;
const SAMPLE_MS = 15_000;
/** More than a thread has under an everyday load. */
const MAX_SLACK_BYTES = 24 << 20;
/** If a collection has changed the slack by less, that is in use. */
const SAME_BYTES = 1 << 20;

/**
 * Decides when a thread forces a garbage collection. V8 does not count shared memory, lets 64 MB of
 * other buffers become garbage, and keeps the garbage of a burst while little is allocated. Each
 * thread has one instance, so that a collection for one cause also counts for the others.
 */
export class GarbagePolicy {
  readonly #heap: ThreadHeap;
  readonly #monotonicMs: () => number;
  /** Counts since the last collection of any kind, and since the last one of the whole heap. */
  #young = { bytes: 0, connectionCount: 0, inputCount: 0 };
  #old = { processedBytes: 0, freedBytes: 0, sentBytes: 0, minBufferBytes: Infinity };
  #youngMs = -Infinity;
  /** A collection that was already under way can have missed what was freed. */
  #isRepeatDue = false;
  #sampleMs: number | null = null;
  #listedBytes = 0;

  constructor(heap: ThreadHeap, monotonicMs: () => number) {
    this.#heap = heap;
    this.#monotonicMs = monotonicMs;
  }

  /** New connections make V8 enlarge the young generation; pings would then make it resident. */
  onConnection(): void {
    if (++this.#young.connectionCount >= YOUNG.connectionCount) this.collect('young');
  }

  /** Records a received buffer. After about 9 MB of them, V8 would collect the whole heap. */
  onInput(bytes: number): void {
    this.#young.bytes += bytes;
    if (this.#young.bytes >= YOUNG.bytes) {
      this.collect('young');
    } else if (++this.#young.inputCount >= YOUNG.inputCount) {
      this.#young.inputCount = 0;
      // A busy thread is faster if it uses the whole young generation.
      if (this.#monotonicMs() - this.#youngMs >= YOUNG.intervalMs) this.collect('young');
    }
  }

  /**
   * Records short-lived buffers that have just become garbage, such as sent replies. A young
   * collection misses those that were in use for long, which shows as growth of all buffers.
   */
  onSent(bytes: number): void {
    const old = this.#old;
    old.sentBytes += bytes;
    if (old.sentBytes < YOUNG.bytes) return;
    const { bufferBytes } = this.#heap;
    old.minBufferBytes = Math.min(old.minBufferBytes, Math.max(0, bufferBytes - old.sentBytes));
    old.sentBytes = 0;
    // A large heap is left to V8, whose incremental collection a young one would make blocking.
    this.collect(bufferBytes - old.minBufferBytes < MAX_GROWTH_BYTES ? 'young' : 'if quick');
  }

  /** Records the garbage of bulk work, which must not exceed `budgetBytes`. */
  onProcessed(bytes: number, budgetBytes: number, collection: Collection): void {
    this.#old.processedBytes += bytes;
    if (this.#old.processedBytes < budgetBytes) return;
    this.#old.processedBytes = 0;
    this.collect(collection);
  }

  /** Records long-lived buffers that are no longer needed. They are collected incrementally. */
  onFreed(bytes: number): void {
    this.#old.freedBytes += bytes;
    if (this.#old.freedBytes >= URGENT_BYTES) this.#collectInSteps();
  }

  /** Called every few seconds. */
  onTick(nowMs: number): void {
    this.#sampleMs ??= nowMs + SAMPLE_MS;
    if (this.#old.freedBytes >= MIN_FREED_BYTES) {
      this.#collectInSteps();
    } else if (nowMs >= this.#sampleMs) {
      const { slackBytes } = this.#heap;
      const isNew = Math.abs(slackBytes - this.#listedBytes) >= SAME_BYTES;
      const isDue = this.#isRepeatDue || (isNew && slackBytes > MAX_SLACK_BYTES);
      if (isDue && !this.#collectInSteps()) return;
      this.#isRepeatDue = false;
      this.#listedBytes = slackBytes;
      this.#sampleMs = nowMs + SAMPLE_MS;
    }
  }

  /** Collects now. Returns false if the collection was skipped. */
  collect(collection: Collection): boolean {
    if (collection === 'if quick' && this.#heap.objectBytes > MAX_QUICK_BYTES) return false;
    this.#young = { bytes: 0, connectionCount: 0, inputCount: 0 };
    if (collection === 'young') {
      this.#youngMs = this.#monotonicMs();
      this.#heap.collectYoung();
    } else {
      this.#heap.collect();
      this.#resetOld();
    }
    return true;
  }

  /** Leaves the counts of the young generation, which keeps filling until the collection ends. */
  #collectInSteps(): boolean {
    const hasStarted = this.#heap.collectInSteps();
    if (hasStarted) this.#resetOld();
    return hasStarted;
  }

  #resetOld(): void {
    if (this.#old.freedBytes >= MIN_FREED_BYTES) [this.#isRepeatDue, this.#sampleMs] = [true, null];
    this.#old = { processedBytes: 0, freedBytes: 0, sentBytes: 0, minBufferBytes: Infinity };
  }
}
