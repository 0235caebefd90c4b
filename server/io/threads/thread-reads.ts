import type { GarbagePolicy } from '../../../storage/garbage-policy.ts';
import type { MemoryPart } from '../../../storage/tree/memory/tree-memory.ts';
import type { SharedTree } from '../../../storage/tree/tree-sharing.ts';
import { TreeView } from '../../../storage/tree/tree-view.ts';
import { type GrantedClient, ViewRead } from '../../clients/request/read/view-read.ts';
import type { AnsweredReads } from '../../ports.ts';
import type { TcpTransport } from '../sockets/tcp-transport.ts';
import { ReadExecutor } from './read-executor.ts';
import { ReadGrants } from './read-grants.ts';
import { encodeReads, longestReportedRequest, RecordKind } from './records.ts';
import type { ThreadLink } from './thread-link.ts';

/**
 * Time after which the main thread learns of reads, in ms. Sessions live for seconds, and the
 * statistics are about longer times.
 */
const REPORT_MS = 25;
/** A report names one path, so none stands for more than this part of the reads of its second. */
const MAX_REPORT_PART = 1 / 128;
/** Longest time for which a grant is stored, in ms. Idle connections then take no memory. */
const GRANT_MS = 60_000;

/** A client whose reads are reported to the main thread. */
type ReadingClient = { readonly id: number; takeReport(): AnsweredReads };

/** What the clients of a socket thread need to have their reads answered there. */
export class ThreadReads {
  readonly #link: ThreadLink;
  readonly #maxRequestBytes: number;
  readonly #executor = new ReadExecutor();
  readonly grants: ReadGrants = new ReadGrants();
  #grantTimer: NodeJS.Timeout | null = null;
  readonly #garbage: GarbagePolicy;
  /** Null if the main thread does not share its tree. */
  #read: ViewRead | null = null;
  /** Time of `performance.now` until which the sessions of all clients have leases. */
  untilMs: number = Number.POSITIVE_INFINITY;
  /** Clients with reads that the main thread does not know yet. */
  readonly #unreported = new Set<ReadingClient>();
  #hasReportTimer = false;
  /** The end of the present second, and the number of its reads that are reported. */
  #secondEndMs = 0;
  #reportedCount = 0;
  /** Number of reads of a client that are reported without waiting. */
  reportLimit = 1;

  /** @param maxRequestBytes length above which the main thread rejects a request */
  constructor(link: ThreadLink, maxRequestBytes: number, garbage: GarbagePolicy) {
    this.#garbage = garbage;
    this.#link = link;
    this.#maxRequestBytes = Math.min(maxRequestBytes, longestReportedRequest(link.maxRecordBytes));
  }

  // -- the tree -----------------------------------------------------------------------------------

  /** Reads another tree from now on; none if `tree` is null. */
  showTree(tree: SharedTree | null): void {
    const hadTree = this.#read !== null;
    this.#read = tree === null ? null : new ViewRead(new TreeView(tree));
    // The ids of ACLs have another meaning in another tree.
    this.grants.forget();
    // The main thread may need the memory of the last tree for another one.
    if (hadTree) this.#garbage.collect('always');
  }

  showPart(part: MemoryPart): void {
    this.#read?.tree.show(part);
    // Shared memory stays allocated until each thread has collected it.
    this.#garbage.onFreed(part.freedBytes);
  }

  /** Whether this thread may answer the requests that it has received until now. */
  get isReadable(): boolean {
    return this.#read !== null && performance.now() < this.untilMs;
  }

  // -- grants -------------------------------------------------------------------------------------

  /** Asks the main thread whether a connection may read nodes with an ACL. */
  askForGrant(connectionId: number, aclId: number): void {
    const query = this.grants.query(connectionId, aclId);
    if (query === null) return;
    this.#link.send(connectionId, RecordKind.MAY_READ, query);
    this.#grantTimer ??= setTimeout(() => {
      this.#grantTimer = null;
      this.grants.forget();
    }, GRANT_MS).unref();
  }

  // -- reads --------------------------------------------------------------------------------------

  /**
   * Executes a request if it is a simple read. Returns the length of its reply; −1 if the main
   * thread must execute it, or there are records to receive before.
   */
  execute(client: GrantedClient, bytes: Buffer, start: number, end: number): number {
    if (end - start > this.#maxRequestBytes) return -1;
    const read = this.#read;
    // The order counts: whoever changes the tree sends the watch events before others can read it.
    if (read === null || !read.tree.begin() || !this.#link.isCaughtUp) return -1;
    read.client = client;
    return this.#executor.execute(read, bytes, start, end);
  }

  /** Whether this thread has received all records that the main thread has sent. */
  get isCaughtUp(): boolean {
    return this.#link.isCaughtUp;
  }

  catchUp(): void {
    this.#link.catchUp();
  }

  /** Whether the replies should be sent before the next read. */
  get isFull(): boolean {
    return this.#executor.isFull;
  }

  /** Sends the replies since the last call, and calls `onSent` when the system has them. */
  send(transport: TcpTransport, onSent: () => void): void {
    const replies = this.#executor.take();
    if (replies.length === 0) return;
    if (transport.tls !== undefined) {
      // A write with TLS never completes at once, and a copy is cheaper than another buffer.
      transport.write(Buffer.from(replies), onSent);
      return;
    }
    transport.write(replies, onSent);
    if (transport.isBacklogged) this.#executor.leaveBuffer();
  }

  // -- reports ------------------------------------------------------------------------------------

  /** Reports the reads of a client soon. */
  reportLater(client: ReadingClient): void {
    this.#unreported.add(client);
    if (this.#hasReportTimer) return;
    this.#hasReportTimer = true;
    const nowMs = performance.now();
    if (nowMs >= this.#secondEndMs) {
      this.#secondEndMs = nowMs + 1000;
      this.#reportedCount = 0;
      this.reportLimit = 1;
    }
    setTimeout(() => {
      this.#hasReportTimer = false;
      this.report();
    }, REPORT_MS);
  }

  /** Reports the reads of one client, if it has any. */
  reportNow(client: ReadingClient): void {
    if (!this.#unreported.delete(client)) return;
    const reads = client.takeReport();
    this.#reportedCount += reads.count;
    this.reportLimit = Math.ceil(this.#reportedCount * MAX_REPORT_PART);
    this.#link.send(client.id, RecordKind.READS, encodeReads(reads));
  }

  /** Reports all reads. */
  report(): void {
    for (const client of this.#unreported) this.reportNow(client);
  }
}
