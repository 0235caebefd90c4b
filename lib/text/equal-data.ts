/** Returns whether two values have the same bytes. Null differs from an empty value. */
export function equalData(a: Uint8Array | null, b: Uint8Array | null): boolean {
  if (a === null || b === null) return a === b;
  if (a.length !== b.length) return false;
  let at = 0;
  if (a.length > 256) {
    const x = new DataView(a.buffer, a.byteOffset, a.length);
    const y = new DataView(b.buffer, b.byteOffset, b.length);
    for (const end = a.length - 4; at <= end; at += 4) {
      if (x.getInt32(at, true) !== y.getInt32(at, true)) return false;
    }
  }
  for (; at < a.length; at++) if (a[at] !== b[at]) return false;
  return true;
}
