import { ACL_REMEDY } from '../../lib/text/acl-remedy.ts';
import { canRepeat, RepeatFolder } from '../../lib/text/repeats.ts';
import { compareInt64, equalInt64, INT64_ZERO, incrementInt64 } from '../../protocol/int64.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { AuthorReader } from '../../storage/authors/authors.ts';
import type {
  Action,
  Change,
  ChangesQuery,
  Gap,
  Moment,
  Point,
  Row,
  StoredHistory,
} from '../../storage/history-types.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import {
  fromHex,
  toApiAcl,
  toApiData,
  toApiGap,
  toApiLifetime,
  toApiNode,
  toApiPoint,
  toApiReach,
  toApiStat,
  toHex,
} from '../../subtree/api/api-json.ts';
import {
  cursorText,
  DEFAULT_CHILDREN,
  NOW,
  parseCursor,
  parseMoment,
} from '../../subtree/api/api-query.ts';
import type * as Api from '../../subtree/api/api-types.ts';
import type { ActivityQuery, ApiActivity } from '../../subtree/api/api-types.ts';
import { foldCase, nameContains } from '../../subtree/tree/sort-names.ts';
import { HistoryError } from '../files/history-error.ts';
import { previousZxid } from '../files/old-values.ts';
import { rows as foldRows, isFolded, isOfEphemeral, MAX_PAUSE_MS } from '../files/rows.ts';
import { ActionFinder } from './actions/action-finder.ts';
import { unlessRefused } from './history.ts';
import {
  ALL_RIGHTS,
  type HistoryRights,
  type ViewedChange,
  type ViewedNode,
  type ViewedValue,
} from './history-rights.ts';
import { AS_ADMINISTRATOR, NAMED_ONLY } from './omissions.ts';
import { cutPage, hasKind } from './page-filter.ts';

export type HistoryReaderParts = {
  /** Called at most once, and only for a query that needs the logs. */
  readonly openFileHistory: () => Promise<StoredHistory>;
  readonly authors: Pick<AuthorReader, 'authorOf'>;
  /** Default: all, for a user who can read the files. */
  readonly rights?: HistoryRights;
};

/** Changes that one request reads, which bounds its time. */
const MAX_CHANGES = 50_000;
const MAX_INTERVALS = 1000;
const FIRST_INTERVAL_MS = 250;

const DEFAULT_ROWS = 50;
/** Characters of JSON at which a page ends. */
const PAGE_CHARACTERS = 4 << 20;
/** Bytes of data in a row, beyond which further data is omitted. */
const ROW_DATA_BYTES = 2 << 20;

/** Rows that a filter leaves out before a page ends, which bounds the time of one request. */
const MAX_SKIPPED_ROWS = 50_000;
/** Rows beyond the limit among which repetitions are looked for. */
const FOLD_ROWS = 1000;

/** Answers the routes of the history from files, within the rights of one caller. */
export class HistoryReader implements Api.HistoryApi {
  readonly #parts: HistoryReaderParts;
  readonly #rights: HistoryRights;
  #storedHistory: Promise<StoredHistory> | null = null;

  constructor(parts: HistoryReaderParts) {
    this.#parts = parts;
    this.#rights = parts.rights ?? ALL_RIGHTS;
  }

  history(query: Api.HistoryQuery): Promise<Api.ApiHistory> {
    return this.#history(query).catch(rethrow);
  }

  async activity(query: Api.ActivityQuery): Promise<Api.ApiActivity> {
    try {
      const storedHistory = await this.#open();
      const reach = toApiReach(await storedHistory.reach());
      const counted = await countActivity(
        this.#rights.changes(storedHistory, changesOf(query)),
        query,
      );
      return { ...counted, elections: storedHistory.epochStarts().map(toApiPoint), reach };
    } catch (error) {
      rethrow(error);
    }
  }

