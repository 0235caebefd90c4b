/** Paths that are the same for a test that runs from source, and for its compiled file. */
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { siblingModule } from '../../lib/io/sibling-module.ts';

/** Directory of the clone. */
export const REPOSITORY: string = path.resolve(
  import.meta.dirname,
  import.meta.url.endsWith('.ts') ? '../..' : '../../..',
);

/**
 * Returns the path of a file of the clone, such as `docs/reference/cli.md` or `dist/cli/main.js`.
 */
export function inRepository(...names: readonly string[]): string {
  return path.join(REPOSITORY, ...names);
}

/** Returns the URL of a module, such as `security/der`: its source if the test runs from source. */
export function moduleUrl(name: string): URL {
  return siblingModule(`../../${name}`, import.meta.url);
}

/** Returns the path of {@link moduleUrl}. */
export function modulePath(name: string): string {
  return fileURLToPath(moduleUrl(name));
}
