/** Finds in the past what an undo is to take back. */

import { isSystemPath, parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { COUNTER_CHILD } from '../../protocol/raising.ts';
import { ancestorsOf } from '../../storage/timeline/old-values.ts';
import { isFolded } from '../../storage/timeline/rows.ts';
import { ApiError } from '../api/api-error.ts';
import { fromApiAcl, fromApiData, fromApiLifetime, fromApiNode, fromHex } from '../api/api-json.ts';
import type {
  ApiChange,
  ApiGap,
  ApiMoment,
  ApiNode,
  ApiPoint,
  ApiReach,
  ChangesQuery,
  Hex,
} from '../api/api-types.ts';
import { type FoundRow, openHistory, type RowsQuery } from '../past/history-rows.ts';
import {
  addToHex,
  askAnyMember,
  compareHex,
  isApiError,
  type Past,
  unlessRefused,
} from '../past/past.ts';
import { gapText, type PastClock, reachText } from '../past/reach-text.ts';
import { resolveMoment } from '../past/resolve-moment.ts';
import type { PresentNode } from '../tree/present-nodes.ts';
import { equalData, PresentNodes } from '../tree/present-nodes.ts';
import type { TreeRequest } from '../tree/tree-walk.ts';
import { aclBytes, walkIfPresent } from '../tree/tree-walk.ts';
import { isMarkedInterim } from '../write/interim-acl.ts';
import {
  type GoalChange,
  type GoalValue,
  goalsOfChanges,
  goalsOfState,
  planUndo,
  type SeenNodes,
  type UndoPlan,
} from './undo-plan.ts';

export type UndoPorts = {
  readonly past: Past;
  readonly tree: TreeRequest;
  readonly time: PastClock;
  /** Writes a path for a message. */
  readonly pathText: (path: string) => string;
  /** Is told the size of each old znode or change that is read, and throws to end the plan. */
  readonly weigh?: (bytes: number) => void;
  /** The same for present znodes. */
  readonly weighPresent?: (bytes: number) => void;
};

export type Planned = {
  readonly plan: UndoPlan;
  readonly present: SeenNodes;
  readonly reach: ApiReach;
} & (
  | { readonly kind: 'moment'; readonly at: ApiPoint }
  | {
      readonly kind: 'row';
      readonly row: FoundRow;
      /** Whether later rows have restored a part of it. */
      readonly isContinued: boolean;
    }
);

type PlannedRow = Extract<Planned, { kind: 'row' }>;

const UNKNOWN: GoalValue = {
  data: 'unknown',
  acl: 'unknown',
  lifetime: 'unknown',
};

/** Plans to return a subtree, and its missing ancestors, to a moment. */
export async function planToMoment(
  path: string,
  to: ApiMoment,
  ports: UndoPorts,
): Promise<Planned> {
  const { tree, time, pathText } = ports;
  const { source, at, reach } = await askAnyMember(ports.past, async (source) => {
    const start = await resolveMoment(source, { path, at: to }, time);
    const gap = start.reach.gaps.find(({ before }) => compareHex(before.zxid, start.at.zxid) > 0);
    if (gap !== undefined) throw gapError(gap, time);
    return { source, ...start };
  });
  const past = new Map<string, GoalValue>();
  const denied = new Set<string>();
  try {
    for await (const line of source.api.export({ path, at: at.zxid })) {
      if (line.kind === 'start' || isSystemPath(line.path)) continue;
      const value = line.kind === 'node' ? goalValueOf(line) : UNKNOWN;
      ports.weigh?.(line.path.length + bytesOf(value));
      past.set(line.path, value);
      if (line.kind === 'denied') denied.add(line.path);
    }
  } catch (error) {
    if (!isApiError(error, 'NO_NODE')) throw error;
  }
  // Whether a znode below a denied one existed then is unknown, so it must not be deleted.
  const paths = (await presentPaths(tree, path, ports.weighPresent)).filter(
    (it) => !isSystemPath(it) && !ancestorsOf(it, ROOT_PATH).some((above) => denied.has(above)),
  );
  const ancestors = past.size === 0 ? [] : ancestorsOf(path, ROOT_PATH);
  const present = await readSeen(
    tree,
    [...ancestors, ...past.keys(), ...paths],
    ports.weighPresent,
  );
  for (const above of ancestors) {
    const node = present.get(above);
    if (node === 'hidden' || (node !== undefined && !isMarkedInterim(node.acl))) continue;
    past.set(above, goalValueOf((await source.api.node({ path: above, at: at.zxid })).node));
  }
  if (past.size === 0 && paths.length === 0) {
    throw new ApiError(
      'NO_NODE',
      `cannot undo ${pathText(path)}: it did not exist then, and does not exist now`,
      'check the path, or find another moment with okapi history',
    );
  }
  const plan = planUndo(goalsOfState(past, paths), present, fromHex(at.zxid));
  return { kind: 'moment', plan, present, reach, at };
}

/**
 * Plans to take back a row of the history of `path`.
 *
 * @param zxid of the row; null for the last one
 */
export async function planRow(
  { path, isRecursive, zxid }: { path: string; isRecursive: boolean; zxid: Hex | null },
  ports: UndoPorts,
): Promise<Planned> {
  const query = { path, ...(zxid === null ? {} : { before: addToHex(zxid, 1) }) };
  const isOwn = ({ row }: Found): boolean =>
    row !== null && row.counts.create === 0 && (zxid === null || row.lastZxid === zxid);
  const own = isRecursive ? null : await lastRow(query, ports);
  // The creation of a znode can only be taken back after the later changes below it.
  const { row, reach } =
    own !== null && isOwn(own) ? own : await lastRow({ ...query, recursive: true }, ports);
  if (row === null || (zxid !== null && row.lastZxid !== zxid)) {
    const what = zxid === null ? 'no change of it is logged' : `its history has no row ${zxid}`;
    throw new ApiError(
      'NO_NODE',
      `cannot undo ${ports.pathText(path)}: ${what}`,
      `check it with okapi history. ${reachText(reach, ports)}`,
    );
  }
  const changes = await changesOf(row, ports);
  const unfinished = zxid === null ? await findUnfinished(changes, reach, ports) : null;
  if (unfinished !== null) return unfinished;
  if (changes.some(({ op, before }) => op === 'acl' && isInterim(before))) {
    throw new ApiError(
      'BAD_REQUEST',
      `cannot undo ${ports.pathText(path)}: its last row is the last step of an undo, which is complete`,
      'to take back that undo, name a moment before it with --to',
    );
  }
  return await planChanges(row, changes, reach, ports);
}

/** Counts the changes of a row's transaction that are outside the row. */
export async function countOthers({ row }: PlannedRow): Promise<number> {
  const { firstZxid, lastZxid, scope } = row;
  let count = 0;
  const read = async (): Promise<number> => {
    const all = row.source.api.changes({ path: '/', recursive: true, firstZxid, lastZxid });
    for await (const it of all) {
      if (it.kind !== 'change') continue;
      const isBelow = scope.recursive && ancestorsOf(it.path, ROOT_PATH).includes(scope.path);
      if (!isBelow && it.path !== scope.path) count++;
    }
    return count;
  };
  return (await unlessRefused(read())) ?? 0;
}

type Found = { readonly row: FoundRow | null; readonly reach: ApiReach };

/** Returns the first row that `okapi history` prints. @throws ApiError if a gap comes first */
async function lastRow(
  query: RowsQuery,
  { past, time }: UndoPorts,
  matches: (row: FoundRow) => boolean = (row) => !isFolded(row, query.path),
): Promise<Found> {
  const { reach, pages } = await openHistory(past, query);
  for await (const page of pages) {
    for (const row of page) {
      if (row.kind === 'gap') throw gapError(row, time);
      if (matches(row)) return { row, reach };
    }
  }
  return { row: null, reach };
}

async function planChanges(
  row: FoundRow,
  changes: readonly GoalChange[],
  reach: ApiReach,
  { tree, weighPresent }: UndoPorts,
): Promise<PlannedRow> {
  const goals = goalsOfChanges(changes);
  const present = await readSeen(
    tree,
    goals.map(({ path }) => path),
    weighPresent,
  );
  const plan = planUndo(goals, present, fromHex(addToHex(row.firstZxid, -1)));
  return { kind: 'row', plan, present, reach, row, isContinued: false };
}

/**
 * Returns the rest of an earlier delete, if nothing but its restoration has followed it. The writes
 * of an interrupted undo are the last rows; taking them back would delete what it has restored.
 */
async function findUnfinished(
  last: readonly GoalChange[],
  reach: ApiReach,
  ports: UndoPorts,
): Promise<PlannedRow | null> {
  const own = last.filter(({ path }) => !isCounterChild(path));
  const path = own[0]?.path ?? parentPath(last[0]?.path ?? ROOT_PATH);
  if (own.some(({ op, before }) => op === 'delete' || (op === 'acl' && !isInterim(before)))) {
    return null;
  }
  // A repetition writes the data again that it may not read; such a znode has an interim ACL.
  if (own.some(({ op }) => op === 'set') && !own.some(({ after }) => isInterim(after))) return null;
  const found = await lastRow({ path }, ports, ({ counts }) => counts.delete > 0).catch((error) => {
    if (isApiError(error, 'IN_GAP')) return null;
    throw error;
  });
  const row = found?.row ?? null;
  if (row === null) return null;
  const changes = await changesOf(row, ports);
  const deleted = new Map(changes.map((it) => [it.path, it.before]));
  const later = { ...row.scope, firstZxid: addToHex(row.lastZxid, 1) };
  for await (const line of row.source.api.changes(later)) {
    if (line.kind === 'gap') return null;
    const { op, path, before, after } = fromApiChange(line);
    if (isCounterChild(path)) continue;
    const old = deleted.get(path)?.data;
    if (old === undefined || after === null) return null;
    if (op === 'acl' ? !isInterim(before) : isOtherData(old, after.data)) return null;
  }
  const planned = await planChanges(row, changes, reach, ports);
  const { actions, counters } = planned.plan;
  return actions.length + counters.size === 0 ? null : { ...planned, isContinued: true };
}

function isInterim(value: GoalValue | null): boolean {
  return value !== null && value.acl !== 'unknown' && isMarkedInterim(value.acl);
}

function isOtherData(a: GoalValue['data'], b: GoalValue['data']): boolean {
  return a !== 'unknown' && b !== 'unknown' && !equalData(a, b);
}

/** Returns all changes of a row, newest first. */
async function changesOf(row: FoundRow, { time, weigh }: UndoPorts): Promise<GoalChange[]> {
  const { session, firstZxid, lastZxid } = row;
  const query: ChangesQuery = { ...row.scope, session, firstZxid, lastZxid };
  const changes: GoalChange[] = [];
  for await (const line of row.source.api.changes(query)) {
    if (line.kind === 'gap') throw gapError(line, time);
    const change = fromApiChange(line);
    weigh?.(change.path.length + bytesOf(change.before) + bytesOf(change.after));
    changes.push(change);
  }
  return changes;
}

function fromApiChange({ op, path, before, after }: ApiChange): GoalChange {
  return { op, path, before: changedValueOf(before), after: changedValueOf(after) };
}

function changedValueOf(value: ApiChange['before']): GoalValue | null {
  if (value === null || value === 'denied') return value && UNKNOWN;
  const { data, acl, lifetime } = value;
  return {
    data: data === 'unknown' || data === 'omitted' ? 'unknown' : fromApiData(data),
    isMasked: acl !== 'unknown' && acl.some((it) => it.isMasked === true),
    acl: acl === 'unknown' ? acl : fromApiAcl(acl),
    lifetime: lifetime === 'unknown' ? lifetime : fromApiLifetime(lifetime),
  };
}

function goalValueOf(node: ApiNode): GoalValue {
  const { data, acl, lifetime, stat } = fromApiNode(node);
  const isMasked = node.acl.some((it) => it.isMasked === true);
  return { data, acl, lifetime, aversion: stat.aversion, isMasked };
}

/** Estimates the memory of a value. */
export function bytesOf(value: Pick<GoalValue, 'data' | 'acl'> | null): number {
  if (value === null) return 0;
  const { data, acl } = value;
  return (data?.length ?? 0) + (acl === 'unknown' ? 0 : aclBytes(acl));
}

function isCounterChild(path: string): boolean {
  return path.endsWith(`/${COUNTER_CHILD}`);
}

function gapError(gap: ApiGap, time: PastClock): ApiError {
  return new ApiError(
    'IN_GAP',
    `cannot undo across a gap: ${gapText(gap, time)}`,
    'name a backup that has them with --from, or use okapi export --at and okapi import',
  );
}

async function presentPaths(
  tree: TreeRequest,
  path: string,
  weigh: UndoPorts['weigh'],
): Promise<string[]> {
  const paths: string[] = [];
  for await (const batch of walkIfPresent(tree, { path, parts: 'stat' })) {
    for (const it of batch) {
      weigh?.(it.path.length);
      paths.push(it.path);
    }
  }
  return paths;
}

/** Reads these znodes and their parents. */
async function readSeen(
  tree: TreeRequest,
  paths: readonly string[],
  weigh: UndoPorts['weigh'],
): Promise<SeenNodes> {
  const seen = new Map<string, PresentNode | 'hidden'>();
  const items = [...new Set([...paths, ...paths.map(parentPath)])].map((path) => ({ path }));
  for await (const pairs of new PresentNodes(tree).beside(items)) {
    for (const [{ path }, node] of pairs) {
      if (typeof node === 'object') weigh?.(bytesOf(node));
      if (node !== 'missing') seen.set(path, node === 'denied' ? 'hidden' : node);
    }
  }
  return seen;
}
