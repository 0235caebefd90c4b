import { ErrorCode } from '../../../../protocol/error-code.ts';
import { readSyncRequest } from '../../../../protocol/generated/proto.ts';
import type { ReadContext } from './read-context.ts';

/**
 * Writes the reply to a sync, which repeats the path. `RequestPipeline` calls it after the
 * session's earlier writes and, in an ensemble, after the leader has confirmed the sync.
 */
export function sync(read: ReadContext): ErrorCode {
  read.writer.writeString(readSyncRequest(read.reader).path);
  return ErrorCode.OK;
}

export function ping(): ErrorCode {
  return ErrorCode.OK;
}
