import type { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import { type ServerId, serverIdFromInt64 } from '../../../../election/membership/server-id.ts';
import type { Leader } from '../../../../election/zab/leader.ts';
import type { LeaderProposal } from '../../../../election/zab/leader-effects.ts';
import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import type { Log } from '../../../../lib/log.ts';
import {
  type KeeperCapabilities,
  type KeeperSupport,
  NO_KEEPER,
} from '../../../../protocol/keeper.ts';
import type { LeaderCapabilities } from '../../../../protocol/peer-capabilities.ts';
import {
  decodeRelayedObservers,
  encodeLeaderCapabilities,
  type RelayedObserver,
} from '../../../../protocol/quorum-bodies.ts';
import type { KeeperClients } from '../../../clients/connection/keeper-clients.ts';

export type KeeperMembersParts = {
  /** Null without `clickhouse.enabled`. */
  readonly clients: KeeperClients | null;
  readonly membership: { readonly committed: QuorumConfig; readonly proposed: QuorumConfig };
  /** Returns whether a member is neither this server nor a witness. */
  readonly isOther: (id: ServerId) => boolean;
  readonly leader: Pick<Leader<LeaderProposal>, 'side' | 'learners' | 'isEstablished'>;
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
 * Decides on the capabilities of a leader. With `clickhouse.enabled`, ClickHouse gets:
 *
 * - the feature flags, if all servers that can lead, and all connected learners, have its requests;
 * - large multis, if every server that will receive their transactions takes them. That includes
 *   absent observers, those behind followers, and the members of a pending reconfig.
 */
export class KeeperMembers {
  readonly #parts: KeeperMembersParts;
  readonly #flags: SharedCapability;
  readonly #largeMultis: SharedCapability;
  /** The observers that each follower serves, as it has last reported them. */
  readonly #relayed = new WeakMap<LearnerHandler, readonly RelayedObserver[]>();
  #capabilities: LeaderCapabilities = {
    canRaise: true,
    fencesSessions: true,
    knowsContention: true,
    ...NO_KEEPER,
  };
  #reported = '';

  constructor(parts: KeeperMembersParts) {
    this.#parts = parts;
    const { clients, leader } = parts;
    this.#flags = new SharedCapability('keeper', clients?.capabilities ?? NO_KEEPER);
    this.#largeMultis = new SharedCapability('largeMultis', clients?.capabilities ?? NO_KEEPER);
    // What a learner lacks is withdrawn before its synchronization, which can take long.
    leader.side.on('accepted', () => leader.isEstablished && this.update());
    leader.side.on('CAPABILITIES', (follower, data) => {
      this.#relayed.set(follower, decodeRelayedObservers(data));
      this.update();
    });
  }

  /** Returns the capabilities for the present members, and tells all servers of a change. */
  update(): LeaderCapabilities {
    const { clients, leader } = this.#parts;
    const before = this.#capabilities;
    if (clients === null) return before;
    const { keeper, largeMultis } = this.#decide();
    if (keeper === before.keeper && largeMultis === before.largeMultis) return before;
    this.#capabilities = { ...before, keeper, largeMultis };
    clients.follow(this.#capabilities);
    announceCapabilities(leader.learners, this.#capabilities);
    return this.#capabilities;
  }

  /** Returns the decision for the present members, and logs a new reason against it. */
  #decide(): KeeperCapabilities {
    const { membership, isOther, leader } = this.#parts;
    const { committed, proposed } = membership;
    const learners = [...leader.learners].filter((it) => it.hasAcceptedEpoch && !it.isWitness);
    const direct = learners.map(({ sid, capabilities }) => ({ sid, ...capabilities }));
    const relayed = learners
      .flatMap((learner) => this.#relayed.get(learner) ?? [])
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

/** Sends changed capabilities to the learners that serve clients and have Keeper's requests. */
export function announceCapabilities(to: Iterable<LearnerHandler>, all: LeaderCapabilities): void {
  for (const learner of to) {
    if (learner.state !== 'active' || learner.capabilities.keeper === 'none') continue;
    learner.tell('CAPABILITIES', encodeLeaderCapabilities(all));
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
