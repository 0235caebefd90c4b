import { createHmac, timingSafeEqual } from 'node:crypto';
import { parseObject } from './lease-record.ts';

/** UDP port of the questions between machines. VRRP's protocol number is 112. */
export const PEER_PORT = 8112;

/** A datagram between two machines, see `Peers` (ports.ts). */
export type PeerMessage = {
  /** Name of the instance, the same on all machines. */
  readonly instance: string;
  readonly from: string;
  readonly to: string;
  readonly round: number;
  /** Lease time of a question; null for a grant. */
  readonly leaseMs: number | null;
};

/** Bytes of the signature: HMAC-SHA256 of the rest. */
const MAC_BYTES = 32;

export function encodePeerMessage(message: PeerMessage, password: string): Buffer {
  const body = Buffer.from(JSON.stringify(message));
  return Buffer.concat([macOf(body, password), body]);
}

/**
 * Returns the message; null if it is malformed, or not signed with the password of its instance.
 *
 * @param passwordOf returns the password of an instance; undefined if it is unknown
 */
export function decodePeerMessage(
  bytes: Buffer,
  passwordOf: (instance: string) => string | undefined,
): PeerMessage | null {
  const body = bytes.subarray(MAC_BYTES);
  const { instance, from, to, round, leaseMs } = parseObject(body) ?? {};
  const isValid =
    typeof instance === 'string' &&
    typeof from === 'string' &&
    typeof to === 'string' &&
    typeof round === 'number' &&
    (leaseMs === null || (typeof leaseMs === 'number' && leaseMs > 0));
  if (!isValid) return null;
  const password = passwordOf(instance);
  if (password === undefined) return null;
  if (!timingSafeEqual(bytes.subarray(0, MAC_BYTES), macOf(body, password))) return null;
  return { instance, from, to, round, leaseMs };
}

function macOf(body: Buffer, password: string): Buffer {
  return createHmac('sha256', password).update(body).digest();
}
