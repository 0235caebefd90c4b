/** Reads from the past what an undo is to take back, and plans it. */

import { TextSet } from '../../lib/text-map.ts';
import { isSystemPath, parentPath } from '../../protocol/path.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import { fromHex } from '../../subtree/api/api-json.ts';
import type {
  ApiChange,
  ApiDenied,
  ApiGap,
  ApiMoment,
  ApiNode,
  ApiPoint,
  ApiReach,
  ApiWhole,
  ChangesQuery,
  ExportQuery,
  Hex,
} from '../../subtree/api/api-types.ts';
import type { ApiMissingSince, ApiScope } from '../../subtree/api/undo-types.ts';
import { countersOf, NO_COUNTERS } from '../../subtree/tree/counters.ts';
import { walkIfPresent } from '../../subtree/tree/tree-walk.ts';
import { commonAncestor } from '../files/rows.ts';
import { rowChanges } from '../reader/find-row.ts';
import {
  addToHex,
  askAnyMember,
  compareHex,
  type History,
  type HistorySource,
  isApiError,
  unlessRefused,
} from '../reader/history.ts';
import { gapText, type HistoryClock, pointText } from '../reader/reach-text.ts';
import { resolveMoment } from '../reader/resolve-moment.ts';
import { type FoundRow, unlessDenied } from '../reader/whole-rows.ts';
import { type GoalPorts, Goals, type SeenWhen } from './goals.ts';
import type { Agreed, Undo } from './judge-tree.ts';
import { planUndo, type UndoPlan } from './undo-plan.ts';
import type { UndoRules } from './verdict.ts';

export type UndoPorts = GoalPorts &
  Pick<Undo, 'tree' | 'maxBytes'> & {
    readonly history: History;
    /** With a past of files, opens that of the servers, which goes on; null if they have none. */
    readonly openServers?: () => Promise<History | null>;
    readonly time: HistoryClock;
    /** Writes a path for a message. */
    readonly pathText: (path: string) => string;
    /** The present time, if `history` is files. */
    readonly nowMs?: number;
    /** The last transaction of the servers before the files were opened. */
    readonly presentZxid?: Hex;
    readonly overwrites: boolean;
    /** The plan that this one repeats. */
    readonly earlier?: Agreed | undefined;
  };

/** The caller closes `undo.goals`. */
export type Planned<Subject = UndoSubject> = Subject & {
  readonly undo: Undo;
  readonly plan: UndoPlan;
  readonly reach: ApiReach;
};

type UndoSubject =
  OfRow | OfDeletes | OfMissing | { readonly kind: 'moment'; readonly at: ApiPoint };

export type OfRow = {
  readonly kind: 'row';
  readonly row: FoundRow;
  /** Whether later rows have restored a part of it. */
  readonly isContinued: boolean;
  /** Recent deletes that the user may mean instead. */
  readonly others: readonly FoundRow[];
};

/** What a session has deleted after `at`, up to `until`. */
type OfDeletes = {
  readonly kind: 'deletes';
  readonly at: ApiPoint;
  readonly until: Hex;
  readonly session: Hex;
  readonly lastDelete: Hex;
};

/** What existed at `at`, and is missing. `target` has its zxid. */
type OfMissing = {
  readonly kind: 'missing';
  readonly at: ApiPoint;
  readonly target: ApiMissingSince;
};

/** Where the past of an undo is read, and the last transaction before what it takes back. */
export type Start = {
  readonly source: HistorySource;
  readonly zxid: Hex;
  readonly reach: ApiReach;
  /** The last transaction of a move. */
  readonly moved?: Hex | undefined;
  readonly onlyCreates?: UndoRules['onlyCreates'];
  /** Whether ancestors return as they were at their deletes, and not as they were at `zxid`. */
  readonly takesLastValues?: boolean;
};

type CounterScope = ApiScope & { readonly when: SeenWhen };

/** Ancestors that are read one by one. More are taken from one export, if they branch. */
const FEW_ANCESTORS = 4;

