import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { OkapiClient } from '../../../client/index.ts';
import {
  Barrier,
  Counter,
  DoubleBarrier,
  Election,
  EphemeralNode,
  type Held,
  Lock,
  MultiLock,
  Queue,
  ReadWriteLock,
  Semaphore,
  ServiceRegistry,
  TreeCache,
} from '../../../client/recipes/index.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { type Case, countdown, inTurn, LONG_NAMES, type Scene, together } from './scene.ts';

/** What one of `size` concurrent callers does. */
type Call = (client: OkapiClient, path: string, at: number, size: number) => Promise<unknown>;

const release = (held: Held): Promise<void> => held.release();

const CALLS: Readonly<Record<string, Call>> = {
  'lock: waiters': (client, path) => new Lock(client, path).acquire().then(release),
  'read-write lock: waiters, every tenth a writer': (client, path, at) =>
    new ReadWriteLock(client, path)[at % 10 === 0 ? 'write' : 'read'].acquire().then(release),
  'semaphore: waiters for 5 permits': (client, path) =>
    new Semaphore(client, path, 5).acquire().then(release),
  'election: candidates': (client, path) => new Election(client, path).campaign().then(release),
  'counter: additions': (client, path) => new Counter(client, path).add(),
  'double barrier: members': async (client, path, _at, size) => {
    const member = new DoubleBarrier(client, path, size);
    await member.enter();
    await member.leave();
  },
  'queue: consumers that put an item each': async (client, path) => {
    const queue = new Queue(client, path);
    await Promise.all([queue.take().then((item) => item.ack()), queue.put('x')]);
  },
};

function callCases(name: string, call: Call): Readonly<Record<string, Case>> {
  return {
    [`${name}, a session each`]: [
      100,
      async (scene, size) => {
        const clients = await scene.sessions(size);
        return () => together(size, (at) => call(clients[at]!, scene.path, at, size));
      },
    ],
    [`${name}, in one session`]: [
      200,
      async ({ client, path }, size) =>
        () =>
          together(size, (at) => call(client, path, at, size)),
    ],
  };
}

/** Resolves with the waiters of a lock that is held, when all have their znodes. */
async function queueUp(
  scene: Scene,
  size: number,
  signal?: AbortSignal,
): Promise<{ readonly ended: Promise<unknown> }> {
  const { client, path } = scene;
  await new Lock(client, path).acquire();
  const waiters = (await scene.sessions(size)).map((it) =>
    new Lock(it, path).acquire({ signal }).catch(() => {}),
  );
  while ((await client.exists(path))!.numChildren <= size) await sleep(10);
  return { ended: Promise.all(waiters) };
}

function queueCase(optionsOf: (at: number) => { priority?: number; delayMs?: number }): Case {
  return [
    300,
    async ({ client, path }, size) =>
      async () => {
        const queue = new Queue(client, path);
        await together(size, (at) => queue.put('x', optionsOf(at)));
        await inTurn(size, async () => (await queue.take()).ack());
      },
  ];
}

