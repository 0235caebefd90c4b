/**
 * Types of requests and transactions on the wire (ZooDefs.OpCode). A transaction in the log has the
 * type of its request, or `error` if the request was rejected after it had taken a zxid.
 */
export const OpCode = {
  notification: 0,
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getACL: 6,
  setACL: 7,
  getChildren: 8,
  sync: 9,
  ping: 11,
  getChildren2: 12,
  check: 13,
  multi: 14,
  create2: 15,
  reconfig: 16,
  checkWatches: 17,
  removeWatches: 18,
  createContainer: 19,
  deleteContainer: 20,
  createTTL: 21,
  multiRead: 22,
  auth: 100,
  setWatches: 101,
  sasl: 102,
  getEphemerals: 103,
  getAllChildrenNumber: 104,
  setWatches2: 105,
  addWatch: 106,
  whoAmI: 107,
  /** Those of ClickHouse Keeper; see `keeper.ts`. No transaction has these types. */
  filteredList: 500,
  checkNotExists: 501,
  createIfNotExists: 502,
  removeRecursive: 503,
  checkStat: 504,
  tryRemove: 505,
  listWithStatAndData: 506,
  listRecursive: 507,
  /** Okapi's own, far from the numbers of Apache ZooKeeper. */
  explainAccess: 1000,
  httpTicket: 1001,
  /** See `raising.ts`. Their transactions are an ordinary multi and an ordinary setACL. */
  raisingMulti: 1002,
  raisingSetACL: 1003,
  /** Only within a raisingMulti. */
  raise: 1004,
  getLifetimes: 1005,
  /**
   * A client's multi that contains operations of ClickHouse Keeper. Its server gives it this type,
   * so that a leader executes it only for a server that can write the reply.
   */
  keeperMulti: 1006,
  createSession: -10,
  closeSession: -11,
  error: -1,
} as const;

export type OpCode = (typeof OpCode)[keyof typeof OpCode];

/** Returns whether a request is a list of writes. */
export function isMulti(type: number): boolean {
  return type === OpCode.multi || type === OpCode.raisingMulti || type === OpCode.keeperMulti;
}

const NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(OpCode).map(([name, type]) => [type, name]),
);

/** Returns the name of a type, or its number if it has none. */
export function opCodeName(type: number): string {
  return NAMES.get(type) ?? String(type);
}
