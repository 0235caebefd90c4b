/** Searches the logs for the transactions of a session or a subtree, without old values. */

import type { Int64 } from 'jute-ts';
import { countWhile } from '../../lib/count-while.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { encodePath } from '../../protocol/path-bytes.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Step, StepKind, StepLog, StepQuery, StepSelector } from '../../storage/step-types.ts';
import { BlockReader, changeOpOf } from './block-reader.ts';
import type { FileSource } from './history-files.ts';
import type { LogBlock } from './log-index.ts';
import type { PathFilter } from './path-filter.ts';
import { commonAncestor } from './rows.ts';

/** A tool that divides its writes fills each multi far beyond this size. */
const LARGE_BYTES = 32 << 10;
const MAX_LOADED_BLOCKS = 6;
/** Limit of the keys that are kept for a block, as a share of its size. */
const MAX_KEY_SHARE = 1 / 16;
/** An entry is `key * ENTRY_STEPS + index of the transaction`. */
const ENTRY_STEPS = 2 ** 22;
const SLASH = 0x2f;
const HASH_START = 0x811c_9dc5 | 0;
const KINDS: Readonly<Record<StepKind | 'opening', number>> = {
  create: 0,
  delete: 4,
  acl: 8,
  batch: 12,
  refusal: 16,
  opening: 20,
};
const [AT, BELOW, CHILD] = [1, 2, 3];

/**
 * The sorted keys of blocks, by which a search skips them. They name parents, and not each znode.
 * A block that has too many has a Bloom filter of them, in bytes.
 */
export type BlockKeys = WeakMap<LogBlock, Uint32Array | Uint8Array>;

type Loaded = {
  readonly reader: BlockReader;
  readonly positions: readonly number[];
  /** Sorted. */
  readonly entries: Float64Array;
};

/** See {@link StepLog}. */
export class PieceSteps implements StepLog {
  readonly #blocks: readonly LogBlock[];
  readonly #source: FileSource;
  readonly #keys: BlockKeys;
  readonly #keyReader: BlockReader;
  /** The least recently used is first. */
  readonly #loaded = new Map<LogBlock, Loaded>();

  constructor(blocks: readonly LogBlock[], source: FileSource, keys: BlockKeys) {
    this.#blocks = blocks;
    this.#source = source;
    this.#keys = keys;
    this.#keyReader = new BlockReader(source);
  }

  placeOf(zxid: Zxid): number {
    const index = this.#indexOf(zxid);
    // A block has one epoch.
    const beyond = zxid.hi - this.#blocks[index]!.last.hi;
    return index * 2 ** 32 + (beyond === 0 ? zxid.lo >>> 0 : beyond > 0 ? Infinity : 0);
  }

  async at(zxid: Zxid): Promise<Step> {
    const index = this.#indexOf(zxid);
    const loaded = await this.#load(this.#blocks[index]!);
    return stepOf(loaded, index, numberOf(loaded, zxid));
  }

