/**
 * Number of files that a server needs in addition to its clients: data files, checkpoints, and
 * connections to other servers.
 */
const RESERVED_COUNT = 100;

/**
 * Returns how many clients can be connected with a limit on open files. The remaining files are
 * reserved for the server itself.
 */
export function clientsWithin(openFileLimit: number): number {
  return Math.max(openFileLimit - RESERVED_COUNT, Math.floor(openFileLimit / 2));
}
