import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OracleVerifier } from '../../../../election/membership/oracle.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { ElectionScenario, ensemble } from '../vote/election-scenario.ts';

test('OracleVerifier asks the oracle only for one of two voters', () => {
  const cases: readonly [voters: readonly number[], acks: readonly number[], expected: string][] = [
    [[1, 2], [1, 2], 'quorum'],
    [[1, 2], [2], 'as the oracle says'],
    [[1, 2], [], 'none'],
    [[1, 2], [3], 'none'],
    [[1, 2, 3], [1], 'none'],
    [[1, 2, 3], [1, 3], 'quorum'],
  ];
  for (const [voters, acks, expected] of cases) {
    const answers = [false, true].map((answer) => {
      const verifier = new OracleVerifier(ensemble(voters).verifier, () => answer);
      return verifier.containsQuorum(new Set(acks.map(toServerId)));
    });
    const found = answers[0] ? 'quorum' : answers[1] ? 'as the oracle says' : 'none';
    assert.equal(found, expected, `${acks} of ${voters}`);
  }
});

test('one of two voters leads as soon as the oracle allows it, and not after it has revoked that', () => {
  let answer = false;
  const scenario = new ElectionScenario(ensemble([1, 2]), { oracle: () => answer });
  const result = (ms: number): readonly string[] => {
    scenario.deliver();
    scenario.pass(ms);
    return scenario.narrative();
  };
  scenario.look(1, { zxid: '1.5' });
  assert.deepEqual(result(2000), []);
  answer = true;
  // The decision waits for a better vote.
  assert.deepEqual(result(100), []);
  answer = false;
  assert.deepEqual(result(1000), []);
  answer = true;
  assert.deepEqual(result(10_000), ['1 is LEADING (round 1; for it 1)']);
});

test('a voter that may not continue alone follows the other one, which leads alone', () => {
  const scenario = new ElectionScenario(ensemble([1, 2]), { oracle: () => false });
  scenario.look(1, { zxid: '1.5' });
  scenario.deliver();
  scenario.narrative();
  const leader = { hi: 0, lo: 2 };
  const zxid = { hi: 1, lo: 9 };
  const round = { hi: 0, lo: 7 };
  const notification = {
    state: 'LEADING',
    leader,
    zxid,
    electionEpoch: round,
    peerEpoch: { hi: 0, lo: 2 },
    version: 2,
    config: null,
    lineage: null,
  } as const;
  scenario.input(1, { kind: 'notification', from: toServerId(2), notification });
  assert.deepEqual(scenario.narrative(), ['1 is FOLLOWING 2 (round 7; for it 2)']);
});
