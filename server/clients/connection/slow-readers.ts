import { StallDetector } from './stall-detector.ts';

/** Unsent output up to which disconnecting a client would free too little. */
const MIN_BACKLOG_BYTES = 16 << 10;

/** The output of one connection. */
export interface Reader {
  /** Number of bytes that the system has accepted until now. */
  readonly sentBytes: number;
  readonly unsentBytes: number;
  /** `unsentBytes` without the longest reply. */
  readonly backlogBytes: number;
  /** Frees the output at once, and disconnects the client. */
  drop(): void;
}

/** Chooses the clients that are disconnected when the MemoryBudget needs their unsent output. */
export class SlowReaders {
  /** Includes closed connections that still send. */
  readonly #all = new Set<Reader>();
  readonly #stalls = new StallDetector<Reader>({
    movedBytesOf: (reader) => reader.sentBytes,
    lagAfter: (lagCount, movedBytes) => (movedBytes > 0 ? 0 : lagCount + 1),
    // The system accepts more output only when much of its buffer is free.
    movesInSteps: true,
  });

  add(reader: Reader): void {
    this.#all.add(reader);
  }

  delete(reader: Reader): void {
    this.#all.delete(reader);
  }

  /** Disconnects clients while `isOver`, those with the longest backlog first. */
  dropLongest(isOver: () => boolean): void {
    for (const reader of longestFirst([...this.#all].filter(hasBacklog))) {
      if (!isOver()) return;
      reader.drop();
    }
  }

  /**
   * Makes a check, and disconnects the stalled clients that are in the way. Returns whether there
   * were any.
   */
  dropStalled(isInTheWay: (reader: Reader) => boolean): boolean {
    const stalled = this.#stalls.check([...this.#all].filter(hasBacklog));
    let hasDropped = false;
    for (const reader of longestFirst(stalled)) {
      if (!isInTheWay(reader)) continue;
      reader.drop();
      hasDropped = true;
    }
    return hasDropped;
  }

  /** Called when memory is no longer scarce. */
  endChecks(): void {
    this.#stalls.reset();
  }
}

function hasBacklog({ unsentBytes }: Reader): boolean {
  return unsentBytes > MIN_BACKLOG_BYTES;
}

function longestFirst(readers: Reader[]): Reader[] {
  return readers.sort((a, b) => b.backlogBytes - a.backlogBytes || b.unsentBytes - a.unsentBytes);
}
