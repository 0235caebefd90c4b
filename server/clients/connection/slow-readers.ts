/** Interval between two checks while memory is scarce, in ms. */
export const CHECK_MS = 250;
/** Number of checks without progress after which a client has stalled. */
export const STALL_CHECKS = 8;
/**
 * The same for a backlog that has advanced before, because the system takes bytes in large steps.
 * Also while others advance: they may fill the network, and starve this client.
 */
const BUSY_STALL_CHECKS = 24;
/** Bytes of all backlogs that are sent between two checks if they advance. */
const BUSY_BYTES = 1 << 20;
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

type Progress = {
  /** `Reader.sentBytes` at the last check, and the number of checks since it has changed. */
  readonly sentBytes: number;
  readonly stalledCount: number;
  readonly hasAdvanced: boolean;
};

/** Chooses the clients that are disconnected when the MemoryBudget needs their unsent output. */
export class SlowReaders {
  /** Includes closed connections that still send. */
  readonly #all = new Set<Reader>();
  /** Those that had a backlog at the last check. */
  #progress = new Map<Reader, Progress>();
  /** Number of checks since the backlogs have advanced. */
  #idleCount = 0;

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
    const before = this.#progress;
    let movedBytes = 0;
    for (const [reader, { sentBytes }] of before) movedBytes += reader.sentBytes - sentBytes;
    this.#idleCount = movedBytes >= BUSY_BYTES ? 0 : this.#idleCount + 1;
    const maxCount = this.#idleCount >= STALL_CHECKS ? STALL_CHECKS : BUSY_STALL_CHECKS;
    const stalled: Reader[] = [];
    this.#progress = new Map();
    for (const reader of this.#all) {
      if (!hasBacklog(reader)) continue;
      const { sentBytes } = reader;
      const last = before.get(reader);
      const stalledCount = last?.sentBytes === sentBytes ? last.stalledCount + 1 : 0;
      const hasAdvanced = last !== undefined && (last.hasAdvanced || stalledCount === 0);
      this.#progress.set(reader, { sentBytes, stalledCount, hasAdvanced });
      if (stalledCount >= (hasAdvanced ? BUSY_STALL_CHECKS : maxCount)) stalled.push(reader);
    }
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
    this.#progress.clear();
    this.#idleCount = 0;
  }
}

function hasBacklog({ unsentBytes }: Reader): boolean {
  return unsentBytes > MIN_BACKLOG_BYTES;
}

function longestFirst(readers: Reader[]): Reader[] {
  return readers.sort((a, b) => b.backlogBytes - a.backlogBytes || b.unsentBytes - a.unsentBytes);
}
