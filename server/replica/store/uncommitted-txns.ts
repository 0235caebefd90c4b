import { Fifo } from '../../../lib/fifo.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { dataEndOf, dataOfPacket, PACKET_HEAD_BYTES } from '../../../protocol/quorum-packet.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import { typeOfTxn } from '../../../storage/txn/txn-codec.ts';
import { TxnScanner } from '../../../storage/txn/txn-scanner.ts';

/** A transaction in the log that is not known to be committed. */
export type UncommittedTxn = {
  readonly zxid: Zxid;
  /** Encoded PROPOSAL. */
  readonly packet: Buffer;
};

export type ScannedTxn = { readonly txn: EncodedTxn; readonly packet: Buffer };

/** Transactions in the log that are not known to be committed, and so are not in the database. */
export class UncommittedTxns {
  readonly #txns = new Fifo<UncommittedTxn>();
  readonly #scanner: TxnScanner = new TxnScanner();

  get isEmpty(): boolean {
    return this.#txns.count === 0;
  }

  /** Whether one of them can create a znode. */
  get mayMakeZnodes(): boolean {
    for (const { packet } of this.#txns) {
      if (isWrite(typeOfTxn(dataOfPacket(packet)))) return true;
    }
    return false;
  }

  add(txn: UncommittedTxn): void {
    this.#txns.push(txn);
  }

  /** Removes and returns the oldest transaction; null if there is none up to `zxid`. */
  take(zxid: Zxid | null): ScannedTxn | null {
    const { first } = this.#txns;
    if (first === undefined || (zxid !== null && compareInt64(first.zxid, zxid) > 0)) return null;
    const { packet } = first;
    this.#txns.shift();
    return { txn: this.#scanner.scan(packet, PACKET_HEAD_BYTES, dataEndOf(packet)), packet };
  }

  removeAbove(zxid: Zxid): void {
    for (;;) {
      const { last } = this.#txns;
      if (last === undefined || compareInt64(last.zxid, zxid) <= 0) return;
      this.#txns.pop();
    }
  }

  clear(): void {
    this.#txns.clear();
  }
}

/** Returns whether a type of txn is neither that of a session nor that of a failed request. */
export function isWrite(type: number): boolean {
  return type !== OpCode.createSession && type !== OpCode.closeSession && type !== OpCode.error;
}
