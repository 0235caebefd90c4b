import type { Int64 } from 'jute-ts';

/** Multiplier and modulus of the generator of java.util.Random, in halves of 24 bits. */
const MULTIPLIER_HI = 0x5de;
const MULTIPLIER_LO = 0xece66d;
const HALF = 0x1000000;
/**
 * `superSecret` of ZooKeeperServer. It is public, so a password proves little more than that the
 * client knows the session id.
 */
const SECRET = 0xb3415c00 | 0;

/**
 * Returns the 16-byte password that Apache's server gives a session. Everybody can compute it.
 *
 * The result is that of `new java.util.Random(id ^ secret).nextBytes`: each step of a 48-bit linear
 * congruential generator yields one 32-bit word, low byte first. The state is stored in two halves
 * of 24 bits, because a number cannot hold the product of two 48-bit numbers.
 */
export function apachePassword(sessionId: Int64): Buffer {
  const seedLo = (sessionId.lo ^ SECRET) >>> 0;
  const seedHi = sessionId.hi & 0xffff;
  // The low 48 bits of the seed, scrambled with the multiplier.
  let lo = (seedLo & 0xffffff) ^ MULTIPLIER_LO;
  let hi = (((seedHi << 8) | (seedLo >>> 24)) & 0xffffff) ^ MULTIPLIER_HI;

  const password = Buffer.alloc(16);
  for (let offset = 0; offset < 16; offset += 4) {
    const low = lo * MULTIPLIER_LO + 0xb;
    const nextLo = low % HALF;
    hi = (hi * MULTIPLIER_LO + lo * MULTIPLIER_HI + Math.floor(low / HALF)) % HALF;
    lo = nextLo;
    // The upper 32 of the 48 bits.
    password.writeInt32LE((hi << 8) | (lo >>> 16) | 0, offset);
  }
  return password;
}
