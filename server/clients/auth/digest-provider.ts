import { createHash } from 'node:crypto';
import type { Id } from '../../../protocol/generated/data.ts';
import type { AuthenticationProvider } from './authentication-provider.ts';

export type DigestProviderOptions = {
  /** `super:<hash>` of the identity that passes every ACL; null if there is none. */
  readonly superDigest: string | null;
  /** Name of the hash in Java, by default `SHA1`. */
  readonly algorithm: string;
};

/**
 * The scheme `digest`: a client that sends `user:password` gets the identity
 * `user:base64(hash(user:password))`.
 *
 * Authentication never fails: a wrong password results in another identity.
 */
export class DigestProvider implements AuthenticationProvider {
  readonly scheme = 'digest';
  readonly authenticates = true;
  readonly #superDigest: string | null;
  readonly #algorithm: string;

  constructor(options: DigestProviderOptions) {
    this.#superDigest = options.superDigest;
    this.#algorithm = toNodeAlgorithm(options.algorithm);
  }

  authenticate(data: Uint8Array | null): readonly Id[] | undefined {
    if (data === null) return undefined;
    const credentials = Buffer.from(data).toString('utf8');
    const hash = createHash(this.#algorithm).update(credentials, 'utf8').digest('base64');
    const user = credentials.split(':', 1)[0];
    const id = { scheme: this.scheme, id: `${user}:${hash}` };
    return this.isSuperUser(id.id) ? [{ scheme: 'super', id: '' }, id] : [id];
  }

  isSuperUser(id: string): boolean {
    return id === this.#superDigest;
  }

  /**
   * Exactly two parts. As in Java, empty parts at the end do not count: `user:hash:` is valid,
   * `user:` is not.
   */
  isValid(id: string): boolean {
    const parts = id.split(':');
    while (parts.length > 0 && parts.at(-1) === '') parts.pop();
    return parts.length === 2;
  }

  matches(id: string, expression: string): boolean {
    return id === expression;
  }

  keysMatching(id: string): readonly string[] {
    return [id];
  }

  userName(id: string): string {
    return id.split(':', 1)[0] ?? '';
  }
}

/** Java's `SHA-256` and `SHA1` are `sha256` and `sha1` in Node.js. */
function toNodeAlgorithm(algorithm: string): string {
  return algorithm
    .toLowerCase()
    .replace(/^sha-?(?=\d)/, 'sha')
    .replace('/', '-');
}