  async *find({ from, direction, wanted, beside = [], until }: StepQuery): AsyncGenerator<Step> {
    const { session } = from;
    const own = wanted.map((it) => keysOf(it, session));
    const all = [...own, ...beside.map((it) => keysOf(it, session))];
    const opening = keyOf(KINDS.opening + BELOW, session, HASH_START);
    const start = this.#indexOf(from.zxid);
    const last = until === undefined ? null : Math.floor(until / 2 ** 32);
    /** Blocks that matter only if a wanted transaction follows. */
    let passed: number[] = [];
    for (let index = start; index >= 0 && index < this.#blocks.length; index += direction) {
      const block = this.#blocks[index]!;
      if (!this.#keys.has(block)) this.#keys.set(block, await this.#readKeys(block));
      const keys = this.#keys.get(block)!;
      const mayHave = ({ ofBlock }: Keys): boolean => mayHold(keys, ofBlock);
      if (all.some(mayHave)) passed.push(index);
      if (own.some(mayHave)) {
        for (const next of passed) {
          const loaded = await this.#load(this.#blocks[next]!);
          const outside = direction === 1 ? -1 : loaded.positions.length;
          let number: number | null = next === start ? numberOf(loaded, from.zxid) : outside;
          for (;;) {
            number = nextNumber(loaded, all, number, direction);
            if (number === null) break;
            const step = stepOf(loaded, next, number);
            if (until !== undefined && (step.place - until) * direction > 0) return;
            // Different paths can have the same key.
            if (all.some(({ selector }) => matches(step, selector, session))) yield step;
          }
        }
        passed = [];
      }
      if (index === last) return;
      const mayOpen = direction === -1 && mayHold(keys, opening);
      if (mayOpen && opens(await this.#load(block), opening, session)) return;
    }
  }

  #indexOf(zxid: Zxid): number {
    const blocks = this.#blocks;
    return countWhile(blocks.length - 1, (i) => compareInt64(blocks[i]!.last, zxid) < 0);
  }

  async #readKeys(block: LogBlock): Promise<Uint32Array | Uint8Array> {
    const keys = new Set<number>();
    await visitKeys(this.#keyReader, block, CHILD, (key) => keys.add(key));
    const maxBytes = Math.ceil(Math.max(block.bytes * MAX_KEY_SHARE, 1024));
    if (keys.size * 4 <= maxBytes) return Uint32Array.from(keys).sort();
    const filter = new Uint8Array(maxBytes);
    for (const key of keys)
      for (const bit of bitsOf(key, filter)) filter[bit >>> 3]! |= 1 << (bit & 7);
    return filter;
  }

  async #load(block: LogBlock): Promise<Loaded> {
    let loaded = this.#loaded.get(block);
    if (loaded === undefined) {
      const reader = new BlockReader(this.#source);
      const entries: number[] = [];
      const positions = await visitKeys(reader, block, AT, (key, number) =>
        entries.push(key * ENTRY_STEPS + number),
      );
      loaded = { reader, positions, entries: new Float64Array(entries).sort() };
    }
    this.#loaded.delete(block);
    this.#loaded.set(block, loaded);
    if (this.#loaded.size > MAX_LOADED_BLOCKS) {
      this.#loaded.delete(this.#loaded.keys().next().value!);
    }
    return loaded;
  }
}

/**
 * Reads a block, and returns the positions of its transactions.
 *
 * @param leaf whether a znode gets a key of its own (AT), or one with its siblings (CHILD)
 */
async function visitKeys(
  reader: BlockReader,
  block: LogBlock,
  leaf: number,
  visit: (key: number, number: number) => void,
): Promise<number[]> {
  const positions = await reader.load(block, { after: INT64_MINUS_ONE, upTo: block.last });
  let [number, isBatch, session] = [0, false, INT64_MINUS_ONE];
  // The operations of a multi have mostly the same ancestors. These are the last ones, by level.
  const recentOfKind: number[][] = [];
  const visitPath = (kind: number, view: DataView, at: number, length: number): void => {
    const recent = recentOfKind[kind] ?? [];
    recentOfKind[kind] = recent;
    let [hash, parent, level] = [HASH_START, HASH_START, 0];
    for (let i = 0; i < length && length > 1; i++) {
      const byte = view.getUint8(at + i);
      if (byte === SLASH) {
        parent = hash;
        const key = keyOf(kind + BELOW, session, hash);
        const entry = key * ENTRY_STEPS + number;
        if (recent[level] !== entry) visit(key, number);
        recent[level++] = entry;
      }
      hash = mix(hash, byte);
    }
    visit(keyOf(kind + leaf, session, leaf === AT ? hash : parent), number);
  };
  const onOp: PathFilter = (type, view, at, length) => {
    const op = changeOpOf(type)!;
    if (op !== 'set') visitPath(KINDS[op], view, at, length);
    if (isBatch && op !== 'delete') visitPath(KINDS.batch, view, at, length);
    return false;
  };
  for (; number < positions.length; number++) {
    const at = positions[number]!;
    const type = reader.typeAt(at);
    if (type === OpCode.closeSession) continue;
    isBatch = type === OpCode.multi || reader.bytesAt(at) >= LARGE_BYTES;
    if (type === OpCode.setData && !isBatch) continue;
    ({ session } = reader.factsAt(at));
    if (type === OpCode.createSession) {
      visit(keyOf(KINDS.opening + BELOW, session, HASH_START), number);
    } else if (reader.failsWith(at, ErrorCode.NOTEMPTY)) {
      visit(keyOf(KINDS.refusal + BELOW, session, HASH_START), number);
    } else reader.opsAt(at, onOp);
  }
  return positions;
}

function mayHold(keys: Uint32Array | Uint8Array, key: number): boolean {
  if (keys instanceof Uint32Array) return includes(keys, key);
  return bitsOf(key, keys).every((bit) => (keys[bit >>> 3]! >>> (bit & 7)) & 1);
}

function bitsOf(key: number, filter: Uint8Array): number[] {
  return [1, 2, 3, 4, 5].map((round) => (mix(mix(key, round), key) >>> 0) % (8 * filter.length));
}

type Keys = { readonly selector: StepSelector; readonly ofStep: number; readonly ofBlock: number };

function keysOf(selector: StepSelector, session: Int64): Keys {
  const key = (relation: number, path: string): number =>
    keyOf(KINDS[selector.kind] + relation, session, pathHash(path));
  if ('at' in selector) {
    return { selector, ofStep: key(AT, selector.at), ofBlock: key(CHILD, parentPath(selector.at)) };
  }
  const below = key(BELOW, selector.below);
  return { selector, ofStep: below, ofBlock: below };
}

/** Returns 30 bits. The keys of creates are the same for all sessions. */
function keyOf(kind: number, session: Int64, hash: number): number {
  const key = mix(hash, kind << 8);
  return (kind < KINDS.delete ? key : mix(mix(key, session.hi), session.lo)) >>> 2;
}

/** Returns a hash of 32 bits. */
export function pathHash(path: string): number {
  if (path === ROOT_PATH) return HASH_START;
  const { view, pathBytes } = encodePath(path);
  let hash = HASH_START;
  for (let i = 0; i < pathBytes; i++) hash = mix(hash, view.getUint8(i));
  return hash;
}

function mix(hash: number, value: number): number {
  const product = Math.imul(hash ^ value, 0x9e37_79b1);
  return product ^ (product >>> 15);
}

function matches(step: Step, selector: StepSelector, session: Int64): boolean {
  const { kind } = selector;
  if (kind !== 'create' && !equalInt64(step.session, session)) return false;
  if (kind === 'refusal') return step.isRefusal;
  return step.ops.some(
    ({ op, path }) =>
      (kind === 'batch' ? op !== 'delete' : op === kind) &&
      ('at' in selector
        ? path === selector.at
        : path !== selector.below && isBelow(path, selector.below)),
  );
}

function opens(loaded: Loaded, key: number, session: Int64): boolean {
  const number = nextNumber(loaded, [{ ofStep: key }], -1, 1);
  const facts = number === null ? null : loaded.reader.factsAt(loaded.positions[number]!);
  return facts?.type === OpCode.createSession && equalInt64(facts.session, session);
}

/** Returns the nearest transaction beyond `number` that has one of the keys. */
function nextNumber(
  { entries }: Loaded,
  keys: readonly Pick<Keys, 'ofStep'>[],
  number: number,
  direction: 1 | -1,
): number | null {
  let nearest: number | null = null;
  for (const { ofStep } of keys) {
    const base = ofStep * ENTRY_STEPS;
    const border = base + number + direction / 2;
    const count = countWhile(entries.length, (i) => entries[i]! < border);
    const found = (entries[direction === 1 ? count : count - 1] ?? -1) - base;
    if (found < 0 || found >= ENTRY_STEPS) continue;
    if (nearest === null || (found - nearest) * direction < 0) nearest = found;
  }
  return nearest;
}

function numberOf({ reader, positions }: Loaded, zxid: Zxid): number {
  return countWhile(positions.length, (i) => compareInt64(reader.zxidAt(positions[i]!), zxid) < 0);
}

function stepOf({ reader, positions }: Loaded, blockIndex: number, number: number): Step {
  const at = positions[number]!;
  const { zxid, wallMs, session, type } = reader.factsAt(at);
  const ops = reader.opsAt(at, () => true).filter(({ isHelper }) => !isHelper);
  return {
    zxid,
    place: blockIndex * 2 ** 32 + (zxid.lo >>> 0),
    wallMs,
    session,
    isMulti: type === OpCode.multi,
    isLarge: reader.bytesAt(at) >= LARGE_BYTES,
    isRefusal: reader.failsWith(at, ErrorCode.NOTEMPTY),
    ops,
    top: ops.reduce((top, { path }) => commonAncestor(top, path), ops[0]?.path ?? ROOT_PATH),
  };
}

/** Returns whether a sorted list has a value. */
export function includes(sorted: ArrayLike<number>, value: number): boolean {
  return sorted[countWhile(sorted.length, (i) => sorted[i]! < value)] === value;
}
