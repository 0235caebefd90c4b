import { TextMap, TextSet } from '../../lib/text-map.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { compareInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Lifetime, NodeValue } from '../../storage/history-types.ts';
import { dataOf, pathOf, statOf } from '../../storage/tree/node-record.ts';
import { Ancestry } from './ancestry.ts';
import type { Base, BaseReader } from './base-reader.ts';
import {
  type BlockReader,
  blocksWithin,
  changeOpOf,
  type LoggedOp,
  UNNUMBERED,
  type ZxidRange,
} from './block-reader.ts';
import type { OldNode } from './change-of.ts';
import { type PathFilter, PathHashes } from './path-filter.ts';
import { basesUpTo, type Piece } from './pieces.ts';
import { lifetimeOf } from './replay.ts';

/** A field of a znode, and the zxid since which it has had this value. */
type Dated<T> = { readonly value: T | 'unknown'; readonly since: Zxid };

/** What is known about a znode; undefined while a field is being searched for. */
type Wanted = {
  content: Pick<NodeValue, 'data' | 'version'> | undefined;
  acl: (Dated<readonly ACL[]> & Pick<OldNode, 'aversion'>) | undefined;
  lifetime: Dated<Lifetime> | undefined;
  sequence: OldNode['sequence'] | undefined;
  /** Later creates of children that do not name the counter. */
  unnumbered: number;
};

/** Fields that rarely change, so that their origin is often far back. */
type Remembered = Pick<Wanted, 'acl' | 'lifetime'>;

export type OldValueSource = {
  readonly piece: Piece;
  readonly bases: BaseReader;
  readonly reader: BlockReader;
  /** Limit of the old data of one call. */
  readonly maxBytes: number;
  /** The highest ancestor whose ACL is searched for; null for the parent alone. */
  readonly aclsUpTo: string | null;
};

/** Enough for the changes that a page of the history shows. */
const FREE_READS = 6;
const MAX_REMEMBERED = 65_536;
const UNKNOWN = { value: 'unknown', aversion: 'unknown', since: INT64_MINUS_ONE } as const;
const UNKNOWN_CONTENT = { data: 'unknown', version: 'unknown' } as const;

/**
 * Finds the values that operations have replaced, by reading backwards: through the logs of a
 * piece, and then in the nearest base.
 */
export class OldValues {
  /** Size of the blocks and bases that searches have read more than FREE_READS times. */
  bytesSearchedAgain = 0;
  readonly #readCounts = new Map<object, number>();
  readonly #source: OldValueSource;
  readonly #remembered = new TextMap<Remembered>();

  constructor(source: OldValueSource) {
    this.#source = source;
  }

