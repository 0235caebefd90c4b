import type { ApiGap, Hex } from '../../subtree/api/api-types.ts';
import type { ApiAuthoredRow } from '../../subtree/api/undo-types.ts';

/** A line of a history. */
export type Entry = ApiAuthoredRow | ApiGap;

export function isZxid(text: string | undefined): text is Hex {
  return /^0x[\da-f]{1,16}$/i.test(text ?? '');
}

/** Returns the zxid before or after another one. */
export function addToZxid(zxid: Hex, count: 1 | -1): Hex {
  return `0x${(BigInt(zxid) + BigInt(count)).toString(16)}`;
}

/** Returns the zxid by which entries are ordered. */
export function zxidOf(entry: Entry): bigint {
  return BigInt(entry.kind === 'row' ? entry.lastZxid : entry.before.zxid);
}

export function keyOf(entry: Entry): string {
  return entry.kind === 'row' ? entry.lastZxid : `gap ${entry.before.zxid}`;
}

/** Returns the entries without later copies of a row, which the pages of a live list can have. */
export function distinct(entries: readonly Entry[]): Entry[] {
  const seen = new Set<string>();
  return entries.filter(
    (it) => seen.size < seen.add(it.kind === 'row' ? it.firstZxid : keyOf(it)).size,
  );
}
