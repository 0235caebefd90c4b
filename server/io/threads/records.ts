/** The records between the main thread and a socket thread: their kinds and their contents. */
import { unpooledCopy } from '../../../lib/copy-bytes.ts';
import { readInt32, writeInt32 } from '../../../lib/int32.ts';
import type { AnsweredReads, Transport } from '../../ports.ts';

/** The kinds of records; `id` names the connection. */
export const RecordKind = {
  /** Both directions: bytes of the client, or for it. */
  DATA: 1,
  /** Both directions: a socket thread returns it after what clients have sent until it arrives. */
  MARK: 15,

  // From a socket thread.
  /** A client has connected: see `encodePeer`. */
  OPENED: 2,
  /** Bytes left for the client: their number as int32. */
  SENT: 3,
  /** The client has closed its side. */
  ENDED: 4,
  /** The socket is closed. Nothing follows. */
  CLOSED: 5,
  /** Reads that the thread has answered itself: see `encodeReads`. */
  READS: 12,
  /** Asks whether the client may read znodes with an ACL: see ReadGrants. */
  MAY_READ: 20,

  // From the main thread: the methods of Transport.
  PAUSE: 6,
  RESUME: 7,
  END: 8,
  DESTROY: 9,
  /** Like DATA, and the thread keeps the bytes for other clients: see KeptWriteIndex. */
  KEPT_DATA: 24,
  /** Like DATA, with the bytes of a KEPT_DATA: its slot as int32. */
  SAME_DATA: 25,
  FORGET_DATA: 26,
  /** Bytes of the client were received, and more are wanted: their number as int32. */
  TAKEN: 23,
  /** Further bytes for the client wait on the main thread, until CAUGHT_UP. */
  BEHIND: 13,
  CAUGHT_UP: 14,
  /** Answer reads until a time: see `encodeDeadline`. */
  READ_UNTIL: 16,
  /** Returns the content of a MAY_READ if the client may. A refusal has no record. */
  READ_GRANTED: 21,
  /** Follows CLOSED: no further record has this id, so another connection can get it. */
  RELEASE: 22,
  /** Accept no more connections on the listening socket `id`. */
  STOP_LISTENING: 10,
  /** Report when everything before this record was done. */
  FINISH: 11,
} as const;

/**
 * Largest number of bytes of one connection that a socket thread has not sent yet: the longest
 * record, and the small window.
 */
export const WINDOW_BYTES: number = 272 * 1024;

/**
 * Number of passed bytes of one client without a TAKEN above which its socket is not read. A PAUSE
 * alone would come too late: each client could fill the whole ring before it.
 */
export const INPUT_WINDOW_BYTES: number = 96 * 1024;

/**
 * The part of each window that any connection may use. Output within it counts as sent, as that in
 * the buffers of the operating system does. SENT and TAKEN are due at half of it.
 */
export const SMALL_WINDOW_BYTES: number = 16 * 1024;

/** Returns the content of a SENT, TAKEN or SAME_DATA. */
export function encodeCount(bytes: number): Buffer {
  const count = Buffer.alloc(4);
  count.writeInt32LE(bytes);
  return count;
}

/** The other side of a connection. */
export type Peer = Pick<Transport, 'remoteAddress' | 'remotePort' | 'tls'>;

/**
 * Content of the record OPENED, as text:
 *
 *   peer = port ' ' address (' tls' (' ' certificate in base64)?)?
 */
export function encodePeer({ remoteAddress, remotePort, tls }: Peer): Buffer {
  const parts = [`${remotePort}`, remoteAddress];
  if (tls !== undefined) parts.push('tls');
  if (tls?.certificate) parts.push(tls.certificate.toString('base64'));
  return Buffer.from(parts.join(' '));
}

export function decodePeer(bytes: Buffer): Peer {
  const [port, remoteAddress = '', tls, certificate] = bytes.toString('latin1').split(' ');
  return {
    // A copy, because a slice would keep the whole text alive, even after the connection.
    remoteAddress: Buffer.from(remoteAddress).toString(),
    remotePort: Number(port),
    ...(tls === undefined
      ? {}
      : {
          tls: {
            certificate:
              certificate === undefined ? null : unpooledCopy(Buffer.from(certificate, 'base64')),
          },
        }),
  };
}

const HEAD_BYTES = 32;

/** Returns the length of the longest request with which the record READS is not divided. */
export function longestReportedRequest(maxRecordBytes: number): number {
  return maxRecordBytes - HEAD_BYTES;
}

/**
 * Content of the record READS, which a socket thread sends to the main thread:
 *
 *   reads = int32 count, int32 requestBytes, int32 replyBytes, int32 xid, int32 type,
 *           int32 dataCount, int32 existsCount, int32 sampleReplyBytes, a request
 */
export function encodeReads(reads: AnsweredReads): Buffer {
  const { count, requestBytes, replyBytes, xid, type, dataCount, existsCount, request } = reads;
  const bytes = Buffer.allocUnsafe(HEAD_BYTES + request.length);
  [count, requestBytes, replyBytes, xid, type, dataCount, existsCount].forEach((value, index) => {
    writeInt32(bytes, 4 * index, value);
  });
  writeInt32(bytes, 28, reads.sampleReplyBytes);
  request.copy(bytes, HEAD_BYTES);
  return bytes;
}

export function decodeReads(bytes: Buffer): AnsweredReads {
  return {
    count: readInt32(bytes, 0),
    requestBytes: readInt32(bytes, 4),
    replyBytes: readInt32(bytes, 8),
    xid: readInt32(bytes, 12),
    type: readInt32(bytes, 16),
    dataCount: readInt32(bytes, 20),
    existsCount: readInt32(bytes, 24),
    sampleReplyBytes: readInt32(bytes, 28),
    request: bytes.subarray(HEAD_BYTES),
  };
}

/**
 * Returns the record for a time of `performance.now` in this thread, which may be infinite. That
 * clock may have another origin in each thread, so the record has the time of `process.hrtime`.
 */
export function encodeDeadline(atMs: number): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  // The order of the two clocks makes a pause between them shorten the deadline, here and below.
  bytes.writeDoubleBE(processMs() + (atMs - performance.now()));
  return bytes;
}

/** Returns the deadline in a record as a time of `performance.now` in this thread. */
export function decodeDeadline(bytes: Buffer): number {
  return performance.now() + (bytes.readDoubleBE() - processMs());
}

function processMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
