/** The heap of the calling thread. */
export interface ThreadHeap {
  /** Memory of the heap and its buffers, beyond twice the size of its objects. */
  readonly slackBytes: number;
  /** Starts an incremental collection. Returns false if it is too early for another one. */
  collectInSteps(): boolean;
}

/** Freed memory that is collected at once, and at the next tick. */
const URGENT_BYTES = 32 << 20;
const MIN_FREED_BYTES = 4 << 20;
const SURVEY_MS = 15_000;
/** More than a thread has under an everyday load. */
const MAX_SLACK_BYTES = 24 << 20;
/** If a collection has changed the slack by less, that is in use. */
const SAME_BYTES = 1 << 20;

/**
 * Decides when a thread collects garbage in order to return memory. V8 does not count the shared
 * buffers of the tree, and keeps the garbage of a burst for as long as little is allocated.
 */
export class GarbageSchedule {
  readonly #heap: ThreadHeap;
  #freedBytes = 0;
  /** A collection that was already under way can have missed what was freed. */
  #isRepeatDue = false;
  #surveyMs: number | null = null;
  #surveyedBytes = 0;

  constructor(heap: ThreadHeap) {
    this.#heap = heap;
  }

  /** Records buffers that are no longer needed. */
  onFreed(bytes: number): void {
    this.#freedBytes += bytes;
    if (this.#freedBytes >= URGENT_BYTES) this.#collectFreed();
  }

  /** Called every few seconds. */
  onTick(nowMs: number): void {
    this.#surveyMs ??= nowMs + SURVEY_MS;
    if (this.#freedBytes >= MIN_FREED_BYTES) {
      this.#collectFreed();
    } else if (nowMs >= this.#surveyMs) {
      const { slackBytes } = this.#heap;
      const isNew = Math.abs(slackBytes - this.#surveyedBytes) >= SAME_BYTES;
      const isDue = this.#isRepeatDue || (isNew && slackBytes > MAX_SLACK_BYTES);
      if (isDue && !this.#heap.collectInSteps()) return;
      this.#isRepeatDue = false;
      this.#surveyedBytes = slackBytes;
      this.#surveyMs = nowMs + SURVEY_MS;
    }
  }

  #collectFreed(): void {
    if (!this.#heap.collectInSteps()) return;
    this.#freedBytes = 0;
    this.#isRepeatDue = true;
    this.#surveyMs = null;
  }
}