export const RECIPE_CASES: Readonly<Record<string, Case>> = {
  ...Object.assign({}, ...Object.entries(CALLS).map(([name, call]) => callCases(name, call))),
  'lock: waiters that give up, a session each': [
    100,
    async (scene, size) => {
      const stop = new AbortController();
      const { ended } = await queueUp(scene, size, stop.signal);
      return () => {
        stop.abort();
        return ended;
      };
    },
  ],
  'lock: contenders()': [
    100,
    async (scene, size) => {
      await queueUp(scene, size);
      return () => new Lock(scene.client, scene.path).contenders();
    },
  ],
  'okapi lock: gives up behind waiters': [
    100,
    async (scene, size) => {
      await queueUp(scene, size);
      const args = ['lock', '--server', scene.address, '--nonblock', scene.path, '--', 'true'];
      return () =>
        promisify(execFile)(process.execPath, [OKAPI_MAIN, ...args]).catch((error) => {
          if (error.code !== 1) throw error;
        });
    },
  ],
  'lock: paths held by one session': [
    1000,
    async ({ client, path }, size) =>
      async () => {
        const held = await together(size, (at) => new Lock(client, `${path}/${at}`).acquire());
        await Promise.all(held.map(release));
      },
  ],
  'multi-lock: paths': [
    200,
    async ({ client, path }, size) =>
      () =>
        new MultiLock(
          client,
          Array.from({ length: size }, (_, at) => `${path}/${at}`),
        ).run(() => {}),
  ],
  'semaphore: permits, all taken by a session each': [
    100,
    async (scene, size) => {
      const clients = await scene.sessions(size);
      return () => Promise.all(clients.map((it) => new Semaphore(it, scene.path, size).acquire()));
    },
  ],
  'election: observers of 10 leaders, a session each': [
    100,
    async (scene, size) => {
      const { client, path } = scene;
      const observers = (await scene.sessions(size)).map((it) => new Election(it, path).observe());
      const next = (): Promise<unknown> => Promise.all(observers.map((it) => it.next()));
      await next();
      return () =>
        inTurn(10, async () => {
          const [term] = await Promise.all([new Election(client, path).campaign(), next()]);
          await Promise.all([term.resign(), next()]);
        });
    },
  ],
  'barrier: waiters, a session each': [
    200,
    async (scene, size) => {
      const [clients, path] = [await scene.sessions(size), `${scene.path}/barrier`];
      const barrier = new Barrier(scene.client, path);
      await barrier.set();
      return () =>
        Promise.all([...clients.map((it) => new Barrier(it, path).wait()), barrier.remove()]);
    },
  ],
  'queue: 20 items, idle consumers with a session each': [
    100,
    async (scene, size) => {
      const { tick, done } = countdown(20);
      const consume = async (client: OkapiClient): Promise<void> => {
        for await (const item of new Queue(client, scene.path)) await item.ack().then(tick);
      };
      const clients = await scene.sessions(size);
      return async () => {
        for (const client of clients) void consume(client).catch(() => {});
        await inTurn(20, () => new Queue(scene.client, scene.path).put('x'));
        await done;
      };
    },
  ],
  'queue: items': queueCase(() => ({})),
  'queue: items with priorities': queueCase((at) => ({ priority: 999 - (at % 1000) })),
  'queue: items with short delays': queueCase((at) => ({ delayMs: 1 + (at % 50) })),
  'queue: items, beside as many with long delays': [
    300,
    async ({ client, path }, size) => {
      const queue = new Queue(client, path);
      await together(2 * size, (at) => queue.put('x', { delayMs: (at % 2) * 3_600_000 }));
      return () => inTurn(size, async () => (await queue.take()).ack());
    },
  ],
  'queue: items that are all given back once': [
    300,
    async ({ client, path }, size) => {
      const queue = new Queue(client, path);
      await together(size, () => queue.put('x'));
      return () => inTurn(size, async () => (await queue.take()).release());
    },
  ],
  'cache: fill, children': [
    5000,
    async (scene, size) => {
      await scene.children(size, { bytes: 100 });
      return () => new TreeCache(scene.client, scene.path).start();
    },
  ],
  'cache: fill, 100 znodes, bytes': [
    100_000,
    async (scene, size) => {
      await scene.children(100, { bytes: size });
      return () => new TreeCache(scene.client, scene.path).start();
    },
  ],
  'cache: fill, children with names of 20,000 characters': [
    200,
    async (scene, size) => {
      await scene.children(size, LONG_NAMES);
      return () => new TreeCache(scene.client, scene.path).start();
    },
  ],
  'cache: fill, depth': [
    200,
    async ({ client, path }, size) => {
      await client.create(path + '/d'.repeat(size), '', { parents: true });
      return () => new TreeCache(client, path).start();
    },
  ],
  'cache: follow creates and deletes': [
    3000,
    async (scene, size) => {
      const cache = await new TreeCache(await scene.connect(), scene.path).start();
      return async () => {
        await scene.children(size).then(() => cache.sync());
        await scene.client.deleteRecursive(scene.path).then(() => cache.sync());
      };
    },
  ],
  'cache: read again after a reconnect, children': [
    5000,
    async (scene, size) => {
      await scene.children(size);
      const [client, interrupt] = await scene.interruptible();
      const cache = await new TreeCache(client, scene.path).start();
      return () => interrupt().then(() => cache.sync());
    },
  ],
  'cache: start and close, caches of one session': [
    1000,
    async (scene, size) => {
      const paths = await scene.children(size);
      return async () => {
        const caches = await Promise.all(
          paths.map((it) => new TreeCache(scene.client, it).start()),
        );
        await Promise.all(caches.map((it) => it.close()));
      };
    },
  ],
  'ephemeral node: start and close, in one session': [
    1000,
    async ({ client, path }, size) =>
      async () => {
        const nodes = await together(size, (at) =>
          new EphemeralNode(client, `${path}/${at}`).start(),
        );
        await Promise.all(nodes.map((it) => it.close()));
      },
  ],
  'service registry: instances that register in turn, and are picked': [
    500,
    async (scene, size) => {
      const registry = new ServiceRegistry(scene.client, scene.path);
      const watch = await new ServiceRegistry(await scene.connect(), scene.path).watch('web');
      const { tick, done } = countdown(1);
      watch.onChange((instances) => watch.pick() && instances.length === size && tick());
      return async () => {
        await inTurn(size, (port) => registry.register({ name: 'web', port: 1 + port }));
        await done;
        await registry.close();
      };
    },
  ],
};
