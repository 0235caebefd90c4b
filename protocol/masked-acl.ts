import type { ACL } from './generated/data.ts';

/** Returns an entry as a client without the ADMIN permission sees it: `x` replaces a hash. */
export function withoutHash(entry: ACL): ACL {
  const { scheme, id } = entry.id;
  if (scheme !== 'digest' || id === null) return entry;
  return { perms: entry.perms, id: { scheme, id: id.replace(/:.*/, ':x') } };
}
