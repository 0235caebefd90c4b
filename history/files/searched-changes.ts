import type { TextMap } from '../../lib/text-map.ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { isCreate } from '../../protocol/write-request.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Change, ChangesQuery, NodeValue } from '../../storage/history-types.ts';
import { Ancestry } from './ancestry.ts';
import type { Base } from './base-reader.ts';
import {
  blocksWithin,
  changeOpOf,
  type LoggedOp,
  UNNUMBERED,
  type ZxidRange,
} from './block-reader.ts';
import { changeOf, type OldNode } from './change-of.ts';
import type { LogBlock } from './log-index.ts';
import { type OldValueSource, OldValues, previousZxid } from './old-values.ts';
import { type PathFilter, subtreeFilter } from './path-filter.ts';
import { findBase, firstState } from './pieces.ts';
import { Replay } from './replay.ts';

/**
 * Operations for which old values are searched together. A search can cost as much as reading a
 * snapshot, so batches are large, except for the first, for which the user waits.
 */
const FIRST_BATCH_OPS = 256;
const BATCH_OPS = 8192;
/** A batch has whole blocks, and is divided above this. An operation takes about 1 kB. */
const MAX_BATCH_OPS = 2 * BATCH_OPS;
/** A batch also ends after this many blocks, so that rare changes are not held back. */
const BATCH_BLOCKS = 64;

/** Reads the changes of one piece backwards, and searches the old values for each batch. */
export class SearchedChanges {
  readonly #filter: PathFilter;
  /** The parent of the query's path, whose ACL is followed; null for the root. */
  readonly #parent: string | null;
  readonly #withParent: PathFilter;
  /** Also selects the creates of children, which a query without them needs for a delete. */
  readonly #withChildren: PathFilter;
  #needsChildren = false;
  /** The path of a query that is not recursive. */
  readonly #only: string | null;
  readonly #source: OldValueSource;
  readonly #oldValues: OldValues;
  /** The deletes that a closeSession does not list, oldest first, complete above `after`. */
  #unlisted: { readonly after: Zxid; readonly ops: LoggedOp[] } | null = null;

  constructor({ path, isRecursive }: ChangesQuery, source: OldValueSource) {
    const filter = subtreeFilter(path, isRecursive ? Number.POSITIVE_INFINITY : 0);
    const isParent = subtreeFilter(parentPath(path), 0);
    this.#filter = filter;
    this.#parent = path === ROOT_PATH ? null : parentPath(path);
    this.#withParent = (type, view, at, length) =>
      filter(type, view, at, length) ||
      ((type === OpCode.setACL || isCreate(type)) && isParent(type, view, at, length));
    const isChild = subtreeFilter(path, 1);
    this.#withChildren = (type, view, at, length) =>
      this.#withParent(type, view, at, length) ||
      (isCreate(type) && isChild(type, view, at, length));
    this.#only = isRecursive ? null : path;
    this.#source = source;
    this.#oldValues = new OldValues(source);
  }

  /** As in OldValues. */
  get bytesSearchedAgain(): number {
    return this.#oldValues.bytesSearchedAgain;
  }

