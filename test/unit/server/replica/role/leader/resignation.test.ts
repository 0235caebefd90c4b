import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { MajorityVerifier } from '../../../../../../election/membership/quorum-verifier.ts';
import { toServerId } from '../../../../../../election/membership/server-id.ts';
import {
  type Follower,
  hasSuccessor,
} from '../../../../../../server/replica/role/leader/resignation.ts';

const NOW_MS = 100_000;
const DURABLE = { hi: 1, lo: 5 };
const LATER = { hi: 1, lo: 6 };
const waits = (diskWaitMs: number | null): Pick<Follower, 'report'> => ({
  report: {
    isMemoryLow: false,
    isDiskLow: false,
    isDiskExhausted: false,
    cannotLead: false,
    diskWaitMs,
  },
});
const HEALTHY: Omit<Follower, 'sid'> = {
  state: 'active',
  isObserver: false,
  isWitness: false,
  ...waits(0),
  answeredPing: { round: 0, sentMs: NOW_MS },
  awaitedSteps: 0,
  lastProposed: DURABLE,
  lastAcknowledged: DURABLE,
  hasAcknowledgedAll: true,
};
const APACHE = { ...waits(null), lastAcknowledged: LATER };

const CASES: Record<string, [boolean, ...Partial<Follower>[]]> = {
  'two healthy followers': [true, {}, {}],
  'one follower': [false, {}],
  'an observer': [false, {}, { isObserver: true }],
  'a follower that synchronizes': [false, {}, { state: 'synchronizing' }],
  'a disk that is four times as fast': [true, {}, waits(2500)],
  'a disk that is twice as fast': [false, {}, waits(5000)],
  'an outdated report': [false, {}, { answeredPing: { round: 0, sentMs: NOW_MS - 5000 } }],
  'no report, but a later write': [true, APACHE, APACHE],
  'no report, and no later write': [false, APACHE, waits(null)],
  'no report, and a late ACK': [false, APACHE, { ...APACHE, awaitedSteps: 9 }],
  'a witness': [true, { hasAcknowledgedAll: false }, { isWitness: true }],
  'a witness that is ahead': [
    false,
    { hasAcknowledgedAll: false },
    { isWitness: true, lastProposed: LATER },
  ],
  'only witnesses': [false, { isWitness: true }, { isWitness: true }],
};

for (const [name, [expected, ...followers]] of Object.entries(CASES)) {
  test(`a stalled leader ${expected ? 'resigns' : 'stays'} with ${name}`, () => {
    const learners = followers.map((it, i) => ({ ...HEALTHY, sid: toServerId(i + 1), ...it }));
    const verifiers = [new MajorityVerifier([1, 2, 3].map(toServerId))];
    const leader = { nowMs: NOW_MS, limitMs: 10_000, durable: DURABLE, verifiers, learners };
    equal(hasSuccessor(leader), expected);
  });
}
