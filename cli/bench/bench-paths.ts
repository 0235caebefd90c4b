/** Names of the znodes that the command creates, below a znode of its own. */

/** Name of the znode that contains all others of a run, with a random number. */
export const ROOT_NAME: RegExp = /^okapi-bench-[0-9a-f]{8}$/;
/** Data of this znode, by which a later run recognizes what an interrupted one has left. */
export const ROOT_DATA = 'znodes of okapi bench; can be deleted';
/** Ephemeral znode below it, which exists as long as the run. */
export const OWNER_NAME = 'owner';

/** Znodes that are read and changed, named by their number. */
export const KEYS = 'keys';
export const KEY_COUNT = 1000;
/** Znodes of which only the names are read. */
export const NAMES = 'names';
export const NAME_COUNT = 10_000;
/** Parent of the znodes that a case creates. */
export const CREATED = 'created';
/** Parent of the tables of the case clickhouse. */
export const TABLES = 'tables';
export const TABLE_COUNT = 16;
/** Most znodes that the cases for `create` create in a round. */
export const MAX_CREATED = 100_000;
/** Znodes with the same parent, where there can be a million. */
export const GROUP_SIZE = 1000;

/** Length of the data of a znode, in bytes; `--data-bytes` sets that of the keys. */
export const DATA_BYTES = 100;

/** Returns a number with the eight digits that it has in names. */
export function numberName(number: number): string {
  return String(number).padStart(8, '0');
}

/** Returns the name of the parent of `GROUP_SIZE` znodes. */
export function groupName(group: number): string {
  return String(group).padStart(5, '0');
}
