import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type ACL,
  CreateMode,
  connect,
  digestId,
  type OkapiClient,
  OPEN_ACL_UNSAFE,
  openClient,
  Permission,
} from '../../../client/index.ts';
import {
  Barrier,
  Counter,
  DoubleBarrier,
  Election,
  EphemeralNode,
  Lock,
  MultiLock,
  Queue,
  ReadWriteLock,
  Semaphore,
  ServiceRegistry,
} from '../../../client/recipes/index.ts';
import { stageTest } from './recipes/stage.ts';

const auth = { scheme: 'digest', credentials: 'ann:secret' };
const ANN = [{ perms: Permission.ALL, id: { scheme: 'digest', id: digestId('ann', 'secret') } }];
const CREATOR = [{ perms: Permission.ALL, id: { scheme: 'auth', id: '' } }];

const USES: Readonly<Record<string, (client: OkapiClient) => Promise<unknown>>> = {
  create: (client) => client.create('/a/b', '', { parents: { container: true } }),
  createWithStat: (client) => client.createWithStat('/', ''),
  container: (client) => client.create('/', '', { mode: CreateMode.CONTAINER }),
  TTL: (client) => client.create('/', '', { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 60_000 }),
  transaction: (client) => client.transaction().create('/').create('/a').commit(),
  'raising multi': (client) => client.multi([{ kind: 'create', path: '/', minVersion: 3 }]),
  Lock: (client) => new Lock(client, '/a/b', { lockDelayMs: 1000 }).acquire(),
  MultiLock: (client) =>
    new MultiLock(client, [new Lock(client, '/a'), new Lock(client, '/b')]).acquire(),
  ReadWriteLock: (client) => new ReadWriteLock(client, '/a/b').read.acquire(),
  Election: (client) => new Election(client, '/a/b').campaign(),
  Semaphore: (client) => new Semaphore(client, '/a/b', 2).acquire(),
  Barrier: (client) => new Barrier(client, '/a/b').set(),
  DoubleBarrier: (client) => new DoubleBarrier(client, '/a/b', 1).enter(),
  Counter: async (client) => {
    await new Lock(client, '/a/b', { container: true }).acquire();
    await new Counter(client, '/a/b').add(1);
  },
  Queue: async (client) => {
    const queue = new Queue(client, '/a/b');
    await queue.put('later', { delayMs: 3_600_000 });
    await queue.put('now');
    await queue.take();
  },
  EphemeralNode: (client) => new EphemeralNode(client, '/a/b').start(),
  ServiceRegistry: (client) => new ServiceRegistry(client, '/a').register({ name: 'b' }),
};

for (const [name, use] of Object.entries(USES)) {
  stageTest(
    `${name}: all new znodes get the default ACL, including the chroot`,
    async (stage) => {
      await use(stage.client({ auth, defaultAcl: CREATOR }, '/root'));
      const reader = stage.client({ auth });
      const paths = ['/root'];
      for (const path of paths) {
        assert.deepEqual((await reader.getACL(path)).acl, ANN, path);
        paths.push(...(await reader.getChildren(path)).map((child) => `${path}/${child}`));
      }
    },
    { extendedTypesEnabled: true },
  );
}

stageTest('a stated ACL takes precedence over the default', async (stage) => {
  const [client, acl] = [stage.client({ auth, defaultAcl: ANN }), OPEN_ACL_UNSAFE];
  await client.create('/a', '', { acl });
  await client.multi([{ kind: 'create', path: '/b', acl }]);
  const { sequencer } = await new Lock(client, '/c', { acl }).acquire();
  for (const path of ['/a', '/b', '/c', sequencer]) {
    assert.deepEqual((await client.getACL(path)).acl, acl);
  }
});

stageTest('the default ACL is copied, and applies in a reopened session', async (stage) => {
  const defaultAcl = structuredClone(ANN);
  const client = stage.client({ auth, defaultAcl, reopenSession: true });
  defaultAcl[0]!.id.id = digestId('bob', 'secret');
  await client.whenConnected();
  const reopened = new Promise<void>((resolve) => client.onNewSession(resolve));
  await stage.loseData();
  await reopened;
  assert.deepEqual((await client.getACL(await client.create('/a'))).acl, ANN);
});

test('a malformed default ACL is refused before anything connects', async () => {
  const entry = (scheme: string, id: string | null, perms = 31) => [{ perms, id: { scheme, id } }];
  const cases: [unknown, RegExp][] = [
    [null, /defaultAcl must be an array/],
    ['world:anyone:r', /defaultAcl must be an array/],
    [[], /defaultAcl is empty/],
    [entry('auth', '', 32), /perms must be a combination/],
    [entry('world', 'all'), /must be 'anyone'/],
    [entry('digest', 'ann'), /write digestId/],
    [entry('sasl', null), /id must be a string/],
  ];
  const servers = '127.0.0.1:1';
  for (const [value, message] of cases) {
    const options = { servers, defaultAcl: value as ACL[] };
    await assert.rejects(connect(options), { name: 'TypeError', message });
    assert.throws(() => openClient(options), { name: 'TypeError', message });
  }
  for (const key of ['acl', 'defaultACL', 'default_acl', 'aclProvider']) {
    await assert.rejects(connect({ servers, [key]: ANN }), /not an option; use defaultAcl/);
  }
});
