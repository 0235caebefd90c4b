/**
 * The znodes of a queue. The first two are those of kazoo's `LockingQueue`, whose consumers take
 * the first name in `entries` that is not in `taken`.
 *
 *   entries/entry-<priority>-<number>   an item
 *   taken/<name of an item>             ephemeral: a consumer's claim; persistent: a delay
 *   delays/v1-<number>                  the record of a delay, which counts from its ctime
 *   receipts/<unique name>              ephemeral, during a put
 */
import { type Check, expecting, isRecord, omissible } from '../../argument-checks.ts';
import { type ACL, CreateMode, type MultiOp } from '../../index.ts';
import { childPath } from '../requests.ts';

/** Paths of the parents. */
export type QueueLayout = Readonly<Record<'entries' | 'taken' | 'delays' | 'receipts', string>>;

export function layoutOf(path: string): QueueLayout {
  return {
    entries: childPath(path, 'entries'),
    taken: childPath(path, 'taken'),
    delays: childPath(path, 'delays'),
    receipts: childPath(path, 'receipts'),
  };
}

/** Returns the name of an item before its sequence number. */
export function entryPrefix(priority: number): string {
  return `entry-${String(priority).padStart(3, '0')}-`;
}

/**
 * Returns a name for an item that is delayed in the transaction that creates it, so that the server
 * cannot number it. Concurrent producers have the same `number`, and differ in `random`.
 *
 * @param parts.random uniform in [0, 1)
 */
export function delayedEntryName(parts: {
  readonly priority: number;
  readonly number: number;
  readonly random: number;
}): string {
  const suffix = Math.floor(parts.random * 36 ** 6).toString(36);
  return `${entryPrefix(parts.priority)}${String(parts.number).padStart(10, '0')}.${suffix}`;
}

/** Stored as JSON, in the record and in the persistent claim. `id` is unique. */
export type Delay = { readonly item: string; readonly delayMs: number; readonly id: string };

/** Records of other versions are left alone, and their items stay delayed. */
export const DELAY_PREFIX = 'v1-';

export const DELAY_OPTION: Check = omissible(expecting('a number of 0 or more', isDuration));

/** Returns the writes that delay an item which has no claim. */
export function delayOps(layout: QueueLayout, delay: Delay, acl: readonly ACL[]): MultiOp[] {
  const data = JSON.stringify(delay);
  const mode = CreateMode.PERSISTENT_SEQUENTIAL;
  return [
    { kind: 'create', path: childPath(layout.taken, delay.item), data, acl },
    { kind: 'create', path: childPath(layout.delays, DELAY_PREFIX), data, acl, mode },
  ];
}

/** Returns null for any other data. */
export function decodeDelay(data: Buffer | null): Delay | null {
  let value: unknown;
  try {
    value = JSON.parse(String(data));
  } catch {
    return null;
  }
  if (!isRecord(value)) return null;
  const { item, delayMs, id } = value;
  const isName = typeof item === 'string' && /^(?!\.\.?$)[^/\p{Cc}]+$/u.test(item);
  return isName && isDuration(delayMs) && typeof id === 'string' ? { item, delayMs, id } : null;
}

function isDuration(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value <= Number.MAX_SAFE_INTEGER;
}
