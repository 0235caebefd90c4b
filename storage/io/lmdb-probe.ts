import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { withoutNativeFiles } from '../../lib/io/native-files.ts';
import { siblingModule } from '../../lib/io/sibling-module.ts';

/** Reason why LMDB cannot be used. */
export type LmdbProblem = {
  readonly problem: string;
  /** Code of the system error, as in ENOLCK; null for other errors. */
  readonly code: string | null;
  /** Whether LMDB has ended its process. */
  readonly isCrash: boolean;
};

const PROGRAM = fileURLToPath(siblingModule('./lmdb-probe-process', import.meta.url));

/**
 * Reads and writes the checkpoint of a directory in a separate process, without changing its
 * content. Returns null if that works. The checkpoint must not be written to meanwhile.
 */
export function probeCheckpoint(directory: string): LmdbProblem | null {
  const { error, status, signal, stdout } = withoutNativeFiles(
    ['ignore', 'pipe', 'ignore'],
    (stdio) => spawnSync(process.execPath, [PROGRAM, directory], { stdio, encoding: 'utf8' }),
  );
  if (error !== undefined) {
    const { code = null, message } = error as NodeJS.ErrnoException;
    return { problem: `LMDB could not be tested: ${message}`, code, isCrash: false };
  }
  if (status === 0) return null;
  if (signal === null && stdout !== '') {
    const { problem, code } = JSON.parse(stdout) as Omit<LmdbProblem, 'isCrash'>;
    return { problem, code, isCrash: false };
  }
  const end = signal ?? `exit code ${status}`;
  return { problem: `LMDB ends its process (${end})`, code: null, isCrash: true };
}

/**
 * Checks whether checkpoints can be used below a directory, which must exist, by creating and
 * removing a small one. Returns null if they can.
 */
export function probePlace(directory: string): LmdbProblem | null {
  let own: string;
  try {
    // The name must not contain a dot, because LMDB's binding would treat it as a file name.
    own = mkdtempSync(`${directory}/checkpoint-test-`);
  } catch (error) {
    const { code = null, message } = error as NodeJS.ErrnoException;
    return { problem: message, code, isCrash: false };
  }
  try {
    return probeCheckpoint(own);
  } finally {
    rmSync(own, { recursive: true, force: true });
  }
}