  async *changes(query: Api.ChangesQuery): AsyncGenerator<Api.ApiChange | Api.ApiGap> {
    const { path, recursive = false, firstZxid, lastZxid } = query;
    const session = query.session === undefined ? null : fromHex(query.session);
    const after = firstZxid === undefined ? null : previousZxid(fromHex(firstZxid));
    try {
      const storedHistory = await this.#open();
      const action = await actionOf(query, storedHistory);
      const changes = this.#rights.changes(storedHistory, {
        path,
        isRecursive: recursive,
        ...(after === null ? {} : { since: { kind: 'zxid', zxid: after }, needsAll: true }),
        ...(lastZxid === undefined ? {} : { before: incrementInt64(fromHex(lastZxid)) }),
      });
      for await (const it of changes) {
        if (it.kind === 'gap') yield toApiGap(it);
        else if (action?.has(it.zxid) === false) continue;
        else if (session === null || equalInt64(it.session, session)) yield toApiChange(it, true);
      }
    } catch (error) {
      rethrow(error);
    }
  }

  async node(query: Api.NodeQuery): Promise<Api.ApiNodeAt> {
    const { at, reach, top } = await this.#subtree(query, { depth: 0 }).catch(rethrow);
    return { at, reach, node: top };
  }

  children(query: Api.ChildrenQuery): Promise<Api.ApiChildren> {
    return this.#children(query).catch(rethrow);
  }

  async *export(
    query: Api.ExportQuery,
  ): AsyncGenerator<Api.ApiStart | Api.ApiNode | Api.ApiDenied> {
    const { depth } = query;
    try {
      const { at, reach, top, below } = await this.#subtree(
        query,
        depth === undefined ? {} : { depth },
      );
      yield { kind: 'start', at, reach };
      yield top;
      for await (const { node, view } of below) {
        yield view === 'denied' ? { kind: 'denied', path: node.path } : toApiNode(node, view);
      }
    } catch (error) {
      rethrow(error);
    }
  }

  async authors(txns: readonly Api.ApiTxn[]): Promise<Api.ApiAuthors> {
    const authors: (Api.ApiAuthor | null)[] = [];
    for (const { session, zxid } of txns) {
      const author = await this.#parts.authors.authorOf(fromHex(session), fromHex(zxid));
      authors.push(author && { address: author.address, port: author.port, users: author.users });
    }
    return { authors };
  }

  async #history(query: Api.HistoryQuery): Promise<Api.ApiHistory> {
    const { path, before, limit = DEFAULT_ROWS } = query;
    const cursor = before === undefined ? undefined : parseCursor(before);
    const session = query.session === undefined ? null : fromHex(query.session);
    const storedHistory = await this.#open();
    const { aclsApply, isNamedOnly } = this.#rights;
    const reach = {
      ...toApiReach(await storedHistory.reach()),
      aclsApply,
      ...(isNamedOnly && { isNamedOnly }),
    };
    const isWidened = await hasAmbiguousEnd(changesOf(query), storedHistory);
    const source = {
      changes: (below: Zxid | undefined) =>
        this.#rights.changes(storedHistory, {
          ...changesOf(query),
          ...(below && { before: below }),
        }),
      actions: new ActionFinder(
        storedHistory,
        query.asOf === undefined ? null : { zxid: fromHex(query.asOf), path },
      ),
    };
    const rows: (Api.ApiRow | Api.ApiGap)[] = [];
    const repeats = query.fold === true ? new RepeatFolder<Api.ApiRow | Api.ApiGap>() : null;
    const add = (row: Api.ApiRow | Api.ApiGap): unknown =>
      repeats ? repeats.add(row) : rows.push(row);
    let [count, characters, skipped, folded] = [0, 0, 0, 0];
    /** The value of `folded` at the cursor of each row. */
    const foldedAt = new Map<string | null | undefined, number>();
    const page = (end: Api.ApiPage): Api.ApiHistory => {
      const cut = repeats && cutPage(repeats.entries, limit);
      const own = cut
        ? { ...cut, endedBy: 'limit' as const }
        : { rows: repeats?.entries ?? rows, ...end };
      return {
        ...own,
        ...(query.ephemerals === false && { folded: foldedAt.get(own.next) ?? folded }),
        ...(isWidened && { isWidened }),
        reach,
      };
    };
    // Rights come first, so that counts do not reflect hidden changes. Filters come last, so that a
    // row is the same with and without them.
    for await (const row of foldRows(source, cursor)) {
      if (row.kind === 'gap') {
        add(toApiGap(row));
        continue;
      }
      if (!hasKind(row, query.kinds) || !equalInt64(row.session, session ?? row.session))
        skipped += 1;
      else if (query.ephemerals === false && isFolded(row, path)) folded += 1;
      else {
        const [json, keptCount] = [toApiRow(row), repeats?.count ?? 0];
        add(json);
        if (repeats !== null && canRepeat(json)) skipped += 1;
        else count += 1;
        if (repeats === null || repeats.count > keptCount) {
          characters += JSON.stringify(json).length;
          foldedAt.set(json.next, folded);
        }
      }
      const isLarge =
        characters >= PAGE_CHARACTERS ||
        skipped + folded >= MAX_SKIPPED_ROWS ||
        (repeats?.count ?? 0) >= limit + FOLD_ROWS;
      if (count < limit && !isLarge) continue;
      return page({ next: cursorText(row.next), endedBy: count < limit ? 'size' : 'limit' });
    }
    return page({ next: null, endedBy: 'end' });
  }

  async #children(query: Api.ChildrenQuery): Promise<Api.ApiChildren> {
    const { path, after, from = '', offset: wanted = 0, limit = DEFAULT_CHILDREN } = query;
    const filter = foldCase(query.filter ?? '');
    const nameAt = path === '/' ? 1 : path.length + 1;
    const { at, reach, top, below } = await this.#subtree(query, { depth: 1 });
    const childCount = top.stat.numChildren;
    const children: Api.ApiChildren['children'][number][] = [];
    let [offset, matchCount, characters] = [0, 0, 0];
    for await (const { node, view } of below) {
      const name = node.path.slice(nameAt);
      if (filter !== '' && !nameContains(name, filter)) continue;
      matchCount += 1;
      if (offset < wanted || name < from || (after !== undefined && name <= after)) offset += 1;
      else if (children.length < limit && characters < PAGE_CHARACTERS) {
        children.push({ name, stat: view === 'denied' ? null : toApiStat(node.stat) });
        characters += name.length;
      } else if (filter === '') break;
    }
    const page = {
      children,
      at,
      reach,
      offset,
      total: filter === '' ? childCount : matchCount,
      childCount,
    };
    if (offset + children.length === matchCount) return { ...page, next: null, endedBy: 'end' };
    return {
      ...page,
      next: children.at(-1)!.name,
      endedBy: children.length < limit ? 'size' : 'limit',
    };
  }

  /** Begins to read a subtree. Fails unless its top existed, and the caller may read it. */
  async #subtree(
    { path, at: moment }: Api.NodeQuery,
    options: { depth?: number },
  ): Promise<Subtree> {
    const storedHistory = await this.#open();
    const reach = await storedHistory.reach();
    const point =
      moment === undefined || moment === NOW
        ? reach.to
        : await subtreePoint(path, parseMoment(moment), { storedHistory, rights: this.#rights });
    const below = this.#rights.nodes(storedHistory, { path, zxid: point.zxid, ...options });
    const first = await below.next();
    const failure = `cannot read ${path} at ${moment ?? toHex(point.zxid)}`;
    if (first.done === true) {
      const remedy = 'its history shows when it existed';
      throw new ApiError('NO_NODE', `${failure}: the znode did not exist`, remedy);
    }
    const { node, view } = first.value;
    if (view === 'denied' && this.#rights.isNamedOnly && !equalInt64(point.zxid, reach.to.zxid)) {
      throw new ApiError('NO_AUTH', `${failure}: ${NAMED_ONLY}`, AS_ADMINISTRATOR);
    }
    if (view === 'denied') {
      throw new ApiError(
        'NO_AUTH',
        `${failure}: its ACL of that time, or a later one, denies READ`,
        ACL_REMEDY,
      );
    }
    const top = toApiNode(node, view);
    return { at: toApiPoint(point), reach: toApiReach(reach), top, below };
  }

  #open(): Promise<StoredHistory> {
    this.#storedHistory ??= this.#parts.openFileHistory();
    return this.#storedHistory;
  }
}

