import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { skipSequences } from '../../../../backup/restore/new-history.ts';
import {
  CreateMode,
  ErrorCode,
  type MultiOp,
  type OkapiClient,
  OPEN_ACL_UNSAFE,
  READ_ACL_UNSAFE,
} from '../../../../client/index.ts';
import {
  Barrier,
  Counter,
  DoubleBarrier,
  Election,
  type Held,
  Lock,
  ReadWriteLock,
  Semaphore,
  ServiceRegistry,
} from '../../../../client/recipes/index.ts';
import { stageTest } from './stage.ts';

/** Enough for the server to delete containers on all levels. */
const COLLECTION_MS = 400_000;
const RESET = { name: 'CounterResetError' };

type Use = (client: OkapiClient, path: string, options: { container?: true }) => Promise<unknown>;

const USES: Readonly<Record<string, Use>> = {
  Lock: (...args) => new Lock(...args).acquire(),
  ReadWriteLock: (...args) => new ReadWriteLock(...args).read.acquire(),
  Election: (...args) => new Election(...args).campaign(),
  Semaphore: (client, path, options) => new Semaphore(client, path, 2, options).acquire(),
  DoubleBarrier: (client, path, options) => new DoubleBarrier(client, path, 1, options).enter(),
  ServiceRegistry: (client, path, options) =>
    new ServiceRegistry(client, '/a', options).register({ name: path.slice('/a/'.length) }),
};

for (const [name, use] of Object.entries(USES)) {
  stageTest(`${name}: only its own path is a container, and only on request`, async (stage) => {
    const [client, admin] = [stage.client({}, '/ch/root'), stage.client()];
    await use(client, '/a/short', { container: true });
    await use(client, '/a/long', {});
    await client.close();
    await stage.pass(COLLECTION_MS);
    assert.deepEqual(await admin.getChildren('/ch/root/a'), ['long']);
    for (const it of await admin.getLifetimes(['/ch', '/ch/root', '/ch/root/a'])) {
      assert.equal(it?.kind, 'persistent');
    }
    for (const path of ['/ch', '/ch/root', '/ch/root/a', '/ch/root/a/long']) {
      assert.equal(String((await admin.getData(path)).data), '');
    }
  });

  stageTest(`${name}: data at its path outlasts a client that does not release`, async (stage) => {
    const [client, admin] = [stage.client(), stage.client()];
    await use(client, '/a/job', {});
    await admin.setData('/a/job', 'result');
    await client.close();
    await stage.pass(COLLECTION_MS);
    assert.equal(String((await admin.getData('/a/job')).data), 'result');
  });
}

const HOLDS: Readonly<Record<string, (client: OkapiClient, path: string) => Promise<Held>>> = {
  lock: (client, path) => new Lock(client, path).acquire(),
  'lock with a delay': (client, path) => new Lock(client, path, { lockDelayMs: 5 }).acquire(),
  reader: (client, path) => new ReadWriteLock(client, path).read.acquire(),
  leader: (client, path) => new Election(client, path).campaign(),
};

for (const [name, hold] of Object.entries(HOLDS)) {
  stageTest(
    `a ${name} deletes its new path, unless that is used in any other way`,
    async (stage) => {
      const [client, other] = [stage.client(), stage.client()];
      await other.create('/a/made', '', { parents: true });
      const uses: Record<string, (path: string) => Promise<unknown>> = {
        once: async () => {},
        made: async () => {},
        data: (path) => other.setData(path, 'x'),
        emptied: (path) => other.setData(path, ''),
        acl: (path) => other.setACL(path, OPEN_ACL_UNSAFE),
        shared: (path) => new Lock(other, path).tryAcquire(),
      };
      for (const [child, use] of Object.entries(uses)) {
        const held = await hold(client, `/a/${child}`);
        await use(`/a/${child}`);
        await held.release();
      }
      for (let count = 0; count < 2; count++) await (await hold(client, '/a/twice')).release();
      await stage.pass(COLLECTION_MS);
      const kept = ['acl', 'data', 'emptied', 'made', 'shared', 'twice'];
      assert.deepEqual((await client.getChildren('/a')).toSorted(), kept);
      for (const child of kept) assert.deepEqual(await client.getChildren(`/a/${child}`), []);
    },
  );
}

for (const how of ['written', 'replaced'] as const) {
  stageTest(`a path that is ${how} just before its deletion keeps its data`, async (stage) => {
    const [client, other] = [stage.client(), stage.client()];
    const held = await new Lock(client, '/job').acquire();
    const multi = mock.method(client, 'multi', async (ops: MultiOp[]) => {
      multi.mock.restore();
      assert.deepEqual(ops.at(-1), { kind: 'delete', path: '/job', version: 0 });
      if (how === 'written') await other.setData('/job', 'x');
      else await other.deleteRecursive('/job').then(() => other.create('/job', 'x'));
      return await client.multi(ops);
    });
    await held.release();
    const { data, stat } = await other.getData('/job');
    assert.deepEqual([String(data), stat.numChildren], ['x', 0]);
  });
}

stageTest(
  "a lock does not make the server delete another client's container with data",
  async (stage) => {
    const client = stage.client();
    await client.create('/job', 'x', { mode: CreateMode.CONTAINER });
    await new Lock(client, '/job').run(() => {});
    await stage.pass(COLLECTION_MS);
    assert.equal(String((await client.getData('/job')).data), 'x');
  },
);

stageTest("another client's empty container goes with the release", async (stage) => {
  const client = stage.client();
  await client.create('/job', '', { mode: CreateMode.CONTAINER });
  await new Lock(client, '/job').run(() => {});
  await assert.rejects(client.setData('/job', 'x'), { code: ErrorCode.NONODE });
});

