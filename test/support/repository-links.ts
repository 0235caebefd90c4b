import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { inRepository } from './repository.ts';

/** The symbolic links of the repository, as paths from its root. */
export const LINKS: readonly (readonly [link: string, target: string])[] = Object.entries<string>(
  JSON.parse(readFileSync(inRepository('scripts/links.json'), 'utf8')),
);

/** Returns the text of a file, or the contents of a directory by name. Follows links. */
export function contentOf(file: string): unknown {
  if (statSync(file).isFile()) return readFileSync(file, 'utf8');
  const names = readdirSync(file);
  return Object.fromEntries(names.map((name) => [name, contentOf(path.join(file, name))]));
}
