import { TextMap } from '../../../lib/text-map.ts';
import { ErrorCode, isZkError, type MultiReadResult, type OkapiClient } from '../../index.ts';
import {
  type CachedTree,
  type CacheEntry,
  childEntry,
  type Entry,
  entryAt,
} from './cached-tree.ts';

/** Enough to keep a server busy, and few enough not to delay other requests of the client. */
const MAX_REQUESTS_IN_FLIGHT = 4;
/** With 1 MiB in each node, the reply is still within the client's limit for a multiRead. */
const MAX_READS_PER_REQUEST = 100;
/** Length of a reply that the number of reads aims at. */
const REPLY_TARGET_BYTES = 128 << 10;
/** Estimates for the length of a reply: a result without its data, and the name of a child. */
const RESULT_BYTES = 81;
const NAME_BYTES = 32;
/** Number of nodes that are read before the estimate of their length can fall. */
const MIN_SAMPLE_COUNT = 8;

export type TreeReaderOptions = {
  readonly maxDepth: number;
  readonly filter: ((path: string) => boolean) | null;
  /** Runs `apply`, which stores one reply in the tree. */
  readonly update: (apply: () => void) => void;
};

/** A read of a node's data, or of the names of its children. */
type Read = {
  readonly kind: 'getData' | 'getChildren';
  readonly path: string;
  readonly place: CacheEntry;
  readonly childCount: number;
  /** Whether it is sent without multiRead, because it exceeds `multiRead.maxResponseBytes`. */
  readonly isPlain?: boolean;
};

/** Reads that are not sent yet. The children of a node become reads only when they are due. */
type Backlog = Iterator<Read, void>[];

type Batch = {
  readonly reads: readonly Read[];
  readonly reply: Promise<readonly MultiReadResult[]>;
};

/**
 * Copies znodes from the server into a CachedTree, with multiRead. A node whose Stat shows no
 * children is not listed: the cache's watch reports each later child.
 */
export class TreeReader {
  readonly #client: OkapiClient;
  readonly #tree: CachedTree;
  readonly #options: TreeReaderOptions;
  /** An unreadable root is an error at first, because the cause is usually a missing login. */
  #isFirstRead = true;
  #maxReadCount = MAX_READS_PER_REQUEST;
  /** Mean length of the nodes in the last reply. The first request assumes long ones. */
  #nodeBytes = REPLY_TARGET_BYTES / 4;
  #sampleCount = 0;

  constructor(client: OkapiClient, tree: CachedTree, options: TreeReaderOptions) {
    this.#client = client;
    this.#tree = tree;
    this.#options = options;
  }

  /** Compares the whole tree with the server's. */
  async readAll(signal: AbortSignal): Promise<void> {
    await this.#read([this.#tree.root], { scope: 'all', signal });
  }

  /**
   * Reads these nodes, and the descendants of those that are new. No other read may be in progress,
   * and after a failure only `readAll` completes the tree.
   */
  async readChanged(paths: Iterable<string>, signal: AbortSignal): Promise<void> {
    const places = new TextMap<CacheEntry>();
    for (const path of paths) {
      const place = this.#tree.locate(path);
      if (place !== null) places.set(place.path, place);
    }
    const selected = [...places.values()].filter((place) => this.#selects(place));
    await this.#read(selected, { scope: 'new', signal });
  }

  /** @param how.scope the nodes whose children are read, too */
  async #read(
    places: readonly CacheEntry[],
    how: { readonly scope: 'all' | 'new'; readonly signal: AbortSignal },
  ): Promise<void> {
    const { scope, signal } = how;
    const backlog: Backlog = [places.map(dataRead).values()];
    const inFlight: Batch[] = [];
    for (;;) {
      while (inFlight.length < MAX_REQUESTS_IN_FLIGHT) {
        const reads = this.#takeReads(backlog);
        if (reads.length === 0) break;
        const reply = this.#send(reads, signal);
        // After a failure of an earlier request, this reply is not awaited.
        reply.catch(() => undefined);
        inFlight.push({ reads, reply });
      }
      const batch = inFlight.shift();
      if (batch === undefined) return;
      const { reads } = batch;
      try {
        const results = await batch.reply;
        signal.throwIfAborted();
        this.#options.update(() => this.#apply({ reads, results, scope }, backlog));
        // One step at a time, so that a fixed limit of the server refuses few requests.
        if (reads.length >= this.#maxReadCount && !reads[0]!.isPlain) {
          this.#maxReadCount = Math.min(this.#maxReadCount + 1, MAX_READS_PER_REQUEST);
        }
      } catch (error) {
        // The request or its reply was too long, for the client or for the server.
        const isRefused = isZkError(error, ErrorCode.BADARGUMENTS) && !reads[0]!.isPlain;
        if (isRefused && reads.length === 1) {
          backlog.push([{ ...reads[0]!, isPlain: true }].values());
          continue;
        }
        const isTooLong = isRefused || isZkError(error, ErrorCode.MARSHALLINGERROR);
        if (!isTooLong || reads.length === 1) throw error;
        this.#maxReadCount = Math.min(this.#maxReadCount, reads.length >> 1);
        backlog.push(reads.values());
      }
    }
  }

