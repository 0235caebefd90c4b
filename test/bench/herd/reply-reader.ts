import { crc32 } from 'node:zlib';

/** ReplyHeader = xid, zxid, err */
export const HEADER_BYTES = 16;
/** Enough for a handshake, a watch event or a Stat. */
const HEAD_BYTES = 256;
const LENGTH_BYTES = 4;

/** A frame without its length prefix. It is valid only during the callback. */
export type FrameSummary = {
  /** The start of the frame, or all of it if it is short or `keepsAll` is set. */
  readonly head: Buffer;
  readonly frameBytes: number;
  /** CRC-32 of what follows the reply header; 0 if the frame is short. */
  readonly checksum: number;
};

/** Splits a connection's input into frames. Of a long frame, it keeps the start and a checksum. */
export class ReplyReader {
  /** Whether long frames are kept whole. */
  keepsAll = false;
  readonly #onFrame: (frame: FrameSummary) => void;
  readonly #shortHead = Buffer.allocUnsafe(HEAD_BYTES);
  #head = this.#shortHead;
  #missingLengthBytes = LENGTH_BYTES;
  #frameBytes = 0;
  #receivedBytes = 0;
  #checksum = 0;

  constructor(onFrame: (frame: FrameSummary) => void) {
    this.#onFrame = onFrame;
  }

  /** Consumes the first `byteCount` bytes of `input`, and keeps no reference to it. */
  push(input: Buffer, byteCount: number): void {
    let offset = 0;
    while (offset < byteCount) {
      if (this.#missingLengthBytes > 0) this.#takeLengthByte(input[offset++]!);
      else offset = this.#takeContent(input, offset, byteCount);
    }
  }

  #takeLengthByte(byte: number): void {
    this.#frameBytes = (this.#frameBytes << 8) | byte;
    if (--this.#missingLengthBytes > 0) return;
    this.#head = this.keepsAll ? Buffer.allocUnsafe(this.#frameBytes) : this.#shortHead;
  }

  /** Returns the offset behind the consumed bytes. */
  #takeContent(input: Buffer, start: number, limit: number): number {
    const frameBytes = this.#frameBytes;
    const position = this.#receivedBytes;
    const end = Math.min(limit, start + frameBytes - position);
    if (position < this.#head.length) input.copy(this.#head, position, start, end);
    const bodyStart = start + Math.max(HEADER_BYTES - position, 0);
    if (frameBytes > HEAD_BYTES && bodyStart < end) {
      this.#checksum = crc32(input.subarray(bodyStart, end), this.#checksum);
    }
    this.#receivedBytes += end - start;
    if (this.#receivedBytes < frameBytes) return end;
    const frame = { head: this.#head, frameBytes, checksum: this.#checksum };
    this.#missingLengthBytes = LENGTH_BYTES;
    this.#frameBytes = this.#receivedBytes = this.#checksum = 0;
    this.#onFrame(frame);
    return end;
  }
}
