import { countWhile } from '../../lib/count-while.ts';
import type { Spool } from '../../lib/spool.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { parentPath } from '../../protocol/path.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Change } from '../../storage/history-types.ts';
import { Ancestry } from './ancestry.ts';
import { isCreateOrDelete, type ZxidRange } from './block-reader.ts';
import { changeOf, type OldNode } from './change-of.ts';
import { type ReplaySource, replayNodes } from './node-replay.ts';
import { type OldValueSource, previousZxid } from './old-values.ts';
import { type PathFilter, PathHashes, subtreeFilter } from './path-filter.ts';
import { basesUpTo, findBase } from './pieces.ts';
import { lifetimeOf, Replay } from './replay.ts';
import type { KeptData, Scratch } from './scratch.ts';
import { fromStep, type KeptNode, type OpStep, SortedSteps } from './sorted-steps.ts';

/** A change as short JSON. `acls` are those of the ancestors, the parent first. */
type KeptChange = [key: string, step: OpStep, old: KeptOld | null, acls: (number | null)[]];
type KeptOld = [
  data: KeptData,
  acl: number,
  version: number,
  aversion: number,
  sequence: number,
  ownerHi: number,
  ownerLo: number,
];

const NO_ACLS = { orders: [], acls: [] } as const;
/** Numbers below this one have equal length, so that they sort as text. */
const LAST_KEY = 9e12;
/** About so many ancestors are remembered. */
const ANCESTRY_PATHS = 4096;

/**
 * The changes of a subtree since one base, in time proportional to the files. It sorts the
 * operations by path, which brings each together with its old value, and then back by time.
 */
export class SortedChanges {
  readonly #top: string;
  readonly #source: OldValueSource;
  readonly #scratch: Scratch;
  readonly #changes: Spool<KeptChange>;

  constructor(top: string, source: OldValueSource, scratch: Scratch) {
    this.#top = top;
    this.#source = source;
    this.#scratch = scratch;
    this.#changes = scratch.newSpool();
  }

