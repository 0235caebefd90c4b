import type { ServerId } from '../membership/server-id.ts';
import { agree, type CastVote } from './vote.ts';

/** The last vote of each voter: either of one round, or of servers whose election is over. */
export class Ballots {
  readonly #votes = new Map<ServerId, CastVote>();

  cast(from: ServerId, vote: CastVote): void {
    this.#votes.set(from, vote);
  }

  of(id: ServerId): CastVote | undefined {
    return this.#votes.get(id);
  }

  remove(from: ServerId): void {
    this.#votes.delete(from);
  }

  clear(): void {
    this.#votes.clear();
  }

  /** Returns the voters whose vote agrees with `vote`. */
  supportersOf(vote: CastVote): ReadonlySet<ServerId> {
    const supporters = new Set<ServerId>();
    for (const [id, own] of this.#votes) if (agree(vote, own)) supporters.add(id);
    return supporters;
  }
}
