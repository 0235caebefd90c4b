import { InvocationError } from '../command/exit.ts';

/**
 * Returns the znode of `--path` without a final slash; null if there is none. @throws
 * InvocationError
 */
export function pathFrom(args: { readonly path: string | null }): string | null {
  const path = args.path;
  if (path === null || path === '/') return path;
  if (path.startsWith('/')) return path.replace(/\/+$/, '');
  throw new InvocationError(`--path ${path}: a path begins with a slash, as in --path /${path}`);
}
