import type { JuteWriter } from 'jute-ts';

/**
 * Shortest list that is kept, in bytes. Shorter ones are written from the nodes in microseconds.
 */
const MIN_BYTES = 16 << 10;
/** Longest list that is kept, in bytes. */
const MAX_BYTES = 4 << 20;
const NONE: Buffer = Buffer.alloc(0);

/**
 * A long list of children, encoded, that was read twice without a change. All clients that watch a
 * list read it again after a change, and collecting the names of 40,000 nodes takes a millisecond.
 */
export class ChildListCache {
  /** The parent whose long list was read last; −1 if that has changed. */
  #parent = -1;
  /** Its list; empty after the first read. */
  #bytes: Buffer = NONE;

  /** Writes the list of `parent` and returns true, if it is known. */
  write(parent: number, writer: JuteWriter): boolean {
    if (parent !== this.#parent || this.#bytes === NONE) return false;
    writer.writeBytes(this.#bytes);
    return true;
  }

  /** Called when the list of `parent` was written from `start` on. */
  onWritten(parent: number, writer: JuteWriter, start: number): void {
    const length = writer.offset - start;
    if (length < MIN_BYTES || length > MAX_BYTES) return;
    const isSecond = parent === this.#parent;
    this.#parent = parent;
    this.#bytes = isSecond ? Buffer.from(writer.buffer.subarray(start, writer.offset)) : NONE;
  }

  /** Called when the list of `parent` has changed. */
  onChanged(parent: number): void {
    if (parent !== this.#parent) return;
    this.#parent = -1;
    this.#bytes = NONE;
  }
}
