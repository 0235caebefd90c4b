import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnsemblePorts } from '../../../health/ensemble-ports.ts';
import { probeServer, roleOf } from '../../../health/probe-result.ts';
import { NOT_SERVING } from '../../../protocol/admin-words.ts';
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

test('a leader without clients that answers only HTTP is identified, with its voters', async () => {
  const voter = (id: number) => ({
    server_addresses: [`zk${id}:2888`],
    election_addresses: [`zk${id}:3888`],
  });
  const replies: Readonly<Record<string, object>> = {
    '/commands/leader': { is_leader: true, leader_id: 1 },
    '/commands/voting_view': { current_config: { 1: voter(1), 2: voter(2), 3: voter(3) } },
  };
  const ports: EnsemblePorts = {
    usesTls: false,
    askWord: async (_address, word) => (word === 'srvr' ? NOT_SERVING : ''),
    askSession: async () => null,
    askHttp: async (_address, path) => ({ status: 200, text: JSON.stringify(replies[path]) }),
  };
  const seen = await probeServer(ZK1, ports);
  assert.deepEqual(
    [roleOf(seen), seen.id, [...(seen.config?.voters ?? [])]],
    ['leader', 1, [1, 2, 3]],
  );
});