  /**
   * Returns the znodes that `ops` change, and the ACLs of their parents, as they were before the
   * first of them. Each call must be for older operations than the last successful one.
   *
   * @param older the operations on these znodes from the start of a transaction up to `ops`.
   * @returns null if there are several operations, and their old data exceeds the limit.
   */
  async before(
    ops: readonly LoggedOp[],
    older: readonly LoggedOp[],
  ): Promise<TextMap<OldNode> | null> {
    const maxBytes = ops.length === 1 ? Number.POSITIVE_INFINITY : this.#source.maxBytes;
    const search = new Search(this.#wantedBy(ops), maxBytes);
    for (let i = older.length - 1; i >= 0; i--) search.onOp(older[i]!);
    await this.#searchFiles(search, previousZxid((older[0] ?? ops[0]!).txn.zxid));
    if (search.isOverLimit) return null;
    if (this.#remembered.size > MAX_REMEMBERED) this.#remembered.clear();
    const values = new TextMap<OldNode>();
    for (const [path, wanted] of search.nodes) {
      const { content = UNKNOWN_CONTENT, acl = UNKNOWN, lifetime = UNKNOWN } = wanted;
      const { data, version } = content;
      const value = { data, version, acl: acl.value, lifetime: lifetime.value };
      values.set(path, { value, aversion: acl.aversion, sequence: wanted.sequence ?? 'unknown' });
      // Only deleted znodes have a sequence, and most of them are not asked for again.
      if (wanted.sequence === 'unknown') this.#remembered.set(path, { acl, lifetime });
    }
    return values;
  }

  /** Allows the next call to be for newer operations. */
  forget(): void {
    this.#remembered.clear();
  }

  #wantedBy(ops: readonly LoggedOp[]): TextMap<Wanted> {
    const { zxid } = ops[0]!.txn;
    const { aclsUpTo } = this.#source;
    const valid = <T extends Dated<unknown>>(field: T | undefined): T | undefined =>
      field !== undefined && compareInt64(field.since, zxid) < 0 ? field : undefined;
    const nodes = new TextMap<Wanted>();
    const created = new TextSet();
    const want = (path: string): Wanted | undefined => {
      if (created.has(path) || nodes.has(path)) return nodes.get(path);
      const { acl, lifetime } = this.#remembered.get(path) ?? {};
      const wanted: Wanted = {
        content: UNKNOWN_CONTENT,
        acl: valid(acl),
        lifetime: valid(lifetime),
        sequence: 'unknown',
        unnumbered: 0,
      };
      nodes.set(path, wanted);
      return wanted;
    };
    const ancestry = aclsUpTo === null ? null : new Ancestry(aclsUpTo, want);
    for (const { op, path } of ops) {
      want(parentPath(path));
      ancestry?.parentOf(path);
      if (op === 'create') created.add(path);
      const wanted = created.has(path) ? undefined : want(path);
      // The data of a mere parent is not searched for.
      if (wanted !== undefined) wanted.content = undefined;
      if (wanted !== undefined && op === 'delete') wanted.sequence = undefined;
    }
    return nodes;
  }

  async #searchFiles(search: Search, upTo: Zxid): Promise<void> {
    const candidates = basesUpTo(this.#source.piece, upTo);
    let searchedTo = upTo;
    for (const base of candidates) {
      await this.#searchLogs(search, { after: base.zxid, upTo: searchedTo });
      if (search.isDone) return;
      searchedTo = base.zxid;
      // As in `findBase`.
      const needsDigest = base === candidates[0] && candidates.length > 1;
      if (await this.#searchBase(search, base, { upTo, needsDigest })) return;
    }
    await this.#searchLogs(search, { after: INT64_MINUS_ONE, upTo: searchedTo });
    if (search.isDone || candidates.length < 2) return;
    await this.#searchBase(search, candidates[0]!, { upTo, needsDigest: false });
  }

  async #searchLogs(search: Search, range: ZxidRange): Promise<void> {
    const { piece, reader } = this.#source;
    for (const block of blocksWithin(piece.blocks, range).reverse()) {
      if (search.isDone) return;
      this.#onSearched(block, block.bytes);
      const positions = await reader.load(block, range);
      for (let i = positions.length - 1; i >= 0 && !search.isDone; i--) {
        const ops = reader.opsAt(positions[i]!, search.filter);
        for (let k = ops.length - 1; k >= 0; k--) search.onOp(ops[k]!);
      }
    }
  }

  #onSearched(part: object, bytes: number): void {
    const count = (this.#readCounts.get(part) ?? 0) + 1;
    this.#readCounts.set(part, count);
    if (count > FREE_READS) this.bytesSearchedAgain += bytes;
  }

  /** Returns false if the base is damaged, or may have parts of transactions above `upTo`. */
  async #searchBase(
    search: Search,
    base: Base,
    { upTo, needsDigest }: { readonly upTo: Zxid; readonly needsDigest: boolean },
  ): Promise<boolean> {
    const found: { path: string; value: KnownValue }[] = [];
    let bytes = 0;
    const facts = await this.#source.bases.tryRead(base, search.filter, (node, acl) => {
      const path = pathOf(node) || ROOT_PATH;
      const wanted = search.nodes.get(path);
      if (wanted === undefined || bytes > search.bytesLeft) return;
      const data = wanted.content === undefined ? dataOf(node) : null;
      bytes += data?.length ?? 0;
      const { version, aversion, cversion: sequence, ephemeralOwner } = statOf(node);
      const lifetime = lifetimeOf(ephemeralOwner);
      found.push({
        path,
        value: { data: data && Buffer.from(data), version, acl, aversion, lifetime, sequence },
      });
    });
    this.#onSearched(base, facts?.bytes ?? 0);
    if (facts === null || compareInt64(facts.exactFrom, upTo) > 0) return false;
    if (needsDigest && facts.digest === null) return false;
    for (const { path, value } of found) search.onValue(path, value, facts.exactFrom);
    return true;
  }
}

