import type { ServerId } from './server-id.ts';

/** Decides whether a set of servers is a quorum of the ensemble. */
export interface QuorumVerifier {
  /** Ids of the voters. */
  readonly voters: ReadonlySet<ServerId>;
  /** Returns whether `acks` contains a quorum. Ignores ids of servers that do not vote. */
  containsQuorum(acks: ReadonlySet<ServerId>): boolean;
  /**
   * Returns the weight of a voter; 0 for servers that do not vote. A voter of weight 0 is never
   * elected.
   */
  weightOf(id: ServerId): number;
  /** Returns whether one of `servers` can be elected, whichever rule turns out to be in force. */
  containsLeader(servers: Iterable<ServerId>): boolean;
  /** Returns a text that is equal for voters that are interchangeable in every quorum. */
  classOf(id: ServerId): string;
  /**
   * Returns how many of these servers can fail, whichever they are, so that the others are still a
   * quorum; -1 if they are no quorum.
   */
  toleratedFailureCount(serving: ReadonlySet<ServerId>): number;
}

/**
 * Requires more than half of the voters (QuorumMaj). An ensemble of one server is a quorum by
 * itself.
 */
export class MajorityVerifier implements QuorumVerifier {
  readonly voters: ReadonlySet<ServerId>;

  constructor(voters: Iterable<ServerId>) {
    this.voters = new Set(voters);
  }

  containsQuorum(acks: ReadonlySet<ServerId>): boolean {
    let count = 0;
    for (const id of acks) if (this.voters.has(id)) count += 1;
    return count * 2 > this.voters.size;
  }

  weightOf(id: ServerId): number {
    return this.voters.has(id) ? 1 : 0;
  }

  containsLeader(servers: Iterable<ServerId>): boolean {
    return [...servers].some((id) => this.weightOf(id) > 0);
  }

  classOf(): string {
    return '';
  }

  toleratedFailureCount(serving: ReadonlySet<ServerId>): number {
    const count = [...serving].filter((id) => this.voters.has(id)).length;
    return Math.max(-1, count - Math.floor(this.voters.size / 2) - 1);
  }
}

/** A group of servers with their weights. */
export type VoterGroup = ReadonlyMap<ServerId, number>;

/**
 * Requires more than half of the weight in each of more than half of the groups
 * (QuorumHierarchical). Groups with a total weight of 0 do not count. As with majorities, any two
 * quorums have a server in common.
 */
export class HierarchicalVerifier implements QuorumVerifier {
  readonly voters: ReadonlySet<ServerId>;
  readonly #groups: readonly { readonly members: VoterGroup; readonly weight: number }[];
  readonly #weights: ReadonlyMap<ServerId, number>;

  /**
   * @param groups disjoint; weights are integers of 0 or more
   * @param voters the servers that vote; others, which are observers, only add to the total weight
   *   of their group
   */
  constructor(groups: Iterable<VoterGroup>, voters: Iterable<ServerId>) {
    this.voters = new Set(voters);
    this.#groups = [...groups]
      .map((members) => ({ members, weight: [...members.values()].reduce((a, b) => a + b, 0) }))
      .filter(({ weight }) => weight > 0);
    this.#weights = new Map(this.#groups.flatMap(({ members }) => [...members]));
  }

  containsQuorum(acks: ReadonlySet<ServerId>): boolean {
    let won = 0;
    for (const { members, weight } of this.#groups) {
      let acked = 0;
      for (const [id, own] of members) if (acks.has(id) && this.voters.has(id)) acked += own;
      if (acked * 2 > weight) won += 1;
    }
    return won * 2 > this.#groups.length;
  }

  weightOf(id: ServerId): number {
    return this.voters.has(id) ? (this.#weights.get(id) ?? 0) : 0;
  }

  containsLeader(servers: Iterable<ServerId>): boolean {
    return [...servers].some((id) => this.weightOf(id) > 0);
  }

  classOf(id: ServerId): string {
    return `${this.#groups.findIndex(({ members }) => members.has(id))}:${this.weightOf(id)}`;
  }

  toleratedFailureCount(serving: ReadonlySet<ServerId>): number {
    // For each group with a majority: how many failures take it away, if the heaviest fail first.
    const costs: number[] = [];
    for (const { members, weight } of this.#groups) {
      const weights = [...members]
        .filter(([id]) => serving.has(id) && this.voters.has(id))
        .map(([, own]) => own)
        .sort((a, b) => b - a);
      let left = weights.reduce((a, b) => a + b, 0);
      if (left * 2 <= weight) continue;
      let cost = 0;
      while (left * 2 > weight) left -= weights[cost++]!;
      costs.push(cost);
    }
    const spareGroupCount = costs.length - Math.floor(this.#groups.length / 2) - 1;
    if (spareGroupCount < 0) return -1;
    const cheapest = costs.sort((a, b) => a - b).slice(0, spareGroupCount + 1);
    return cheapest.reduce((a, b) => a + b, 0) - 1;
  }
}

/**
 * Requires a quorum of each of several rules. While the ensemble is being changed, decisions need
 * quorums of the old and of the new members, because either may turn out to be in force.
 */
export class JointVerifier implements QuorumVerifier {
  readonly voters: ReadonlySet<ServerId>;
  readonly #verifiers: readonly QuorumVerifier[];

  constructor(verifiers: readonly QuorumVerifier[]) {
    this.#verifiers = verifiers;
    this.voters = new Set(verifiers.flatMap(({ voters }) => [...voters]));
  }

  containsQuorum(acks: ReadonlySet<ServerId>): boolean {
    return this.#verifiers.every((verifier) => verifier.containsQuorum(acks));
  }

  weightOf(id: ServerId): number {
    return Math.max(...this.#verifiers.map((verifier) => verifier.weightOf(id)));
  }

  containsLeader(servers: Iterable<ServerId>): boolean {
    const all = [...servers];
    return this.#verifiers.every((verifier) => verifier.containsLeader(all));
  }

  classOf(id: ServerId): string {
    return this.#verifiers
      .map((verifier) => `${verifier.voters.has(id)} ${verifier.classOf(id)}`)
      .join();
  }

  toleratedFailureCount(serving: ReadonlySet<ServerId>): number {
    return Math.min(...this.#verifiers.map((verifier) => verifier.toleratedFailureCount(serving)));
  }
}
