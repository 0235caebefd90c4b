import { JuteError, type JuteErrorCode } from './error.ts';
import type { Int64 } from './int64.ts';
import type { RecentStrings } from './recent-strings.ts';
import { decodeString } from './string-codec.ts';

export type JuteReaderOptions = {
  /**
   * Limit of a `ustring` or `buffer` in bytes. Default: that of ZooKeeper, twice `jute.maxbuffer` =
   * 2 * 0xfffff.
   */
  readonly maxBufferBytes?: number;
  /**
   * Limit of nested records of a recursive schema. Default 64, which is far more than schemas need
   * and far less than the stack allows.
   */
  readonly maxDepth?: number;
  /** Finds strings that occur again and again; by default, each is decoded. */
  readonly strings?: RecentStrings;
};

/**
 * Reads Jute values from a buffer of the caller without copying: `readBuffer` returns views.
 * `reset` sets the next buffer. Each read is checked against `end`; if it fails, it throws a
 * JuteError with `field`, and `offset` is then undefined.
 */
export class JuteReader {
  /** Input, which must not change while it is read. */
  buffer: Buffer = EMPTY;
  /** Position of the next byte to read. */
  offset: number = 0;
  /** Position after the last byte that can be read. */
  end: number = 0;
  /** Name of the current item for errors; generated readers set it to `Record.field`. */
  field: string = '';
  readonly maxBufferBytes: number;
  readonly maxDepth: number;
  #depth: number = 0;
  /** Buffer of the last view, and the position of its bytes in memory. */
  #viewed: Buffer = EMPTY;
  #memory: ArrayBufferLike = EMPTY.buffer;
  #memoryOffset: number = 0;
  #viewOwner: Buffer = EMPTY;
  #view: DataView = EMPTY_VIEW;
  readonly #strings: RecentStrings | undefined;

  constructor(options: JuteReaderOptions = {}) {
    this.maxBufferBytes = options.maxBufferBytes ?? 0xfffff + 0xfffff;
    this.maxDepth = options.maxDepth ?? 64;
    this.#strings = options.strings;
  }

  /** Sets the input to the bytes [offset, end) of `buffer`, which must contain them. */
  reset(buffer: Buffer, offset: number = 0, end: number = buffer.length): this {
    if (!(offset >= 0 && offset <= end && end <= buffer.length)) {
      throw new RangeError(`[${offset}, ${end}) is not within a buffer of ${buffer.length} bytes`);
    }
    this.buffer = buffer;
    this.offset = offset;
    this.end = end;
    this.field = '';
    this.#depth = 0;
    return this;
  }

  /** The bytes of `buffer`, for reading several at a time. Created once for each buffer. */
  get view(): DataView {
    const { buffer } = this;
    if (buffer !== this.#viewOwner) {
      this.#viewOwner = buffer;
      this.#view = new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
    }
    return this.#view;
  }

  /** Number of bytes that are left to read. */
  get remaining(): number {
    return this.end - this.offset;
  }

  /** Reads a `byte`: one byte, -128..127. */
  readByte(): number {
    const at = this.#advance(1);
    return (this.buffer[at]! << 24) >> 24;
  }

  /** Reads a `boolean`: one byte; 0 is false, everything else is true. */
  readBool(): boolean {
    const at = this.#advance(1);
    return this.buffer[at] !== 0;
  }

  /** Reads an `int`: four bytes, big-endian, signed. */
  readInt(): number {
    const at = this.#advance(4);
    const buffer = this.buffer;
    return (buffer[at]! << 24) | (buffer[at + 1]! << 16) | (buffer[at + 2]! << 8) | buffer[at + 3]!;
  }

  /**
   * Reads a `long`: eight bytes, big-endian, as two signed halves. To avoid the object, call
   * `readInt` twice.
   */
  readLong(): Int64 {
    const at = this.#advance(8);
    const buffer = this.buffer;
    return {
      hi: (buffer[at]! << 24) | (buffer[at + 1]! << 16) | (buffer[at + 2]! << 8) | buffer[at + 3]!,
      lo:
        (buffer[at + 4]! << 24) |
        (buffer[at + 5]! << 16) |
        (buffer[at + 6]! << 8) |
        buffer[at + 7]!,
    };
  }

