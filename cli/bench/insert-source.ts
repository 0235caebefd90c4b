/** The requests with which ClickHouse inserts into a replicated table, and cleans up after it. */
import { Chroot } from '../../client/chroot.ts';
import { type MultiOp, multi } from '../../client/multi.ts';
import * as operations from '../../client/operations.ts';
import { CreateMode } from '../../protocol/create-mode.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { encodeFeatureFlags, type FeatureFlag } from '../../protocol/keeper.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { DATA_BYTES, numberName, TABLES } from './bench-paths.ts';
import type { RequestSource, SourceOptions } from './request-source.ts';

/** The feature flags of the requests that an insert uses. */
const FLAGS: readonly FeatureFlag[] = ['filtered_list', 'check_not_exists', 'try_remove'];
/** Entries of the log, parts and hashes of blocks that a table keeps. */
const KEPT_COUNT = 100;
/** Stand for the number of an insert, and for that of its entries, which follow the first ones. */
const [OLD, NEW] = ['<'.repeat(10), '>'.repeat(10)] as const;
const DATA = Buffer.alloc(DATA_BYTES, 'x');
const NO_CHROOT = new Chroot('');
const [XID_AT, TYPE_AT, RECORD_AT, MULTI_HEADER_BYTES] = [4, 8, 12, 9] as const;

/** An operation of a multi. `as` replaces its type by one of Keeper's with the same record. */
type Op = MultiOp & { readonly as?: OpCode };

type Template = { readonly frame: Buffer; readonly oldAt: number[]; readonly newAt: number[] };

/** Most znodes of a table, generously. */
export const TABLE_ZNODES: number = 4 * KEPT_COUNT;

/** Returns whether the data of `/keeper/feature_flags` announces all requests of an insert. */
export function hasInsertFlags(flags: Uint8Array | null): boolean {
  return encodeFeatureFlags(FLAGS).every((byte, at) => ((flags?.[at] ?? 0) & byte) === byte);
}

/** Returns the path of the table of a connection. */
export function tablePath(root: string, connection: number): string {
  return `${root}/${TABLES}/${numberName(connection)}`;
}

/** Returns the creates of a table as it is after many inserts. */
export function tableOps(table: string, acl: readonly ACL[]): MultiOp[] {
  const parents = ['metadata', 'block_numbers', 'blocks', 'log', 'parts', 'queue', 'log_pointer'];
  const kept = Array.from({ length: KEPT_COUNT }, (_, number) =>
    entriesOf(table, digitsOf(number)),
  );
  const paths = [table, ...parents.map((name) => `${table}/${name}`), ...kept.flat()];
  return paths.map((path) => ({ kind: 'create', path, acl }));
}

/**
 * Repeats the seven requests of an insert. Each connection has its own table, so that the numbers
 * of sequential znodes are known without reading the replies.
 */
export class InsertSource implements RequestSource {
  readonly maxFrameBytes: number;
  readonly operationsPerRequest = 1;
  readonly isMulti = true;
  readonly #templates: readonly Template[];
  #requestCount = 0;

  constructor(connection: number, { root, acl, hasKeeperRequests = false }: SourceOptions) {
    const frames = framesOf(tablePath(root, connection), { acl, hasKeeperRequests });
    this.#templates = frames.map((frame) => {
      const places = (mark: string): number[] =>
        [...frame.toString('latin1').matchAll(new RegExp(`-${mark}`, 'g'))].map(
          (it) => it.index + 1,
        );
      return { frame, oldAt: places(OLD), newAt: places(NEW) };
    });
    this.maxFrameBytes = Math.max(...frames.map(({ length }) => length));
  }

  write(target: Buffer, at: number, xid: number): number {
    const { length } = this.#templates;
    const number = Math.floor(this.#requestCount / length);
    const { frame, oldAt, newAt } = this.#templates[this.#requestCount++ % length]!;
    frame.copy(target, at);
    target.writeInt32BE(xid, at + XID_AT);
    for (const place of oldAt) target.write(digitsOf(number), at + place, 'latin1');
    for (const place of newAt) target.write(digitsOf(number + KEPT_COUNT), at + place, 'latin1');
    return at + frame.length;
  }
}

function framesOf(
  table: string,
  { acl, hasKeeperRequests }: { readonly acl: readonly ACL[]; readonly hasKeeperRequests: boolean },
): Buffer[] {
  const create = (path: string, mode: CreateMode = CreateMode.PERSISTENT): Op => ({
    kind: 'create',
    path,
    data: DATA,
    acl,
    mode,
  });
  const cleanUp = (path: string): Op => ({
    kind: 'delete',
    path,
    ...(hasKeeperRequests && { as: OpCode.tryRemove }),
  });
  const list = (path: string): Buffer => {
    const { frame } = operations.getChildrenWithStat({ client: path, server: path }, null);
    // The further byte selects all children.
    return hasKeeperRequests
      ? frameOf(OpCode.filteredList, [frame.subarray(RECORD_AT), Buffer.of(0)])
      : frame;
  };
  const [entry, block, part] = entriesOf(table, NEW);
  const isNewBlock: Op[] = hasKeeperRequests
    ? [{ kind: 'check', path: block, as: OpCode.checkNotExists }]
    : [create(block), { kind: 'delete', path: block }];
  return [
    multiOf([
      ...isNewBlock,
      create(`${table}/block_numbers/block-`, CreateMode.EPHEMERAL_SEQUENTIAL),
    ]),
    list(`${table}/block_numbers`),
    multiOf([
      { kind: 'check', path: `${table}/metadata`, version: 0 },
      create(`${table}/log/log-`, CreateMode.PERSISTENT_SEQUENTIAL),
      { kind: 'delete', path: `${table}/block_numbers/block-${OLD}` },
      create(block),
      create(part),
    ]),
    list(`${table}/log`),
    operations.getData({ client: entry, server: entry }, null).frame,
    multiOf([
      create(`${table}/queue/queue-`, CreateMode.PERSISTENT_SEQUENTIAL),
      { kind: 'setData', path: `${table}/log_pointer`, data: '1000' },
    ]),
    multiOf([`${table}/queue/queue-${OLD}`, ...entriesOf(table, OLD)].map(cleanUp)),
  ];
}

/** Returns the znodes that remain of an insert. */
function entriesOf(table: string, digits: string): [entry: string, block: string, part: string] {
  return [
    `${table}/log/log-${digits}`,
    `${table}/blocks/all-${digits}`,
    `${table}/parts/all-${digits}`,
  ];
}

function digitsOf(number: number): string {
  return String(number).padStart(OLD.length, '0');
}

function multiOf(ops: readonly Op[]): Buffer {
  const records = ops.map((op) => {
    const record = multi([op], NO_CHROOT).frame.subarray(RECORD_AT, -MULTI_HEADER_BYTES);
    if (op.as !== undefined) record.writeInt32BE(op.as);
    return record;
  });
  return frameOf(OpCode.multi, [...records, multi([], NO_CHROOT).frame.subarray(RECORD_AT)]);
}

function frameOf(type: OpCode, parts: readonly Buffer[]): Buffer {
  const frame = Buffer.concat([Buffer.alloc(RECORD_AT), ...parts]);
  frame.writeInt32BE(frame.length - XID_AT);
  frame.writeInt32BE(type, TYPE_AT);
  return frame;
}
