import { chmod, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

export type RunFolder = {
  /** Directory for the files of the runner. */
  readonly folder: string;
  /** Directory for the temporary files of the tests. */
  readonly temporary: string;
};

/**
 * Calls `run` with new directories, and removes them afterwards. This includes what tests have
 * left, such as the data of a server that they have killed.
 */
export async function inRunFolder<T>(run: (folders: RunFolder) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(path.join(tmpdir(), 'okapi-run-'));
  const temporary = path.join(folder, 'tmp');
  await mkdir(temporary);
  // Programs of other users may be started with files below it.
  await chmod(folder, 0o755);
  try {
    return await run({ folder, temporary });
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 5 }).catch((error: Error) => {
      process.stderr.write(`cannot remove the directory of a run: ${error.message}\n`);
    });
  }
}