  #send(reads: readonly Read[], signal: AbortSignal): Promise<readonly MultiReadResult[]> {
    if (reads[0]!.isPlain) return this.#sendPlain(reads[0]!, signal);
    const ops = reads.map(({ kind, path }) => ({ kind, path }));
    return this.#client.multiRead(ops, { signal });
  }

  async #sendPlain({ kind, path }: Read, signal: AbortSignal): Promise<MultiReadResult[]> {
    try {
      return kind === 'getData'
        ? [{ kind, ...(await this.#client.getData(path, { signal })) }]
        : [{ kind, children: await this.#client.getChildren(path, { signal }) }];
    } catch (error) {
      if (!isZkError(error, ErrorCode.NONODE) && !isZkError(error, ErrorCode.NOAUTH)) throw error;
      return [{ kind: 'error', error }];
    }
  }

  #takeReads(backlog: Backlog): Read[] {
    const reads: Read[] = [];
    let replyBytes = 0;
    while (reads.length < this.#maxReadCount && replyBytes < REPLY_TARGET_BYTES) {
      const next = backlog.at(-1)?.next();
      if (next === undefined) break;
      if (next.done === true) backlog.pop();
      else {
        const read = next.value;
        if (read.isPlain) {
          if (reads.length === 0) return [read];
          backlog.push([read].values());
          break;
        }
        reads.push(read);
        replyBytes += read.kind === 'getData' ? this.#nodeBytes : read.childCount * NAME_BYTES;
      }
    }
    return reads;
  }

  #apply(
    reply: {
      readonly reads: readonly Read[];
      readonly results: readonly MultiReadResult[];
      readonly scope: 'all' | 'new';
    },
    backlog: Backlog,
  ): void {
    const tree = this.#tree;
    const nextReads: Read[] = [];
    let nodeCount = 0;
    let bytes = 0;
    for (const [index, read] of reply.reads.entries()) {
      const { place, path } = read;
      const result = reply.results[index];
      if (result === undefined) throw new Error(`multiRead ${path}: the reply has no result`);
      if (place.parent.packed === null) continue;
      switch (result.kind) {
        case 'getData': {
          nodeCount += 1;
          bytes += RESULT_BYTES + result.stat.dataLength;
          if (!tree.put(place, result) && reply.scope === 'new') break;
          const childCount = result.stat.numChildren;
          if (childCount === 0) tree.retainChildren(place, []);
          else if (place.depth < this.#options.maxDepth) {
            nextReads.push({ kind: 'getChildren', path, place, childCount });
          }
          break;
        }
        case 'getChildren': {
          const entry = entryAt(place);
          if (entry === undefined) break;
          tree.retainChildren(place, result.children);
          backlog.push(this.#childReads(place, entry, result.children));
          break;
        }
        case 'error': {
          const { code } = result.error;
          const isHidden = code === ErrorCode.NOAUTH && !this.#isFirstRead;
          if (code === ErrorCode.NONODE || isHidden) tree.remove(place);
          else throw result.error;
          break;
        }
      }
    }
    this.#isFirstRead = false;
    // The first nodes, such as an empty root, say little about the next ones.
    this.#sampleCount += nodeCount;
    const isTelling = this.#sampleCount >= MIN_SAMPLE_COUNT || bytes > nodeCount * this.#nodeBytes;
    if (isTelling && nodeCount > 0) this.#nodeBytes = bytes / nodeCount;
    if (nextReads.length > 0) backlog.push(nextReads.values());
  }

  *#childReads(place: CacheEntry, entry: Entry, names: readonly string[]): Iterator<Read, void> {
    for (const name of names) {
      const child = childEntry(place, entry, name);
      if (this.#selects(child)) yield dataRead(child);
    }
  }

  #selects({ depth, path }: CacheEntry): boolean {
    const { maxDepth, filter } = this.#options;
    return depth === 0 || (depth <= maxDepth && (filter === null || filter(path)));
  }
}

function dataRead(place: CacheEntry): Read {
  return { kind: 'getData', path: place.path, place, childCount: 0 };
}
