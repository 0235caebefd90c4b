/**
 * Reads and writes an int32, big-endian, several times faster than the methods of Buffer, which
 * check their arguments. The bytes must be within the buffer.
 */
export function readInt32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

export function writeInt32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

/** Returns the bits of an int32 as eight hexadecimal digits. */
export function int32ToHex(value: number): string {
  return (value >>> 0).toString(16).padStart(8, '0');
}
