/**
 * The token that an ensemble generates when `http.tokenFile` is not set:
 *
 *   okapi1.<rotations>.<epoch>.<64 hexadecimal digits>
 *
 * The numbers order the tokens of an ensemble, so that its members agree on the latest one. They
 * are part of the token, so that one atomic write stores both.
 */

import { createHash } from 'node:crypto';

type Generation = {
  readonly rotations: number;
  /** Epoch of the leader that has generated the token; 0 if it is valid on one server only. */
  readonly epoch: number;
};

const TOKEN = /^okapi1\.(\d{1,9})\.(\d{1,10})\.[\da-f]{64}$/;

export function isGeneratedToken(text: unknown): text is string {
  return typeof text === 'string' && TOKEN.test(text);
}

/** Whether a leader has generated the token for all members. */
export function isSharedToken(token: string | null): token is string {
  return generationOf(token).epoch > 0;
}

/**
 * Returns a new token that is later than `before`.
 *
 * @param epoch as in `Generation`
 * @param nonce an unpredictable text
 */
export function tokenAfter(before: string | null, epoch: number, nonce: string): string {
  const rotations = isSharedToken(before) ? generationOf(before).rotations + 1 : 0;
  return `okapi1.${rotations}.${epoch}.${secretFrom(nonce)}`;
}

/** Whether `token` is shared, and replaces `other`. */
export function supersedes(token: string | null, other: string | null): token is string {
  if (!isSharedToken(token)) return false;
  const [a, b] = [generationOf(token), generationOf(other)];
  if (b.epoch === 0) return true;
  // A leader that has lost its file generates a first token too, which must not end the one in use.
  const byEpoch = a.rotations === 0 ? b.epoch - a.epoch : a.epoch - b.epoch;
  return (a.rotations - b.rotations || byEpoch || Number(token > (other ?? ''))) > 0;
}

/** Returns an unpredictable text as 64 hexadecimal digits. */
export function secretFrom(nonce: string): string {
  return createHash('sha256').update(nonce).digest('hex');
}

function generationOf(token: string | null): Generation {
  const [, rotations = 0, epoch = 0] = TOKEN.exec(token ?? '') ?? [];
  return { rotations: Number(rotations), epoch: Number(epoch) };
}
