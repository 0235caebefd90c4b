import { type Int64, JuteError, JuteReader } from 'jute-ts';
import { finish } from '../../../lib/steps.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { readReconfigRequest } from '../../../protocol/generated/proto.ts';
import { readCreateSessionTxn, type TxnHeader } from '../../../protocol/generated/txn.ts';
import { INT64_ZERO, incrementInt64, int64FromNumber } from '../../../protocol/int64.ts';
import { isKeeperWrite } from '../../../protocol/keeper.ts';
import { isMalformed } from '../../../protocol/malformed-request-error.ts';
import { isMulti, OpCode } from '../../../protocol/op-code.ts';
import { RecentAcl } from '../../../protocol/recent-acl.ts';
import { readRaisingRequest, readWriteRequest } from '../../../protocol/write-request.ts';
import type { EncodedOp, EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import { prepareKeeperWrite } from './keeper/write/keeper-writes.ts';
import type { Request } from './request.ts';
import { FENCE } from './session-fence.ts';
import { prepareCreate } from './write/create.ts';
import { prepareDelete, prepareDeleteContainer } from './write/delete.ts';
import { prepareMulti } from './write/multi.ts';
import {
  isRefused,
  type PrepareContext,
  type Prepared,
  type WriteOrigin,
} from './write/prepare-context.ts';
import { prepareRaisingMulti } from './write/raising-multi.ts';
import { prepareReconfig } from './write/reconfig.ts';
import { prepareCloseSession } from './write/session-txns.ts';
import { prepareSetACL } from './write/set-acl.ts';
import { prepareSetData } from './write/set-data.ts';

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/**
 * Creates the transactions of writes, in the order in which the writes arrive, and assigns their
 * zxids. A rejected write also has a zxid, because the log contains its error.
 */
export class Preparer {
  readonly #context: PrepareContext;
  readonly #reader: JuteReader;
  readonly #acls: RecentAcl = new RecentAcl();
  readonly #maxRequestBytes: number;
  #lastZxid: Int64;
  /** Origin of the request in preparation. */
  readonly #origin: Mutable<WriteOrigin> = {
    session: null,
    sessionId: INT64_ZERO,
    ids: [],
    owner: null,
    zxid: INT64_ZERO,
    time: INT64_ZERO,
  };
  /** Time in `#origin`, in ms. */
  #wallMs = 0;

  /**
   * @param maxRequestBytes longest body of a request, except that of a large multi
   */
  constructor(context: PrepareContext, lastZxid: Int64, maxRequestBytes: number) {
    this.#context = context;
    this.#maxRequestBytes = maxRequestBytes;
    this.#reader = new JuteReader({ maxBufferBytes: maxRequestBytes });
    this.#lastZxid = lastZxid;
  }

  /** Returns the transaction of a write. `encoded` of the TxnWriter has its bytes. */
  prepare(request: Request, wallMs: number): EncodedTxn {
    const { type } = request;
    if (isMulti(type) || type === OpCode.closeSession || isKeeperWrite(type)) {
      return finish(this.prepareInSteps(request, wallMs));
    }
    const origin = this.#originOf(request, wallMs);
    try {
      const prepared = this.#open(request, wallMs) ?? this.#dispatch(type, origin);
      return this.#end(request, origin, prepared);
    } catch (error) {
      return this.#end(request, origin, this.#refusalOf(request, error));
    }
  }

  /**
   * Returns the transaction of a multi, a closeSession or a write of ClickHouse Keeper. Between the
   * steps, reads can be executed and earlier transactions can be applied, but no other write can be
   * prepared.
   */
  *prepareInSteps(request: Request, wallMs: number): Generator<void, EncodedTxn> {
    const origin = this.#originOf(request, wallMs);
    try {
      const prepared = this.#open(request, wallMs) ?? (yield* this.#stepsOf(request.type, origin));
      return this.#end(request, origin, prepared);
    } catch (error) {
      return this.#end(request, origin, this.#refusalOf(request, error));
    }
  }

  /** See `LargeMultis.awaitMemory`. */
  awaitMemory(request: Request): Iterable<number> {
    return this.#context.largeMultis?.awaitMemory(request) ?? [];
  }

  #originOf(request: Request, wallMs: number): WriteOrigin {
    const { session, sessionId, ids, owner } = request.origin;
    const zxid = incrementInt64(this.#lastZxid);
    this.#lastZxid = zxid;
    this.#context.pending.begin();
    // One request is prepared at a time, so that one object serves them all.
    const origin = this.#origin;
    origin.session = session;
    origin.sessionId = sessionId;
    origin.ids = ids;
    origin.owner = owner;
    origin.zxid = zxid;
    if (wallMs !== this.#wallMs) {
      this.#wallMs = wallMs;
      origin.time = int64FromNumber(wallMs);
    }
    return origin;
  }

  /** Completes the transaction. One that changes nothing has no digest. */
  #end(request: Request, origin: WriteOrigin, prepared: Prepared): EncodedTxn {
    const { pending, txn } = this.#context;
    if (isRefused(prepared)) {
      pending.rollBack();
      txn.restart();
      const error = txn.error(prepared);
      return txn.end(headerOf(request, origin, error), error, null);
    }
    pending.complete();
    return txn.end(headerOf(request, origin, prepared), prepared, pending.digest);
  }

  /** Begins the transaction of a request. Returns an error if the request is too long. */
  #open(request: Request, wallMs: number): ErrorCode | null {
    const { txn, largeMultis, onTooLong } = this.#context;
    const { buffer, start, end } = request;
    const bytes = end - start;
    this.#reader.reset(buffer, start, end);
    const long = largeMultis?.admit(request, wallMs) ?? null;
    if (long !== null && 'txnBytes' in long) {
      txn.begin(bytes, Math.max(long.txnBytes, txn.maxBytes));
      return null;
    }
    txn.begin(bytes);
    const fits = bytes <= this.#maxRequestBytes || request.type === OpCode.closeSession;
    if (fits && long === null) return null;
    onTooLong(bytes);
    if (long !== null) return long.refusal;
    this.#warnOfLongRequest(request, wallMs);
    return ErrorCode.MARSHALLINGERROR;
  }

  /**
   * Returns the error of a request that is malformed, or whose transaction is too long; throws any
   * other `error` again.
   */
  #refusalOf(request: Request, error: unknown): ErrorCode {
    if (error instanceof JuteError && error.code === 'OVERFLOW')
      return this.#refuseTooLong(request, error.offset);
    if (!isMalformed(error)) throw error;
    // deviates: Apache's server gives the error the zxid of the previous transaction, so that
    // peers take it for a duplicate. In Okapi the error has its own zxid.
    this.#context.log.info(
      { session: request.origin.session?.hex, type: request.type, error: error.message },
      'malformed request',
    );
    return ErrorCode.MARSHALLINGERROR;
  }

  /**
   * A transaction can be much longer than its request, for instance if each of many ACL entries is
   * replaced by all identities of the client.
   *
   * deviates: Apache's leader proposes such a transaction. No server can read it, and the ensemble
   * loses its leader.
   */
  #refuseTooLong({ origin, type, start, end }: Request, limitBytes: number): ErrorCode {
    const { log, onTooLong } = this.#context;
    onTooLong(end - start);
    log.warn(
      { session: origin.session?.hex, type, limitBytes },
      'write rejected: its transaction would exceed jute.maxbuffer plus jute.maxbuffer.extrasize, ' +
        'so other servers could not read it; raise them on all servers',
    );
    return ErrorCode.BADARGUMENTS;
  }

  /**
   * Logs a request that a member with a larger `jute.maxbuffer` has forwarded. The request fails,
   * and the connection between the servers stays open.
   *
   * deviates: Apache's leader closes that connection, and the member has to rejoin.
   */
  #warnOfLongRequest(request: Request, nowMs: number): void {
    if (!this.#context.warnings.passes('request', nowMs)) return;
    this.#context.log.warn(
      { requestBytes: request.end - request.start, limitBytes: this.#maxRequestBytes },
      'request rejected: a member with a larger jute.maxbuffer than this leader has forwarded it; ' +
        'set the same jute.maxbuffer on all servers',
    );
  }

  #stepsOf(type: number, origin: WriteOrigin): Generator<void, Prepared> {
    if (type === OpCode.closeSession) return prepareCloseSession(this.#context, origin);
    if (isKeeperWrite(type)) {
      const body = { reader: this.#reader, acls: this.#acls };
      return prepareKeeperWrite(this.#context, type, body, origin);
    }
    const prepare = type === OpCode.multi ? prepareMulti : prepareRaisingMulti;
    return prepare(this.#context, this.#reader, this.#acls, origin);
  }

  #dispatch(type: number, origin: WriteOrigin): Prepared {
    const context = this.#context;
    const reader = this.#reader;
    switch (type) {
      case OpCode.setData:
        return prepareSetData(context, readWriteRequest(reader, type, this.#acls), origin);
      case OpCode.create:
      case OpCode.create2:
      case OpCode.createContainer:
      case OpCode.createTTL:
        return prepareCreate(context, readWriteRequest(reader, type, this.#acls), origin);
      case OpCode.delete:
        return prepareDelete(context, readWriteRequest(reader, type, this.#acls), origin);
      case OpCode.deleteContainer:
        return prepareDeleteContainer(context, readWriteRequest(reader, type, this.#acls), origin);
      case OpCode.setACL:
        return prepareSetACL(context, readWriteRequest(reader, type, this.#acls), origin);
      case OpCode.raisingSetACL:
        return prepareSetACL(
          context,
          readRaisingRequest(reader, OpCode.setACL, this.#acls),
          origin,
        );
      case OpCode.reconfig:
        return prepareReconfig(context, readReconfigRequest(reader), origin);
      case OpCode.createSession:
        // The tracker already has the session; the transaction makes it durable.
        return context.txn.createSession(readCreateSessionTxn(reader).timeOut);
      case FENCE.type:
        return FENCE.err;
      default:
        // Another server has forwarded the request. Apache's followers do so with a check that is
        // not part of a multi. No server, not even Apache's, can read such a check as a
        // transaction.
        context.log.info(
          { session: origin.session?.hex, type },
          'request rejected: a learner has forwarded an operation that does not write',
        );
        return ErrorCode.UNIMPLEMENTED;
    }
  }
}

function headerOf({ cxid }: Request, origin: WriteOrigin, { type }: EncodedOp): TxnHeader {
  return { clientId: origin.sessionId, cxid, zxid: origin.zxid, time: origin.time, type };
}
