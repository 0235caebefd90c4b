import type { ServerId } from '../../../election/server-id.ts';
import type { LearnerHandler } from '../../../election/zab/learner-handler.ts';
import type { Log } from '../../../lib/log.ts';
import type { KeeperSupport } from '../../../protocol/keeper.ts';

export type KeeperMembersParts = {
  /** Whether this server has announced the flags under its last leader. */
  readonly wasAnnounced: boolean;
  /** Returns the other servers that can become the leader. */
  readonly candidates: () => readonly ServerId[];
  readonly learners: () => Iterable<Pick<LearnerHandler, 'sid' | 'keeper' | 'isWitness'>>;
  readonly log: Pick<Log, 'warn'>;
};

/**
 * Decides for a leader with `clickhouse.enabled` whether the feature flags of ClickHouse Keeper are
 * announced: if all servers that can lead, and all connected learners, have its requests.
 *
 * An absent server counts as it was seen last, so that the flags outlast the loss of a member. If
 * this leader has not seen it, it has the requests if a server that is here has announced the flags
 * before. Correct replies do not depend on this memory: a server forwards Keeper's writes only to a
 * leader that has them.
 */
export class KeeperMembers {
  readonly #parts: KeeperMembersParts;
  /** Whether each candidate had the requests when it was connected last. */
  readonly #seen = new Map<ServerId, boolean>();
  /** The candidates when this server was elected; an earlier decision says nothing about others. */
  #first: readonly ServerId[] | null = null;
  #wasAnnounced: boolean;
  #reported = '';

  constructor(parts: KeeperMembersParts) {
    this.#parts = parts;
    this.#wasAnnounced = parts.wasAnnounced;
  }

  /** Returns the decision for the present members, and logs a new reason against the flags. */
  decide(): KeeperSupport {
    const candidates = this.#parts.candidates();
    this.#first ??= candidates;
    const lacking = new Set<ServerId | null>();
    for (const { sid, keeper, isWitness } of this.#parts.learners()) {
      if (keeper === null || isWitness) continue;
      if (keeper === 'announced') this.#wasAnnounced = true;
      if (sid !== null && candidates.includes(sid)) this.#seen.set(sid, keeper !== 'none');
      if (keeper === 'none') lacking.add(sid);
    }
    const unknown: ServerId[] = [];
    for (const id of candidates) {
      const isVouchedFor = this.#wasAnnounced && this.#first.includes(id);
      if (this.#seen.get(id) === false) lacking.add(id);
      else if (!this.#seen.has(id) && !isVouchedFor) unknown.push(id);
    }
    this.#report([...lacking], unknown);
    return lacking.size + unknown.length === 0 ? 'announced' : 'withheld';
  }

  #report(lacking: readonly (ServerId | null)[], unknown: readonly ServerId[]): void {
    const facts = { withoutRequests: [...lacking].sort(), notSeen: unknown };
    const reported = JSON.stringify(facts);
    if (reported === this.#reported) return;
    this.#reported = reported;
    if (lacking.length + unknown.length === 0) return;
    this.#parts.log.warn(
      facts,
      'withholding the feature flags of ClickHouse Keeper: these members lack its requests, or have not connected yet; run a release of Okapi with clickhouse.enabled=true on each of them, or remove it from the ensemble',
    );
  }
}