/** Plans to return a subtree, and its missing ancestors, to a moment. */
export async function planToMoment(
  path: string,
  to: ApiMoment,
  ports: UndoPorts,
): Promise<Planned> {
  const { at, ...start } = await findMoment(path, to, ports);
  const fill = async (goals: Goals): Promise<void> => {
    for await (const line of nodesAt(start.source, { path, at: at.zxid }))
      await goals.addThen(line);
    if (!goals.isEmpty)
      await addLaterCounters(goals, { path, recursive: true, when: 'last' }, start, ports);
    for await (const batch of walkIfPresent(ports.tree, { path, parts: 'stat' })) {
      for (const it of batch) if (!isSystemPath(it.path)) await goals.addPresent(it);
    }
    if (!goals.isEmpty) return;
    throw new ApiError(
      'NO_NODE',
      `cannot undo ${ports.pathText(path)}: it did not exist then, and does not exist now`,
      'check the path, or find another point in time with okapi history',
    );
  };
  return { kind: 'moment', at, ...(await planGoals(fill, start, ports)) };
}

/** Plans to take back the changes of a row. */
export async function planChanges(
  row: FoundRow,
  reach: ApiReach,
  ports: UndoPorts,
): Promise<Planned<OfRow>> {
  const start = {
    source: row.source,
    zxid: addToHex(row.firstZxid, -1),
    reach,
    moved: row.action?.kind === 'move' ? row.lastZxid : undefined,
  };
  const fill = (goals: Goals) =>
    addChanges(goals, rowChanges(row), { ...start, until: row.lastZxid }, ports);
  return {
    kind: 'row',
    row,
    isContinued: false,
    others: [],
    ...(await planGoals(fill, start, ports)),
  };
}

/** Plans to bring back what one session has deleted in a subtree between two moments. */
export async function planDeletes(
  {
    path,
    session,
    to,
    until: end,
  }: { path: string; session: Hex; to: ApiMoment; until: Hex | null },
  ports: UndoPorts,
): Promise<Planned> {
  const { at, ...start } = await findMoment(path, to, ports);
  const until = end ?? start.reach.to.zxid;
  requireReached(until, start.reach, ports);
  let lastDelete: Hex | undefined;
  async function* deletes(): AsyncGenerator<ApiChange | ApiGap> {
    const query = { path, recursive: true, firstZxid: addToHex(at.zxid, 1), lastZxid: until };
    // A multi checks that a znode does not exist by creating and deleting it. No client has seen
    // that znode, so it must not return. The changes arrive newest first.
    let held: ApiChange | null = null;
    for await (const it of start.source.api.changes(query)) {
      const isItsCreate =
        it.kind === 'change' &&
        it.op === 'create' &&
        it.zxid === held?.zxid &&
        it.path === held.path;
      if (held !== null && !isItsCreate) yield held;
      held = null;
      if (it.kind === 'gap') yield it;
      else if (it.op === 'delete' && it.session === session && it.cause === 'client') held = it;
      lastDelete ??= held?.zxid;
    }
    if (held !== null) yield held;
  }
  const fill = async (goals: Goals): Promise<void> => {
    await addChanges(goals, deletes(), { ...start, until }, ports);
    if (!goals.isEmpty) return;
    const problem = `cannot undo ${ports.pathText(path)}: you see no delete by session ${session} in it in that time`;
    throw new ApiError('NO_NODE', problem, 'check it with okapi history -r');
  };
  const planned = await planGoals(fill, start, ports);
  return { kind: 'deletes', at, until, session, lastDelete: lastDelete!, ...planned };
}

/** @throws ApiError AFTER_REACH */
export function requireReached(until: Hex, { to }: ApiReach, { time }: UndoPorts): void {
  if (compareHex(until, to.zxid) <= 0) return;
  const problem = `cannot undo up to ${until}: the history ends with ${pointText(to, time)}`;
  throw new ApiError('AFTER_REACH', problem, 'check the servers, or name newer files');
}

/** Returns the target that means the same later, for an undo that is not of a row. */
export function wholeTarget(
  path: string,
  subject: Exclude<UndoSubject, OfRow>,
): ApiWhole | ApiMissingSince {
  if (subject.kind === 'missing') return subject.target;
  const only = subject.kind === 'deletes' && { until: subject.until, deletedBy: subject.session };
  return { path, to: subject.at.zxid, ...only };
}

