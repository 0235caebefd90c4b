import { hasWrongChecksum, withChecksum } from './checksum.ts';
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

/** A record of a later format has an error, and a damaged one has none. */
export function decodeRepairRecord(bytes: Buffer, path: string): Stored<RepairRecord> {
  let fields: Record<string, unknown>;
  try {
    fields = JSON.parse(bytes.toString()) ?? {};
  } catch {
    return { kind: 'invalid', error: null };
  }
  if (hasWrongChecksum(fields)) return { kind: 'invalid', error: null };
  const { format, pending, done } = fields;
  if (typeof format === 'number' && format > FORMAT) {
    const text = `cannot read ${path}: it has format ${format}; start the later release of Okapi that has written it`;
    return { kind: 'invalid', error: new Error(text) };
  }
  const isValid =
    format === FORMAT &&
    (pending === null || typeof pending === 'string') &&
    Array.isArray(done) &&
    done.every((it) => Number.isSafeInteger(it?.atMs) && typeof it.problem === 'string');
  return isValid ? { kind: 'valid', value: { pending, done } } : { kind: 'invalid', error: null };
}
