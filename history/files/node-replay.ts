/**
 * Rebuilds znodes from a base and the logs after it. Each step concerns one znode, so the steps of
 * different znodes can be applied in any order. A step overwrites what it sets, which also mends a
 * base that is ahead.
 */
import { TextSet } from '../../lib/text-map.ts';
import type { ACL, StatPersisted } from '../../protocol/generated/data.ts';
import { compareInt64, INT64_MINUS_ONE, int64FromNumber } from '../../protocol/int64.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { pathOf, type SnapshotNode } from '../../storage/tree/node-record.ts';
import type { BaseReader } from './base-reader.ts';
import { type BlockReader, type LoggedOp, UNNUMBERED } from './block-reader.ts';
import type { PathFilter } from './path-filter.ts';
import type { ExactBase, Piece } from './pieces.ts';
import { Replay } from './replay.ts';

export type ReplaySource = ExactBase & {
  readonly piece: Piece;
  readonly bases: BaseReader;
  readonly reader: BlockReader;
};

export type ReplayedNode<Data = Buffer | null> = {
  data: Data;
  acl: readonly ACL[];
  readonly stat: { -readonly [Field in keyof StatPersisted]: StatPersisted[Field] };
  childCount: number;
};

/** What one or more children do to their parent. Zxids are −1 without such an operation. */
export type ChildrenStep = {
  /** Change of their number. */
  readonly count: number;
  /** The highest counter that a create names, and the number of creates that name none. */
  readonly cversion: number;
  readonly unnumbered: number;
  /** The last create that can raise the counter, and the last delete. */
  readonly created: Zxid;
  readonly deleted: Zxid;
};

/** Receives the steps, oldest first. */
export interface NodeSteps {
  /** The node is valid until the call returns. */
  onBaseNode(path: string, node: SnapshotNode, acl: readonly ACL[]): void;
  onOp(op: LoggedOp): void;
  onChildren(parent: string, step: ChildrenStep): void;
  /** Awaited after each block of a file. */
  drain?(): Promise<void>;
}

const NO_CVERSION = -0x8000_0000;
const BASE_CHILD: ChildrenStep = {
  count: 1,
  cversion: NO_CVERSION,
  unnumbered: 0,
  created: INT64_MINUS_ONE,
  deleted: INT64_MINUS_ONE,
};

/** Reads the steps of the selected znodes up to a zxid. */
export async function replayNodes(
  source: ReplaySource,
  filter: PathFilter,
  upTo: Zxid,
  steps: NodeSteps,
): Promise<void> {
  const { piece, base, bases, reader } = source;
  const uncertain = await uncertainPaths(filter, source);
  /** The uncertain paths that exist according to the logs. The base has no say about them. */
  const counted = new TextSet();
  const replay = new Replay(filter, reader);
  const onBaseNode = (node: SnapshotNode, acl: readonly ACL[]): void => {
    replay.onBaseNode(node, base);
    const path = pathOf(node) || ROOT_PATH;
    if (path !== ROOT_PATH && !uncertain.has(path)) steps.onChildren(parentPath(path), BASE_CHILD);
    steps.onBaseNode(path, node, acl);
  };
  const onOp = (logged: LoggedOp): void => {
    const { op, path } = logged;
    if (op === 'create') {
      if (uncertain.has(path)) counted.add(path);
      steps.onChildren(parentPath(path), childStep(logged, 1));
    } else if (op === 'delete') {
      const wasCounted = !uncertain.has(path) || counted.delete(path);
      steps.onChildren(parentPath(path), childStep(logged, wasCounted ? -1 : 0));
    }
    steps.onOp(logged);
  };
  const drain = steps.drain?.bind(steps);
  await bases.read(base, filter, onBaseNode, drain);
  await replay.run(piece, { after: base.zxid, upTo }, onOp, drain);
}

/** Returns the paths that were created or deleted while the base was being written. */
async function uncertainPaths(
  filter: PathFilter,
  { piece, base, facts, reader }: ReplaySource,
): Promise<TextSet> {
  const paths = new TextSet();
  const range = { after: base.zxid, upTo: facts.exactFrom };
  await new Replay(filter, reader).run(piece, range, ({ op, path }) => {
    if (op === 'create' || op === 'delete') paths.add(path);
  });
  return paths;
}

function childStep({ txn: { zxid }, op, value }: LoggedOp, count: number): ChildrenStep {
  const isCreate = op === 'create';
  return {
    count,
    cversion: isCreate && value !== UNNUMBERED ? value : NO_CVERSION,
    unnumbered: isCreate && value === UNNUMBERED ? 1 : 0,
    created: isCreate ? zxid : INT64_MINUS_ONE,
    deleted: isCreate ? INT64_MINUS_ONE : zxid,
  };
}

/** Returns one step with the effect of two. */
export function joinChildren(older: ChildrenStep, newer: ChildrenStep): ChildrenStep {
  const raises = newer.unnumbered > 0 || newer.cversion > older.cversion;
  return {
    count: older.count + newer.count,
    cversion: Math.max(older.cversion, newer.cversion),
    unnumbered: older.unnumbered + newer.unnumbered,
    created: raises ? newer.created : older.created,
    deleted: compareInt64(newer.deleted, older.deleted) > 0 ? newer.deleted : older.deleted,
  };
}

/** Changes a parent in place. */
export function applyChildren(node: ReplayedNode<unknown>, step: ChildrenStep): void {
  const { stat } = node;
  node.childCount += step.count;
  const cversion = Math.max(step.cversion, (stat.cversion + step.unnumbered) | 0);
  if (cversion > stat.cversion) {
    stat.cversion = cversion;
    stat.pzxid = step.created;
  }
  if (compareInt64(step.deleted, stat.pzxid) > 0) stat.pzxid = step.deleted;
}

/** Returns a znode after one of its operations, which can change it in place. */
export function applyOp<Data>(
  node: ReplayedNode<Data> | undefined,
  { txn: { zxid, wallMs }, op, data, acl, owner, value, version }: LoggedOp<Data>,
): ReplayedNode<Data> | undefined {
  const time = int64FromNumber(wallMs);
  if (op === 'create') {
    const stat = {
      czxid: zxid,
      mzxid: zxid,
      ctime: time,
      mtime: time,
      version,
      cversion: 0,
      aversion: 0,
      ephemeralOwner: owner,
      pzxid: zxid,
    };
    return { data, acl, stat, childCount: 0 };
  }
  if (op === 'delete' || node === undefined) return undefined;
  if (op === 'acl') {
    node.acl = acl;
    node.stat.aversion = value;
    return node;
  }
  node.data = data;
  node.stat.mzxid = zxid;
  node.stat.mtime = time;
  node.stat.version = value;
  return node;
}
