import { compareInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';

/** What a follower has acknowledged, and for how long its leader has waited for the rest. */
export class AwaitedAcks {
  /** Zxids of the last proposal and of the last ACK; −1 if there was none. */
  lastProposed: Zxid = INT64_MINUS_ONE;
  acknowledged: Zxid = INT64_MINUS_ONE;
  /** The proposal whose ACK is timed; null if all are acknowledged. */
  awaited: Zxid | null = null;
  /** Time for which it has been awaited, in steps of the leader and in half ticks. */
  steps = 0;
  halfTicks = 0;
  /** Number of these half ticks since the follower has last made progress. */
  stalledHalfTicks = 0;

  onProposed(zxid: Zxid): void {
    this.lastProposed = zxid;
    this.awaited ??= zxid;
  }

  onAck(zxid: Zxid): void {
    if (compareInt64(zxid, this.acknowledged) <= 0) return;
    this.acknowledged = zxid;
    this.stalledHalfTicks = 0;
    if (this.awaited === null || compareInt64(zxid, this.awaited) < 0) return;
    this.awaited = compareInt64(this.lastProposed, zxid) > 0 ? this.lastProposed : null;
    this.steps = 0;
    this.halfTicks = 0;
  }

  onStep(): void {
    if (this.awaited !== null) this.steps++;
  }

  onHalfTick(): void {
    if (this.awaited === null) return;
    this.halfTicks++;
    this.stalledHalfTicks++;
  }
}
