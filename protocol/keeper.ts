/**
 * What ClickHouse Keeper adds to the protocol of ZooKeeper (ZooKeeperCommon.cpp and
 * KeeperFeatureFlags.h of ClickHouse).
 *
 *   filteredList        = path:ustring watch:boolean filter:byte    → names Stat
 *   listWithStatAndData = the same, withStat:boolean withData:boolean
 *                                                                   → names Stat Stat* buffer*
 *   listRecursive       = path:ustring limit:uint                   → paths
 *   checkNotExists      = path:ustring version:int
 *   checkStat           = path:ustring version:int Stat
 *   createIfNotExists   = as create                                 → path
 *   tryRemove           = as delete
 *   removeRecursive     = path:ustring limit:uint
 *
 * The lists can be part of a multiRead, and the others of a multi.
 */
import type { Int64 } from 'jute-ts';
import type { Stat } from './generated/data.ts';
import { equalInt64, INT64_MINUS_ONE } from './int64.ts';
import { OpCode } from './op-code.ts';

/** Parent of the znodes in which a server describes itself. They are not stored. */
export const KEEPER_PATH = '/keeper';
export const FEATURE_FLAGS_PATH = '/keeper/feature_flags';
/** What a client reads if there are no feature flags, or if it is older than they are. */
export const API_VERSION_PATH = '/keeper/api_version';
export const MAX_REQUEST_SIZE_PATH = '/keeper/max_request_size';
export const AVAILABILITY_ZONE_PATH = '/keeper/availability_zone';

/** Names of the feature flags, in the order of their bits. */
export const FEATURE_FLAGS = [
  'filtered_list',
  'multi_read',
  'check_not_exists',
  'create_if_not_exists',
  'remove_recursive',
  'multi_watches',
  'check_stat',
  'persistent_watches',
  'create_with_stats',
  'try_remove',
  'list_with_stat_and_data',
  'get_children_recursive',
  'create_ttl',
  'create_container',
  'max_request_size',
] as const;

export type FeatureFlag = (typeof FEATURE_FLAGS)[number];

/** Returns the data of FEATURE_FLAGS_PATH. The first flag is the highest bit of the first byte. */
export function encodeFeatureFlags(flags: readonly FeatureFlag[]): Buffer {
  const data = Buffer.alloc(Math.ceil(FEATURE_FLAGS.length / 8));
  for (const [bit, flag] of FEATURE_FLAGS.entries()) {
    if (flags.includes(flag)) data[bit >> 3]! |= 0x80 >> (bit & 7);
  }
  return data;
}

/**
 * What a server has of Keeper's requests: none; all, but it withholds the feature flags because
 * another member may lack the requests; or all, and it announces them.
 */
export type KeeperSupport = 'none' | 'withheld' | 'announced';

export type KeeperCapabilities = {
  readonly keeper: KeeperSupport;
  /** The same for multis above `jute.maxbuffer`, which are executed while they are announced. */
  readonly largeMultis: KeeperSupport;
};

export const NO_KEEPER: KeeperCapabilities = { keeper: 'none', largeMultis: 'none' };

/** Which children a filteredList returns. Containers and znodes with a TTL are persistent. */
export const ListFilter = { ALL: 0, PERSISTENT: 1, EPHEMERAL: 2 } as const;

/** Returns whether an operation of Keeper can be part of a multi. */
export function isKeeperOp(type: number): boolean {
  return type >= OpCode.checkNotExists && type <= OpCode.tryRemove;
}

/** Returns whether a write needs a leader that has Keeper's requests. */
export function isKeeperWrite(type: number): boolean {
  return isKeeperOp(type) || type === OpCode.keeperMulti;
}

/** Returns whether the path in `bytes[at, at + length)` is KEEPER_PATH, or below it. */
export function isKeeperPath(bytes: Uint8Array, at: number, length: number): boolean {
  const prefixBytes = KEEPER_PATH.length;
  if (length < prefixBytes) return false;
  for (let i = 0; i < prefixBytes; i++) {
    if (bytes[at + i] !== KEEPER_PATH.charCodeAt(i)) return false;
  }
  return length === prefixBytes || bytes[at + prefixBytes] === KEEPER_PATH.charCodeAt(0);
}

/** Returns whether a znode passes a checkStat. In `expected`, −1 matches every value. */
export function statMatches(expected: Stat, actual: Stat): boolean {
  return (Object.keys(expected) as (keyof Stat)[]).every((field) => {
    const wanted = expected[field];
    if (typeof wanted === 'number') return wanted === -1 || wanted === actual[field];
    return equalInt64(wanted, INT64_MINUS_ONE) || equalInt64(wanted, actual[field] as Int64);
  });
}
