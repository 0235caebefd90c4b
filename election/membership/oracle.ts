import type { QuorumVerifier } from './quorum-verifier.ts';
import type { ServerId } from './server-id.ts';

/**
 * Tells whether one of two voters may continue without the other one (`oraclePath`). A program
 * outside of the ensemble decides, and must not allow it to both.
 */
export type Oracle = () => boolean;

/**
 * The quorum rule of a leader with an oracle: of two voters, one alone is a quorum if the oracle
 * allows it. With other numbers of voters, the oracle is not asked (QuorumOracleMaj).
 */
export class OracleVerifier implements QuorumVerifier {
  readonly #rule: QuorumVerifier;
  readonly #mayBeAlone: Oracle;

  constructor(rule: QuorumVerifier, mayBeAlone: Oracle) {
    this.#rule = rule;
    this.#mayBeAlone = mayBeAlone;
  }

  get voters(): ReadonlySet<ServerId> {
    return this.#rule.voters;
  }

  containsQuorum(acks: ReadonlySet<ServerId>): boolean {
    if (this.#rule.containsQuorum(acks)) return true;
    return isOneOfTwo(acks, this.voters) && this.#mayBeAlone();
  }

  weightOf(id: ServerId): number {
    return this.#rule.weightOf(id);
  }

  containsLeader(servers: Iterable<ServerId>): boolean {
    return this.#rule.containsLeader(servers);
  }

  classOf(id: ServerId): string {
    return this.#rule.classOf(id);
  }

  toleratedFailureCount(serving: ReadonlySet<ServerId>): number {
    return this.#rule.toleratedFailureCount(serving);
  }
}

/** Returns whether `servers` contains a voter of an ensemble with two. */
export function isOneOfTwo(servers: ReadonlySet<ServerId>, voters: ReadonlySet<ServerId>): boolean {
  return voters.size === 2 && [...voters].some((id) => servers.has(id));
}
