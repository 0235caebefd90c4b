import { type Int64, JuteReader, JuteWriter } from 'jute-ts';
import type { Timer } from '../../../lib/clock.ts';
import { readConnectResponse, writeConnectRequest } from '../../../protocol/client-codec.ts';
import { CreateMode, isTtl } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { FrameReader, MAX_FRAME_BYTES } from '../../../protocol/framing.ts';
import { type ACL, type Id, readStat } from '../../../protocol/generated/data.ts';
import * as proto from '../../../protocol/generated/proto.ts';
import { INT64_ZERO, int64FromNumber } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { raises } from '../../../protocol/raising.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { WriteOp, WriteOutcome, WriteSession } from '../../../subtree/tree/tree-port.ts';
import { isOfLength } from '../../../subtree/write/multis.ts';
import { TOKEN_ID } from '../../clients/auth/token-id.ts';
import { canForward } from '../../clients/connection/authenticator.ts';
import type { Clock, Transport, TransportHandler } from '../../ports.ts';

export type CallerSessionParts = {
  readonly caller: {
    readonly address: string;
    readonly ids: readonly Id[];
    /** As in `Caller`. */
    readonly authorization?: string | null;
  };
  readonly accept: (transport: Transport) => TransportHandler | undefined;
  /** `jute.maxbuffer`. */
  readonly maxRequestBytes: number;
  readonly clock: Clock;
};

type Result = Extract<WriteOutcome, { kind: 'done' }>['results'][number];

/** The session timeout that is asked for. A session whose connection is lost remains so long. */
const TIMEOUT_MS = 10_000;
/** Time after which a request without a reply ends the connection. */
const REPLY_MS = 30_000;
const PING_XID = -2;

/**
 * A ZooKeeper connection of a caller to the server of this process, without a socket. The server
 * treats it as any client with the caller's address and identities, so the same code checks its
 * limits and rights, forwards its writes, and records them.
 */
export class CallerSession implements WriteSession {
  readonly #parts: CallerSessionParts;
  readonly #frames = new FrameReader(MAX_FRAME_BYTES);
  #handler: TransportHandler | undefined;
  /** Receivers of the pending replies, the oldest first. They get null if the connection ends. */
  readonly #waiting: ((reply: JuteReader | null) => void)[] = [];
  #isClosed = false;
  #lastXid = 0;
  #pingTimer: Timer | null = null;
  id: Int64 = INT64_ZERO;

  private constructor(parts: CallerSessionParts) {
    this.#parts = parts;
  }

