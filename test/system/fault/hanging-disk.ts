import { rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { makeTempDir } from '../../support/temp-dir.ts';
import { failingFiles } from './failing-files.ts';

export type HangingDisk = {
  /** Environment of the processes that are affected. */
  readonly env: Readonly<Record<string, string>>;
  /** Blocks syncs, synchronous writes, `statfs` and lists of files below a directory. */
  hang(directory: string): Promise<void>;
  recover(): Promise<void>;
};

/** Returns a volume that can stop answering. Null without a compiler; the test is then skipped. */
export async function hangingDisk(t: TestContext): Promise<HangingDisk | null> {
  const preload = await failingFiles(t, 'stall');
  if (preload === null) return null;
  const temp = await makeTempDir('hanging-disk');
  t.after(() => temp.remove());
  const link = path.join(temp.path, 'hung');
  return {
    env: { ...preload, HANG_LINK: link },
    hang: (directory) => symlink(directory, link),
    recover: () => rm(link),
  };
}