export function gapError(gap: ApiGap, time: HistoryClock): ApiError {
  return new ApiError(
    'IN_GAP',
    `cannot undo across a gap: ${gapText(gap, time)}`,
    'name a backup that has them with --from, or use okapi export --at and okapi import',
  );
}

/** Finds a member that has a state, and all transactions after it. */
export function findMoment(
  path: string,
  at: ApiMoment,
  { history, time }: UndoPorts,
): Promise<Start & { readonly at: ApiPoint }> {
  return askAnyMember(history, async (source) => {
    const start = await resolveMoment(source, { path, at }, time);
    const gap = start.reach.gaps.find(({ before }) => compareHex(before.zxid, start.at.zxid) > 0);
    if (gap !== undefined) throw gapError(gap, time);
    return { source, zxid: start.at.zxid, ...start };
  });
}

/** Plans again with the ancestors that must return, such as containers that were left empty. */
export async function planGoals(
  fill: (goals: Goals) => Promise<void>,
  start: Start,
  ports: UndoPorts,
): Promise<Planned<unknown>> {
  const { tree, maxBytes, overwrites, earlier = null } = ports;
  const { zxid, reach } = start;
  const goals = new Goals(ports);
  // Files can be old, and the time of their end says nothing about what clients write now.
  const nowMs = (ports.history.isFiles ? ports.nowMs : reach.to.wallMs) ?? Infinity;
  const rules: UndoRules = {
    sinceZxid: fromHex(zxid),
    overwrites,
    nowMs,
    onlyCreates: start.onlyCreates,
    move: start.moved ? 'free' : undefined,
  };
  let undo: Undo = { tree, goals, maxBytes, rules, isFromFiles: ports.history.isFiles };
  try {
    await fill(goals);
    let plan = await planUndo(undo, earlier);
    if (plan.ancestors.size > 0) {
      await addAncestors(goals, plan.ancestors, start, ports);
      plan = await planUndo(undo, earlier);
    }
    // If the source is back, it is an interrupted undo that has deleted children of the target.
    if (
      start.moved !== undefined &&
      plan.actions.of('create').count + plan.actions.of('change').count > 0
    ) {
      undo = { ...undo, rules: { ...rules, movedZxid: fromHex(start.moved) } };
      plan = await planUndo(undo, earlier);
    }
    const blocking = [plan.obstacles, plan.live.of('kept'), plan.limits.of('isEphemeral')];
    if (start.moved !== undefined && blocking.some(({ count }) => count > 0)) {
      undo = { ...undo, rules: { ...undo.rules, move: 'blocked' } };
      plan = await planUndo(undo, earlier);
    }
    return { undo, plan, reach };
  } catch (error) {
    await goals.close();
    throw error;
  }
}

async function addAncestors(
  goals: Goals,
  ancestors: UndoPlan['ancestors'],
  start: Start,
  ports: UndoPorts,
): Promise<void> {
  const paths = [...ancestors.keys()];
  const recursive =
    paths.length > FEW_ANCESTORS && new TextSet(paths.map(parentPath)).size < paths.length;
  for (const path of recursive ? [paths.reduce((a, b) => commonAncestor(a, b))] : paths) {
    const unread = new TextSet(recursive ? paths : [path]);
    if (start.takesLastValues === true) {
      const query = { path, recursive, firstZxid: addToHex(start.zxid, 1) };
      const addDeleted = async (): Promise<void> => {
        for await (const it of deletesIn(start.source, query)) {
          if (it.kind === 'gap' || ancestors.get(it.path) !== 'whole') continue;
          unread.delete(it.path);
          await goals.addChange(it);
        }
      };
      await unlessDenied(addDeleted());
    }
    /** Resolves with whether the user may read all of them. */
    const read = async (): Promise<boolean> => {
      const query = { path, at: start.zxid, ...(!recursive && { depth: 0 }) };
      let isWhole = true;
      for await (const it of nodesAt(start.source, query)) {
        if (it.kind === 'denied') isWhole = false;
        else if (!unread.delete(it.path)) continue;
        else if (ancestors.get(it.path) === 'whole') await goals.addThen(it);
        else await goals.addAncestor(it.path, countersOf(it.stat));
      }
      return isWhole;
    };
    const isWhole = (await unlessDenied(read())) === true;
    for (const it of unread.keys()) {
      await goals.addAncestor(it, NO_COUNTERS);
      // It did not exist yet, so it need not have been deleted.
      if (isWhole) await goals.addCounters(it, 'last', NO_COUNTERS);
    }
    await unlessDenied(addLaterCounters(goals, { path, recursive, when: 'last' }, start, ports));
  }
}

