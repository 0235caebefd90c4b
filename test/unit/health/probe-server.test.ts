import assert from 'node:assert/strict';
import { test } from 'node:test';
import { probeServer } from '../../../health/probe-result.ts';
import { linesOf, ModelNetwork } from '../cli/connect/members/model-network.ts';

const ZK1 = { host: 'zk1', port: 2181 };

test('a server that loses its leader between two questions does not count as serving', async () => {
  const network = new ModelNetwork();
  const server = network.add('okapi', linesOf(1, 2, 3)).server(1);
  const askWord = network.askWord.bind(network);
  network.askWord = (address, word) => {
    if (word === 'memb') server.state = 'looking';
    return askWord(address, word);
  };
  const { id, answer } = await probeServer(ZK1, network);
  assert.deepEqual(
    [id, answer],
    [1, { kind: 'unavailable', why: 'runs, but has no leader yet', isStarting: true }],
  );
});
