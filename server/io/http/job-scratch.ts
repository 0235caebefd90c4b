import { openScratchFile } from '../../../lib/io/scratch-file.ts';
import type { ScratchFile } from '../../../lib/spool.ts';
import { defaultLowWaterBytes } from '../../../storage/disk/disk-space.ts';
import type { Disk } from '../../../storage/ports.ts';

/** Bytes that are written between two looks at the free space. */
const LOOK_BYTES = 1 << 20;

/**
 * The temporary files of one query about the history. They lie beside the snapshots, because a
 * container may have no other place. They leave twice the low-water mark free, and as much as they
 * take themselves, which a snapshot of the same znodes would need.
 */
export class JobScratch {
  readonly #directory: string;
  readonly #lowWaterBytes: number;
  readonly #disk: Pick<Disk, 'space'>;
  /** The open files, with their sizes. */
  readonly #files = new Map<ScratchFile, number>();
  #bytesToNextLook = 0;
  #isClosed = false;

  /** @param lowWaterBytes `diskLowWaterInKb`, in bytes; null for its default */
  constructor(directory: string, lowWaterBytes: number | null, disk: Pick<Disk, 'space'>) {
    this.#directory = directory;
    this.#lowWaterBytes = lowWaterBytes ?? 0;
    this.#disk = disk;
  }

  async open(): Promise<ScratchFile> {
    const file = await openScratchFile(this.#directory);
    this.#files.set(file, 0);
    if (this.#isClosed) await this.close();
    return {
      append: async (bytes) => {
        this.#files.set(file, (this.#files.get(file) ?? 0) + bytes.length);
        await this.#checkSpace(bytes.length);
        await file.append(bytes);
      },
      read: file.read,
      close: () => {
        this.#files.delete(file);
        return file.close();
      },
    };
  }

  /** Closes what an abandoned query has left open, or still opens. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const file of this.#files.keys()) await file.close();
  }

  async #checkSpace(bytes: number): Promise<void> {
    this.#bytesToNextLook -= bytes;
    if (this.#bytesToNextLook > 0) return;
    const { freeBytes, totalBytes } = await this.#disk.space(this.#directory);
    let neededBytes =
      2 * Math.max(this.#lowWaterBytes, defaultLowWaterBytes(totalBytes)) + LOOK_BYTES;
    for (const size of this.#files.values()) neededBytes += size;
    if (freeBytes < neededBytes) throw new Error(`${this.#directory} has too little free space`);
    this.#bytesToNextLook = LOOK_BYTES;
  }
}
