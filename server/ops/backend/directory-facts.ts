import { isOutOfFiles } from '../../../storage/disk/disk-full.ts';
import type { WatchedDisk } from '../../../storage/disk/watched-disk.ts';
import type { Clock } from '../../ports.ts';
import type { SnapshotStatus } from '../../server-status.ts';

/** Reads directories, and blocks the thread meanwhile. */
export interface DirectoryReader {
  /** Returns the size of the files in a `version-2` directory. */
  directoryBytes(dir: string): number;
  /** Returns the newest snapshot file in a `version-2` directory; null if there is none. */
  newestSnapshot(dir: string): SnapshotStatus | null;
}

export type DirectoryFactsPorts = {
  readonly system: DirectoryReader;
  readonly disk: Pick<WatchedDisk, 'slowest' | 'space'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
};

/** Consoles ask each second, and the server is blocked while it measures each file. */
const USED_BYTES_MS = 10_000;

/**
 * What status commands show of the data directories. While a disk operation is late, these are the
 * last known values: a server that blocks on its disk could not report it.
 */
export class DirectoryFacts {
  readonly #ports: DirectoryFactsPorts;
  readonly #bytes = new Map<string, number>();
  #snapshot: SnapshotStatus | null = null;
  #usedBytes: number | null = null;
  #nextUsedMs = 0;

  constructor(ports: DirectoryFactsPorts) {
    this.#ports = ports;
  }

  bytesOf(dir: string): number {
    if (this.#mayRead) this.#bytes.set(dir, this.#ports.system.directoryBytes(dir));
    return this.#bytes.get(dir) ?? 0;
  }

  newestSnapshot(dir: string): SnapshotStatus | null {
    if (this.#mayRead) this.#snapshot = this.#ports.system.newestSnapshot(dir);
    return this.#snapshot;
  }

  /** Returns the last measured size of directories; null if they could not be listed yet. */
  usedBytes(dirs: readonly string[]): number | null {
    const { clock, disk } = this.#ports;
    if (this.#usedBytes === null) {
      this.#measure(dirs);
    } else if (clock.monotonicMs() >= this.#nextUsedMs) {
      this.#nextUsedMs = Infinity;
      // Polling would hit the moment before a stall is noticed, so the disk must answer first.
      void Promise.allSettled(dirs.map((dir) => disk.space(dir))).then(() => this.#measure(dirs));
    }
    return this.#usedBytes;
  }

  #measure(dirs: readonly string[]): void {
    this.#nextUsedMs = this.#ports.clock.monotonicMs() + USED_BYTES_MS;
    if (!this.#mayRead) return;
    try {
      this.#usedBytes = dirs.reduce((sum, dir) => sum + this.bytesOf(dir), 0);
    } catch (error) {
      if (!isOutOfFiles(error as Error)) throw error;
    }
  }

  get #mayRead(): boolean {
    return this.#ports.disk.slowest === null;
  }
}
