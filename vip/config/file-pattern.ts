import path from 'node:path';
import type { ConfigFiles } from './config-files.ts';

/** Whether a path has a wildcard: `*`, `?`, `[…]`, or `{…}`. */
export function isPattern(text: string): boolean {
  return /[*?[{]/.test(text);
}

/**
 * Returns the paths that match a pattern, in the order in which keepalived reads them: sorted
 * within each of the alternatives `{a,b}`. Wildcards match no dot at the start of a name.
 */
export async function matchingPaths(
  pattern: string,
  files: Pick<ConfigFiles, 'list'>,
): Promise<readonly string[]> {
  const found: string[] = [];
  for (const plain of alternatives(pattern)) {
    let paths = [plain.startsWith('/') ? '/' : ''];
    for (const name of plain.split('/').filter((it) => it !== '')) {
      const next = await Promise.all(paths.map((folder) => matchingNames(folder, name, files)));
      paths = next.flat();
    }
    found.push(...paths);
  }
  return found;
}

async function matchingNames(
  folder: string,
  name: string,
  files: Pick<ConfigFiles, 'list'>,
): Promise<readonly string[]> {
  if (!isPattern(name)) return [path.posix.join(folder, name)];
  const expression = toExpression(name);
  const names = await files.list(folder === '' ? '.' : folder);
  return names
    .filter((it) => expression.test(it) && (!it.startsWith('.') || name.startsWith('.')))
    .sort((a, b) => (a < b ? -1 : 1))
    .map((it) => path.posix.join(folder, it));
}

/** Expands `{a,b}`. */
function alternatives(pattern: string): readonly string[] {
  const match = /^(.*?)\{([^{}]*)\}(.*)$/.exec(pattern);
  if (match === null) return [pattern];
  const [, before = '', choices = '', after = ''] = match;
  return choices.split(',').flatMap((choice) => alternatives(before + choice + after));
}

function toExpression(name: string): RegExp {
  const source = name.replace(/\[([!^]?)(.[^\]]*)\]|[*?]|[^\w\s]/g, (found, not, members) => {
    if (found === '*') return '.*';
    if (found === '?') return '.';
    if (members === undefined) return `\\${found}`;
    return `[${not === '' ? '' : '^'}${members.replace(/[\\\]]/g, '\\$&')}]`;
  });
  try {
    return new RegExp(`^${source}$`, 's');
  } catch {
    // A range such as `[z-a]` matches nothing.
    return /(?!)/;
  }
}
