/** The compiled test files of each layer. A layer is a folder of test/. */
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { ALL_SEEDS } from '../support/seed-count.ts';

const SLOW_SUFFIX = '.slow.test.js';
/** Imported by random tests that have more seeds in the layer `slow`. */
const SEED_COUNT_FILE = 'support/seed-count.js';

export function folderOf(layer: string): string {
  return path.resolve(import.meta.dirname, '..', layer === 'slow' ? 'unit' : layer);
}

/** Returns the variables that the tests of a layer need. */
export function environmentOf(layer: string): Readonly<Record<string, string>> {
  return layer === 'slow' ? { [ALL_SEEDS]: '1' } : {};
}

/**
 * Returns the files of a layer whose path below its folder contains `filter`, or the others if it
 * begins with `!`.
 */
export async function filesOf(layer: string, filter: string): Promise<readonly string[]> {
  const all = await listTestFiles(folderOf(layer), filter);
  if (layer === 'unit') return all.filter((file) => !file.endsWith(SLOW_SUFFIX));
  if (layer !== 'slow') return all;
  const isSlow = await Promise.all(
    all.map(
      async (file) =>
        file.endsWith(SLOW_SUFFIX) || (await readFile(file, 'utf8')).includes(SEED_COUNT_FILE),
    ),
  );
  return all.filter((_file, i) => isSlow[i]);
}

async function listTestFiles(folder: string, filter: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch(
    (error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return [];
      throw error;
    },
  );
  return entries
    .filter((entry) => entry.isFile() && entry.name.endsWith('.test.js'))
    .map((entry) => path.join(entry.parentPath, entry.name))
    .filter((file) => passes(path.relative(folder, file), filter))
    .sort();
}

function passes(file: string, filter: string): boolean {
  return filter.startsWith('!') ? !file.includes(filter.slice(1)) : file.includes(filter);
}
