import { isRecord } from '../../client/argument-checks.ts';
import type { TestClient } from './test-server.ts';

/** Returns whether a value is a client. Its class can be that of another package. */
export function isClient(value: unknown): value is TestClient {
  return isRecord(value) && typeof value['onState'] === 'function';
}

/**
 * Returns the id of a session in hexadecimal, without `0x` and leading zeros.
 *
 * @param session a client, an Int64, a bigint with or without a sign, or hexadecimal digits
 * @throws TypeError
 */
export function hexOfSession(session: unknown): string {
  return BigInt.asUintN(64, idOf(session)).toString(16);
}

function idOf(session: unknown): bigint {
  if (typeof session === 'bigint') return session;
  if (typeof session === 'string' && /^(0x)?[0-9a-f]{1,16}$/i.test(session)) {
    return BigInt(`0x${session.replace(/^0x/i, '')}`);
  }
  if (isClient(session)) {
    if (session.session !== null) return idOf(session.session.id);
    throw new TypeError('expireSession: the client has no session; await client.whenConnected()');
  }
  if (isRecord(session) && Number.isInteger(session['hi']) && Number.isInteger(session['lo'])) {
    return (BigInt(Number(session['hi'])) << 32n) | BigInt(Number(session['lo']) >>> 0);
  }
  throw new TypeError(
    'expireSession: session must be a client, or an id as Int64, bigint or hexadecimal text',
  );
}
