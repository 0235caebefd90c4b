import { JuteWriter } from 'jute-ts';
import type { ErrorCode } from '../../../../../protocol/error-code.ts';
import type { Id } from '../../../../../protocol/generated/data.ts';
import { Permission } from '../../../../../protocol/permission.ts';
import type { ReadView } from '../../../../../storage/tree/read-view.ts';
import { TurnBudget } from '../../../../turn-budgets.ts';
import type { Watcher } from '../../../watch/watch-manager.ts';
import { WatchMode } from '../../../watch/watch-table.ts';
import { type NodePart, NodeRead } from '../../read/node-read.ts';
import type { ReadContext } from '../../read/read-context.ts';
import { ownTreeOf } from './keeper-reads.ts';

/** Executes a read in steps, and writes its body. It must yield whenever `isDue` says so. */
export type ListSteps = (read: ListRead) => Generator<void, ErrorCode>;

/** A place in the body of a reply. */
export type Mark = { readonly chunkCount: number; readonly offset: number };

/** Size of the longest list, whatever `multiRead.maxResponseBytes` is. */
const MAX_BYTES = 512 << 20;
/** Size from which on a chunk of the reply is complete. */
const CHUNK_BYTES = 256 << 10;
/** Bytes that take as long to copy as a node takes to visit. */
const BYTES_PER_NODE = 256;

/**
 * A read of ClickHouse that can cover very many nodes. It sees the tree of one moment, also if it
 * takes several turns, and collects its reply in chunks. Each request has an instance.
 */
export class ListRead extends NodeRead<ReadView> {
  /** The data; during a read of `/keeper`, the tree of that. */
  tree: ReadView;
  readonly data: ReadView;
  /** The parts that all reads share. Its fields about a request change with the next one. */
  readonly context: ReadContext;
  /** Type of the request. */
  readonly type: number;
  /** Length of its body. */
  readonly requestBytes: number;
  /** The complete chunks of the body; the rest is in `writer`. */
  readonly chunks: Buffer[] = [];
  /** Type and position of the read in progress. In a multiRead, others follow it. */
  part: { readonly type: number; readonly offset: number };
  /** Whether `watch` does nothing, because all watches of the request are set. */
  hasWatches = false;
  /** Nodes that were visited since the request has begun. */
  visitedCount = 0;
  #dueCount: number;
  readonly #ids: readonly Id[];
  readonly #watcher: Watcher;
  #leftBytes: number;
  /** Whether the client has READ, by the id of an ACL. */
  readonly #verdicts = new Map<number, boolean>();

  /**
   * @param context positioned at the body of the request, which must stay unchanged
   * @param firstStepCount nodes of the first step
   */
  constructor(context: ReadContext, type: number, firstStepCount: number) {
    super({ maxBufferBytes: context.reader.maxBufferBytes });
    const { buffer, offset, end } = context.reader;
    this.reader.reset(buffer, offset, end);
    this.writer = new JuteWriter({ grow });
    this.context = context;
    this.data = context.tree.readView();
    this.tree = this.data;
    this.type = type;
    this.requestBytes = end - offset;
    this.part = { type, offset };
    this.#dueCount = firstStepCount;
    this.#ids = context.ids;
    this.#watcher = context.watcher;
    this.#leftBytes = Math.min(context.config.multiRead.maxResponseBytes ?? MAX_BYTES, MAX_BYTES);
  }

  override readNode(field: string): number {
    const own = ownTreeOf(this.reader, this.data, this.context.keeper)?.readView() ?? null;
    // Each tree numbers its ACLs.
    if (own !== null || this.tree !== this.data) this.#verdicts.clear();
    this.tree = own ?? this.data;
    return super.readNode(field);
  }

  permits(node: number, permissions: number): boolean {
    return this.context.access.permits(this.tree.acl(node), permissions, this.#ids);
  }

  /** Like `permits` for READ, but evaluates each ACL once. */
  mayRead(node: number): boolean {
    const aclId = this.tree.aclId(node);
    let verdict = this.#verdicts.get(aclId);
    if (verdict === undefined) {
      verdict = this.permits(node, Permission.READ);
      this.#verdicts.set(aclId, verdict);
    }
    return verdict;
  }

  watch(table: 'data' | 'children'): void {
    if (!this.hasWatches)
      this.context.watches[table].add(this.path, this.#watcher, WatchMode.STANDARD);
  }

  recordTraffic(node: number, part: NodePart): void {
    const bytes = part === 'data' ? this.tree.dataLength(node) : 0;
    this.spend(bytes);
    this.recordBytes(bytes);
  }

  /** Counts a read of this size in the metrics of the path's namespace. */
  recordBytes(bytes: number): void {
    this.context.traffic.read(this.reader.buffer, this.pathStart, this.pathEnd, bytes);
  }

  // -- limits and steps ---------------------------------------------------------------------------

  /** Whether the request has asked for too much. It then fails as a whole. */
  get isTooLong(): boolean {
    return this.#leftBytes < 0;
  }

  /** Lifts `multiRead.maxResponseBytes`, for a request that equals getChildren2. */
  liftLimit(): void {
    this.#leftBytes = MAX_BYTES;
  }

  /** Counts bytes for `multiRead.maxResponseBytes`. Returns whether they are within it. */
  spend(bytes: number): boolean {
    this.#leftBytes -= bytes;
    return this.#leftBytes >= 0;
  }

  /** Counts the work for a node, of which `bytes` were copied. Returns whether to yield. */
  isDue(bytes: number = 0): boolean {
    if (this.writer.offset >= CHUNK_BYTES) this.endChunk();
    this.visitedCount += 1 + Math.floor(bytes / BYTES_PER_NODE);
    if (this.visitedCount < this.#dueCount) return false;
    this.#dueCount = this.visitedCount + TurnBudget.LIST_STEP_NODES;
    return true;
  }

  // -- the reply ----------------------------------------------------------------------------------

  /** Writes a vector with an element for each node, in steps. */
  *writeVector(nodes: readonly number[], write: (node: number) => void): Generator<void, void> {
    const { writer } = this;
    writer.writeCount(nodes.length);
    for (let i = 0; i < nodes.length; i++) {
      const { offset } = writer;
      write(nodes[i]!);
      if (this.isDue(writer.offset - offset)) yield;
    }
  }

  endChunk(): void {
    const { writer } = this;
    if (writer.offset === 0) return;
    this.chunks.push(writer.buffer.subarray(0, writer.offset));
    writer.reset(writer.buffer.subarray(writer.offset));
  }

  mark(): Mark {
    return { chunkCount: this.chunks.length, offset: this.writer.offset };
  }

  /** Discards what was written since the mark. */
  rewind({ chunkCount, offset }: Mark): void {
    const [marked] = this.chunks.splice(chunkCount);
    this.writer.reset(marked ?? this.writer.buffer, offset);
  }
}

function grow(current: Buffer, usedBytes: number, neededBytes: number): Buffer {
  // A chunk ends soon after CHUNK_BYTES, unless a single node is long.
  const bytes = neededBytes > CHUNK_BYTES / 8 ? CHUNK_BYTES + 4096 : 4 * neededBytes + 256;
  const grown = Buffer.allocUnsafe(Math.max(bytes, neededBytes + 256));
  current.copy(grown, 0, 0, usedBytes);
  return grown;
}