type Subtree = Omit<Api.ApiStart, 'kind'> & {
  readonly top: Api.ApiNode;
  readonly below: AsyncGenerator<ViewedNode>;
};

function changesOf({ path, recursive = false, since, until }: Api.ActivityQuery): ChangesQuery {
  return {
    path,
    isRecursive: recursive,
    ...(since === undefined ? {} : { since: parseMoment(since) }),
    ...(until === undefined ? {} : { until: parseMoment(until) }),
  };
}

async function hasAmbiguousEnd(
  { since, until }: ChangesQuery,
  storedHistory: StoredHistory,
): Promise<boolean> {
  for (const end of [since, until]) {
    if (end !== undefined && (await storedHistory.zxidsOf(end)).length > 1) return true;
  }
  return false;
}

/** Returns the action whose row a query names: as it was at the row's end, or else as it is now. */
async function actionOf(
  { path, session, firstZxid, lastZxid }: Api.ChangesQuery,
  storedHistory: StoredHistory,
): Promise<Action | null> {
  if (session === undefined || firstZxid === undefined || lastZxid === undefined) return null;
  const [first, last] = [fromHex(firstZxid), fromHex(lastZxid)];
  if (equalInt64(first, last)) return null;
  const step = await storedHistory.stepsAround(last)?.at(last);
  if (step === undefined || !equalInt64(step.session, fromHex(session))) return null;
  for (const asOf of [{ zxid: last, path }, null]) {
    const action = await new ActionFinder(storedHistory, asOf).of(last);
    if (action?.has(first) === true) return action;
  }
  return null;
}

