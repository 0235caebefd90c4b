import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { Random } from '../../support/random.ts';

/**
 * Kinds of faults in a run. With `calm`, there are none, and messages are faster than
 * `finalizeWaitMs`.
 */
export const FAULTS = ['calm', 'restarts', 'partitions', 'all'] as const;
export type Faults = (typeof FAULTS)[number];

/** Settings of a run, determined by its seed. */
export type ElectionProfile = {
  readonly faults: Faults;
  readonly voterCount: number;
  readonly observerCount: number;
  /** Groups and weights, as lines of a quorum configuration. */
  readonly hierarchy: readonly string[];
  readonly latencyMs: readonly [low: number, high: number];
  readonly retransmitMs: number;
  readonly sendBufferBytes: number;
  /** Duration of the phase with faults, in ms. */
  readonly faultyMs: number;
};

/** Election port of every server. Their hosts are named `zk1`, `zk2`, and so on. */
export const ELECTION_PORT = 3888;

export function drawProfile(random: Random, faults: Faults): ElectionProfile {
  const voterCount = random.pick([3, 3, 5, 5, 7]);
  const observerCount = random.pick([0, 1, 2]);
  const slow = faults !== 'calm' && random.chance(30);
  return {
    faults,
    voterCount,
    observerCount,
    hierarchy: random.chance(30) ? drawHierarchy(random, voterCount) : [],
    // The slow values exceed the 200 ms of `finalizeWaitMs`.
    latencyMs: slow ? [1, random.between(200, 800)] : [1, random.between(2, 20)],
    // TCP increases the time between retransmissions.
    retransmitMs: random.pick([0, 200, 3000, 120_000]),
    sendBufferBytes: random.pick([100, 4096]),
    faultyMs: random.between(10_000, 40_000),
  };
}

export function makeConfig({
  voterCount,
  observerCount,
  hierarchy,
}: ElectionProfile): QuorumConfig {
  const lines: string[] = [];
  for (let id = 1; id <= voterCount + observerCount; id++) {
    const role = id <= voterCount ? 'participant' : 'observer';
    lines.push(`server.${id}=zk${id}:2888:${ELECTION_PORT}:${role}`);
  }
  return QuorumConfig.parse([...lines, ...hierarchy, 'version=0'].join('\n'));
}

/** Draws two or three groups with weights of 1 and 2, and sometimes a server of weight 0. */
function drawHierarchy(random: Random, voterCount: number): readonly string[] {
  const groupCount = voterCount === 3 ? 1 : random.pick([1, 3]);
  const groups: number[][] = Array.from({ length: groupCount }, () => []);
  const weights: string[] = [];
  for (let id = 1; id <= voterCount; id++) {
    groups[id % groupCount]!.push(id);
    const weight = id === voterCount && random.chance(50) ? 0 : random.pick([1, 1, 2]);
    weights.push(`weight.${id}=${weight}`);
  }
  return [...groups.map((members, index) => `group.${index + 1}=${members.join(':')}`), ...weights];
}
