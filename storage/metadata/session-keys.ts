import { decodeChecked, withChecksum } from './checksum.ts';
import type { Stored } from './stored.ts';

/**
 * The secrets from which the passwords of sessions derive, in `version-2/sessionKeys`. Apache's
 * server and release 0.5.0 ignore it. It is JSON:
 *
 *   { "format": 1, "keys": [64 hexadecimal digits...], "isInUse": boolean,
 *     "checksum": see `withChecksum` }
 */
export type SessionKeys = {
  /**
   * New sessions use the first key. There are several only if leaders that did not know of each
   * other have each generated one. No key is ever removed, because a session may depend on it.
   */
  readonly keys: readonly string[];
  /** Whether the last leader has found that no member needs Apache's passwords. */
  readonly isInUse: boolean;
};

const FORMAT = 1;

export function encodeSessionKeys({ keys, isInUse }: SessionKeys): Buffer {
  return Buffer.from(`${JSON.stringify(withChecksum({ format: FORMAT, keys, isInUse }))}\n`);
}

export function decodeSessionKeys(bytes: Buffer, path: string): Stored<SessionKeys> {
  return decodeChecked(bytes, path, { format: FORMAT, needsChecksum: true }, ({ keys, isInUse }) =>
    areKeys(keys) && typeof isInUse === 'boolean' ? { keys, isInUse } : null,
  );
}

export function areKeys(keys: unknown): keys is readonly string[] {
  return Array.isArray(keys) && keys.every((it) => typeof it === 'string' && KEY.test(it));
}

const KEY = /^[\da-f]{64}$/;
