/** The rows of a history: older pages on demand, and newer rows as they appear. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { canRepeat, foldRepeats } from '../../lib/text/repeats.ts';
import type { ApiReach, Hex } from '../../subtree/api/api-types.ts';
import type { ApiRows } from '../../subtree/api/undo-types.ts';
import { generation, get, hasCode } from '../api/client.ts';
import { addToZxid, distinct, type Entry, zxidOf } from './entry.ts';

export type Filter = {
  readonly path: string;
  readonly recursive: boolean;
  readonly ephemerals: boolean;
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  readonly session?: string | undefined;
  /** A user or an address. */
  readonly author?: string | undefined;
  readonly kinds?: string | undefined;
  readonly fold: boolean;
};

export type FeedState = {
  /** The list that is shown; undefined until the first page has arrived. */
  readonly shown?: ApiRows;
  /** The list with newer rows, until {@link Feed.showNew} is called. */
  readonly held?: ApiRows | undefined;
  /** Time in ms since 1970 after which changes may be missing from the newest list. */
  readonly asOfMs?: number;
  readonly error?: unknown;
  readonly isLoadingOlder?: boolean;
};

const PAGE_ROWS = 50;
/** A list that grows at its top is cut to this length. */
const MAX_LIVE_ROWS = 500;
/** Pages without a row that are read at once. Each has skipped many rows of a busy lock. */
const MAX_EMPTY_PAGES = 20;
/** A longer pause ends a row of many creates or deletes. */
const RUN_PAUSE_MS = 2000;
/** The pause between two queries, unless the server asks for a longer one. */
const POLL_MS = 3000;

/** Returns a filter as the parameters of `rows` and `activity`. */
export function queryOf(filter: Filter): Record<string, string | boolean | undefined> {
  return { ...filter, ephemerals: String(filter.ephemerals) };
}

/** Reads a page, and the following ones as long as a filter has left nothing. */
export async function readRows(
  query: Readonly<Record<string, string | number | boolean | undefined>>,
  abort: AbortSignal,
): Promise<ApiRows> {
  let page = await get<ApiRows>('rows', query, abort);
  for (let count = 1; count < MAX_EMPTY_PAGES && page.rows.length === 0; count++) {
    if (page.next === null) break;
    const older = await get<ApiRows>('rows', { ...query, before: page.next }, abort);
    page = { ...older, reach: page.reach, ...sumOf(page, older) };
  }
  return page;
}

export function useFeed(filter: Filter): { readonly state: FeedState; readonly feed: Feed } {
  const [, redraw] = useState<FeedState>();
  const feed = useMemo(() => new Feed(filter, redraw), [JSON.stringify(filter), generation.value]);
  useEffect(() => feed.start(), [feed]);
  return { state: feed.state, feed };
}

export class Feed {
  state: FeedState = {};
  readonly #filter: Filter;
  readonly #onChange: (state: FeedState) => void;
  readonly #stop = new AbortController();
  #timer: number | undefined;
  #isDue = false;
  #pauseMs = 0;
  /** Queries run one after the other, since each continues the list of the last. */
  #queue: Promise<void> = Promise.resolve();

  constructor(filter: Filter, onChange: (state: FeedState) => void) {
    this.#filter = filter;
    this.#onChange = onChange;
  }

