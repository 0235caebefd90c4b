import { toPlural } from './quantities.ts';

/** Says what an export lacks if its user had no ADMIN permission on so many znodes. */
export function maskedExportText(count: number): string {
  return `the ACLs of ${toPlural(count, 'znode')} lack the hashes of digests, so an import needs new ACLs`;
}
