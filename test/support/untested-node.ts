/** Lets a process take its Node.js for a version that Okapi has not been tested with. */
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { MAY_USE_INTERNALS } from '../../lib/io/node-internals.ts';

/** Options of a test of a patch of Node.js. */
export const WITH_INTERNALS: { readonly skip: string | false } = {
  skip: !MAY_USE_INTERNALS && 'this version of Node.js is not patched',
};

const PRELOAD = "Object.defineProperty(process.versions, 'node', { value: '999.0.0' });";

/** Writes a script to `folder`, and returns the options of Node.js that load it in each thread. */
export async function untestedNodeOptions(folder: string): Promise<readonly string[]> {
  const file = path.join(folder, 'untested-node.cjs');
  await writeFile(file, PRELOAD);
  return ['--require', file];
}
