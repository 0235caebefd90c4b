import { JuteError, JuteReader } from 'jute-ts';
import { ChunkBuffer } from '../lib/chunk-buffer.ts';
import { readInt32 } from '../lib/int32.ts';
import { type Id, readId } from './generated/data.ts';
import type { QuorumPacket } from './generated/quorum.ts';
import { INT64_ZERO } from './int64.ts';
import { packetTypeName } from './packet-type.ts';
import { EMPTY_PACKET_BYTES, PACKET_HEAD_BYTES } from './quorum-packet.ts';
import type { Zxid } from './zxid.ts';

export type QuorumPacketReaderOptions = {
  /** Longest data of a packet, in bytes. */
  readonly maxDataBytes: number;
};

/** Bytes that are no stream of packets; the connection is unusable. */
export class QuorumPacketError extends Error {
  override readonly name: string = 'QuorumPacketError';
}

/**
 * Largest number of identities of a client in a forwarded request, and their largest size. The
 * leader closes the connection of a server that sends more, so a server must not accept more from
 * its clients.
 */
export const MAX_IDS = 1024;
export const MAX_IDS_BYTES: number = 1 << 20;
/** Longest text between packets. The only one is `BenWasHere`, which ends a snapshot. */
const MAX_TEXT_BYTES = 64;

/**
 * Splits the stream of the quorum port into packets and the bytes between them.
 *
 *     reader.push(chunk);
 *     while (reader.next()) use(reader);
 *
 * The reader itself is the packet that was found. Its `data` is a view of the received bytes, and
 * stays valid. Bytes are copied only if a packet arrives in several chunks, into a buffer that
 * doubles. So a malicious length costs at most twice the bytes that were sent.
 */
export class QuorumPacketReader implements QuorumPacket {
  /** Longest data of the next packet, in bytes. */
  maxDataBytes: number;
  readonly #jute: JuteReader = new JuteReader({ maxBufferBytes: MAX_IDS_BYTES });
  /** Creates views of the data three times as fast as `subarray`. `next` checks their length. */
  readonly #dataReader: JuteReader = new JuteReader({ maxBufferBytes: 0x7fff_ffff });
  readonly #received = new ChunkBuffer();
  #isBad = false;
  /** The last ids and their bytes. Most requests have the identities of the one before. */
  #lastIds: readonly Id[] = NO_IDS;
  #lastIdsBytes: Uint8Array = new Uint8Array(0);

  type = 0;
  zxid: Zxid = INT64_ZERO;
  data: Buffer | null = null;
  authinfo: readonly Id[] | null = null;

  constructor(options: QuorumPacketReaderOptions) {
    this.maxDataBytes = options.maxDataBytes;
  }

  /** Number of received bytes that were not consumed. */
  get bufferedBytes(): number {
    return this.#received.length;
  }

  /** Adds received bytes. The reader keeps the chunk, which must not change any more. */
  push(chunk: Buffer): void {
    const { buffer, start, length } = this.#received;
    const dataBytes = length < PACKET_HEAD_BYTES ? -1 : readInt32(buffer, start + 12);
    this.#received.push(chunk, dataBytes < 0 ? undefined : PACKET_HEAD_BYTES + dataBytes + 4);
  }

  /**
   * Advances to the next packet; false if it is incomplete.
   *
   * @throws QuorumPacketError, also from then on
   */
  next(): boolean {
    this.#checkGood();
    const received = this.#received;
    const { buffer, start, end } = received;
    if (end - start < PACKET_HEAD_BYTES) return false;
    const dataLength = readInt32(buffer, start + 12);
    if (dataLength < -1 || dataLength > this.maxDataBytes) {
      this.#fail(
        `a packet of type ${packetTypeName(readInt32(buffer, start))} says that it has ${dataLength} bytes of data, and ${this.maxDataBytes} are accepted`,
      );
    }
    const dataStart = start + PACKET_HEAD_BYTES;
    const dataEnd = dataStart + Math.max(dataLength, 0);
    if (end < dataEnd + 4) return false;
    const idCount = readInt32(buffer, dataEnd);
    if (idCount > MAX_IDS) this.#fail(`a packet with ${idCount} ids, and ${MAX_IDS} are accepted`);
    if (idCount > 0) {
      if (!this.#readIds(dataEnd + 4, idCount)) return false;
    } else {
      this.authinfo = idCount === -1 ? null : NO_IDS;
      received.start = dataEnd + 4;
    }
    this.type = readInt32(buffer, start);
    this.zxid = { hi: readInt32(buffer, start + 4), lo: readInt32(buffer, start + 8) };
    this.data = this.#dataReader.reset(buffer, start + 12, dataEnd).readBuffer();
    return true;
  }

