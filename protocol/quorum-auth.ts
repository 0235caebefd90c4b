import type { Int64 } from 'jute-ts';
import { readLong } from './int64.ts';

/** What a message says about the authentication of a server (QuorumAuth.Status). */
export const AuthStatus = { IN_PROGRESS: 0, SUCCESS: 1, ERROR: -1 } as const;

export type AuthMessage = { readonly status: number; readonly token: Buffer };

/** Result of parsing: a message and its length, an incomplete one, or something else. */
export type AuthMessageReading =
  | { readonly kind: 'more' }
  | { readonly kind: 'message'; readonly message: AuthMessage; readonly bytes: number }
  | { readonly kind: 'other' };

/** First bytes of each message, with which no other message of a server begins. */
const MAGIC: Buffer = Buffer.from('5f2435013501edcc', 'hex');
const HEADER_BYTES = 16;
/** Limit of a token: room for a ticket with all groups of Active Directory, as for clients. */
export const MAX_AUTH_TOKEN_BYTES: number = 128 * 1024;
/** Offsets in FOLLOWERINFO and OBSERVERINFO. */
const DATA_LENGTH_AT = 12;
const SID_AT = 16;

/**
 * Parses a message about the authentication of a server from the bytes received so far.
 *
 *   message = long magic, int status, int length, token
 */
export function readAuthMessage(received: Buffer): AuthMessageReading {
  const begin = received.subarray(0, MAGIC.length);
  if (!begin.equals(MAGIC.subarray(0, begin.length))) return { kind: 'other' };
  if (received.length < HEADER_BYTES) return { kind: 'more' };
  const length = Math.max(0, received.readInt32BE(12));
  if (length > MAX_AUTH_TOKEN_BYTES) return { kind: 'other' };
  const bytes = HEADER_BYTES + length;
  if (received.length < bytes) return { kind: 'more' };
  const token = received.subarray(HEADER_BYTES, bytes);
  return { kind: 'message', message: { status: received.readInt32BE(8), token }, bytes };
}

/** Encodes a message. A null token has the length -1. */
export function encodeAuthMessage({
  status,
  token,
}: Omit<AuthMessage, 'token'> & { readonly token: Buffer | null }): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header);
  header.writeInt32BE(status, 8);
  header.writeInt32BE(token?.length ?? -1, 12);
  return token === null ? header : Buffer.concat([header, token]);
}

/**
 * Returns the sid in the first packet of a learner, from the bytes received so far. Null if the
 * packet has none.
 *
 *   packet = int type, long zxid, int length, long sid, …
 */
export function peekLearnerSid(received: Buffer): Int64 | null | 'more' {
  if (received.length < SID_AT) return 'more';
  if (received.readInt32BE(DATA_LENGTH_AT) < 8) return null;
  if (received.length < SID_AT + 8) return 'more';
  return readLong(received, SID_AT);
}
