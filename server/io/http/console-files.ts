import { readdir, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { StaticFiles } from '../../ops/http/static.ts';

/**
 * Returns the files in `dist/ui`. They are read together at the first call, so that they belong to
 * one release, and so that no name in a request reaches the file system.
 */
export function consoleFiles(): StaticFiles {
  let files: ReturnType<StaticFiles> | null = null;
  return () => {
    files ??= readAll().catch((error: unknown) => {
      files = null;
      throw error;
    });
    return files;
  };
}

async function readAll(): ReturnType<StaticFiles> {
  const here = import.meta.dirname;
  // This code is in dist/cli/bundle, in dist/server/io/http, or runs from source.
  const ofModule = import.meta.url.endsWith('.ts') ? '../../../dist/ui' : '../../../ui';
  const folder = join(here, basename(here) === 'bundle' ? '../../ui' : ofModule);
  const files = new Map<string, Uint8Array>();
  for (const name of await readdir(folder)) files.set(name, await readFile(join(folder, name)));
  return files;
}