function toApiRow(row: Row): Api.ApiRow {
  const { firstWallMs, lastWallMs, cause, path, counts, isEphemeral, action } = row;
  let bytes = 0;
  // A row has the objects that were folded.
  const changes = (row.changes as readonly ViewedChange[]).map((change, index) => {
    bytes += (change.before?.data?.length ?? 0) + (change.after?.data?.length ?? 0);
    return toApiChange(change, index === 0 || bytes <= ROW_DATA_BYTES);
  });
  const from = changes.find(({ op }) => op === 'delete')?.path;
  return {
    kind: 'row',
    firstZxid: toHex(row.firstZxid),
    lastZxid: toHex(row.lastZxid),
    firstWallMs,
    lastWallMs,
    session: toHex(row.session),
    cause,
    path,
    counts,
    isEphemeral,
    changes,
    action: action && {
      kind: action.kind,
      path: action.path,
      firstZxid: toHex(action.firstZxid),
      lastZxid: toHex(action.lastZxid),
      retryCount: action.retryCount,
      pauseMs: action.longestPauseMs > MAX_PAUSE_MS ? action.longestPauseMs : 0,
    },
    ...(action?.whole && {
      whole: {
        path: action.whole.path,
        to: toHex(action.whole.to),
        until: toHex(action.lastZxid),
        deletedBy: toHex(row.session),
      },
    }),
    ...(action?.kind === 'move' &&
      from !== undefined &&
      counts.create + counts.set > 0 && { move: { from, into: row.firstPath } }),
    next: cursorText(row.next),
  };
}

function toApiChange(change: ViewedChange, hasData: boolean): Api.ApiChange {
  const { wallMs, op, cause, path } = change;
  const toValue = (value: ViewedValue | null): Api.ApiChange['before'] => {
    if (value === null) return null;
    const { view, data, version, acl, lifetime, sequence, aversion = 'unknown' } = value;
    if (view === 'denied') return view;
    const shown: Api.ApiValue = {
      data: data === 'unknown' ? data : hasData ? toApiData(data) : 'omitted',
      version,
      acl: acl === 'unknown' ? acl : toApiAcl(acl, view),
      lifetime: lifetime === 'unknown' ? lifetime : toApiLifetime(lifetime),
    };
    return sequence === undefined ? shown : Object.assign(shown, { sequence, aversion });
  };
  const [zxid, session] = [toHex(change.zxid), toHex(change.session)];
  const [before, after] = [toValue(change.before), toValue(change.after)];
  return { kind: 'change', zxid, wallMs, session, op, cause, path, before, after };
}