  /** Returns the function that stops the feed. */
  start(): () => void {
    const { signal } = this.#stop;
    const onVisible = (): void => void (this.#isDue && !document.hidden && this.refresh());
    document.addEventListener('visibilitychange', onVisible, { signal });
    void this.refresh();
    return () => {
      this.#stop.abort();
      clearTimeout(this.#timer);
    };
  }

  /** Reads the first page, or the rows that are newer than those known. */
  refresh(): Promise<void> {
    return this.#enqueue(async () => {
      clearTimeout(this.#timer);
      this.#isDue = false;
      const known = this.state.held ?? this.state.shown;
      const asOfMs = Date.now();
      try {
        const lists =
          known === undefined ? { shown: await this.#read({}) } : await this.#readNewer(known);
        this.#set({ ...lists, asOfMs, error: undefined });
      } finally {
        this.#schedule();
      }
    });
  }

  loadOlder(): void {
    if (this.state.isLoadingOlder) return;
    this.#set({ isLoadingOlder: true, error: undefined });
    void this.#enqueue(async () => {
      const before = this.state.shown?.next;
      if (typeof before !== 'string') return;
      const older = await this.#read({ before });
      const { shown, held } = this.state;
      const extend = (list: ApiRows): ApiRows => ({
        ...list,
        rows: this.#folded([...list.rows, ...older.rows]),
        unread: older.unread,
        next: older.next,
        ...sumOf(list, older),
      });
      this.#set({ shown: extend(shown!), held: held?.next === before ? extend(held) : held });
    }).then(() => this.#set({ isLoadingOlder: false }));
  }

  showNew(): void {
    const { held } = this.state;
    if (held !== undefined) this.#set({ shown: held, held: undefined });
  }

  async #readNewer(known: ApiRows): Promise<Pick<FeedState, 'shown' | 'held'>> {
    // A member that was slow or down can name the authors of the rows that a filter has left out.
    if (known.rows.length === 0 && known.anonymous > 0 && known.unasked.length > 0) {
      const shown = await this.#read({ live: true });
      this.#pauseMs = shown.pauseMs;
      return { shown, held: undefined };
    }
    const since = known.reach.to.zxid;
    let page = await this.#read({ since, live: true });
    let older = known.rows;
    // An action or a run that was in progress must become one row.
    const unfinished = older.findLast((it) => page.rows.some((row) => continues(it, row)));
    if (unfinished?.kind === 'row' && page.next === null) {
      const from = addToZxid(unfinished.firstZxid, -1);
      const again = await this.#read({ since: from, until: page.reach.to.zxid, live: true });
      // Sets stay as they are known, so that no fold counts one twice.
      const isKept = (it: Entry): boolean =>
        zxidOf(it) <= BigInt(from) || (it.kind === 'row' && canRepeat(it));
      const all = [
        ...again.rows.filter((it) => !isKept(it)),
        ...[...page.rows, ...older].filter(isKept),
      ];
      all.sort((a, b) => Number(zxidOf(b) - zxidOf(a)));
      [page, older] = [
        again.next === null ? { ...page, rows: all, pauseMs: again.pauseMs } : again,
        [],
      ];
    }
    this.#pauseMs = page.pauseMs;
    const list =
      joined(page, known, this.#folded([...page.rows, ...older])) ??
      (await this.#read({ live: true }));
    const { held } = this.state;
    const isSame = held === undefined && page.rows.length === 0 && page.next === null;
    return isSame ? { shown: list } : { held: list };
  }

  #folded(rows: readonly Entry[]): Entry[] {
    return this.#filter.fold ? foldRepeats(distinct(rows)) : distinct(rows);
  }

  #read(range: {
    readonly until?: Hex;
    readonly since?: Hex;
    readonly before?: string;
    readonly live?: true;
  }): Promise<ApiRows> {
    return readRows({ ...queryOf(this.#filter), ...range, limit: PAGE_ROWS }, this.#stop.signal);
  }

  #schedule(): void {
    if (this.#stop.signal.aborted || !this.#canGrow(this.state.shown?.reach)) return;
    const onDue = (): void => {
      this.#isDue = true;
      if (!document.hidden) void this.refresh();
    };
    this.#timer = setTimeout(onDue, Math.max(this.#pauseMs, POLL_MS));
  }

  /** Without a first page, the caller decides whether to try again. */
  #canGrow(reach: ApiReach | undefined): boolean {
    const { since, until } = this.#filter;
    if (reach === undefined || until !== undefined) return false;
    // A query for new rows replaces `since`, which must therefore have passed.
    if (since === undefined) return true;
    return since.startsWith('0x')
      ? BigInt(since) <= BigInt(reach.to.zxid)
      : Date.parse(since) <= Date.now();
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    this.#queue = this.#queue.then(work).catch((error: unknown) => {
      // The frame says that the server is lost.
      if (!hasCode(error, 'LOST') || this.state.shown === undefined) this.#set({ error });
    });
    return this.#queue;
  }

  #set(changes: FeedState): void {
    if (this.#stop.signal.aborted) return;
    this.state = { ...this.state, ...changes };
    this.#onChange(this.state);
  }
}

/** Returns the list with the new and the known `rows`; null if it must be read anew. */
function joined(page: ApiRows, known: ApiRows, rows: readonly Entry[]): ApiRows | null {
  if (page.next !== null) return page;
  const unasked = [...new Set([...known.unasked, ...page.unasked])];
  const authorsRemedy = page.authorsRemedy ?? known.authorsRemedy;
  const all = {
    ...page,
    rows,
    next: known.next,
    ...sumOf(known, page),
    unread: known.unread,
    unasked,
    authorsRemedy,
  };
  const last = rows[MAX_LIVE_ROWS];
  if (page.rows.length === 0 || last?.kind !== 'row') return all;
  // Older pages would count again what a fold has below the cut.
  const isFolded = rows.some(
    (it) => it.kind === 'row' && it.repeats && BigInt(it.repeats.firstZxid) < zxidOf(last),
  );
  if (isFolded) return null;
  return { ...all, rows: rows.slice(0, MAX_LIVE_ROWS + 1), next: last.next };
}

function sumOf(a: ApiRows, b: ApiRows): Pick<ApiRows, 'folded' | 'anonymous'> {
  return { folded: a.folded + b.folded, anonymous: a.anonymous + b.anonymous };
}

function continues(older: Entry, newer: Entry): boolean {
  if (older.kind === 'gap' || newer.kind === 'gap' || older.session !== newer.session) return false;
  if (newer.action) return zxidOf(older) >= BigInt(newer.firstZxid);
  const isRun = (['create', 'delete'] as const).some(
    (op) => older.counts[op] * newer.counts[op] > 0,
  );
  return isRun && newer.firstWallMs - older.lastWallMs <= RUN_PAUSE_MS;
}
