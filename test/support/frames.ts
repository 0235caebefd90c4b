/** Frames of the client protocol as bytes, for real sockets and for simulated ones. */
import { type Int64, JuteWriter } from 'jute-ts';
import { writeConnectRequest } from '../../protocol/client-codec.ts';
import { INT64_ZERO } from '../../protocol/int64.ts';

type Write = (writer: JuteWriter) => void;

/** Content of a ConnectRequest. Missing fields are those of a client that wants a new session. */
export type HandshakeOptions = {
  readonly timeOutMs?: number;
  readonly lastZxidSeen?: Int64 | undefined;
  readonly sessionId?: Int64 | undefined;
  readonly passwd?: Buffer | null | undefined;
  /** Undefined omits the byte. */
  readonly readOnly?: boolean | undefined;
};

/** An operation and its body, as returned by the request builders. */
export type SentOperation = { readonly op: number; readonly write?: Write | undefined };

/** Returns a writer whose buffer grows as needed. */
export function growingWriter(initialBytes = 256): JuteWriter {
  return new JuteWriter({
    grow: (current, used, needed) => Buffer.concat([current.subarray(0, used)], 2 * needed),
  }).reset(Buffer.alloc(initialBytes));
}

/** Returns the bytes that `write` writes. */
export function bytesOf(write: Write): Buffer {
  const writer = growingWriter();
  write(writer);
  return writer.buffer.subarray(0, writer.offset);
}

/** Returns a frame: the length, followed by the payload. */
export function frame(payload: Uint8Array | Write): Buffer {
  const bytes = bytesOf((writer) => {
    writer.writeInt(0);
    if (typeof payload === 'function') payload(writer);
    else writer.writeBytes(payload);
  });
  bytes.writeInt32BE(bytes.length - 4);
  return bytes;
}

/** Returns a ConnectRequest without the length of its frame. */
export function connectRequest(options: HandshakeOptions = {}): Buffer {
  return bytesOf((writer) =>
    writeConnectRequest(writer, {
      protocolVersion: 0,
      lastZxidSeen: options.lastZxidSeen ?? INT64_ZERO,
      timeOut: options.timeOutMs ?? 10_000,
      sessionId: options.sessionId ?? INT64_ZERO,
      passwd: options.passwd === undefined ? Buffer.alloc(16) : options.passwd,
      readOnly: 'readOnly' in options ? options.readOnly : false,
    }),
  );
}

export function handshakeFrame(options: HandshakeOptions = {}): Buffer {
  return frame(connectRequest(options));
}

/** Returns a RequestHeader and a body without the length of their frame. */
export function request(xid: number, op: number, body: Uint8Array = Buffer.alloc(0)): Buffer {
  return requestFrame({ op, write: (writer) => writer.writeBytes(body) }, xid).subarray(4);
}

export function requestFrame({ op, write }: SentOperation, xid: number): Buffer {
  return frame((writer) => {
    writer.writeInt(xid);
    writer.writeInt(op);
    write?.(writer);
  });
}

/** Returns the frame of a request with the xid 0, whose body has these ints, texts and flags. */
export function requestOf(op: number, ...fields: readonly (number | string | boolean)[]): Buffer {
  const write: Write = (writer) => {
    for (const field of fields) {
      if (typeof field === 'string') writer.writeString(field);
      else if (typeof field === 'number') writer.writeInt(field);
      else writer.writeBool(field);
    }
  };
  return requestFrame({ op, write }, 0);
}

/**
 * Divides a stream into frames. It shares no code with the server or the client, and accepts any
 * length; after a negative one, all bytes remain in `rest`.
 */
export class FrameSplitter {
  /** The length that the incomplete frame has announced; null if that has not arrived yet. */
  pendingLength: number | null = null;
  #parts: Buffer[] = [];
  #partBytes = 0;

  /** The bytes that are not a whole frame. */
  get rest(): Buffer {
    return Buffer.concat(this.#parts);
  }

  /** Adds bytes, and returns the payloads of the completed frames, which can be views of them. */
  push(chunk: Buffer): Buffer[] {
    this.#parts.push(chunk);
    this.#partBytes += chunk.length;
    // A long frame is copied once, when it is complete.
    if (this.#partBytes < 4 + (this.pendingLength ?? 0)) return [];
    const bytes = this.#parts.length === 1 ? chunk : this.rest;
    const frames: Buffer[] = [];
    let at = 0;
    this.pendingLength = null;
    while (this.pendingLength === null && bytes.length - at >= 4) {
      const length = bytes.readInt32BE(at);
      if (length < 0 || bytes.length - at - 4 < length) this.pendingLength = length;
      else {
        frames.push(bytes.subarray(at + 4, at + 4 + length));
        at += 4 + length;
      }
    }
    this.#parts = at === bytes.length ? [] : [bytes.subarray(at)];
    this.#partBytes = bytes.length - at;
    return frames;
  }
}
