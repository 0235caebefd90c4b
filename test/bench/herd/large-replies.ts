/** Checks large replies, of which the clients keep only the length and a checksum. */
import assert from 'node:assert/strict';
import type { LoadClient, Reply } from './load-client.ts';
import { read, sync } from './requests.ts';

export const LARGE_VALUE_BYTES = 900_000;

/** Returns a text that is equal for replies with equal bodies. */
export function fingerprintOf({ bodyBytes, checksum }: Reply): string {
  return `${bodyBytes} bytes with CRC ${checksum}`;
}

/** Asserts that a znode has `value`, and returns the whole reply to getData. */
export async function checkValue(client: LoadClient, path: string, value: Buffer): Promise<Reply> {
  await client.call(sync());
  const reply = await client.fetchWhole(read('getData', path));
  const data = reply.body.subarray(4, 4 + reply.body.readInt32BE(0));
  assert(data.equals(value), `${path} has a wrong value on port ${client.port}`);
  return reply;
}
