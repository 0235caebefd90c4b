import { equal } from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { makeTempDir } from '../../support/temp-dir.ts';

const SOURCE = path.resolve(import.meta.dirname, '../../../../test/system/fault/failing-files.c');

/** The operation that fails. See failing-files.c. */
export type Failing = 'lock' | 'map' | 'large-map' | 'blocks' | 'stall' | 'slow';

/**
 * Returns the environment of a process in which file operations fail. Null without a compiler; the
 * test is then skipped.
 */
export async function failingFiles(
  t: TestContext,
  failing: Failing,
): Promise<Readonly<Record<string, string>> | null> {
  const temp = await makeTempDir('failing-files');
  t.after(() => temp.remove());
  const env = compileFailingFiles(temp.path, failing);
  if (env === null) t.skip('gcc is not installed');
  return env;
}

/** As `failingFiles`, with the library in `directory`. */
export function compileFailingFiles(
  directory: string,
  failing: Failing,
): Readonly<Record<string, string>> | null {
  const library = path.join(directory, 'failing-files.so');
  const compiler = spawnSync('gcc', ['-shared', '-fPIC', '-o', library, SOURCE, '-ldl']);
  if (compiler.error !== undefined) return null;
  equal(compiler.status, 0, String(compiler.stderr));
  return { LD_PRELOAD: library, FAILING: failing };
}
