import { unpooledCopy } from '../../lib/copy-bytes.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { isCreate } from '../../protocol/write-request.ts';
import type { EncodedOp } from '../../storage/txn/encoded-txn.ts';
import { MAX_KEY_LENGTH, type MetricSet } from './metric.ts';
import type { MetricTable } from './metric-table.ts';
import type { Summary } from './summary.ts';

/** Length of a Stat, which every reply to a read contains or could contain. */
const STAT_BYTES = 68;
const SLASH = 0x2f;
/** Entries of the table, a power of two. Names beyond it are looked up as strings. */
const TABLE_SIZE = 1024;
/** FNV-1a */
const HASH_START = 0x811c9dc5;
const HASH_PRIME = 0x01000193;

/**
 * Counts reads and writes with their sizes by namespace, which is the first component of a path. As
 * in Apache ZooKeeper, the root belongs to none.
 */
export class NamespaceTraffic {
  readonly #readsByName: MetricSet<Summary>;
  readonly #reads: Namespaces;
  readonly #writes: Namespaces;

  constructor(metrics: Pick<MetricTable, 'read_per_namespace' | 'write_per_namespace'>) {
    this.#readsByName = metrics.read_per_namespace;
    this.#reads = new Namespaces(metrics.read_per_namespace);
    this.#writes = new Namespaces(metrics.write_per_namespace);
  }

  /**
   * Counts a read of the path in `buffer[start, end)`. `bytes` is the length of the data, or of the
   * names of the children.
   */
  read(buffer: Buffer, start: number, end: number, bytes: number): void {
    this.#reads.summaryOf(buffer, start, end)?.add(end - start + bytes + STAT_BYTES);
  }

  /** As `read`, for a path that is a string anyway. */
  readPath(path: string, bytes: number): void {
    const namespace = namespaceOf(path);
    if (namespace !== '') this.#readsByName.add(namespace, path.length + bytes + STAT_BYTES);
  }

  /** Counts a node that an operation creates, changes or deletes. */
  write(op: EncodedOp): void {
    const { type, bytes, pathAt, pathBytes } = op;
    const isDelete = type === OpCode.delete || type === OpCode.deleteContainer;
    if (type !== OpCode.setData && !isCreate(type) && !isDelete) return;
    this.#writes.summaryOf(bytes, pathAt, pathAt + pathBytes)?.add(op.pathUnits + op.dataLength);
  }
}

/** The summary is null for the root, which has no name. */
type Entry = { readonly name: Buffer; readonly summary: Summary | null };

const NO_ENTRY: Entry = { name: Buffer.alloc(0), summary: null };

/** Finds summaries by the bytes of paths, so that a request creates no string. */
class Namespaces {
  readonly #summaries: MetricSet<Summary>;
  readonly #table: (Entry | undefined)[] = new Array(TABLE_SIZE).fill(undefined);
  #last: Entry = NO_ENTRY;

  constructor(summaries: MetricSet<Summary>) {
    this.#summaries = summaries;
  }

  /** Returns the summary for the path in `buffer[start, end)`; null for the root. */
  summaryOf(buffer: Buffer, start: number, end: number): Summary | null {
    const last = this.#last;
    const nameEnd = start + 1 + last.name.length;
    // The next request is often of the same namespace.
    const isSame =
      (nameEnd === end || (nameEnd < end && buffer[nameEnd] === SLASH)) &&
      isAt(buffer, start + 1, nameEnd, last.name);
    return isSame ? last.summary : this.#lookUp(buffer, start, end);
  }

  #lookUp(buffer: Buffer, start: number, end: number): Summary | null {
    let hash = HASH_START;
    let at = start + 1;
    for (; at < end && buffer[at] !== SLASH; at += 1) {
      hash = Math.imul(hash ^ buffer[at]!, HASH_PRIME);
    }
    if (at <= start + 1) return null;
    const index = hash & (TABLE_SIZE - 1);
    const found = this.#table[index];
    const entry =
      found !== undefined && isAt(buffer, start + 1, at, found.name)
        ? found
        : this.#find(buffer.subarray(start + 1, at), index);
    this.#last = entry;
    return entry.summary;
  }

  /** Looks a namespace up by its name. The last one at an index is found without that. */
  #find(bytes: Buffer, index: number): Entry {
    const entry = { name: unpooledCopy(bytes), summary: this.#summaries.get(bytes.toString()) };
    if (bytes.length <= MAX_KEY_LENGTH) this.#table[index] = entry;
    return entry;
  }
}

/** Returns the first component of a path; an empty string for the root. */
export function namespaceOf(path: string): string {
  const end = path.indexOf('/', 1);
  return end < 0 ? path.slice(1) : path.slice(1, end);
}

function isAt(buffer: Buffer, start: number, end: number, name: Buffer): boolean {
  if (end - start !== name.length) return false;
  for (let at = 0; at < name.length; at += 1) if (buffer[start + at] !== name[at]) return false;
  return true;
}
