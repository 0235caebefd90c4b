import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberReport } from '../../../health/member-report.ts';
import { type ProbeResult, probeServer } from '../../../health/probe-result.ts';
import { ProbeSet } from '../../../health/probe-set.ts';
import { addressesOf, linesOf, ModelNetwork } from '../cli/connect/members/model-network.ts';

const NAMED = addressesOf('zk1,zk2,zk3,zk4');

/** Returns the answers of a leader, two followers and an observer. */
function probeAll(): Promise<ProbeResult[]> {
  const network = new ModelNetwork();
  network.add('okapi', [...linesOf(1, 2, 3), 'server.4=zk4:2888:3888:observer;2181']);
  return Promise.all(NAMED.map((address) => probeServer(address, network)));
}

const reporting = (seen: ProbeResult, fields: Partial<MemberReport>): ProbeResult => ({
  ...seen,
  report: { ...seen.report!, ...fields },
});

function quorumOf(probeResults: readonly ProbeResult[]): unknown[] {
  const probes = new ProbeSet({ named: NAMED }, probeResults, { usesTls: false });
  return probeResults.filter((it) => probes.isInQuorum(it)).map(({ id }) => id);
}

test('of the servers that the leader does not list, only an observer can follow', async () => {
  const [leader, ...others] = await probeAll();
  const unlisting = reporting(leader!, {
    learners: leader!.report!.learners.filter(({ id }) => id === 2),
  });
  const quorumWith = (observerMasterPort: string) =>
    quorumOf([{ ...unlisting, settings: { observerMasterPort } }, ...others]);
  assert.deepEqual(
    [quorumWith('0'), quorumWith('2191')],
    [
      [1, 2],
      [1, 2, 4],
    ],
  );
});

test('a follower of another leader, or with a later epoch, is not in the quorum', async () => {
  const all = await probeAll();
  const follower = all[2]!;
  assert.deepEqual(quorumOf(all), [1, 2, 3, 4]);
  assert.deepEqual(
    quorumOf(all.with(2, reporting(follower, { epochIds: '1:0000000a' }))),
    [1, 2, 4],
  );
  assert(follower.answer.kind === 'serves');
  const facts = { ...follower.answer.facts, zxid: { hi: 3, lo: 0 } };
  assert.deepEqual(
    quorumOf(all.with(2, { ...follower, answer: { kind: 'serves', facts } })),
    [1, 2, 4],
  );
});

test('the port for TLS that a member has told is used with TLS', async () => {
  const [leader] = await probeAll();
  const addresses = [{ id: 2, plain: null, secure: { host: null, port: 2281 } }];
  const probes = new ProbeSet({ named: NAMED }, [reporting(leader!, { addresses })], {
    usesTls: true,
  });
  assert.deepEqual(probes.placesOf(probes.lines[1]!), {
    stated: addressesOf('zk2:2281'),
    guessed: addressesOf('zk2:2181'),
  });
});
