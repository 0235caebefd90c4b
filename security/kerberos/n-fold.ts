/** Stretches or folds `input`, which is not empty, to `length` bytes (RFC 3961, section 5.1). */
export function nFold(input: Buffer, length: number): Buffer {
  const sums = new Array<number>(length).fill(0);
  const bitCount = input.length * 8;
  // Copies of the input, each rotated 13 bits further to the right, until one ends with a block.
  let offset = 0;
  do {
    const rotation = (13 * (offset / input.length)) % bitCount;
    for (let index = 0; index < input.length; index++, offset++) {
      const firstBit = (index * 8 + bitCount - rotation) % bitCount;
      const pair = (input[firstBit >> 3]! << 8) | input[((firstBit >> 3) + 1) % input.length]!;
      sums[offset % length]! += (pair >> (8 - (firstBit & 7))) & 0xff;
    }
  } while (offset % length !== 0);
  // Addition in ones' complement: the carry of the first byte goes to the last.
  let carry = 0;
  do {
    for (let index = length - 1; index >= 0; index--) {
      const sum = sums[index]! + carry;
      sums[index] = sum & 0xff;
      carry = sum >> 8;
    }
  } while (carry !== 0);
  return Buffer.from(sums);
}
