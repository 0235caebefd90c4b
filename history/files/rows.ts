import type { Int64 } from 'jute-ts';
import { Fifo } from '../../lib/fifo.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { compareInt64, equalInt64, int64Key } from '../../protocol/int64.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import type {
  Action,
  Actions,
  Change,
  ChangeOp,
  Gap,
  Row,
  RowCursor,
} from '../../storage/history-types.ts';

/** Number of changes that a row keeps. */
export const ROW_CHANGES = 20;
/** A longer pause between two transactions ends a run. */
export const MAX_PAUSE_MS = 2000;
/** Limits of what waits behind an unfinished row. What exceeds them is read again later. */
const MAX_WAITING_ROWS = 10_000;
const MAX_WAITING_BYTES = 32 << 20;
/** Limit of the runs that overlap, and so of the size of a cursor. */
const MAX_OPEN_RUNS = 64;
/** Limit of the actions in a cursor. Further ones are yielded again on the next page. */
const MAX_CURSOR_ACTIONS = 256;

export type RowSource = {
  /** Yields the changes below a zxid, or all, newest first. */
  changes(before: Int64 | undefined): AsyncIterable<Change | Gap> | Iterable<Change | Gap>;
  readonly actions: Actions;
};

/**
 * Folds changes into rows, ordered by their last zxid. A transaction is never divided, nor is an
 * action. Other transactions form a run if one session has made them without a pause and without
 * another change, all only create or all only delete, and they are in one subtree other than `/`.
 *
 * @param start `next` of the last row of an earlier call.
 */
export async function* rows(source: RowSource, start?: RowCursor): AsyncGenerator<Row | Gap> {
  let cursor = start;
  let yielded: Yielded[] = [];
  for (const zxid of start?.actions ?? []) {
    const action = await source.actions.of(zxid);
    if (action !== null) yielded.push({ action, zxid });
  }
  for (;;) {
    const folder = new RowFolder(cursor, yielded);
    let zxid: Int64 | null = null;
    let action: Action | null = null;
    for await (const change of source.changes(cursor?.before)) {
      if (change.kind === 'gap') folder.endAll();
      else if (cursor === undefined || !isYielded(change, cursor)) {
        if (zxid === null || !equalInt64(zxid, change.zxid)) {
          zxid = change.zxid;
          action = folder.begin(change);
          if (action === null && folder.needs(change)) action = await source.actions.of(zxid);
        }
        folder.add(change, action);
      }
      for (let row = folder.take(); row !== null; row = folder.take()) yield row;
      if (folder.isExhausted) break;
      if (change.kind === 'gap') yield change;
    }
    folder.endAll();
    for (let row = folder.take(); row !== null; row = folder.take()) yield row;
    if (!folder.isExhausted) return;
    ({ cursor, yielded } = folder);
  }
}

/** Returns whether a row is hidden by default: all of its znodes are ephemerals below `path`. */
export function isFolded(
  row: { readonly isEphemeral: boolean; readonly changes: readonly { readonly path: string }[] },
  path: string,
): boolean {
  return row.isEphemeral && row.changes.every((change) => change.path !== path);
}

/** Returns whether the changed znode is known to be ephemeral. */
export function isOfEphemeral({ cause, before, after }: Change): boolean {
  const { lifetime } = (after ?? before)!;
  return cause === 'session end' || (lifetime !== 'unknown' && lifetime.kind === 'ephemeral');
}

function isYielded({ zxid, session }: Change, { before, yielded }: RowCursor): boolean {
  if (compareInt64(zxid, before) >= 0) return true;
  return yielded.some(
    (row) => equalInt64(row.session, session) && compareInt64(zxid, row.firstZxid) >= 0,
  );
}

/** A row that may still grow towards the past. */
type Draft = {
  readonly changes: Change[];
  readonly counts: Record<ChangeOp, number>;
  oldest: Change;
  path: string;
  isEphemeral: boolean;
  /** The operation of all changes, if they can form a run. */
  runOp: 'create' | 'delete' | null;
  readonly action: Action | null;
  bytes: number;
};

/** An action whose row was yielded, and the last zxid of that row. */
type Yielded = { readonly action: Action; readonly zxid: Int64 };

class RowFolder {
  cursor: RowCursor | undefined;
  /** Those that reach below the cursor. */
  yielded: Yielded[];
  /** The transaction whose changes are arriving. */
  #txn: Draft | null = null;
  readonly #waiting = new Fifo<Draft>();
  #waitingBytes = 0;
  /** Whether a row was left out for lack of room. Then only those that wait are completed. */
  #isFull = false;
  /** The unfinished run of each session. */
  readonly #runs = new Map<string, Draft>();
  /** The unfinished actions. Null for one that was yielded before. */
  readonly #actions = new Map<Action, Draft | null>();

  constructor(cursor: RowCursor | undefined, yielded: Yielded[]) {
    this.cursor = cursor;
    this.yielded = yielded;
    for (const { action } of yielded) this.#actions.set(action, null);
  }

  /** Whether the further rows need a new folder. */
  get isExhausted(): boolean {
    return this.#isFull && this.#waiting.count === 0;
  }

  /** Begins a transaction. Returns the unfinished action that has it. */
  begin({ zxid, wallMs }: Change): Action | null {
    this.#endTxn();
    for (const [key, run] of this.#runs) {
      if (Math.abs(run.oldest.wallMs - wallMs) > MAX_PAUSE_MS) this.#runs.delete(key);
    }
    let found: Action | null = null;
    for (const action of this.#actions.keys()) {
      if (compareInt64(action.firstZxid, zxid) > 0) this.#actions.delete(action);
      else if (found === null && action.has(zxid)) found = action;
    }
    return found;
  }

