import { equalData } from '../../../lib/text/equal-data.ts';

const LINE_FEED = 0x0a;
const RETURN = 0x0d;

/**
 * Returns the data to store after an editor has saved `saved`; null if `original` is unchanged. If
 * the original has no line end at its end, one that the editor has added there is removed.
 */
export function editedData(original: Uint8Array | null, saved: Uint8Array): Uint8Array | null {
  const before = original ?? new Uint8Array();
  let end = saved.length;
  if (before.at(-1) !== LINE_FEED && saved.at(-1) === LINE_FEED) {
    end -= saved.at(-2) === RETURN && before.at(-1) !== RETURN ? 2 : 1;
  }
  const data = saved.subarray(0, end);
  return equalData(before, data) ? null : data;
}
