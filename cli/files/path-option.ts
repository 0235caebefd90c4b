import type { Arguments } from '../command/arguments.ts';
import { InvocationError } from '../command/exit.ts';

/**
 * Returns the znode of `--path` without a final slash; null if there is none. @throws
 * InvocationError
 */
export function pathFrom(args: Arguments): string | null {
  const path = args.text('path');
  if (path === null || path === '/') return path;
  if (path.startsWith('/')) return path.replace(/\/+$/, '');
  throw new InvocationError(`--path ${path}: a path begins with a slash, as in --path /${path}`);
}
