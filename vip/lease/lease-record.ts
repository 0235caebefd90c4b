import {
  BOOLEAN,
  isObject,
  NUMBER,
  nullable,
  objectOf,
  parseShaped,
  type Shape,
  TEXT,
} from '../../lib/json-shape.ts';

/**
 * Content of an address's node: who may answer for it. Only the machine that the record names
 * renews or frees it; other machines replace it when `mayTakeAtMs` (take-over.ts) says so.
 */
export type LeaseRecord = {
  /** Machine that holds the address, see `LeaseSettings.machine`; null if the address is free. */
  readonly holder: string | null;
  /** Name of the holder, or of the last one. */
  readonly name: string;
  /** Number of changes of the holder; a fencing token for systems that holders write to. */
  readonly epoch: number;
  /**
   * Time for which no other machine may take the address after a change of this record: the lease
   * time of the holder. 0 after the holder has fallen silent and left.
   */
  readonly leaseMs: number;
  /** Priority of the holder at its last renewal. */
  readonly priority: number;
  /** Whether the holder has lost priority by a failed check: then `nopreempt` does not count. */
  readonly hasLostPoints: boolean;
  /** Whether a command has moved the address here: then a higher priority does not count. */
  readonly isMoved: boolean;
  /** Machine for which a free address is reserved for a moment; null if it is not reserved. */
  readonly reservedFor: string | null;
  /**
   * All machines that may take the address, if the holder may keep it by their grants; null
   * otherwise.
   */
  readonly members: readonly string[] | null;
  /** Time in ms since 1970 at which the holder took it; null if that is the node's last change. */
  readonly sinceMs: number | null;
  /**
   * The heartbeat that renews the lease, with the holder's lease time; absent if only changes of
   * this record do. With it, `leaseMs` is much longer, and is what agents of 0.5.0 wait for.
   */
  readonly heartbeat?: Term;
};

/** A term of a `Heartbeat`. */
export type Term = { readonly path: string; readonly term: number; readonly leaseMs: number };

export function termKey({ path, term, leaseMs }: Term): string {
  return `${path} ${term} ${leaseMs}`;
}

/**
 * Returns the record of a new node. That the node is new does not prove that no machine answers: it
 * may have been deleted by hand. So it must be left alone for one lease time, like the node of a
 * holder.
 */
export function newRecord(leaseMs: number): LeaseRecord {
  return {
    holder: null,
    name: '',
    epoch: 0,
    leaseMs,
    priority: 0,
    hasLostPoints: false,
    isMoved: false,
    reservedFor: null,
    members: null,
    sinceMs: null,
  };
}

/** Returns the record after its holder has fallen silent and left. */
export function freedRecord(
  { name, epoch }: LeaseRecord,
  next: Pick<LeaseRecord, 'reservedFor' | 'isMoved'>,
): LeaseRecord {
  return { ...newRecord(0), name, epoch, ...next };
}

/** Returns a record that no release ever replaces, because no machine is among its members. */
export function retiredRecord({ name, epoch }: LeaseRecord): LeaseRecord {
  // With a lease time of 0, the members would not count.
  return { ...newRecord(1), name, epoch, members: [] };
}

export function isRetired({ members }: LeaseRecord): boolean {
  return members?.length === 0;
}

export function encodeRecord(record: LeaseRecord): Uint8Array {
  return Buffer.from(JSON.stringify(record));
}

/** Returns a node's record. If it is unreadable, returns that of a new node. */
export function decodeRecord(data: Uint8Array, leaseMs: number): LeaseRecord {
  const unknown = newRecord(leaseMs);
  const found = parseObject(data);
  if (found === null) return unknown;
  const record = { ...unknown, ...found };
  // Without its heartbeat, a record only counts for longer.
  if (!TERM(record.heartbeat)) delete record.heartbeat;
  return RECORD(record) ? record : unknown;
}

const COUNT: Shape<number> = (value): value is number => NUMBER(value) && value >= 0;
const PATH: Shape<string> = (value): value is string => TEXT(value) && value.startsWith('/');
const TERM = objectOf({ path: PATH, term: COUNT, leaseMs: COUNT });
const RECORD = objectOf({
  holder: nullable(TEXT),
  name: TEXT,
  epoch: COUNT,
  leaseMs: COUNT,
  priority: COUNT,
  hasLostPoints: BOOLEAN,
  isMoved: BOOLEAN,
  reservedFor: nullable(TEXT),
  members: nullable(Array.isArray),
  sinceMs: nullable(COUNT),
});

/** Returns the object that `data` contains as JSON; null if there is none. */
export function parseObject(data: Uint8Array): Readonly<Record<string, unknown>> | null {
  return parseShaped(Buffer.from(data).toString(), isObject);
}
