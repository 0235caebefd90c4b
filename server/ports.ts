/**
 * Interfaces between the server and the operating system. `io/` contains the real implementations;
 * the simulator has its own.
 */
import type { TurnClock } from '../lib/clock.ts';
import type { Id } from '../protocol/generated/data.ts';
import type { Database } from '../storage/database.ts';

export interface Clock extends TurnClock {
  /** Milliseconds since 1970, as in the headers of transactions. */
  wallMs(): number;
  /**
   * The same clocks for the latencies of transactions that are committed together. They can be
   * behind by the time of a few of them, and are cheaper to read.
   */
  readonly recent: Pick<Clock, 'monotonicMs' | 'wallMs'>;
  /**
   * Calls `run` when the server has received what clients have sent until now. Absent if this is so
   * at the end of each turn.
   */
  afterInput?(run: () => void): void;
}

/** What TLS says about a client. */
export type TransportTls = {
  /** Certificate of the client, in DER, which was verified; null if it has shown none. */
  readonly certificate: Buffer | null;
};

/** An accepted client connection, as a stream of bytes. */
export interface Transport {
  /** Address of the peer in the format of `toHostAddress`. */
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** Absent if the connection does not use TLS. */
  readonly tls?: TransportTls;
  /** Present if the client is a part of this process, which need not authenticate. */
  readonly isOwn?: true;
  /** Present for a caller of the console: the identities that its HTTP request has proven. */
  readonly ids?: readonly Id[];
  /**
   * Sends `bytes`, which belong to the transport until `done` is called. `done` is called in order,
   * also after a failure, and possibly from within this call.
   *
   * @param key present if other connections write the same bytes; it never stands for other bytes
   */
  write(bytes: Buffer, done: () => void, key?: string): void;
  /** Most bytes of unfinished writes of which it holds a copy. Absent if it copies none. */
  readonly windowBytes?: number;
  /** Tells whether output waits for `write`, so that a socket thread must not answer reads. */
  setBehind?(isBehind: boolean): void;
  /** Stops and resumes the delivery of received bytes; some may still arrive after `pause`. */
  pause(): void;
  resume(): void;
  /**
   * Sends what was written, then closes the connection.
   *
   * @param mayReceive false if the peer sends nothing more, so that its side need not be awaited
   */
  end(mayReceive?: boolean): void;
  /** Closes the connection at once and discards unsent bytes. */
  destroy(): void;
}

/** Reads of a client that were answered outside of the main thread, since the last report. */
export type AnsweredReads = {
  readonly count: number;
  /** How many of them are getData and exists. The others list children. */
  readonly dataCount: number;
  readonly existsCount: number;
  /** Total length of the requests, and of the replies. */
  readonly requestBytes: number;
  readonly replyBytes: number;
  /** xid and type of the last one. */
  readonly xid: number;
  readonly type: number;
  /** One of the requests, chosen at random, and the length of its reply. */
  readonly request: Buffer;
  readonly sampleReplyBytes: number;
};

/** Socket threads that answer reads from the memory of the tree. */
export interface TreeReaders {
  /**
   * Lets them read the tree of `database` until `stop`, except while it changes.
   *
   * @param flush sends the replies and watch events that are ready
   */
  start(database: Database, flush: () => void): void;
  /**
   * Sets the monotonic time in ms from which on the main thread executes all reads, because the
   * lease of a session may have ended. It takes effect after the output that was written before.
   */
  readUntil(untilMs: number): void;
  stop(): void;
}

/** Receives the events of a connection. */
export interface TransportHandler {
  /** Called with received bytes, which are overwritten after the call. */
  onData(chunk: Buffer): void;
  /** Called when reads of the client were answered without `onData`. */
  onReads(reads: AnsweredReads): void;
  /**
   * Returns whether a socket thread may answer the client's reads of the znodes that have this ACL
   * in the current tree. If the method is absent, threads answer no reads.
   */
  mayRead?(aclId: number): boolean;
  /**
   * Called once, when the peer has closed its side or the connection has failed. No other call
   * follows.
   */
  onClose(): void;
  /** Called instead of `onClose` if the connection speaks HTTP, so that another object has it. */
  onHandedOver(): void;
}

/** Facts about the process that a server needs. */
export interface PeerSystem {
  /** Returns the port for clients; -1 if there is only one for TLS. */
  clientPort(): number;
  /** Returns the port for clients that use TLS; null if there is none. */
  secureClientPort(): number | null;
  maxFileDescriptorCount(): number;
  /** Returns the directory to which relative paths in the configuration refer. */
  workingDirectory(): string;
  /** Returns whether the file of `oraclePath` begins with 1; false if it cannot be read. */
  readOracle(file: string): boolean;
}