  /** Returns whether it matters to which action a change belongs. */
  needs({ cause, session }: Change): boolean {
    return cause === 'client' && (!this.#isFull || this.#runs.has(int64Key(session)));
  }

  add(change: Change, action: Action | null): void {
    const draft = draftOf(change, action);
    if (this.#txn === null) this.#txn = draft;
    else merge(this.#txn, draft);
  }

  endAll(): void {
    this.#endTxn();
    this.#runs.clear();
    this.#actions.clear();
  }

  /** Returns the newest row, if it is complete. */
  take(): Row | null {
    const draft = this.#waiting.first;
    if (draft === undefined) return null;
    const { oldest, path, counts, isEphemeral, changes, action } = draft;
    const { session, cause } = oldest;
    const open = action === null ? this.#runs.get(int64Key(session)) : this.#actions.get(action);
    if (open === draft) return null;
    this.#waiting.shift();
    this.#waitingBytes -= draft.bytes;
    const { zxid: lastZxid, wallMs: lastWallMs } = changes[0]!;
    const { zxid: firstZxid, wallMs: firstWallMs } = oldest;
    const next = this.#advance(draft);
    return {
      kind: 'row',
      firstZxid,
      lastZxid,
      firstWallMs,
      lastWallMs,
      session,
      cause,
      path,
      counts,
      isEphemeral,
      changes,
      firstPath: oldest.path,
      action,
      next,
    };
  }

  #advance({ action, oldest: { session, zxid: firstZxid }, changes }: Draft): RowCursor {
    const before = changes[0]!.zxid;
    const reachesBelow = (it: { readonly firstZxid: Int64 }): boolean =>
      compareInt64(it.firstZxid, before) < 0;
    const runs = (this.cursor?.yielded ?? []).filter(reachesBelow);
    this.yielded = this.yielded.filter((it) => reachesBelow(it.action));
    if (reachesBelow({ firstZxid })) {
      if (action === null) runs.push({ session, firstZxid });
      else this.yielded.push({ action, zxid: before });
    }
    const actions = this.yielded.slice(0, MAX_CURSOR_ACTIONS).map(({ zxid }) => zxid);
    this.cursor = { before, actions, yielded: runs };
    return this.cursor;
  }

  #endTxn(): void {
    const txn = this.#txn;
    if (txn === null) return;
    this.#txn = null;
    const { action } = txn;
    const key = int64Key(txn.oldest.session);
    const run = this.#runs.get(key);
    if (run !== undefined && !continues(run, txn)) this.#runs.delete(key);
    const draft = action === null ? this.#runs.get(key) : this.#actions.get(action);
    if (draft === null) return;
    if (draft !== undefined) {
      const keptCount = draft.changes.length;
      merge(draft, txn);
      if (draft.changes.length > keptCount) this.#weigh(draft);
      return;
    }
    this.#isFull ||=
      this.#waiting.count > MAX_WAITING_ROWS || this.#waitingBytes > MAX_WAITING_BYTES;
    if (this.#isFull) return;
    if (action !== null) this.#actions.set(action, txn);
    else if (txn.runOp !== null && this.#runs.size < MAX_OPEN_RUNS) this.#runs.set(key, txn);
    this.#weigh(txn);
    this.#waiting.push(txn);
  }

  /** Updates the size of a row that waits. */
  #weigh(draft: Draft): void {
    const bytes = draft.changes.reduce((sum, change) => sum + bytesOf(change), 0);
    this.#waitingBytes += bytes - draft.bytes;
    draft.bytes = bytes;
  }
}

function draftOf(change: Change, action: Action | null): Draft {
  const { op, path } = change;
  const counts = { create: 0, set: 0, acl: 0, delete: 0 };
  counts[op] = 1;
  const runOp = action === null && (op === 'create' || op === 'delete') ? op : null;
  return {
    changes: [change],
    counts,
    oldest: change,
    path,
    isEphemeral: isOfEphemeral(change),
    runOp,
    action,
    bytes: 0,
  };
}

function continues(run: Draft, txn: Draft): boolean {
  if (run.runOp !== txn.runOp || run.oldest.cause !== txn.oldest.cause) return false;
  return commonAncestor(run.path, txn.path) !== ROOT_PATH;
}

function merge(newer: Draft, older: Draft): void {
  const { changes, counts } = newer;
  for (const change of older.changes) if (changes.length < ROW_CHANGES) changes.push(change);
  counts.create += older.counts.create;
  counts.set += older.counts.set;
  counts.acl += older.counts.acl;
  counts.delete += older.counts.delete;
  newer.oldest = older.oldest;
  newer.path = commonAncestor(newer.path, older.path);
  newer.isEphemeral &&= older.isEphemeral;
  if (newer.runOp !== older.runOp) newer.runOp = null;
}

/** Returns the deepest path that is, or is above, both paths. */
export function commonAncestor(a: string, b: string): string {
  if (isBelow(b, a)) return a;
  if (isBelow(a, b)) return b;
  let length = 0;
  while (a.charCodeAt(length) === b.charCodeAt(length)) length++;
  return parentPath(a.slice(0, length));
}

function bytesOf({ before, after }: Change): number {
  return (before?.data?.length ?? 0) + (after?.data?.length ?? 0);
}
