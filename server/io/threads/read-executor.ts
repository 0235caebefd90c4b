import { JuteWriter } from 'jute-ts';
import { copyWords, WORD_COPY_BYTES } from '../../../lib/copy-bytes.ts';
import { readInt32 } from '../../../lib/int32.ts';
import { viewOf } from '../../../lib/view-of.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { isKeeperPath } from '../../../protocol/keeper.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import {
  exists,
  getChildren,
  getChildren2,
  getData,
} from '../../clients/request/read/simple-reads.ts';
import type { ViewRead } from '../../clients/request/read/view-read.ts';

/** int xid, int type, int length of the path; and a boolean after the path. */
const BODY_AT = 8;
const FIXED_BYTES = BODY_AT + 5;
/** int32 length, int xid, long zxid, int err. */
const REPLY_HEAD_BYTES = 20;
const LENGTH_BYTES = 4;
/** Size of the replies that are sent together. A longer one is left to the main thread. */
const OUTPUT_BYTES = 64 * 1024;

/**
 * Executes the reads of `request/read/` on a tree that the main thread changes, and collects their
 * replies. The main thread gets all requests that are not simple: watches, ACLs without a grant,
 * long replies, malformed requests, and reads while the tree changes.
 *
 * Until a read is validated, each number that it has taken from the tree can be anything. So it
 * writes only to a draft, and its reply joins the others afterwards.
 */
export class ReadExecutor {
  readonly #draft: Buffer = Buffer.allocUnsafeSlow(OUTPUT_BYTES);
  readonly #draftView: DataView = viewOf(this.#draft);
  /** Writes to the draft, and cannot replace it by a longer buffer. */
  readonly #writer: JuteWriter = new JuteWriter().reset(this.#draft);
  /** The validated replies. No read has a reference to them. */
  #output: Buffer = Buffer.allocUnsafeSlow(OUTPUT_BYTES);
  #outputView: DataView = viewOf(this.#output);
  #outputBytes = 0;

  /** Whether the replies since the last `take` should be sent before the next read. */
  get isFull(): boolean {
    return this.#outputBytes > OUTPUT_BYTES / 2;
  }

  /** Returns the replies since the last call. They are valid until the next `execute`. */
  take(): Buffer {
    const replies = this.#output.subarray(0, this.#outputBytes);
    this.#outputBytes = 0;
    return replies;
  }

  /** Uses another buffer for the next replies, because the last ones are not sent yet. */
  leaveBuffer(): void {
    this.#output = Buffer.allocUnsafeSlow(OUTPUT_BYTES);
    this.#outputView = viewOf(this.#output);
  }

  /**
   * Executes the request `bytes[start, end)`, after `read.tree.begin` has returned true. Returns
   * the length of the reply; −1 if this is not a simple read, or the tree has changed.
   */
  execute(read: ViewRead, bytes: Buffer, start: number, end: number): number {
    if (!this.#writeDraft(read, bytes, start, end)) return -1;
    const length = this.#writer.offset;
    const at = this.#outputBytes;
    if (at + length > OUTPUT_BYTES) return -1;
    if (length <= WORD_COPY_BYTES) copyWords(this.#draftView, 0, this.#outputView, at, length);
    else this.#draft.copy(this.#output, at, 0, length);
    this.#outputBytes += length;
    return length - LENGTH_BYTES;
  }

  /** Returns whether the draft has a valid reply. */
  #writeDraft(read: ViewRead, bytes: Buffer, start: number, end: number): boolean {
    const pathBytes = end - start - FIXED_BYTES;
    if (pathBytes < 0 || readInt32(bytes, start + BODY_AT) !== pathBytes) return false;
    const xid = readInt32(bytes, start);
    const isWatching = bytes[end - 1] !== 0;
    // Only the main thread knows whether the server has a `/keeper` of its own.
    if (xid <= 0 || isWatching || isKeeperPath(bytes, start + BODY_AT + 4, pathBytes)) return false;
    const writer = this.#writer;
    const view = read.tree;
    let err: ErrorCode | null;
    writer.offset = REPLY_HEAD_BYTES;
    read.writer = writer;
    read.reader.reset(bytes, start + BODY_AT, end);
    try {
      err = answer(read, readInt32(bytes, start + 4));
    } catch {
      // The tree has changed, or the reply is too long.
      return false;
    }
    const { zxidHi, zxidLo } = view;
    if (err === null || !view.isValid) return false;
    if (err === ErrorCode.NOAUTH && read.missingAclId !== null) {
      read.client.onMissingGrant(read.missingAclId);
    }
    if (err !== ErrorCode.OK && err !== ErrorCode.NONODE) return false;
    const draft = this.#draftView;
    draft.setInt32(0, writer.offset - LENGTH_BYTES);
    draft.setInt32(4, xid);
    draft.setInt32(8, zxidHi);
    draft.setInt32(12, zxidLo);
    draft.setInt32(16, err);
    return true;
  }
}

/** Writes the body of the reply and returns its error; null if only the main thread has `type`. */
function answer(read: ViewRead, type: number): ErrorCode | null {
  read.isList = type === OpCode.getChildren || type === OpCode.getChildren2;
  if (type === OpCode.getData) return getData(read);
  if (type === OpCode.exists) return exists(read);
  if (type === OpCode.getChildren) return getChildren(read);
  return type === OpCode.getChildren2 ? getChildren2(read) : null;
}