async function addChanges(
  goals: Goals,
  changes: AsyncIterable<ApiChange | ApiGap>,
  { until, ...start }: Start & { readonly until: Hex },
  ports: UndoPorts,
): Promise<void> {
  /** Is, or is above, each deleted znode. */
  let path: string | null = null;
  let lacksCounters = false;
  for await (const it of changes) {
    if (it.kind === 'gap') throw gapError(it, ports.time);
    await goals.addChange(it);
    if (it.op !== 'delete' || it.before === 'denied') continue;
    path = commonAncestor(path ?? it.path, it.path);
    lacksCounters ||= it.before!.sequence === undefined;
  }
  if (path === null) return;
  await addLaterCounters(
    goals,
    { path, recursive: true, when: 'again' },
    { ...start, zxid: until },
    ports,
  );
  // The deletes of release 0.2.0 lack them.
  if (lacksCounters)
    await unlessRefused(
      addCountersAt(goals, nodesAt(start.source, { path, at: start.zxid }), 'last'),
    );
}

/** Adds the counters with which znodes were deleted after `start`, or that files end with. */
async function addLaterCounters(
  goals: Goals,
  scope: CounterScope,
  start: Start,
  ports: UndoPorts,
): Promise<void> {
  await askAnyMember({ ...ports.history, ...start.source }, (source) =>
    addDeletedCounters(goals, scope, { source, zxid: start.zxid }, ports),
  );
  await addCountersAfterFiles(goals, scope, start, ports);
}

async function addDeletedCounters(
  goals: Goals,
  { when, ...scope }: CounterScope,
  { source, zxid }: Pick<Start, 'source' | 'zxid'>,
  { time }: UndoPorts,
): Promise<void> {
  for await (const it of deletesIn(source, { ...scope, firstZxid: addToHex(zxid, 1) })) {
    if (it.kind === 'gap') throw gapError(it, time);
    goals.hasDeletes = true;
    if (it.before === 'denied') await goals.addHiddenDelete(it.path);
    else await goals.addCounters(it.path, when, it.before!);
  }
}

/** If the past is files, adds the counters with which they end, and those of later deletes. */
export async function addCountersAfterFiles(
  goals: Goals,
  scope: CounterScope,
  { source, reach }: Start,
  ports: UndoPorts,
): Promise<void> {
  const { history, openServers } = ports;
  if (!history.isFiles) return;
  const end = { path: scope.path, at: reach.to.zxid, ...(!scope.recursive && { depth: 0 }) };
  await unlessRefused(addCountersAt(goals, nodesAt(source, end), 'once'));
  const servers = (await openServers?.()) ?? null;
  if (servers === null) return;
  const after = { source: servers, zxid: reach.to.zxid };
  const later = addDeletedCounters(goals, scope, after, ports).catch((error: unknown) => {
    if (!isApiError(error, 'BEFORE_REACH', 'IN_GAP')) throw error;
    goals.lacksDeletes = true;
  });
  await unlessRefused(later);
}

async function addCountersAt(
  goals: Goals,
  lines: AsyncIterable<ApiNode | ApiDenied>,
  when: SeenWhen,
): Promise<void> {
  for await (const it of lines)
    if (it.kind === 'node') await goals.addCounters(it.path, when, countersOf(it.stat));
}

async function* deletesIn(
  { api }: HistorySource,
  query: ChangesQuery,
): AsyncGenerator<ApiChange | ApiGap> {
  for await (const it of api.changes(query)) if (it.kind === 'gap' || it.op === 'delete') yield it;
}

/** Yields a past subtree without the server's znodes; nothing if it did not exist. */
export async function* nodesAt(
  { api }: HistorySource,
  query: ExportQuery,
): AsyncGenerator<ApiNode | ApiDenied> {
  try {
    for await (const it of api.export(query))
      if (it.kind !== 'start' && !isSystemPath(it.path)) yield it;
  } catch (error) {
    if (!isApiError(error, 'NO_NODE')) throw error;
  }
}
