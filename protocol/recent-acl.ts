import type { JuteReader } from 'jute-ts';
import { viewOf } from '../lib/view-of.ts';
import { type ACL, readACL } from './generated/data.ts';
import { isSameBytes } from './path-bytes.ts';
import { isOpenAcl, OPEN_ACL_UNSAFE } from './permission.ts';

/** Size of an ACL entry with empty strings. */
const MIN_ENTRY_BYTES = 12;
/** Size of the longest list that is recognized. */
const MAX_BYTES = 4096;
const NO_BYTES: DataView = new DataView(new ArrayBuffer(0));

/**
 * Reads ACL lists, and returns the last one again if the next has the same bytes. Successive
 * creates nearly always have one ACL. The open list is returned as `OPEN_ACL_UNSAFE`.
 */
export class RecentAcl {
  /** Bytes of the last list, and their number. */
  #view: DataView = NO_BYTES;
  #length = 0;
  #acl: readonly ACL[] | null = null;

  /** @throws JuteError */
  read(reader: JuteReader): readonly ACL[] | null {
    if (!this.#isNext(reader)) return this.#decode(reader);
    reader.offset += this.#length;
    return this.#acl;
  }

  #isNext({ view, offset, remaining }: JuteReader): boolean {
    const length = this.#length;
    return length > 0 && length <= remaining && isSameBytes(view, offset, this.#view, 0, length);
  }

  #decode(reader: JuteReader): readonly ACL[] | null {
    const start = reader.offset;
    const count = reader.readCount(MIN_ENTRY_BYTES);
    if (count < 0) return null;
    const acl = Array.from({ length: count }, () => readACL(reader));
    if (reader.offset - start > MAX_BYTES) return acl;
    this.#view = viewOf(new Uint8Array(reader.buffer.subarray(start, reader.offset)));
    this.#length = reader.offset - start;
    this.#acl = isOpenAcl(acl) ? OPEN_ACL_UNSAFE : acl;
    return this.#acl;
  }
}
