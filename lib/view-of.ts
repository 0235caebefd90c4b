/** Returns a view of the given bytes. This takes about as long as copying a hundred of them. */
export function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}
