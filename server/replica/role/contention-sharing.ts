/**
 * The side protocol with which members share their Contention, so that a flood on one member yields
 * to the light writers on all others. It travels along the connections of learners, in both
 * directions, and never back on the one from which it came.
 */
import type { Learner } from '../../../election/zab/learner.ts';
import type { LearnerHandler, MasterSide } from '../../../election/zab/learner-handler.ts';
import { decodeInt, encodeInt } from '../../../protocol/quorum-bodies.ts';
import type { Contention } from '../../clients/connection/contention.ts';
import type { Clock } from '../../ports.ts';

/** The connections of a serving member: to its leader, from its learners, or both. */
export type ContentionLinks = {
  readonly toLeader: Learner | null;
  readonly master: {
    readonly side: MasterSide;
    readonly learners: Iterable<LearnerHandler>;
  } | null;
};

export function shareContention(
  contention: Contention,
  { toLeader, master }: ContentionLinks,
  clock: Pick<Clock, 'monotonicMs'>,
): void {
  const passOn = (holdMs: number, from: Learner | LearnerHandler | null): void => {
    const data = encodeInt(holdMs);
    if (toLeader !== from && toLeader?.leaderCapabilities.knowsContention === true) {
      toLeader.tell('CONTENDED', data);
    }
    for (const learner of master?.learners ?? []) {
      const { state, capabilities, isWitness } = learner;
      if (learner === from || state !== 'active' || isWitness) continue;
      if (capabilities.knowsContention) learner.tell('CONTENDED', data);
    }
  };
  const onReceived = (from: Learner | LearnerHandler, data: Buffer | null): void => {
    const holdMs = decodeInt(data);
    contention.hold(holdMs, clock.monotonicMs());
    passOn(holdMs, from);
  };
  contention.announce = (holdMs) => passOn(holdMs, null);
  toLeader?.side.on('CONTENDED', (data) => onReceived(toLeader, data));
  master?.side.on('CONTENDED', onReceived);
}
