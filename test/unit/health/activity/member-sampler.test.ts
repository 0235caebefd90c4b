import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemberSampler } from '../../../../health/activity/member-sampler.ts';
import { addressesOf, linesOf, ModelNetwork } from '../../cli/connect/members/model-network.ts';

const samplerOf = (servers: ModelNetwork) =>
  new MemberSampler({ servers, askReport: async () => '' });

test('a server that forbids conf is identified by one session for all rounds', async () => {
  const network = new ModelNetwork();
  network.add('apache, srvr', linesOf(1, 2, 3));
  const askSession = network.askSession.bind(network);
  const opened: string[] = [];
  network.askSession = (address) => {
    opened.push(address.host);
    return askSession(address);
  };
  const sampler = samplerOf(network);
  for (let round = 0; round < 2; round++) {
    const { serving } = await sampler.findMembers({ named: addressesOf('zk1') });
    assert.deepEqual(
      serving.map(({ id }) => id),
      [1, 2, 3],
    );
  }
  assert.deepEqual(opened, ['zk1', 'zk2', 'zk3']);
});

test('each named server that does not serve is absent once', async () => {
  const network = new ModelNetwork();
  network.add('apache', linesOf(1, 2, 3)).server(3).state = 'looking';
  const { absent } = await samplerOf(network).findMembers({ named: addressesOf('zk1,zk3,zk9') });
  assert.deepEqual(
    absent.map(({ name, id }) => [name, id]),
    [
      ['zk3:2181', 3],
      ['zk9:2181', null],
    ],
  );
});
