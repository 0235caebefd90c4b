import { Xid } from '../../../protocol/watch-event.ts';
import { readLong } from './stat.ts';
import { Violation } from './violation.ts';

export type ReplyHandler = {
  /** The first frame, without its length. */
  onHandshake(frame: Buffer): void;
  /** The body is `bytes` from `start` to `end`, and is valid during the call. */
  onReply(code: number, bytes: Buffer, start: number, end: number): void;
  onEvent(body: Buffer): void;
};

/** No znode of the soak has a longer reply. */
export const MAX_REPLY_BYTES: number = 2 << 20;
const HEADER_BYTES = 16;

/**
 * Divides what a server sends on one connection into frames, and checks their headers. The requests
 * must have the xids 1, 2, 3 and so on. It shares no code with the server or the client.
 */
export class ReplyStream {
  /** The highest zxid that the client has seen. */
  lastZxid: number;
  sentCount = 0;
  answeredCount = 0;
  readonly #handler: ReplyHandler;
  #hasHandshake = false;
  /** The beginning of a frame, and the length that it needs to continue. */
  #parts: Buffer[] = [];
  #partBytes = 0;
  #neededBytes = 0;

  constructor(lastZxid: number, handler: ReplyHandler) {
    this.lastZxid = lastZxid;
    this.#handler = handler;
  }

  /** @throws Violation */
  push(chunk: Buffer): void {
    this.#parts.push(chunk);
    this.#partBytes += chunk.length;
    if (this.#partBytes < this.#neededBytes) return;
    const bytes = this.#parts.length === 1 ? chunk : Buffer.concat(this.#parts);
    let at = 0;
    this.#neededBytes = 0;
    while (bytes.length - at >= 4) {
      const length = bytes.readInt32BE(at);
      if (length < HEADER_BYTES || length > MAX_REPLY_BYTES) {
        throw new Violation(
          'Frame',
          `the frame after xid ${this.answeredCount} has the length ${length}`,
        );
      }
      if (bytes.length - at < 4 + length) {
        this.#neededBytes = 4 + length;
        break;
      }
      this.#onFrame(bytes, at + 4, at + 4 + length);
      at += 4 + length;
    }
    this.#parts = at === bytes.length ? [] : [bytes.subarray(at)];
    this.#partBytes = bytes.length - at;
  }

  #onFrame(bytes: Buffer, start: number, end: number): void {
    if (!this.#hasHandshake) {
      this.#hasHandshake = true;
      this.#handler.onHandshake(bytes.subarray(start, end));
      return;
    }
    const xid = bytes.readInt32BE(start);
    if (xid === Xid.NOTIFICATION) {
      this.#handler.onEvent(bytes.subarray(start + HEADER_BYTES, end));
      return;
    }
    if (xid !== this.answeredCount + 1 || xid > this.sentCount) {
      const state = `${this.answeredCount} of ${this.sentCount} requests have replies`;
      throw new Violation('ReplyOrder', `a reply has the xid ${xid}, but ${state}`);
    }
    const zxid = readLong(bytes, start + 4);
    if (zxid < this.lastZxid) {
      const [now, before] = [zxid, this.lastZxid].map((it) => `0x${it.toString(16)}`);
      throw new Violation(
        'ZxidOrder',
        `the reply to xid ${xid} has the zxid ${now}, after ${before}`,
      );
    }
    this.lastZxid = zxid;
    this.answeredCount = xid;
    this.#handler.onReply(bytes.readInt32BE(start + 12), bytes, start + HEADER_BYTES, end);
  }
}