  /** Yields the changes within a range, in batches. May be called once. */
  async *batches(range: ZxidRange): AsyncGenerator<readonly Change[]> {
    const blocks = blocksWithin(this.#source.piece.blocks, range);
    for (let maxOps = FIRST_BATCH_OPS; blocks.length > 0; maxOps = BATCH_OPS) {
      const batch: LoggedOp[][] = [];
      let [count, bytes] = [0, 0];
      this.#needsChildren = false;
      while (count < maxOps && bytes < this.#source.maxBytes && batch.length < BATCH_BLOCKS) {
        const block = blocks.pop();
        if (block === undefined) break;
        const ops = await this.#opsOf(block, range);
        count += ops.length;
        for (const { data } of ops) bytes += data?.length ?? 0;
        if (count > 0) batch.push(ops);
      }
      if (count > 0) yield* this.#withOldValues(batch.reverse().flat(), []);
    }
  }

  async *#withOldValues(
    ops: readonly LoggedOp[],
    older: readonly LoggedOp[],
  ): AsyncGenerator<readonly Change[]> {
    if (!ops.some((op) => this.#isShown(op))) return;
    const values = ops.length > MAX_BATCH_OPS ? null : await this.#oldValues.before(ops, older);
    const middle = values === null ? ops.length >> 1 : await this.#firstKnown(ops, values);
    if (values !== null && middle <= 0) {
      const changes = this.#applyAll(ops, values);
      yield changes.filter((_, i) => this.#isShown(ops[i]!)).reverse();
      return;
    }
    const olderPart = ops.slice(0, middle);
    // The search in the files begins before the transaction that is divided.
    const { zxid } = ops[middle]!.txn;
    const sameTxn = older.concat(olderPart).filter(({ txn }) => equalInt64(txn.zxid, zxid));
    if (values !== null) this.#oldValues.forget();
    yield* this.#withOldValues(ops.slice(middle), sameTxn);
    yield* this.#withOldValues(olderPart, older);
  }

  /**
   * If old values are unknown, returns the index of the first operation that follows a known state,
   * from which on they can be found. Otherwise, or if there is none, returns −1.
   */
  async #firstKnown(ops: readonly LoggedOp[], values: TextMap<OldNode>): Promise<number> {
    const isKnown = ({ value: { acl, lifetime } }: OldNode): boolean =>
      acl !== 'unknown' && lifetime !== 'unknown';
    if ([...values.values()].every(isKnown)) return -1;
    const first = await firstState(this.#source.piece, this.#source.bases);
    return first === null ? -1 : ops.findIndex(({ txn }) => compareInt64(txn.zxid, first) > 0);
  }

  #isShown({ path, isHelper }: LoggedOp): boolean {
    return !isHelper && (this.#only === null ? path !== this.#parent : path === this.#only);
  }

  #applyAll(ops: readonly LoggedOp[], values: TextMap<OldNode>): Change[] {
    const { aclsUpTo } = this.#source;
    if (aclsUpTo === null) return ops.map((op) => apply(op, values));
    const aclOf = (path: string): NodeValue['acl'] => values.get(path)?.value.acl ?? 'unknown';
    const ancestry = new Ancestry(aclsUpTo, aclOf);
    return ops.map((op) => {
      const change = apply(op, values);
      const own = ancestry.get(op.path);
      if (own !== undefined) own.value = aclOf(op.path);
      const ancestorAcls: NodeValue['acl'][] = [];
      for (let it = ancestry.parentOf(op.path); it !== null; it = it.parent)
        ancestorAcls.push(it.value);
      // A copy with one more field would be many times slower.
      return Object.assign(change, { ancestorAcls });
    });
  }

  async #opsOf(block: LogBlock, range: ZxidRange): Promise<LoggedOp[]> {
    const { reader } = this.#source;
    const unlisted = block.hasUnlistedClose ? await this.#unlistedIn(block) : [];
    const positions = await reader.load(block, range);
    let ops = this.#select(positions, this.#withParent);
    this.#needsChildren ||= this.#only !== null && ops.some(({ op }) => op === 'delete');
    if (this.#needsChildren) ops = this.#select(positions, this.#withChildren);
    if (unlisted.length === 0) return ops;
    const within = unlisted.filter(
      ({ txn }) =>
        compareInt64(txn.zxid, range.after) > 0 && compareInt64(txn.zxid, range.upTo) <= 0,
    );
    return ops.concat(within).sort((a, b) => compareInt64(a.txn.zxid, b.txn.zxid));
  }

  #select(positions: readonly number[], filter: PathFilter): LoggedOp[] {
    const ops: LoggedOp[] = [];
    for (const at of positions)
      for (const op of this.#source.reader.opsAt(at, filter)) ops.push(op);
    return ops;
  }

  /** One replay from a base serves all blocks back to that base. */
  async #unlistedIn(block: LogBlock): Promise<LoggedOp[]> {
    if (this.#unlisted === null || compareInt64(this.#unlisted.after, block.first) >= 0) {
      this.#unlisted = await this.#replayTo(block);
    }
    const { ops } = this.#unlisted;
    const start = ops.findLastIndex(({ txn }) => compareInt64(txn.zxid, block.first) < 0) + 1;
    return ops.splice(start).filter(({ txn }) => compareInt64(txn.zxid, block.last) <= 0);
  }

  async #replayTo(block: LogBlock): Promise<{ after: Zxid; ops: LoggedOp[] }> {
    const { piece, bases, reader } = this.#source;
    const filter: PathFilter = (type, view, at, length) => {
      const op = changeOpOf(type);
      return op !== 'set' && op !== 'acl' && this.#filter(type, view, at, length);
    };
    const replay = new Replay(filter, reader);
    const ops: LoggedOp[] = [];
    const collect = (op: LoggedOp, isListed: boolean): void => {
      if (!isListed) ops.push(op);
    };
    const readOwners = (base: Base): Promise<void> =>
      bases.read(base, filter, (node) => replay.onBaseNode(node, base));
    const exact = await findBase(piece, previousZxid(block.first), bases);
    if (exact !== null) {
      const { base, facts } = exact;
      if (facts.hasEphemerals) await readOwners(base);
      await replay.run(piece, { after: base.zxid, upTo: block.last }, collect);
      return { after: facts.exactFrom, ops };
    }
    // Only the ephemerals that the logs create are known, until a base in the block adds others.
    const within = await findBase(piece, block.last, bases);
    const middle = within?.base.zxid ?? block.last;
    await replay.run(piece, { after: INT64_MINUS_ONE, upTo: middle }, collect);
    if (within !== null) {
      await readOwners(within.base);
      await replay.run(piece, { after: middle, upTo: block.last }, collect);
    }
    return { after: INT64_MINUS_ONE, ops };
  }
}

/** Applies an operation to the values, and returns its change. */
function apply(logged: LoggedOp, values: TextMap<OldNode>): Change {
  const { op, path, value } = logged;
  const [parent, old] = [values.get(parentPath(path)), values.get(path)];
  const change = changeOf(logged, old, parent?.value.acl ?? 'unknown');
  if (change.after === null) values.delete(path);
  else if (op === 'create') values.set(path, { value: change.after, aversion: 0, sequence: 0 });
  else {
    // After a gap that a version reveals, the other numbers are not known either.
    const isGap = old === undefined || change.before !== old.value;
    const aversion = op === 'acl' ? value : isGap ? 'unknown' : old.aversion;
    values.set(path, { value: change.after, aversion, sequence: isGap ? 'unknown' : old.sequence });
  }
  if (op !== 'create' || parent === undefined) return change;
  if (value !== UNNUMBERED) parent.sequence = value;
  else if (parent.sequence !== 'unknown') parent.sequence += 1;
  return change;
}
