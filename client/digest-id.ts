import { createHash } from 'node:crypto';
import { STRING } from './argument-checks.ts';

/**
 * The id that the scheme `digest` gives to whoever authenticates with `user:password`, for ACLs:
 * `user:base64(SHA1("user:password"))` (DigestAuthenticationProvider).
 */
export function digestId(user: string, password: string): string {
  STRING(user, 'digestId: user');
  STRING(password, 'digestId: password');
  const hash = createHash('sha1').update(`${user}:${password}`, 'utf8').digest('base64');
  return `${user}:${hash}`;
}