  /** Resolves with a new session, which must be closed; with null if the server refuses it. */
  static async open(parts: CallerSessionParts): Promise<CallerSession | null> {
    const session = new CallerSession(parts);
    return (await session.#connect()) ? session : null;
  }

  async multi(ops: readonly WriteOp[]): Promise<WriteOutcome> {
    const isRaising = ops.some(raises);
    const only = ops.length === 1 && !isRaising && ops[0]!.kind !== 'check' ? ops[0] : undefined;
    // Alone, an operation has its own line in the audit log, and room for the longest data.
    if (only !== undefined) {
      return this.#single(
        typeOf(only),
        (w) => writeOp(w, only),
        (r) => readResult(r, only, typeOf(only)),
      );
    }
    const type = isRaising ? OpCode.raisingMulti : OpCode.multi;
    const { err, zxid, reader } = await this.#request(type, (writer) => {
      for (const op of ops) {
        proto.writeMultiHeader(writer, { type: typeOf(op), done: false, err: -1 });
        writeOp(writer, op);
        if (isRaising) writeMinimum(writer, op);
      }
      proto.writeMultiHeader(writer, { type: -1, done: true, err: -1 });
    });
    if (reader.remaining === 0) {
      return { kind: 'refused', code: err, index: 0, isTooLong: isOfLength(err) };
    }
    const results: Result[] = [];
    for (const [index, op] of ops.entries()) {
      const header = proto.readMultiHeader(reader);
      if (header.type !== OpCode.error) {
        results.push(readResult(reader, op, header.type));
        continue;
      }
      const code = proto.readErrorResponse(reader).err;
      if (code !== ErrorCode.OK) return { kind: 'refused', code, index };
    }
    return { kind: 'done', zxid, results };
  }

  setAcl(
    path: string,
    acl: readonly ACL[],
    version: number,
    minAversion: number = 0,
  ): Promise<WriteOutcome> {
    return this.#single(
      minAversion === 0 ? OpCode.setACL : OpCode.raisingSetACL,
      (writer) => {
        proto.writeSetACLRequest(writer, { path, acl, version });
        if (minAversion !== 0) writer.writeInt(minAversion | 0);
      },
      (reader) => ({ path, stat: readStat(reader) }),
    );
  }

  /** Ends the session. Never rejects. */
  async close(): Promise<void> {
    this.#pingTimer?.cancel();
    await this.#exchange(requestFrame(++this.#lastXid, OpCode.closeSession, () => {}));
    this.#end();
  }

  async #connect(): Promise<boolean> {
    const { caller, accept, clock } = this.#parts;
    // The server is in the middle of its own work when it calls a transport.
    const end = (): void => clock.afterTurn(() => this.#end());
    this.#handler = accept({
      remoteAddress: caller.address,
      remotePort: 0,
      ids: idsOf(caller),
      write: (bytes, done) => {
        this.#receive(Buffer.from(bytes));
        done();
      },
      pause: () => {},
      resume: () => {},
      end,
      destroy: end,
    });
    if (this.#handler === undefined) return false;
    const request = { protocolVersion: 0, lastZxidSeen: INT64_ZERO, timeOut: TIMEOUT_MS };
    const fresh = { sessionId: INT64_ZERO, passwd: Buffer.alloc(16), readOnly: undefined };
    const reply = await this.#exchange(
      frame((w) => writeConnectRequest(w, { ...request, ...fresh })),
    );
    const response = reply === null ? null : readConnectResponse(reply);
    if (response === null || response.timeOut <= 0) {
      this.#end();
      return false;
    }
    this.id = response.sessionId;
    this.#ping(response.timeOut / 3);
    return true;
  }

  #ping(intervalMs: number): void {
    if (this.#isClosed) return;
    this.#pingTimer = this.#parts.clock.setTimer(intervalMs, () => {
      // The server keeps the session of a waiting request alive.
      if (this.#waiting.length === 0)
        void this.#exchange(requestFrame(PING_XID, OpCode.ping, () => {}));
      this.#ping(intervalMs);
    });
  }

  async #single(
    type: number,
    write: (writer: JuteWriter) => void,
    read: (reader: JuteReader) => Result,
  ): Promise<WriteOutcome> {
    const { err, zxid, reader } = await this.#request(type, write);
    if (err !== ErrorCode.OK) return { kind: 'refused', code: err, index: 0 };
    return { kind: 'done', zxid, results: [read(reader)] };
  }

  async #request(
    type: number,
    write: (writer: JuteWriter) => void,
  ): Promise<proto.ReplyHeader & { readonly reader: JuteReader }> {
    const { maxRequestBytes } = this.#parts;
    const bytes = requestFrame(++this.#lastXid, type, write);
    if (bytes.length - 4 > maxRequestBytes) {
      const problem = `the change has ${bytes.length - 4} bytes, and jute.maxbuffer permits ${maxRequestBytes}`;
      throw new ApiError('TOO_LARGE', problem, 'shorten the data');
    }
    if (this.#isClosed) {
      throw new ApiError('UNAVAILABLE', 'the server has closed the session', 'try again');
    }
    const reader = await this.#exchange(bytes);
    if (reader !== null) return { ...proto.readReplyHeader(reader), reader };
    const problem = 'the change may or may not have been made: its reply is lost';
    throw new ApiError('OUTCOME_UNKNOWN', problem, 'look at the znode before you try again');
  }

  /** Sends a frame. Resolves with its reply, or with null if the connection ends before. */
  #exchange(bytes: Buffer): Promise<JuteReader | null> {
    if (this.#isClosed) return Promise.resolve(null);
    return new Promise((resolve) => {
      const timer = this.#parts.clock.setTimer(REPLY_MS, () => this.#end());
      this.#waiting.push((reply) => {
        timer.cancel();
        resolve(reply);
      });
      this.#handler?.onData(bytes);
    });
  }

  #receive(chunk: Buffer): void {
    const frames = this.#frames;
    frames.push(chunk);
    while (frames.next() === 'frame') {
      const reader = new JuteReader({ maxBufferBytes: MAX_FRAME_BYTES });
      this.#waiting.shift()?.(reader.reset(frames.buffer, frames.start, frames.end));
    }
  }

  #end(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#pingTimer?.cancel();
    this.#handler?.onClose();
    for (const receive of this.#waiting.splice(0)) receive(null);
  }
}

function idsOf({ ids, authorization }: CallerSessionParts['caller']): readonly Id[] {
  const marked = [...ids, TOKEN_ID];
  return /^bearer/i.test(authorization ?? '') && canForward(marked) ? marked : ids;
}

function frame(write: (writer: JuteWriter) => void): Buffer {
  const writer = new JuteWriter({
    grow: (current, used, needed) => Buffer.concat([current.subarray(0, used)], 2 * needed),
  }).reset(Buffer.alloc(256), 4);
  write(writer);
  writer.buffer.writeInt32BE(writer.offset - 4);
  return writer.buffer.subarray(0, writer.offset);
}

function requestFrame(xid: number, type: number, write: (writer: JuteWriter) => void): Buffer {
  return frame((writer) => {
    proto.writeRequestHeader(writer, { xid, type });
    write(writer);
  });
}

function typeOf(op: WriteOp): number {
  if (op.kind !== 'create') return OpCode[op.kind];
  if (op.mode === CreateMode.CONTAINER) return OpCode.createContainer;
  if (isTtl(op.mode)) return OpCode.createTTL;
  return op.withStat === true ? OpCode.create2 : OpCode.create;
}

function writeOp(writer: JuteWriter, op: WriteOp): void {
  if (op.kind === 'create') {
    proto.writeCreateRequest(writer, { ...op, flags: op.mode });
    if (isTtl(op.mode)) writer.writeLong(int64FromNumber(op.ttlMs ?? 0));
  } else if (op.kind === 'setData') proto.writeSetDataRequest(writer, op);
  else if (op.kind === 'raise') writer.writeString(op.path);
  // A check has the same fields.
  else proto.writeDeleteRequest(writer, op);
}

function writeMinimum(writer: JuteWriter, op: WriteOp): void {
  if (op.kind === 'raise') writer.writeInt(op.sequence);
  if (op.kind === 'create' || op.kind === 'setData') writer.writeInt((op.minVersion ?? 0) | 0);
}

/** @param type of the reply: a create with a version always gets a Stat */
function readResult(reader: JuteReader, { kind, path }: WriteOp, type: number): Result {
  if (kind !== 'create') return { path, stat: kind === 'setData' ? readStat(reader) : null };
  if (type === OpCode.create)
    return { path: proto.readCreateResponse(reader).path ?? path, stat: null };
  const created = proto.readCreate2Response(reader);
  return { path: created.path ?? path, stat: created.stat };
}