  /**
   * Reads the newest part of a range. Resolves with the zxid after which this part begins, or with
   * null if no state before the end of the range is known. Rejects with NoScratchError.
   */
  async read(range: ZxidRange): Promise<Zxid | null> {
    const { piece, bases, reader } = this.#source;
    const { upTo } = range;
    const exact = await findBase(piece, previousZxid(upTo), bases);
    if (exact === null) return null;
    const { base, facts } = exact;
    // A snapshot without a digest has certainly ended when the next one begins.
    const candidates = basesUpTo(piece, previousZxid(upTo));
    const next = facts.digest === null ? candidates[candidates.indexOf(base) - 1] : undefined;
    const after = [range.after, facts.exactFrom, (next ?? base).zxid].sort(compareInt64).at(-1)!;
    const source = { base, facts, piece, bases, reader };
    const filter = await this.#neededFor({ after, upTo }, source);
    if (filter === null) return after;
    const steps = new SortedSteps(this.#scratch, () => true);
    await replayNodes(source, filter, upTo, steps);
    await this.#addChanges(steps, after);
    return after;
  }

  /** Yields the changes, newest first. */
  async *batches(): AsyncGenerator<readonly Change[]> {
    for await (const batch of this.#changes.batches()) {
      const changes: Change[] = [];
      let bytes = 0;
      for (const kept of batch) {
        const change = await this.#changeOf(kept);
        changes.push(change);
        bytes += (change.before?.data?.length ?? 0) + (change.after?.data?.length ?? 0);
        if (bytes < this.#source.maxBytes) continue;
        yield changes.splice(0);
        bytes = 0;
      }
      yield changes;
    }
  }

  /** Selects the znodes that change within a range, and their ancestors. Null if there are none. */
  async #neededFor({ after, upTo }: ZxidRange, source: ReplaySource): Promise<PathFilter | null> {
    const { piece, base, facts, bases, reader } = source;
    const isWithin = subtreeFilter(this.#top, Number.POSITIVE_INFINITY);
    const isParent = subtreeFilter(parentPath(this.#top), 0);
    const needed = new PathHashes(Number.POSITIVE_INFINITY);
    const replay = new Replay(isWithin, reader);
    if (facts.hasEphemerals)
      await bases.read(base, isWithin, (node) => replay.onBaseNode(node, base));
    const newAncestry = () => new Ancestry(this.#top, (above) => needed.count(above, 1));
    let [ancestry, hasChanges] = [newAncestry(), false];
    await replay.run(piece, { after: base.zxid, upTo }, ({ txn, path }) => {
      if (compareInt64(txn.zxid, after) <= 0) return;
      needed.count(path, 1);
      hasChanges = true;
      if (ancestry.characters > ANCESTRY_PATHS * path.length) ancestry = newAncestry();
      ancestry.parentOf(path);
    });
    if (!hasChanges) return null;
    return (type, view, at, length) => {
      if (!isWithin(type, view, at, length)) return isParent(type, view, at, length);
      if (needed.has(view, at, length)) return true;
      return isCreateOrDelete(type) && needed.hasParentOf(view, at, length);
    };
  }

  async #addChanges(steps: SortedSteps, after: Zxid): Promise<void> {
    const [top, scratch] = [this.#top, this.#scratch];
    const acls = new AclsOnTheWay();
    const found: KeptChange[] = [];
    const applying = steps.apply({
      onBaseNode: (path, { acl }) => acls.set(path, 0, scratch.keyOf(acl)),
      onOp: ({ txn, op, path, isHelper }, step, before) => {
        const [, , , acl, order] = step;
        if (!isHelper && path.length >= top.length && compareInt64(txn.zxid, after) > 0) {
          const old = op === 'create' || before === undefined ? null : this.#keep(before);
          found.push([
            `${LAST_KEY - order}`,
            step,
            old,
            acls.above(path, path === top ? parentPath(top) : top, order),
          ]);
        }
        if (op === 'create' || op === 'acl') acls.set(path, order, acl);
      },
    });
    for await (const _ of applying)
      for (const change of found.splice(0)) await this.#changes.add(change);
  }

  #keep({ data, acl, stat }: KeptNode): KeptOld {
    const { version, aversion, cversion, ephemeralOwner: owner } = stat;
    return [data, this.#scratch.keyOf(acl), version, aversion, cversion, owner.hi, owner.lo];
  }

  async #changeOf([, step, kept, keys]: KeptChange): Promise<Change> {
    const scratch = this.#scratch;
    const op = fromStep(step, await scratch.dataOf(step[2]), scratch);
    let old: OldNode | undefined;
    if (kept !== null) {
      const [keptData, acl, version, aversion, sequence, hi, lo] = kept;
      const [data, lifetime] = [await scratch.dataOf(keptData), lifetimeOf({ hi, lo })];
      old = { value: { data, version, acl: scratch.aclOf(acl), lifetime }, aversion, sequence };
    }
    const acls = keys.map((key) => (key === null ? 'unknown' : scratch.aclOf(key)));
    const change = changeOf(op, old, acls[0]!);
    if (this.#source.aclsUpTo === null) return change;
    return Object.assign(change, { ancestorAcls: op.path === this.#top ? [] : acls });
  }
}

/** The ACLs that a znode and its ancestors have had, for znodes that come depth first. */
class AclsOnTheWay {
  readonly #way: { readonly path: string; readonly orders: number[]; readonly acls: number[] }[] =
    [];

  /** Records an ACL from the operation with this number on. */
  set(path: string, order: number, acl: number): void {
    const way = this.#way;
    while (way.length > 0 && !isBelow(path, way.at(-1)!.path)) way.pop();
    if (way.at(-1)?.path !== path) way.push({ path, orders: [], acls: [] });
    const { orders, acls } = way.at(-1)!;
    if (acls.at(-1) === acl) return;
    orders.push(order);
    acls.push(acl);
  }

  /** Returns the ACLs before an operation, from the parent up to `top`; null if one is unknown. */
  above(path: string, top: string, order: number): (number | null)[] {
    const way = this.#way;
    while (way.length > 0 && !isBelow(path, way.at(-1)!.path)) way.pop();
    const found: (number | null)[] = [];
    // The root is its own parent.
    let [length, index] = [path.length, way.length - 1];
    do {
      length = Math.max(1, path.lastIndexOf('/', length - 1));
      while (index >= 0 && way[index]!.path.length > length) index--;
      const { orders, acls } = way[index]?.path.length === length ? way[index]! : NO_ACLS;
      found.push(acls[countWhile(orders.length, (i) => orders[i]! < order) - 1] ?? null);
    } while (length > top.length);
    return found;
  }
}
