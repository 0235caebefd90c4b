import { JuteReader } from 'jute-ts';
import { isCreateMode, isEphemeral } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { readCreateRequest } from '../../../protocol/generated/proto.ts';
import { isMalformed } from '../../../protocol/malformed-request-error.ts';
import { multiWrites } from '../../../protocol/multi-codec.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { RequestPipeline, WritePath } from '../request/pipeline.ts';
import type { Request } from '../request/request.ts';
import type { Sessions } from '../session/sessions.ts';

export type LocalSessionWritesParts = {
  readonly next: WritePath;
  /**
   * Whether a local session is upgraded to a global one when it creates an ephemeral node
   * (`localSessionsUpgradingEnabled`).
   */
  readonly mayUpgrade: boolean;
  readonly sessions: Pick<Sessions, 'upgrade'>;
};

/**
 * Handles the writes of local sessions before they reach `next`. Closing a local session needs no
 * transaction. A session that creates an ephemeral node must first become a global session, which
 * all servers have (UpgradeableSessionTracker).
 */
export class LocalSessionWrites implements WritePath {
  readonly #parts: LocalSessionWritesParts;

  constructor(parts: LocalSessionWritesParts) {
    this.#parts = parts;
  }

  submit(request: Request, pipeline: RequestPipeline): void {
    const { next, mayUpgrade, sessions } = this.#parts;
    const { session } = request.origin;
    if (session?.isLocal === true) {
      if (request.type === OpCode.closeSession) {
        pipeline.answer(request, ErrorCode.OK);
        return;
      }
      if (makesEphemeral(request)) {
        if (!mayUpgrade) {
          pipeline.answer(request, ErrorCode.EPHEMERALONLOCALSESSION);
          return;
        }
        sessions.upgrade(session);
      }
    }
    next.submit(request, pipeline);
  }
}

/** Returns false for a malformed request, which is rejected when it is prepared. */
function makesEphemeral({ type, buffer, start, end }: Request): boolean {
  const reader = new JuteReader({ maxBufferBytes: end - start }).reset(buffer, start, end);
  try {
    switch (type) {
      case OpCode.create:
      case OpCode.create2:
      case OpCode.createIfNotExists:
        return hasEphemeralMode(readCreateRequest(reader).flags);
      case OpCode.multi:
      case OpCode.keeperMulti:
      case OpCode.raisingMulti:
        for (const { flags } of multiWrites(reader, type)) if (hasEphemeralMode(flags)) return true;
        return false;
      default:
        return false;
    }
  } catch (error) {
    if (!isMalformed(error)) throw error;
    return false;
  }
}

function hasEphemeralMode(flags: number): boolean {
  return isCreateMode(flags) && isEphemeral(flags);
}