  /** Reads a `float`: IEEE 754 single, big-endian. */
  readFloat(): number {
    return this.buffer.readFloatBE(this.#advance(4));
  }

  /** Reads a `double`: IEEE 754 double, big-endian. */
  readDouble(): number {
    return this.buffer.readDoubleBE(this.#advance(8));
  }

  /**
   * Reads a `ustring`: int length (-1 = null) and UTF-8; malformed parts become U+FFFD as in Java.
   */
  readString(): string | null {
    const length = this.#readLength();
    if (length < 0) return null;
    const at = this.#advance(length);
    const end = at + length;
    return this.#strings === undefined
      ? decodeString(this.buffer, at, end)
      : this.#strings.decode(this.buffer, at, end);
  }

  /**
   * Reads a `buffer`: int length (-1 = null) and bytes. Returns a view, which is valid as long as
   * the input.
   */
  readBuffer(): Buffer | null {
    const length = this.#readLength();
    if (length < 0) return null;
    const at = this.#advance(length);
    const { buffer } = this;
    if (buffer !== this.#viewed) {
      this.#viewed = buffer;
      this.#memory = buffer.buffer;
      this.#memoryOffset = buffer.byteOffset;
    }
    return new View(this.#memory, this.#memoryOffset + at, length);
  }

  /**
   * Skips a `buffer` or `ustring`, and returns its length; -1 = null. Its bytes end at `offset`.
   */
  skipBuffer(): number {
    const length = this.#readLength();
    if (length > 0) this.#advance(length);
    return length;
  }

  /**
   * Reads the count of a vector whose items take at least `minItemBytes` (1 or more) each; -1 =
   * null. Rejects a count that the remaining bytes cannot hold before any allocation. Counts below
   * -1 become 0 as in Java's reader, because peers can see the difference.
   */
  readCount(minItemBytes: number): number {
    const at = this.offset;
    const count = this.readInt();
    if (count < 0) return count === -1 ? -1 : 0;
    if (count * minItemBytes > this.end - this.offset) {
      const room = this.end - this.offset;
      this.#fail(
        'UNREASONABLE_LENGTH',
        at,
        `count ${count} of items of at least ${minItemBytes} bytes, but ${room} bytes remain,`,
      );
    }
    return count;
  }

  /**
   * Limits the nesting. Generated readers of recursive records call this at the beginning, and
   * `leave` at the end.
   */
  enter(): void {
    if (++this.#depth > this.maxDepth) {
      this.#fail('TOO_DEEP', this.offset, `records nested deeper than ${this.maxDepth}`);
    }
  }

  /** Ends a level that `enter` began. */
  leave(): void {
    this.#depth--;
  }

  #readLength(): number {
    const at = this.offset;
    const length = this.readInt();
    if (length < -1 || length > this.maxBufferBytes) {
      this.#fail(
        'UNREASONABLE_LENGTH',
        at,
        `length ${length} is not within -1..${this.maxBufferBytes}`,
      );
    }
    return length;
  }

  /** Skips `bytes` bytes of the input, and returns their offset. */
  #advance(bytes: number): number {
    const at = this.offset;
    const next = at + bytes;
    if (next > this.end) {
      this.#fail('UNEXPECTED_END', at, `${bytes} bytes needed, ${this.end - at} remain`);
    }
    this.offset = next;
    return at;
  }

  #fail(code: JuteErrorCode, offset: number, reason: string): never {
    throw new JuteError({ code, offset, field: this.field, reason });
  }
}

const EMPTY: Buffer = Buffer.alloc(0);
const EMPTY_VIEW: DataView = new DataView(new ArrayBuffer(0));
/**
 * Constructor of the Buffers that `subarray` returns. `subarray` takes three times as long, because
 * V8 reads the `buffer` and `byteOffset` of a Buffer slowly.
 */
const View = (Buffer as unknown as { readonly [Symbol.species]: ViewConstructor })[Symbol.species];
type ViewConstructor = new (memory: ArrayBufferLike, offset: number, length: number) => Buffer;
