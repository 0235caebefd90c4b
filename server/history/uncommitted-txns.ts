import { JuteReader, RecentStrings } from 'jute-ts';
import { Fifo } from '../../lib/fifo.ts';
import { keepExample } from '../../lib/keep-example.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { dataEndOf, dataOfPacket, PACKET_HEAD_BYTES } from '../../protocol/quorum-packet.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { KnownNode } from '../../storage/tree/known-node.ts';
import { decodeTxn, typeOfTxn } from '../../storage/txn-codec.ts';

/** A transaction in the log that is not known to be committed. */
export type UncommittedTxn = {
  readonly zxid: Zxid;
  /** Encoded PROPOSAL. */
  readonly packet: Buffer;
};

export type DecodedTxn = ReturnType<typeof decodeTxn> & { readonly packet: Buffer };

/**
 * A node that the tree has not found yet. It is not a literal: when the first id is stored as a
 * double, V8 in Node.js 20 can keep the outdated layout of a literal, and then fails to compile the
 * functions that create it, again and again.
 */
class UnknownNode implements KnownNode {
  slot = -1;
  nodeId = 0;
  readonly digest = 0;
}
keepExample(new UnknownNode());

/** Transactions in the log that are not known to be committed, and so are not in the database. */
export class UncommittedTxns {
  readonly #txns = new Fifo<UncommittedTxn>();
  /** What `next` has returned last; null if it was removed. */
  #next: DecodedTxn | null = null;
  readonly #reader: JuteReader = new JuteReader({
    maxBufferBytes: 0x7fff_ffff,
    strings: new RecentStrings(),
  });

  get isEmpty(): boolean {
    return this.#txns.count === 0;
  }

  /** Whether one of them can create a znode. */
  get mayMakeZnodes(): boolean {
    for (const { packet } of this.#txns) {
      const type = typeOfTxn(dataOfPacket(packet));
      const isOfSession = type === OpCode.createSession || type === OpCode.closeSession;
      if (!isOfSession && type !== OpCode.error) return true;
    }
    return false;
  }

  add(txn: UncommittedTxn): void {
    this.#txns.push(txn);
  }

  /** Returns the oldest one; null if there is none up to `zxid`. `shift` removes it. */
  next(zxid: Zxid | null): DecodedTxn | null {
    const { first } = this.#txns;
    if (first === undefined || (zxid !== null && compareInt64(first.zxid, zxid) > 0)) return null;
    const { packet } = first;
    if (this.#next?.packet !== packet) this.#next = this.#decode(packet);
    return this.#next;
  }

  /** Removes the oldest one. */
  shift(): void {
    this.#txns.shift();
    this.#next = null;
  }

  #decode(packet: Buffer): DecodedTxn {
    const { txn, digest } = decodeTxn(
      this.#reader.reset(packet, PACKET_HEAD_BYTES, dataEndOf(packet)),
    );
    // The tree sets the slot and the id of the node, by which others find it faster.
    (txn as { known?: KnownNode }).known = new UnknownNode();
    return { txn, digest, packet };
  }

  removeAbove(zxid: Zxid): void {
    for (;;) {
      const { last } = this.#txns;
      if (last === undefined || compareInt64(last.zxid, zxid) <= 0) return;
      this.#txns.pop();
    }
  }

  clear(): void {
    this.#next = null;
    this.#txns.clear();
  }
}
