/**
 * getLifetimes, an operation of Okapi. A Stat does not show containers and times to live.
 *
 *   request = count:int {path:ustring}*
 *   reply   = count:int {kind:int ttlMs:long}*
 */
import type { JuteReader, JuteWriter } from 'jute-ts';
import { int64FromNumber, int64ToNumber } from './int64.ts';

/** What ends a znode besides a delete. */
export type NodeLifetime =
  | { readonly kind: 'persistent' | 'ephemeral' | 'container'; readonly ttlMs?: undefined }
  | { readonly kind: 'ttl'; readonly ttlMs: number };

/** Limit of the paths of a request, which a server then answers in a few ms. */
export const MAX_LIFETIME_PATHS = 10_000;

/** By their numbers. −1 stands for a znode that is missing or must not be read. */
const KINDS = ['persistent', 'ephemeral', 'container', 'ttl'] as const;

/** Writes an element of the reply. */
export function writeLifetime(writer: JuteWriter, lifetime: NodeLifetime | null): void {
  writer.writeInt(lifetime === null ? -1 : KINDS.indexOf(lifetime.kind));
  writer.writeLong(int64FromNumber(lifetime?.ttlMs ?? 0));
}

/** Reads the reply. @throws JuteError */
export function readLifetimes(reader: JuteReader): (NodeLifetime | null)[] {
  const lifetimes: (NodeLifetime | null)[] = [];
  for (let left = reader.readInt(); left > 0; left--) {
    const kind = KINDS[reader.readInt()];
    const ttlMs = int64ToNumber(reader.readLong());
    if (kind === undefined) lifetimes.push(null);
    else lifetimes.push(kind === 'ttl' ? { kind, ttlMs } : { kind });
  }
  return lifetimes;
}
