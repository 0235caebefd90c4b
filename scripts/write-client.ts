/** Builds the package `okapi-client`. The package `okapi` exports the same files. */
import { rm } from 'node:fs/promises';
import { writeLibrary } from './write-library.ts';

const FOLDER = 'client/dist';

await rm(FOLDER, { recursive: true, force: true });
await writeLibrary(FOLDER, { index: 'client/index.ts', recipes: 'client/recipes/index.ts' });
