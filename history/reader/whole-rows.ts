/** Completes the rows of a query whose actions reach beyond its path or its period. */

import { isBelow } from '../../lib/text/znode-path.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import type {
  ApiAction,
  ApiRow,
  ApiTxn,
  ApiWhole,
  Hex,
  HistoryQuery,
} from '../../subtree/api/api-types.ts';
import { addToHex, compareHex, type HistorySource, isApiError } from './history.ts';

/** A row, with the source and the query that have its changes. */
export type FoundRow = ApiRow & {
  readonly source: HistorySource;
  readonly scope: { readonly path: string; readonly recursive: boolean };
};

/** Returns a function that completes the rows of a query, which come newest first. */
export function wholeRows(
  source: HistorySource,
  query: HistoryQuery,
): (row: ApiRow) => Promise<FoundRow> {
  const own = { path: query.path, recursive: query.recursive === true };
  const deletes = new WholeDeletes(source, query.path);
  return async (row) => {
    const { action, session } = row;
    const part = { ...row, source, scope: own };
    if (action === undefined) return (await deletes.around(row, own.recursive)) ?? part;
    if (action === null) return part;
    const scope = { path: action.path, recursive: true };
    const hasEnds = (it: ApiRow): boolean =>
      it.firstZxid === action.firstZxid && it.lastZxid === action.lastZxid;
    const hasTop = isBelow(action.path, own.path);
    if (own.recursive && hasTop && hasEnds(row)) return { ...part, scope };
    const whole = row.whole ?? wholeOf(action, session);
    // Who takes back the creation of one znode does not mean all that was imported with it.
    const wider = action.kind === 'copy' && !hasTop ? own : scope;
    const range = { since: addToHex(action.firstZxid, -1), until: action.lastZxid };
    const asOf = query.asOf === undefined ? {} : { asOf: query.asOf };
    const page = await unlessDenied(
      source.api.history({ ...wider, ...range, ...asOf, session, limit: 1 }),
    );
    const found = page?.rows.find(
      (it) =>
        it.kind === 'row' &&
        it.action?.lastZxid === action.lastZxid &&
        it.action.kind === action.kind,
    );
    if (found?.kind !== 'row') return { ...part, whole };
    const isWhole = wider === scope && hasEnds(found);
    return { ...found, ...(!isWhole && { whole }), next: row.next, source, scope: wider };
  };
}

/** Returns the undo of all of an action. That of a delete spares what others have written since. */
export function wholeOf({ kind, path, firstZxid, lastZxid }: ApiAction, session: Hex): ApiWhole {
  const hasDeletes = kind === 'delete' || kind === 'move';
  return {
    path,
    to: addToHex(firstZxid, -1),
    ...(hasDeletes && { until: lastZxid, deletedBy: session }),
  };
}

/** Finds the recursive delete around the delete of a znode, if rows lack `action`. */
class WholeDeletes {
  readonly #source: HistorySource;
  readonly #path: string;
  /** The deletes of each ancestor since `from`, oldest last: each log is read once for it. */
  readonly #ancestors = new Map<string, { from: Hex | null; deletes: ApiTxn[] }>();

  constructor(source: HistorySource, path: string) {
    this.#source = source;
    this.#path = path;
  }

  /** Returns the row of the whole delete; null if `row` is no part of one, or is all of it. */
  async around(row: ApiRow, isRecursive: boolean): Promise<FoundRow | null> {
    const [last] = row.changes;
    if (last?.op !== 'delete' || last.path !== this.#path) return null;
    if (row.cause !== 'client' || row.isEphemeral) return null;
    const tops = [{ path: this.#path, zxid: row.lastZxid }];
    for (let path = parentPath(this.#path); path !== ROOT_PATH; path = parentPath(path)) {
      const next = await this.#nextDelete(path, row.lastZxid);
      if (next?.session !== row.session) break;
      tops.push({ path, zxid: next.zxid });
    }
    // After a pause, the delete of an ancestor is another row.
    for (const { path, zxid } of tops.slice(isRecursive ? 1 : 0).reverse()) {
      const scope = { path, recursive: true };
      const query = { ...scope, before: addToHex(zxid, 1), limit: 1 };
      const whole = (await unlessDenied(this.#source.api.history(query)))?.rows[0];
      if (whole?.kind !== 'row' || whole.session !== row.session) continue;
      if (compareHex(whole.firstZxid, row.firstZxid) > 0) continue;
      return { ...whole, source: this.#source, scope };
    }
    return null;
  }

  /** Returns the first delete of `path` at or after `zxid`. */
  async #nextDelete(path: string, zxid: Hex): Promise<ApiTxn | undefined> {
    const known = this.#ancestors.get(path) ?? { from: null, deletes: [] };
    this.#ancestors.set(path, known);
    const end = known.from === null ? {} : { lastZxid: addToHex(known.from, -1) };
    const read = async (): Promise<void> => {
      for await (const it of this.#source.api.changes({ path, firstZxid: zxid, ...end })) {
        if (it.kind !== 'change' || it.op !== 'delete') continue;
        known.deletes.push({ session: it.session, zxid: it.zxid });
      }
    };
    await unlessDenied(read());
    known.from = zxid;
    return known.deletes.at(-1);
  }
}

/** Resolves with null if an ACL denies the answer. */
export async function unlessDenied<T>(answer: Promise<T>): Promise<T | null> {
  try {
    return await answer;
  } catch (error) {
    if (isApiError(error, 'NO_AUTH')) return null;
    throw error;
  }
}
