import assert from 'node:assert/strict';
import { test } from 'node:test';
import { askBlameFacts } from '../../../../health/activity/blame-facts.ts';
import type { ClientReport } from '../../../../health/activity/blame-report.ts';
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

const ASKED = { path: '/a', held: '/a', chroot: '' };
const MEMBERS = addressesOf('zk1,zk2,zk3').map((address, index) => ({
  name: address.host,
  id: index + 1,
  address,
  isOkapi: true,
}));

test('remedies with the same cause are shown once', async () => {
  const sampler = new MemberSampler({
    servers: new ModelNetwork(),
    askReport: async ({ name }) => ({ remedy: `read ${name}`, isFinal: true, cause: 'file' }),
  });
  await askBlameFacts(sampler, { serving: MEMBERS, absent: [] }, ASKED);
  assert.match(sampler.missingLine(['users'])!, /^not shown: users; read zk\d$/);
});

test('the last writer is not missing if one of the members has named it', async () => {
  const missingWith = async (client: ClientReport | null): Promise<readonly string[]> => {
    const lastWrite = { operation: 'create', time: '2026-01-01T00:00:00Z', zxid: '0x5', client };
    const empty = { path: '/a', exists: true, holder: null, watchers: [], watcherCount: 0 };
    const sampler = new MemberSampler({
      servers: new ModelNetwork(),
      askReport: async ({ id }) =>
        id === 1 ? { remedy: 'log in', isFinal: true } : JSON.stringify({ ...empty, lastWrite }),
    });
    return (await askBlameFacts(sampler, { serving: MEMBERS, absent: [] }, ASKED)).missing;
  };
  const client = { session: '0x1', address: null, users: [], place: 'on this server' };
  assert.ok(!(await missingWith(client)).includes('the last writer'));
  assert.ok((await missingWith(null)).includes('the last writer'));
});
