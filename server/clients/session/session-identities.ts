import assert from 'node:assert';
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { Int64 } from 'jute-ts';
import { incrementInt64 } from '../../../protocol/int64.ts';
import type { SecretStore } from '../secrets/secret-store.ts';

export type SessionIdentitiesOptions = {
  /** Top byte of the ids, which identifies this server. */
  readonly serverId: number;
  readonly wallMs: number;
  /** The key `apacheSessionPasswords`. */
  readonly keepsApachePasswords: boolean;
  readonly secrets: Pick<SecretStore, 'value' | 'issuesPasswords' | 'hasAllKeys'>;
};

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
 * Second byte of the id of a session whose password derives from a key. The id is the only part of
 * a session that Apache's logs, snapshots and servers pass on, so it must show the scheme. In their
 * ids, this byte counts units of 50 days: it has this value after an uptime of 12 years, and by the
 * wall clock in 2017 and 2051.
 */
const SECRET_MARK = 0x5a;
/** Ids for each ms between two starts of a server, within the 48 bits after the mark. */
const IDS_PER_MS = 1024;
const SERIAL_LIMIT = 2 ** 48;
const PASSWORD_BYTES = 16;

/**
 * Generates the ids of sessions, and derives their passwords from them, so that each server can
 * check a password. There is one instance for the life of a server, so that no id repeats.
 */
export class SessionIdentities {
  readonly #options: SessionIdentitiesOptions;
  #nextApacheId: Int64;
  #nextSerial: number;

  constructor(options: SessionIdentitiesOptions) {
    this.#options = options;
    this.#nextApacheId = firstSessionId(options.serverId, options.wallMs);
    this.#nextSerial = Math.floor(options.wallMs % (SERIAL_LIMIT / IDS_PER_MS)) * IDS_PER_MS;
  }

  next(): Int64 {
    const { serverId, keepsApachePasswords, secrets } = this.#options;
    if (secrets.issuesPasswords && !keepsApachePasswords) {
      const serial = this.#nextSerial++ % SERIAL_LIMIT;
      const hi = (serverId << 24) | (SECRET_MARK << 16) | Math.floor(serial / 2 ** 32);
      return { hi, lo: serial | 0 };
    }
    const id = this.#nextApacheId;
    this.#nextApacheId = incrementInt64(id);
    return hasSecretPassword(id) ? { hi: id.hi | 0x80_0000, lo: id.lo } : id;
  }

  /** Returns the password of a session that this server has created. */
  passwordOf(id: Int64): Buffer {
    const [password] = this.#passwordsOf(id);
    assert(password !== undefined, 'a server must have a key before it uses one');
    return password;
  }

  /** Whether a client has the password of a session. */
  isPassword(id: Int64, given: Uint8Array | null): given is Uint8Array {
    if (given?.length !== PASSWORD_BYTES) return false;
    return this.#passwordsOf(id).some((password) => timingSafeEqual(password, given));
  }

  /** False if the password derives from a key that this server may lack. */
  canCheck(id: Int64): boolean {
    return !hasSecretPassword(id) || this.#options.secrets.hasAllKeys;
  }

  #passwordsOf(id: Int64): readonly Buffer[] {
    if (!hasSecretPassword(id)) return [apachePassword(id)];
    return this.#options.secrets.value.keys.map((key) =>
      createHmac('sha256', key)
        .update(`${id.hi >>> 0}.${id.lo >>> 0}`)
        .digest()
        .subarray(0, PASSWORD_BYTES),
    );
  }
}

export function hasSecretPassword(id: Int64): boolean {
  return ((id.hi >>> 16) & 0xff) === SECRET_MARK;
}

/**
 * Returns the first id with Apache's password: the server id in the top byte, 40 bits of
 * milliseconds, and 16 zero bits.
 *
 * deviates: the milliseconds are wall-clock time. Apache's server uses the time since boot, which
 * repeats after a reboot.
 */
export function firstSessionId(serverId: number, wallMs: number): Int64 {
  const low16 = wallMs % 0x10000;
  const high24 = Math.floor(wallMs / 0x10000) % 0x1000000;
  const id = { hi: ((serverId & 0xff) << 24) | high24, lo: (low16 << 16) | 0 };
  // ZOOKEEPER-2901: this value marks the owner of a container.
  return id.hi === (0x80000000 | 0) && id.lo === 0 ? { hi: id.hi, lo: 1 } : id;
}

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
