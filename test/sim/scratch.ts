import type { ScratchFile } from '../../lib/spool.ts';

/** Temporary files in memory. */
export class SimScratch {
  openCount = 0;
  writeCount = 0;
  /** Tells whether the next write fails. */
  isFull: () => boolean = () => false;

  readonly open = async (): Promise<ScratchFile> => {
    let parts: Buffer[] | null = [];
    this.openCount++;
    return {
      append: async (bytes) => {
        if (this.isFull()) throw new Error('ENOSPC');
        this.writeCount++;
        parts!.push(Buffer.from(bytes));
      },
      read: async (position, length) => {
        if (parts!.length > 1) parts = [Buffer.concat(parts!)];
        return parts![0]!.subarray(position, position + length);
      },
      close: async () => {
        if (parts !== null) this.openCount--;
        parts = null;
      },
    };
  };
}
