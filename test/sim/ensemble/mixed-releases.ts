import { ok } from 'node:assert/strict';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import type { Random } from '../../support/random.ts';
import { wrap } from '../checkers/wrap.ts';
import type { SimMember } from './sim-member.ts';
import type { World } from './world.ts';

/**
 * Lets some processes do without watermarks, as those of 0.5.0 do during a rolling upgrade or
 * downgrade. A leader uses them only if both it and the follower know them.
 */
export class MixedReleases {
  readonly #world: World;
  readonly #random: Random;
  /** The servers whose present process does not know watermarks. */
  readonly #old = new Set<number | null>();

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  /** Chooses the release of a server that is about to start. */
  onRecovered({ sid }: SimMember, { replica, member }: QuorumPeer): void {
    const isOld = this.#random.chance(35);
    if (isOld) this.#old.add(sid);
    else this.#old.delete(sid);
    // A role subscribes to the log when it starts, before a learner can connect.
    wrap(replica, 'subscribe', (_args, subscribe) => {
      subscribe();
      const role = member?.role ?? null;
      if (role === null || !('leader' in role)) return;
      const { leader } = role;
      wrap(leader, 'onEpochAck', ([learner], original) => {
        if (isOld || this.#old.has(learner.sid)) {
          Object.assign(learner.capabilities, { knowsWatermarks: false });
        }
        const followers = [...leader.learners].filter(
          (it) => it.hasAcceptedEpoch && !it.isObserver,
        );
        const kinds = new Set(followers.map((it) => it.capabilities.knowsWatermarks));
        if (kinds.size > 1) this.#world.count('followers with and without watermarks');
        original();
      });
    });
  }
}

/** Lets a leader take each learner that connects from now on for one of 0.5.0. */
export function withoutWatermarks({ peer }: SimMember): void {
  const role = peer?.member?.role ?? null;
  ok(role !== null && 'leader' in role);
  wrap(role.leader, 'onEpochAck', ([{ capabilities }], original) => {
    Object.assign(capabilities, { knowsWatermarks: false });
    original();
  });
}

/** Lets a server that is about to start lead as 0.5.0 does, for seeds that were found with it. */
export function leadWithoutWatermarks({ replica }: QuorumPeer, server: SimMember): void {
  wrap(replica, 'subscribe', ([role], subscribe) => {
    subscribe();
    if ('leader' in role) withoutWatermarks(server);
  });
}
