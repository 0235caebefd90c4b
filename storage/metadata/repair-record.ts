import { decodeChecked, withChecksum } from './checksum.ts';
import type { Stored } from './stored.ts';

/**
 * The damage that a member has found in its files, in `version-2/repairs`. Apache's server
 * ignores it. It is JSON:
 *
 *   { "format": 1, "pending": problem | null, "done": [{ "atMs": time, "problem": problem }...],
 *     "checksum": see `withChecksum` }
 */
export type RepairRecord = {
  /** The damage from which the member has yet to catch up; null if there is none. */
  readonly pending: string | null;
  /** The last repairs, the oldest first. */
  readonly done: readonly CompletedRepair[];
};

export type CompletedRepair = { readonly atMs: number; readonly problem: string };

const FORMAT = 1;

export function encodeRepairRecord(record: RepairRecord): Buffer {
  return Buffer.from(`${JSON.stringify(withChecksum({ format: FORMAT, ...record }))}\n`);
}

export function decodeRepairRecord(bytes: Buffer, path: string): Stored<RepairRecord> {
  return decodeChecked(bytes, path, { format: FORMAT }, ({ pending, done }) => {
    const isValid =
      (pending === null || typeof pending === 'string') &&
      Array.isArray(done) &&
      done.every((it) => Number.isSafeInteger(it?.atMs) && typeof it.problem === 'string');
    return isValid ? { pending, done } : null;
  });
}
