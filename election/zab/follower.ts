import assert from 'node:assert';
import { Fifo } from '../../lib/fifo.ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import { encodeEmptyPackets } from '../../protocol/quorum-packet.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import type { LearnerEffects, LearnerRole } from './learner-effects.ts';

/**
 * Processes transactions on a follower. It logs each one, acknowledges it when it is on disk, and
 * applies it when it is committed. Each step keeps the order of receipt.
 */
export class Follower implements LearnerRole {
  readonly #effects: Pick<LearnerEffects, 'append' | 'send'>;
  /** Proposals that are not committed. */
  readonly #pending = new Fifo<Zxid>();
  /** Proposals that are not acknowledged. */
  readonly #unacknowledged = new Fifo<Zxid>();
  #isAcknowledging = false;
  /** Whether the leader has sent a watermark, and so needs only the last ACK of a batch. */
  #hasWatermarks = false;
  committed: Zxid = INT64_MINUS_ONE;

  constructor(effects: Pick<LearnerEffects, 'append' | 'send'>) {
    this.#effects = effects;
  }

  begin(zxid: Zxid): void {
    this.committed = zxid;
  }

  onProposal(zxid: Zxid, txn: Buffer): void {
    this.#pending.push(zxid);
    this.#unacknowledged.push(zxid);
    this.#effects.append(zxid, txn);
  }

  onCommit(zxid: Zxid): string | null {
    const first = this.#pending.shift();
    if (first === undefined) return 'no proposal is pending';
    // Applying another transaction would make the history differ from the leader's.
    if (!equalInt64(first, zxid)) return `expected ${zxidToString(first)}`;
    this.committed = zxid;
    // The ACK of NEWLEADER acknowledges all transactions that were committed before it.
    if (!this.#isAcknowledging) this.#unacknowledged.shift();
    return null;
  }

  /** Commits the pending proposals up to a watermark. Returns whether there were any. */
  commitUpTo(zxid: Zxid): boolean {
    assert(this.#isAcknowledging, 'watermarks must follow NEWLEADER');
    this.#hasWatermarks = true;
    const before = this.committed;
    this.committed = takeUpTo(this.#pending, zxid) ?? before;
    return this.committed !== before;
  }

  onInform(): string {
    return 'only observers receive INFORM';
  }

  /** All transactions received before NEWLEADER are on disk now. */
  acknowledge(): void {
    this.#isAcknowledging = true;
    this.#acknowledgeUpTo(this.#unacknowledged.last ?? INT64_MINUS_ONE);
  }

  onDurable(zxid: Zxid): void {
    if (this.#isAcknowledging) this.#acknowledgeUpTo(zxid);
  }

  /** Apache's leader counts the ACKs of each zxid, and so needs one for each transaction. */
  #acknowledgeUpTo(zxid: Zxid): void {
    const zxids: Zxid[] = [];
    const last = takeUpTo(this.#unacknowledged, zxid, this.#hasWatermarks ? null : zxids);
    if (last === undefined) return;
    this.#effects.send(encodeEmptyPackets(PacketType.ACK, this.#hasWatermarks ? [last] : zxids));
  }
}

/** Removes the zxids up to `limit`, and adds them to `taken`. Returns the last one. */
function takeUpTo(zxids: Fifo<Zxid>, limit: Zxid, taken: Zxid[] | null = null): Zxid | undefined {
  let last: Zxid | undefined;
  while (zxids.first !== undefined && compareInt64(zxids.first, limit) <= 0) {
    last = zxids.shift() as Zxid;
    taken?.push(last);
  }
  return last;
}
