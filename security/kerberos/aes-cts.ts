import assert from 'node:assert/strict';
import { createCipheriv, createDecipheriv } from 'node:crypto';

export const BLOCK_BYTES = 16;

/**
 * Encrypts with AES in CBC mode with ciphertext stealing and an IV of zeros (RFC 3962, section 5).
 * The last two blocks are always swapped, and the result is as long as `plain`.
 *
 * @param key 16 or 32 bytes
 * @param plain at least one block
 */
export function encryptCts(key: Buffer, plain: Buffer): Buffer {
  const lastStart = startOfLastBlock(plain);
  const padded = Buffer.concat([plain], lastStart + BLOCK_BYTES);
  const blocks = createCipheriv(cbcOf(key), key, Buffer.alloc(BLOCK_BYTES))
    .setAutoPadding(false)
    .update(padded);
  if (lastStart === 0) return blocks;
  const previousStart = lastStart - BLOCK_BYTES;
  return Buffer.concat(
    [
      blocks.subarray(0, previousStart),
      blocks.subarray(lastStart),
      blocks.subarray(previousStart, lastStart),
    ],
    plain.length,
  );
}

/** Reverses {@link encryptCts}. `cipher` has at least one block. */
export function decryptCts(key: Buffer, cipher: Buffer): Buffer {
  const lastStart = startOfLastBlock(cipher);
  if (lastStart === 0) return decryptCbc(key, cipher);
  const previousStart = lastStart - BLOCK_BYTES;
  const swapped = cipher.subarray(previousStart, lastStart);
  const shortened = cipher.subarray(lastStart);
  // The padding was zeros, so the last block of CBC decrypts to the bytes that were left out.
  const stolen = decryptCbc(key, swapped).subarray(shortened.length);
  const blocks = Buffer.concat([cipher.subarray(0, previousStart), shortened, stolen, swapped]);
  return decryptCbc(key, blocks).subarray(0, cipher.length);
}

function startOfLastBlock(bytes: Buffer): number {
  assert(bytes.length >= BLOCK_BYTES, 'ciphertext stealing has at least one block');
  return Math.floor((bytes.length - 1) / BLOCK_BYTES) * BLOCK_BYTES;
}

function decryptCbc(key: Buffer, blocks: Buffer): Buffer {
  return createDecipheriv(cbcOf(key), key, Buffer.alloc(BLOCK_BYTES))
    .setAutoPadding(false)
    .update(blocks);
}

function cbcOf(key: Buffer): string {
  return `aes-${key.length * 8}-cbc`;
}
