import { spawnSync } from 'node:child_process';
import { closeSync, mkdirSync, openSync, statfsSync, truncateSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { makeTempDir } from '../../support/temp-dir.ts';

/**
 * Kind of a small disk: in memory, or ext4 in a file, with blocks, a journal and directories that
 * grow.
 */
export type SmallDiskKind = 'tmpfs' | 'ext4';

/** A separate file system that a test can fill. */
export class SmallDisk {
  readonly path: string;
  readonly #alien: string;

  private constructor(mounted: string) {
    this.path = mounted;
    this.#alien = path.join(mounted, 'alien');
  }

  /**
   * Mounts a file system of a size in MiB until the end of the test. Null if this process lacks the
   * permission; the test is then skipped.
   */
  static async mount(t: TestContext, kind: SmallDiskKind, mib: number): Promise<SmallDisk | null> {
    const temp = await makeTempDir('disk');
    const mounted = path.join(temp.path, 'mounted');
    mkdirSync(mounted);
    const unmount = (): void => {
      spawnSync('umount', ['-l', mounted]);
    };
    // If the runner ends a hanging test, nothing after the test runs.
    process.prependListener('exit', unmount);
    t.after(async () => {
      process.off('exit', unmount);
      unmount();
      await temp.remove();
    });
    const run = (command: string, ...args: string[]): boolean =>
      spawnSync(command, args, { stdio: 'ignore' }).status === 0;
    const isMounted = (): boolean => {
      if (kind === 'tmpfs') return run('mount', '-t', kind, '-o', `size=${mib}m`, kind, mounted);
      const image = path.join(temp.path, 'image');
      closeSync(openSync(image, 'w'));
      truncateSync(image, mib << 20);
      return (
        // No blocks are reserved for the administrator, because these tests mostly run as root.
        run('mkfs.ext4', '-q', '-m', '0', image) && run('mount', '-o', 'loop', image, mounted)
      );
    };
    if (isMounted()) return new SmallDisk(mounted);
    t.skip(`a file system (${kind}) of a few MiB cannot be mounted here: this needs root`);
    return null;
  }

  /** Number of bytes that can still be written. */
  get freeBytes(): number {
    const { bavail, bsize } = statfsSync(this.path);
    return bavail * bsize;
  }

  /**
   * Fills the disk with a file of another program, except for `bytes`. With 0 the disk is
   * completely full.
   *
   * It must not block: ext4 waits for writeback and its journal before it reports ENOSPC, and the
   * clients in this process must send their pings meanwhile.
   */
  async leave(bytes: number): Promise<void> {
    const file = await open(this.#alien, 'a');
    try {
      if (bytes > 0) {
        const block = Buffer.alloc(64 << 10, 1);
        while (this.freeBytes >= bytes + block.length) await file.write(block);
        return;
      }
      for (let size = 1 << 20; size >= 1;) {
        try {
          const { bytesWritten } = await file.write(Buffer.alloc(size, 1));
          if (bytesWritten < size) size >>= 1;
        } catch (error) {
          if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
          size >>= 1;
        }
      }
    } finally {
      await file.close();
    }
  }

  /** Removes that file. */
  clear(): Promise<void> {
    return rm(this.#alien, { force: true });
  }
}
