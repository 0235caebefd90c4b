import assert from 'node:assert';
import type { LeaseOutput } from './lease-events.ts';
import { guardMs } from './lease-timing.ts';
import type { GrantRequest } from './ports.ts';

type Round = {
  readonly round: number;
  readonly sentMs: number;
  /** Peers that have not granted. */
  readonly missing: Set<string>;
};

/** Number of rounds whose grants still count. */
const MAX_ROUNDS = 8;

/**
 * Extends a lease without the ensemble. By a grant, a peer commits not to take the addresses for
 * one lease time. A round of requests succeeds only if every peer has granted it.
 */
export class PeerGrants {
  readonly #peers: readonly string[];
  #nextRound: number;
  #rounds: Round[] = [];
  /** Time before which no new round starts. */
  askAtMs = 0;
  /** End of the grants that this machine has given. */
  givenUntilMs = 0;

  /** @param firstRound a number that no earlier agent has reached: its grants may still arrive */
  constructor(peers: readonly string[], firstRound: number) {
    this.#peers = peers;
    this.#nextRound = firstRound;
  }

  /** Grants a peer the addresses for its lease time and a guard. */
  give(
    nowMs: number,
    { peer, request }: { readonly peer: string; readonly request: GrantRequest },
    out: LeaseOutput[],
  ): void {
    assert(this.#peers.includes(peer), 'only a listed peer gets a grant');
    const untilMs = nowMs + request.leaseMs + guardMs(request.leaseMs);
    this.givenUntilMs = Math.max(this.givenUntilMs, untilMs);
    out.push({ kind: 'grant', peer, round: request.round });
  }

  ask(nowMs: number, leaseMs: number, out: LeaseOutput[]): void {
    this.askAtMs = nowMs + leaseMs / 15;
    const round = this.#nextRound;
    this.#nextRound = (round + 1) >>> 0;
    this.#rounds = [
      ...this.#rounds.slice(1 - MAX_ROUNDS),
      { round, sentMs: nowMs, missing: new Set(this.#peers) },
    ];
    out.push({ kind: 'ask', request: { round, leaseMs } });
  }

  /** Returns when the round was sent, if this grant completes it; otherwise null. */
  onGrant(peer: string, round: number): number | null {
    const asked = this.#rounds.find((each) => each.round === round);
    if (asked === undefined || !asked.missing.delete(peer) || asked.missing.size > 0) return null;
    return asked.sentMs;
  }
}
