import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeEnsemble } from '../../../health/ensemble-verdict.ts';
import { learnEnsemble } from '../../../health/learn-ensemble.ts';
import { addressesOf, linesOf, ModelNetwork } from '../cli/connect/members/model-network.ts';

/** Returns three members of Apache ZooKeeper. Those whose hosts match claim this mode. */
function claiming(hosts: RegExp, mode: string): ModelNetwork {
  const network = new ModelNetwork();
  network.add('apache', linesOf(1, 2, 3));
  const askWord = network.askWord.bind(network);
  network.askWord = async (address, word) =>
    word === 'srvr' && hosts.test(address.host)
      ? `Zookeeper version: 3.9.5\nMode: ${mode}\n`
      : askWord(address, word);
  return network;
}

test('a member that serves only reads is missing', async () => {
  const { members } = await learnEnsemble(
    { named: addressesOf('zk1') },
    claiming(/zk3/, 'read-only'),
  );
  assert.deepEqual(
    [members[2]!.state, members[2]!.problem],
    ['missing', 'has no leader, and serves only reads'],
  );
});

test('standalone servers that are named together are not taken for an ensemble', async () => {
  const ensemble = await learnEnsemble(
    { named: addressesOf('zk1,zk2') },
    claiming(/zk/, 'standalone'),
  );
  assert.equal(
    judgeEnsemble(ensemble).text,
    'These servers are not one ensemble: zk1:2181, zk2:2181 are standalone.',
  );
});

test('a witness that cannot be asked has the role that its leader tells', async () => {
  const network = new ModelNetwork();
  network.add('okapi', linesOf(1, 2, 3)).server(3).isWitness = true;
  const askWord = network.askWord.bind(network);
  network.askWord = async (address, word) =>
    address.host === 'zk3' ? { kind: 'unknownHost' } : askWord(address, word);
  const { members } = await learnEnsemble({ named: addressesOf('zk1') }, network);
  assert.deepEqual([members[2]!.state, members[2]!.role], ['serves', 'witness']);
});