type KnownValue = {
  readonly data?: Buffer | null;
  readonly version?: number;
  readonly acl?: readonly ACL[];
  readonly lifetime?: Lifetime;
  readonly aversion?: number;
  readonly sequence?: number;
};

/** Collects fields from operations that it receives newest first: the first one counts. */
class Search {
  readonly nodes: TextMap<Wanted>;
  bytesLeft: number;
  readonly #incomplete: PathHashes;
  readonly #withoutContent: PathHashes;
  readonly #withoutSequence: PathHashes;
  #incompleteCount = 0;
  #withoutSequenceCount = 0;

  constructor(nodes: TextMap<Wanted>, maxBytes: number) {
    this.nodes = nodes;
    this.bytesLeft = maxBytes;
    this.#incomplete = new PathHashes(nodes.size);
    this.#withoutSequence = new PathHashes(nodes.size);
    this.#withoutContent = new PathHashes(nodes.size);
    for (const [path, wanted] of nodes) {
      if (wanted.content === undefined) this.#withoutContent.count(path, 1);
      if (wanted.sequence === undefined) this.#countWithoutSequence(path, 1);
      if (isComplete(wanted)) continue;
      this.#incomplete.count(path, 1);
      this.#incompleteCount++;
    }
  }

  get isOverLimit(): boolean {
    return this.bytesLeft < 0;
  }

  get isDone(): boolean {
    return this.#incompleteCount === 0 || this.isOverLimit;
  }

  /** Selects what can supply a missing field. */
  readonly filter: PathFilter = (type, view, at, length) => {
    const op = changeOpOf(type);
    if (op === 'delete') return false;
    const mayCount = op === 'create' && this.#withoutSequenceCount > 0;
    if (mayCount && this.#withoutSequence.hasParentOf(view, at, length)) return true;
    return (op === 'set' ? this.#withoutContent : this.#incomplete).has(view, at, length);
  };

  onOp({ txn, op, path, data, acl, owner, value, version }: LoggedOp): void {
    if (op === 'set') this.onValue(path, { data, version: value }, txn.zxid);
    if (op === 'acl') this.onValue(path, { acl, aversion: value }, txn.zxid);
    if (op !== 'create') return;
    this.onValue(path, { data, version, acl, lifetime: lifetimeOf(owner), sequence: 0 }, txn.zxid);
    const above = parentPath(path);
    if (value !== UNNUMBERED) this.onValue(above, { sequence: value }, txn.zxid);
    else if (this.nodes.has(above)) this.nodes.get(above)!.unnumbered++;
  }

  onValue(path: string, known: KnownValue, since: Zxid): void {
    const { data = null, version, acl, aversion = 0, lifetime, sequence } = known;
    const wanted = this.nodes.get(path);
    if (wanted === undefined || isComplete(wanted)) return;
    if (wanted.content === undefined && version !== undefined) {
      wanted.content = { data, version };
      this.bytesLeft -= data?.length ?? 0;
      this.#withoutContent.count(path, -1);
    }
    if (acl !== undefined) wanted.acl ??= { value: acl, aversion, since };
    if (wanted.sequence === undefined && sequence !== undefined) {
      wanted.sequence = sequence + wanted.unnumbered;
      this.#countWithoutSequence(path, -1);
    }
    if (lifetime !== undefined) wanted.lifetime ??= { value: lifetime, since };
    if (!isComplete(wanted)) return;
    this.#incomplete.count(path, -1);
    this.#incompleteCount--;
  }

  #countWithoutSequence(path: string, difference: 1 | -1): void {
    this.#withoutSequence.count(path, difference);
    this.#withoutSequenceCount += difference;
  }
}

function isComplete({ content, acl, lifetime, sequence }: Wanted): boolean {
  return (
    content !== undefined && acl !== undefined && lifetime !== undefined && sequence !== undefined
  );
}

/** Returns the ancestors of a path in the subtree at `top`, from its parent up to `top`. */
export function ancestorsOf(path: string, top: string): string[] {
  const ancestors: string[] = [];
  for (let above = path; above.length > top.length; ancestors.push(above)) {
    above = parentPath(above);
  }
  return ancestors;
}

/** Returns the highest zxid below one, which need not be that of a transaction. */
export function previousZxid({ hi, lo }: Zxid): Zxid {
  return { hi: lo === 0 ? hi - 1 : hi, lo: (lo - 1) | 0 };
}