stageTest(
  'data of the first hold stays in a container, and later holds do not look for any',
  async (stage) => {
    const client = stage.client();
    for (const name of ['data', 'empty']) {
      const [options, path] = [{ container: true }, `/a/${name}`];
      const lock = new Lock(client, `${path}1`, options);
      for (const it of [lock, new Semaphore(client, `${path}2`, 2, options)]) {
        await it.run(async () => {
          await stage.pass(10);
          if (name === 'data') await client.setData(it.path, 'x');
        });
        const spies = [mock.method(client, 'exists'), mock.method(client, 'create')];
        await it.run(() => {});
        for (const spy of spies) assert.equal(spy.mock.callCount(), 0);
      }
    }
    await new Lock(client, '/a/kazoo', { compatibleWith: 'kazoo' }).run(() => {});
    await stage.pass(COLLECTION_MS);
    assert.deepEqual((await client.getChildren('/a')).toSorted(), ['data1', 'data2', 'kazoo']);
  },
);

stageTest('a chroot is no container, even if it is the path of the lock', async (stage) => {
  const client = stage.client({}, '/app');
  await new Lock(client, '/', { container: true }).acquire();
  assert.deepEqual(await client.getLifetimes(['/']), [{ kind: 'persistent' }]);
});

stageTest('no parent is created with an ACL that allows no children', async (stage) => {
  const [client, acl] = [stage.client(), READ_ACL_UNSAFE];
  await assert.rejects(new Lock(client, '/a', { acl }).acquire(), /create the parents first/);
  await assert.rejects(new Barrier(client, '/a/b', { acl }).set(), /create the parents first/);
  assert.equal(await client.exists('/a'), null);
  await new Barrier(client, '/a', { acl }).set();
});

for (const path of ['/n', '/n/lock']) {
  stageTest(`the counter /n outlasts a container lock at ${path}`, async (stage) => {
    for (const expected of [1n, 2n]) {
      const client = stage.client();
      await new Lock(client, path, { container: true }).acquire();
      assert.equal(await new Counter(client, '/n').add(), expected);
      await client.close();
      await stage.pass(COLLECTION_MS);
    }
  });
}

stageTest(
  'counters and barriers refuse znodes that end by themselves',
  async (stage) => {
    const client = stage.client();
    await client.create('/ephemeral', '', { mode: CreateMode.EPHEMERAL });
    await client.create('/TTL', '', { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 1000 });
    await client.create('/container', '', { mode: CreateMode.CONTAINER });
    for (const kind of ['ephemeral', 'TTL', 'container']) {
      const says = new RegExp(`because its znode .*${kind}`);
      await assert.rejects(new Barrier(client, `/${kind}`).set(), says);
      if (kind !== 'container') await assert.rejects(new Counter(client, `/${kind}`).add(), says);
    }
  },
  { extendedTypesEnabled: true },
);

stageTest('a barrier refuses the znode of a counter, but may have children', async (stage) => {
  const client = stage.client();
  await new Counter(client, '/counter').add();
  for (const method of ['set', 'wait', 'remove'] as const) {
    await assert.rejects(new Barrier(client, '/counter')[method](), /a path of its own/);
  }
  const barrier = new Barrier(client, '/gate');
  await barrier.set();
  await client.delete(await client.create('/gate/seen'));
  await Promise.all([barrier.wait(), barrier.remove()]);
});

stageTest('a barrier with changed data can be removed after a restore', async (stage) => {
  const client = stage.client();
  const barrier = new Barrier(client, '/gate');
  await barrier.set();
  await client.setData('/gate', 'maintenance');
  const { tree } = stage.server.peer.replica.database;
  skipSequences(tree, { known: new Map(), lostHistoryCount: 0, replaced: null });
  await barrier.set();
  await Promise.all([barrier.wait(), barrier.remove()]);
  assert.equal(await client.exists('/gate'), null);
});

stageTest('a counter that was deleted is an error until set or forget', async (stage) => {
  const client = stage.client();
  const counter = (): Counter => new Counter(client, '/n');
  await counter().add(5);
  await client.delete('/n');
  await assert.rejects(counter().add(), { ...RESET, message: /seen the value 5.* was deleted;/ });
  assert.equal(await client.exists('/n'), null);
  await new Counter(stage.client(), '/n').add(9);
  await assert.rejects(counter().get(), { ...RESET, message: /created again/ });
  counter().forget();
  assert.equal(await counter().get(), 9n);
  await client.delete('/n');
  await assert.rejects(counter().get(), RESET);
  await counter().set(100);
  assert.equal(await counter().add(), 101n);
});

stageTest('a counter that is replaced between read and write is an error', async (stage) => {
  const [client, other] = [stage.client(), stage.client()];
  await client.create('/n', '5');
  const multi = mock.method(client, 'multi', async (ops: MultiOp[]) => {
    multi.mock.restore();
    await other.transaction().delete('/n').create('/n', '70').commit();
    return await client.multi(ops);
  });
  await assert.rejects(new Counter(client, '/n').add(), RESET);
});

stageTest(
  'after the ensemble has lost its data, neither tokens nor numbers repeat',
  async (stage) => {
    const client = stage.client({ reopenSession: true });
    const [lock, counter] = [new Lock(client, '/lock'), new Counter(client, '/n')];
    await (await lock.acquire()).release();
    for (let count = 0; count < 10; count++) await counter.add();
    const reopened = new Promise<void>((resolve) => client.onNewSession(resolve));
    await stage.loseData();
    await reopened;
    await assert.rejects(counter.add(), RESET);
    await assert.rejects(lock.acquire(), { name: 'TokenResetError' });
    assert.deepEqual(await client.getChildren('/lock'), []);
  },
);
