import { ErrorCode } from '../../../protocol/error-code.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { RequestPipeline, WritePath } from '../request/pipeline.ts';
import type { Request } from '../request/request.ts';

/** Write path of a server without a quorum. It rejects all writes except closeSession. */
export class ReadOnlyWrites implements WritePath {
  submit(request: Request, pipeline: RequestPipeline): void {
    const isEnd = request.type === OpCode.closeSession;
    pipeline.answer(request, isEnd ? ErrorCode.OK : ErrorCode.NOTREADONLY);
  }
}