  /**
   * Advances over the packets that directly follow, have the same type and a later zxid, and are
   * empty. Returns their number; the last one is the present packet then.
   */
  skipSeries(): number {
    const received = this.#received;
    const { buffer, end } = received;
    const { type } = this;
    const { hi } = this.zxid;
    let { lo } = this.zxid;
    let count = 0;
    for (let at = received.start; at + EMPTY_PACKET_BYTES <= end; at += EMPTY_PACKET_BYTES) {
      const nextLo = readInt32(buffer, at + 8);
      const isInSeries =
        readInt32(buffer, at) === type &&
        readInt32(buffer, at + 4) === hi &&
        nextLo >>> 0 > lo >>> 0 &&
        readInt32(buffer, at + 12) === -1 &&
        readInt32(buffer, at + 16) === -1;
      if (!isInSeries) break;
      lo = nextLo;
      count++;
    }
    if (count === 0) return 0;
    received.start += count * EMPTY_PACKET_BYTES;
    this.zxid = { hi, lo };
    this.data = null;
    this.authinfo = null;
    return count;
  }

  /**
   * Returns the bytes after the last packet, for content that is no packet: a view that is valid
   * until the next `push`.
   */
  peekRest(): Buffer {
    const { buffer, start, end } = this.#received;
    return buffer.subarray(start, end);
  }

  /** Consumes `bytes` of what `peekRest` returns. */
  skip(bytes: number): void {
    const received = this.#received;
    received.start = Math.min(received.start + bytes, received.end);
  }

  /**
   * Consumes a text (`ustring`) between packets; undefined if it is incomplete.
   *
   * @throws QuorumPacketError
   */
  nextText(): string | undefined {
    this.#checkGood();
    const received = this.#received;
    const { buffer, start, end } = received;
    if (end - start < 4) return undefined;
    const length = readInt32(buffer, start);
    if (length < 0 || length > MAX_TEXT_BYTES) this.#fail(`a text of ${length} bytes`);
    if (end - start - 4 < length) return undefined;
    received.start = start + 4 + length;
    return buffer.toString('latin1', start + 4, received.start);
  }

  /** Returns false if fewer bytes have arrived. */
  #readIds(start: number, count: number): boolean {
    const received = this.#received;
    if (count === this.#lastIds.length && this.#repeatsIds(start)) {
      this.authinfo = this.#lastIds;
      received.start = start + this.#lastIdsBytes.length;
      return true;
    }
    const jute = this.#jute.reset(received.buffer, start, received.end);
    const ids: Id[] = [];
    try {
      for (let i = 0; i < count; i++) ids.push(readId(jute));
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      if (error.code !== 'UNEXPECTED_END') this.#fail(error.message);
      if (received.end - start > MAX_IDS_BYTES)
        this.#fail(`ids of more than ${MAX_IDS_BYTES} bytes`);
      return false;
    }
    this.authinfo = ids;
    received.start = jute.offset;
    this.#lastIds = ids;
    this.#lastIdsBytes = Buffer.from(received.buffer.subarray(start, jute.offset));
    return true;
  }

  #repeatsIds(start: number): boolean {
    const { buffer, end } = this.#received;
    const last = this.#lastIdsBytes;
    if (end - start < last.length) return false;
    for (let i = 0; i < last.length; i++) if (buffer[start + i] !== last[i]) return false;
    return true;
  }

  #checkGood(): void {
    if (this.#isBad) throw new QuorumPacketError('an earlier packet of the stream was invalid');
  }

  #fail(problem: string): never {
    this.#isBad = true;
    throw new QuorumPacketError(problem);
  }
}

const NO_IDS: readonly Id[] = [];
