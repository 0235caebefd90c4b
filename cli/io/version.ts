import { readFileSync, statSync } from 'node:fs';
import { fullVersion } from '../../server/ops/admin/version.ts';

/**
 * Returns the version that the server reports to clients; the time of the build is that of this
 * file.
 */
export function serverVersion(): string {
  return fullVersion(okapiVersion(), statSync(new URL(import.meta.url)).mtimeMs);
}

/** Returns the version of the package. */
export function okapiVersion(): string {
  const root = import.meta.url.endsWith('.ts') ? '../..' : '../../..';
  const packageFile = readFileSync(new URL(`${root}/package.json`, import.meta.url), 'utf8');
  return (JSON.parse(packageFile) as { version: string }).version;
}
