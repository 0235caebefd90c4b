import assert from 'node:assert';
import { readInt32 } from '../../../lib/int32.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { ServerStats } from '../../metrics/server-stats.ts';
import type { AnsweredReads } from '../../ports.ts';
import type { RequestPipeline } from '../request/pipeline.ts';
import { OPERATIONS } from '../request/table.ts';
import type { ClientConnection } from './client-connection.ts';

/** int xid, int type; and int32 length of the path. */
const HEADER_BYTES = 8;
const PATH_AT = HEADER_BYTES + 4;
/** int xid, long zxid, int err; and the Stat, which most replies contain. */
const EMPTY_REPLY_BYTES = 16;
const STAT_BYTES = 68;

type Parts = {
  readonly stats: ServerStats;
  readonly metrics: ServerMetrics;
  readonly pipeline: RequestPipeline;
};

/**
 * Counts the reads that a socket thread has answered, as if they had been executed here. All of
 * them count with their average length, and for the path of one of them.
 */
export function recordReads(
  connection: ClientConnection,
  reads: AnsweredReads,
  { stats, metrics, pipeline }: Parts,
): void {
  const { count, request, xid, type } = reads;
  const operation = OPERATIONS.get(type);
  assert(operation !== undefined, 'socket threads answer known operations only');
  const requestBytes = Math.round(reads.requestBytes / count);
  const replyBytes = Math.round(reads.replyBytes / count);
  const pathEnd = PATH_AT + readInt32(request, HEADER_BYTES);
  const contentBytes = Math.max(0, replyBytes - EMPTY_REPLY_BYTES - STAT_BYTES);
  metrics.socket_thread_read_count.add(count);
  metrics.countOperation('GETD', reads.dataCount);
  metrics.countOperation('EXIS', reads.existsCount);
  metrics.countOperation('GETC', count - reads.dataCount - reads.existsCount);
  stats.packetsReceived += count;
  stats.packetsSent += count;
  connection.stats.packetsReceived += count;
  connection.stats.packetsSent += count;
  connection.lastFrameBytes = reads.sampleReplyBytes;
  metrics.bytes_received_count.add(reads.requestBytes + 4 * count);
  metrics.response_bytes.add(reads.replyBytes);
  metrics.requestBytes.add(requestBytes);
  metrics.replyBytes.add(replyBytes);
  stats.clientResponse.add(replyBytes);
  for (let i = 0; i < count; i++) {
    if (replyBytes > EMPTY_REPLY_BYTES) {
      metrics.namespaceTraffic.read(request, PATH_AT, pathEnd, contentBytes);
    }
    pipeline.recordRead(connection, operation, xid, type, request, HEADER_BYTES, request.length);
  }
}
