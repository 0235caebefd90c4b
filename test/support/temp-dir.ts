import { mkdtempSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { withSlashes } from '../../lib/file-path.ts';

/** An empty directory for one test. It is removed at the end of the process at the latest. */
export type TempDir = {
  readonly path: string;
  /** Removes the directory and its content. Does not fail if it no longer exists. */
  remove(): Promise<void>;
};

/** A server that was just killed may still be writing its own files, so removal is retried. */
const REMOVAL = { recursive: true, force: true, maxRetries: 5, retryDelay: 50 } as const;

/** Directories that this process has created and not removed. */
const remaining = new Set<string>();

// A test that fails, or kills a server without stopping it, does not remove its directories.
process.on('exit', () => {
  for (const folder of remaining) {
    try {
      rmSync(folder, REMOVAL);
    } catch (error) {
      process.stderr.write(`cannot remove the directory of a test: ${String(error)}\n`);
    }
  }
});

/**
 * Creates an empty directory in the system's directory for temporary files, until the end of the
 * process. Its path has `/` on every system, so that it can stand in a zoo.cfg; `node:path/posix`
 * keeps that form.
 */
export function makeFolder(purpose: string): string {
  const folder = withSlashes(mkdtempSync(path.join(tmpdir(), `okapi-${purpose}-`)));
  remaining.add(folder);
  return folder;
}

/** Creates an empty directory that the test can remove earlier. */
export async function makeTempDir(purpose = 'test'): Promise<TempDir> {
  const folder = makeFolder(purpose);
  const remove = async (): Promise<void> => {
    await rm(folder, REMOVAL);
    remaining.delete(folder);
  };
  return { path: folder, remove };
}