/** Throws an error of the history as ApiError, and any other one as it is. */
function rethrow(error: unknown): never {
  if (!(error instanceof HistoryError)) throw error;
  const { code } = error.problem;
  if (code === 'AMBIGUOUS_TIME') {
    const { choices, count } = error.problem;
    throw new ApiError(code, error.reason, error.remedy, {
      choices: choices.map((it) => ({ ...toApiPoint(it), next: it.next && toApiPoint(it.next) })),
      count,
    } satisfies Api.ApiTimeChoices);
  }
  throw new ApiError(code === 'FILES_CHANGED' ? 'UNAVAILABLE' : code, error.reason, error.remedy);
}

type Interval = { startMs: number; changes: number; deletes: number };

/** Counts changes, which come newest first, in the shortest intervals that keep a reply small. */
export async function countActivity(
  changes: AsyncIterable<Change | Gap> | Iterable<Change | Gap>,
  query: ActivityQuery,
): Promise<Omit<ApiActivity, 'elections' | 'reach'>> {
  const session = query.session === undefined ? null : fromHex(query.session);
  const intervals = new Map<number, Interval>();
  let intervalMs = FIRST_INTERVAL_MS;
  const add = (ms: number, count: number, deletes: number): void => {
    const startMs = Math.floor(ms / intervalMs) * intervalMs;
    const interval = intervals.get(startMs) ?? { startMs, changes: 0, deletes: 0 };
    interval.changes += count;
    interval.deletes += deletes;
    intervals.set(startMs, interval);
  };
  let read = 0;
  let countedFromMs: number | null = null;
  for await (const change of changes) {
    if (change.kind === 'gap') continue;
    if (++read > MAX_CHANGES) {
      countedFromMs = change.wallMs;
      break;
    }
    if (session !== null && !equalInt64(change.session, session)) continue;
    if (query.kinds?.includes(change.op) === false) continue;
    if (query.ephemerals === false && change.path !== query.path && isOfEphemeral(change)) continue;
    add(change.wallMs, 1, change.op === 'delete' ? 1 : 0);
    while (intervals.size > MAX_INTERVALS) {
      const shorter = [...intervals.values()];
      intervals.clear();
      intervalMs *= 2;
      for (const it of shorter) add(it.startMs, it.changes, it.deletes);
    }
  }
  const sorted = [...intervals.values()].sort((a, b) => a.startMs - b.startMs);
  return { intervals: sorted, intervalMs, countedFromMs };
}

type View = { readonly storedHistory: StoredHistory; readonly rights: HistoryRights };

/**
 * Returns the point of a moment for one subtree. An ambiguous time is accepted if the choice makes
 * no difference to the subtree, nor to its ancestors, which an undo can restore with it.
 *
 * @throws as `StoredHistory.resolve`
 */
async function subtreePoint(path: string, moment: Moment, view: View): Promise<Point> {
  const { storedHistory } = view;
  try {
    return await storedHistory.resolve(moment);
  } catch (error) {
    if (!(error instanceof HistoryError) || error.problem.code !== 'AMBIGUOUS_TIME') throw error;
    const zxids = await storedHistory.zxidsOf(moment);
    const range = { first: zxids[0]!, last: zxids.at(-1)! };
    if ((await unlessRefused(isUnchanged(path, range, view))) !== true) throw error;
    return storedHistory.resolve({ kind: 'zxid', zxid: range.last });
  }
}

/** Only what the caller may see counts, or the answer would reveal hidden changes. */
async function isUnchanged(
  top: string,
  { first, last }: { readonly first: Zxid; readonly last: Zxid },
  { storedHistory, rights }: View,
): Promise<boolean> {
  if (compareInt64(first, INT64_ZERO) < 0) return false;
  for (let path = top; ; path = parentPath(path)) {
    const changes = rights.changes(storedHistory, {
      path,
      isRecursive: path === top,
      since: { kind: 'zxid', zxid: first },
      until: { kind: 'zxid', zxid: last },
      needsAll: true,
    });
    for await (const _changeOrGap of changes) return false;
    if (path === ROOT_PATH) return true;
  }
}
