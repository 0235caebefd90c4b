import type { Int64 } from 'jute-ts';
import { int64FromNumber, int64ToNumber } from '../../protocol/int64.ts';

declare const serverIdBrand: unique symbol;

/** Number in `myid` and in `server.N`. ZooKeeper calls it sid. */
export type ServerId = number & { readonly [serverIdBrand]: true };

export function toServerId(id: number): ServerId {
  return id as ServerId;
}

/**
 * Converts a sid from its wire format. Returns undefined if it is negative or above 2^53 - 1, which
 * no server can have.
 */
export function serverIdFromInt64(value: Int64): ServerId | undefined {
  return value.hi >= 0 && value.hi < 0x20_0000 ? toServerId(int64ToNumber(value)) : undefined;
}

export function serverIdToInt64(id: ServerId): Int64 {
  return int64FromNumber(id);
}
