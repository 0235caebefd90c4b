import { Xid } from '../../../../protocol/watch-event.ts';
import { FrameSplitter } from '../../../support/frames.ts';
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
  readonly #splitter = new FrameSplitter();

  constructor(lastZxid: number, handler: ReplyHandler) {
    this.lastZxid = lastZxid;
    this.#handler = handler;
  }

  /** @throws Violation */
  push(chunk: Buffer): void {
    for (const frame of this.#splitter.push(chunk)) {
      this.#checkLength(frame.length);
      this.#onFrame(frame);
    }
    const { pendingLength } = this.#splitter;
    if (pendingLength !== null) this.#checkLength(pendingLength);
  }

  #checkLength(length: number): void {
    if (length >= HEADER_BYTES && length <= MAX_REPLY_BYTES) return;
    throw new Violation(
      'Frame',
      `the frame after xid ${this.answeredCount} has the length ${length}`,
    );
  }

  #onFrame(bytes: Buffer): void {
    if (!this.#hasHandshake) {
      this.#hasHandshake = true;
      this.#handler.onHandshake(bytes);
      return;
    }
    const xid = bytes.readInt32BE(0);
    if (xid === Xid.NOTIFICATION) {
      this.#handler.onEvent(bytes.subarray(HEADER_BYTES));
      return;
    }
    if (xid !== this.answeredCount + 1 || xid > this.sentCount) {
      const state = `${this.answeredCount} of ${this.sentCount} requests have replies`;
      throw new Violation('ReplyOrder', `a reply has the xid ${xid}, but ${state}`);
    }
    const zxid = readLong(bytes, 4);
    if (zxid < this.lastZxid) {
      const [now, before] = [zxid, this.lastZxid].map((it) => `0x${it.toString(16)}`);
      throw new Violation(
        'ZxidOrder',
        `the reply to xid ${xid} has the zxid ${now}, after ${before}`,
      );
    }
    this.lastZxid = zxid;
    this.answeredCount = xid;
    this.#handler.onReply(bytes.readInt32BE(12), bytes, HEADER_BYTES, bytes.length);
  }
}
