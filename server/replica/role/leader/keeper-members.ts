import type { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import { type ServerId, serverIdFromInt64 } from '../../../../election/membership/server-id.ts';
import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import type { Log } from '../../../../lib/log.ts';
import type { KeeperCapabilities, KeeperSupport } from '../../../../protocol/keeper.ts';

export type KeeperMembersParts = {
  /** What this server has announced under its last leader. */
  readonly before: KeeperCapabilities;
  readonly membership: { readonly committed: QuorumConfig; readonly proposed: QuorumConfig };
  /** Returns whether a member is neither this server nor a witness. */
  readonly isOther: (id: ServerId) => boolean;
  readonly learners: () => Iterable<
    Pick<LearnerHandler, 'sid' | 'keeper' | 'isWitness' | 'relayed'>
  >;
  readonly log: Pick<Log, 'warn'>;
};

type Connected = KeeperCapabilities & { readonly sid: ServerId | null };

const WARNINGS = {
  keeper:
    'withholding the feature flags of ClickHouse Keeper: these members lack its requests, or have not connected yet; run a release of Okapi with clickhouse.enabled=true on each of them, or remove it from the ensemble',
  largeMultis:
    'rejecting multis of ClickHouse above jute.maxbuffer: these members do not take them, or have not connected yet; run this release of Okapi with clickhouse.enabled=true on each of them, or remove it from the ensemble',
} as const;

/**
 * Decides for a leader with `clickhouse.enabled` what ClickHouse gets:
 *
 * - the feature flags, if all servers that can lead, and all connected learners, have its requests;
 * - large multis, if every server that will receive their transactions takes them. That includes
 *   absent observers, those behind followers, and the members of a pending reconfig.
 */
export class KeeperMembers {
  readonly #parts: KeeperMembersParts;
  readonly #flags: SharedCapability;
  readonly #largeMultis: SharedCapability;
  #reported = '';

  constructor(parts: KeeperMembersParts) {
    this.#parts = parts;
    this.#flags = new SharedCapability('keeper', parts.before);
    this.#largeMultis = new SharedCapability('largeMultis', parts.before);
  }

  /** Returns the decision for the present members, and logs a new reason against it. */
  decide(): KeeperCapabilities {
    const { membership, isOther } = this.#parts;
    const { committed, proposed } = membership;
    const learners = [...this.#parts.learners()].filter(({ isWitness }) => !isWitness);
    const direct = learners.flatMap(({ sid, keeper }) => (keeper ? [{ sid, ...keeper }] : []));
    const relayed = learners
      .flatMap((learner) => learner.relayed)
      .map((it) => ({ ...it, sid: serverIdFromInt64(it.sid) ?? null }));
    const members = new Set([...committed.servers.keys(), ...proposed.servers.keys()]);
    const ofFlags = this.#flags.obstacles([...committed.voters].filter(isOther), direct);
    const ofMultis = this.#largeMultis.obstacles([...members].filter(isOther), [
      ...relayed,
      ...direct,
    ]);
    this.#report(ofFlags === null ? 'largeMultis' : 'keeper', ofFlags ?? ofMultis);
    return { keeper: supportOf(ofFlags), largeMultis: supportOf(ofFlags ?? ofMultis) };
  }

  #report(capability: keyof KeeperCapabilities, obstacles: Obstacles | null): void {
    const reported = JSON.stringify([capability, obstacles]);
    if (reported === this.#reported) return;
    this.#reported = reported;
    if (obstacles !== null) this.#parts.log.warn(obstacles, WARNINGS[capability]);
  }
}

type Obstacles = {
  readonly withoutRequests: readonly (ServerId | null)[];
  readonly notSeen: readonly ServerId[];
};

function supportOf(obstacles: Obstacles | null): KeeperSupport {
  return obstacles === null ? 'announced' : 'withheld';
}

/**
 * Which members have a capability. An absent one counts as it was seen last, so that the capability
 * outlasts the loss of a member. If this leader has not seen it, it has the capability if a server
 * that is here has announced that before.
 *
 * Correct replies do not depend on this memory: a server forwards Keeper's writes only to a leader
 * that has them, and a server that cannot read a transaction does not acknowledge it.
 */
class SharedCapability {
  readonly #name: keyof KeeperCapabilities;
  /** Whether each member had it when it was connected last. */
  readonly #seen = new Map<ServerId, boolean>();
  /** The members since this server was elected; an earlier decision says nothing about others. */
  #first: readonly ServerId[] | null = null;
  #wasAnnounced: boolean;

  constructor(name: keyof KeeperCapabilities, before: KeeperCapabilities) {
    this.#name = name;
    this.#wasAnnounced = before[name] === 'announced';
  }

  /** Returns the servers that lack it, or may lack it; null if there are none. */
  obstacles(members: readonly ServerId[], connected: readonly Connected[]): Obstacles | null {
    // The id of a removed member can be given to another server.
    this.#first = (this.#first ?? members).filter((id) => members.includes(id));
    for (const id of this.#seen.keys()) if (!members.includes(id)) this.#seen.delete(id);
    const lacking = new Set<ServerId | null>();
    for (const { sid, [this.#name]: support } of connected) {
      if (support === 'announced') this.#wasAnnounced = true;
      if (sid !== null && members.includes(sid)) this.#seen.set(sid, support !== 'none');
      if (support === 'none') lacking.add(sid);
    }
    const notSeen: ServerId[] = [];
    for (const id of members) {
      const isVouchedFor = this.#wasAnnounced && this.#first.includes(id);
      if (this.#seen.get(id) === false) lacking.add(id);
      else if (!this.#seen.has(id) && !isVouchedFor) notSeen.push(id);
    }
    if (lacking.size + notSeen.length === 0) return null;
    return { withoutRequests: [...lacking].sort(), notSeen };
  }
}
