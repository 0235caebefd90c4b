import { JuteReader } from 'jute-ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { isMalformed } from '../../../protocol/malformed-request-error.ts';
import { multiWrites } from '../../../protocol/multi-codec.ts';
import { isMulti, OpCode } from '../../../protocol/op-code.ts';
import { RecentAcl } from '../../../protocol/recent-acl.ts';
import {
  isCreate,
  readKeeperRequest,
  readWriteRequest,
  type WriteRequest,
} from '../../../protocol/write-request.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { RequestPipeline, WritePath } from '../request/pipeline.ts';
import type { Request } from '../request/request.ts';
import type { GrowthLimit } from '../request/write/prepare-context.ts';
import type { Forwarder } from './forwarder.ts';

export type LearnerGrowthParts = {
  readonly forwarder: Forwarder;
  /** Memory of this server. */
  readonly growthLimit: GrowthLimit;
  readonly tree: DataTree;
};

/**
 * Rejects writes of a learner's own clients that make the tree larger while this server has too
 * little memory. Otherwise the leader decides, which may have more memory, or be an Apache server,
 * which has no such limit.
 */
export class LearnerGrowth implements WritePath {
  readonly #parts: LearnerGrowthParts;

  constructor(parts: LearnerGrowthParts) {
    this.#parts = parts;
  }

  submit(request: Request, pipeline: RequestPipeline): void {
    const { forwarder, growthLimit, tree } = this.#parts;
    if (!growthLimit.isLow || !growsTree(request, tree)) {
      forwarder.submit(request, pipeline);
      return;
    }
    growthLimit.onRefused();
    pipeline.answer(request, ErrorCode.SYSTEMERROR);
  }
}

/**
 * Whether a write makes the tree larger, as far as this server can tell. The leader rejects
 * malformed requests.
 */
function growsTree({ type, buffer, start, end }: Request, tree: DataTree): boolean {
  const reader = new JuteReader({ maxBufferBytes: end - start }).reset(buffer, start, end);
  const nodeOf = ({ bytes, pathAt, pathBytes }: WriteRequest): number =>
    tree.findBytes(bytes, pathAt, pathBytes);
  const isLonger = (request: WriteRequest): boolean => {
    const node = request.hasPath ? nodeOf(request) : -1;
    return node >= 0 && request.dataBytes > tree.dataLength(node);
  };
  const isNew = (request: WriteRequest): boolean =>
    request.type === OpCode.createIfNotExists && nodeOf(request) < 0;
  try {
    // The name of a sequential node does not exist yet. If another node exists, the leader replies
    // with the correct error.
    if (isCreate(type)) return nodeOf(readWriteRequest(reader, type, new RecentAcl())) < 0;
    if (type === OpCode.createIfNotExists)
      return isNew(readKeeperRequest(reader, type, new RecentAcl()));
    if (type === OpCode.setData) return isLonger(readWriteRequest(reader, type, new RecentAcl()));
    if (!isMulti(type)) return false;
    for (const op of multiWrites(reader, type)) {
      if (isCreate(op.type) || (op.type === OpCode.setData ? isLonger(op) : isNew(op))) return true;
    }
    return false;
  } catch (error) {
    if (!isMalformed(error)) throw error;
    return false;
  }
}
