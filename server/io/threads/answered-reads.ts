import { readInt32, writeInt32 } from '../../../lib/int32.ts';
import type { AnsweredReads } from '../../ports.ts';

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
