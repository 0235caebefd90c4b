import { createPrivateKey, type KeyObject } from 'node:crypto';
import { damaged } from './key-store-error.ts';

/** Content of a key store or trust store, in any format. */
export type StoreContent = {
  /** For each private key, a function that decrypts it. */
  readonly keys: readonly (() => KeyObject)[];
  /** Certificates in DER among which are those of the keys and of their issuers. */
  readonly certificates: readonly Buffer[];
  /** Trusted certificates in DER. */
  readonly trusted: readonly Buffer[];
};

/** Converts a private key in PKCS8, not encrypted. */
export function toPrivateKey(pkcs8: Buffer): KeyObject {
  try {
    return createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
  } catch {
    throw damaged('the private key is invalid');
  }
}
