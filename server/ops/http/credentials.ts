import type { Operator } from '../admin/actions.ts';
import type { HttpRequest } from './http-message.ts';

/** What the `Authorization` header of a request claims. Nothing of it is verified. */
export type Credentials =
  | { readonly kind: 'token'; readonly token: string }
  /** `data` is `user:password` for `digest`; `x509` and `ip` take theirs from the connection. */
  | { readonly kind: 'user'; readonly scheme: 'digest' | 'x509' | 'ip'; readonly data: Buffer }
  | { readonly kind: 'invalid' };

const INVALID: Credentials = { kind: 'invalid' };

/**
 * Parses an `Authorization` header in linear time. Does not throw.
 *
 *     header = "Bearer" SP token | "Basic" SP base64(user ":" password)    (any case of the scheme)
 *            | "digest" SP user ":" password | "x509" | "ip"               (as in Apache ZooKeeper)
 */
export function parseCredentials(header: string): Credentials {
  const [, scheme = '', text = ''] = /^(\S+)\s*(.*)$/s.exec(header.trim()) ?? [];
  if (scheme === 'x509' || scheme === 'ip') return { kind: 'user', scheme, data: Buffer.alloc(0) };
  if (text === '') return INVALID;
  if (scheme.toLowerCase() === 'bearer') return { kind: 'token', token: text };
  const isBasic = scheme.toLowerCase() === 'basic';
  if (!isBasic && scheme !== 'digest') return INVALID;
  const data = Buffer.from(text, isBasic ? 'base64' : 'utf8');
  return data.length === 0 ? INVALID : { kind: 'user', scheme: 'digest', data };
}

/** Returns who has sent a request whose admin credentials were verified. */
export function operatorOf({ headers, remoteAddress }: HttpRequest): Operator {
  const isToken = parseCredentials(headers['authorization'] ?? '').kind === 'token';
  return { user: isToken ? 'token' : 'super', ip: remoteAddress };
}
