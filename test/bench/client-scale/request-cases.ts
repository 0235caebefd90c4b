import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ACL,
  CreateMode,
  type MultiOp,
  type OkapiClient,
  Permission,
  WatcherType,
} from '../../../client/index.ts';
import { type Case, countdown, inTurn, LONG_NAMES, type Scene, together } from './scene.ts';

const ignore = (): void => {};
const EPHEMERAL = { mode: CreateMode.EPHEMERAL };

function aclOf(count: number, salt: number = 0): readonly ACL[] {
  const users = Array.from({ length: count }, (_, at) => {
    return { perms: Permission.READ, id: { scheme: 'digest', id: `user${salt}-${at}:hash` } };
  });
  return [...users, { perms: Permission.ALL, id: { scheme: 'world', id: 'anyone' } }];
}

async function setQuota(client: OkapiClient, path: string): Promise<void> {
  const quota = `/zookeeper/quota${path}`;
  await client.create(`${quota}/zookeeper_limits`, 'countHardLimit=1000000', { parents: true });
  await client.create(`${quota}/zookeeper_stats`, 'count=0,bytes=0');
}

async function untilEmpty({ client, path }: Scene): Promise<void> {
  while ((await client.exists(path))!.numChildren > 0) await sleep(5);
}

type SetWatch = (client: OkapiClient, path: string, watch: () => void) => Promise<unknown>;
const WATCHES: Readonly<Record<string, SetWatch>> = {
  'one-shot': (client, path, watch) => client.getData(path, { watch }),
  persistent: (client, path, watch) => client.addWatch(path, watch),
  recursive: (client, path, watch) => client.addWatch(path, watch, { recursive: true }),
};

function watchCases(kind: string, set: SetWatch): Readonly<Record<string, Case>> {
  return {
    [`${kind} watches: set and fire, paths`]: [
      3000,
      async (scene, size) => {
        const [paths, { tick, done }] = [await scene.children(size), countdown(size)];
        return async () => {
          await Promise.all(paths.map((it) => set(scene.client, it, tick)));
          await Promise.all([done, ...paths.map((it) => scene.client.setData(it, ''))]);
        };
      },
    ],
    [`${kind} watches: restore after a reconnect, paths`]: [
      5000,
      async (scene, size) => {
        const [client, interrupt] = await scene.interruptible();
        await Promise.all((await scene.children(size)).map((it) => set(client, it, ignore)));
        return interrupt;
      },
    ],
    [`${kind} watches: remove by listener, paths`]: [
      2000,
      async (scene, size) => {
        const [{ client }, paths] = [scene, await scene.children(size)];
        await Promise.all(paths.map((it) => set(client, it, ignore)));
        const options = { listener: ignore };
        return () =>
          Promise.all(paths.map((it) => client.removeWatches(it, WatcherType.Any, options)));
      },
    ],
    [`${kind} watches: 10 events, sessions on one path`]: [
      200,
      async (scene, size) => {
        const clients = await scene.sessions(size);
        return () =>
          inTurn(10, async () => {
            const { tick, done } = countdown(size);
            await Promise.all(clients.map((it) => set(it, scene.path, tick)));
            await Promise.all([done, scene.client.setData(scene.path, '')]);
          });
      },
    ],
  };
}

function multiCase(opOf: (path: string, at: number) => readonly MultiOp[]): Case {
  return [
    1000,
    async ({ client, path }, size) => {
      const ops = Array.from({ length: size }, (_, at) => opOf(path, at))
        .flat()
        .slice(0, size);
      return () => client.multi(ops);
    },
  ];
}

export const REQUEST_CASES: Readonly<Record<string, Case>> = {
  'create: children of one znode': [5000, async (scene, size) => () => scene.children(size)],
  'create: sequential children': [
    5000,
    async ({ client, path }, size) =>
      () =>
        together(size, () =>
          client.create(`${path}/s`, '', { mode: CreateMode.PERSISTENT_SEQUENTIAL }),
        ),
  ],
  'create: 200 znodes, length of names': [
    5000,
    async (scene, size) => () => scene.children(200, { name: 'x'.repeat(size) }),
  ],
  'create and delete: children with names of 20,000 characters': [
    200,
    async (scene, size) => async () => {
      await scene.children(size, LONG_NAMES);
      await scene.client.deleteRecursive(scene.path);
    },
  ],
  'ephemerals and watches with names of 20,000 characters': [
    200,
    async ({ client, path }, size) =>
      async () => {
        const paths = await together(size, (at) =>
          client.create(`${path}/${LONG_NAMES.name}${at}`, '', EPHEMERAL),
        );
        await Promise.all(paths.map((it) => client.exists(it, { watch: ignore })));
        await Promise.all(paths.map((it) => client.delete(it)));
      },
  ],
  'create with parents: depth': [
    200,
    async ({ client, path }, size) =>
      () =>
        client.create(path + '/d'.repeat(size), '', { parents: true }),
  ],
  'setData and getData: 1,000 times, depth': [
    100,
    async ({ client, path }, size) => {
      const deep = await client.create(path + '/d'.repeat(size), '', { parents: true });
      return () => together(1000, () => client.setData(deep, '').then(() => client.getData(deep)));
    },
  ],
  'setData and getData: 50 times, bytes': [
    100_000,
    async ({ client, path }, size) =>
      () =>
        inTurn(50, () => client.setData(path, Buffer.alloc(size)).then(() => client.getData(path))),
  ],
  'getChildren: 20 times, children': [
    5000,
    async (scene, size) => {
      await scene.children(size);
      return () => inTurn(20, () => scene.client.getChildren(scene.path));
    },
  ],
  'getAllChildrenNumber: 20 times, znodes': [
    5000,
    async (scene, size) => {
      await scene.children(size);
      return () => inTurn(20, () => scene.client.getAllChildrenNumber(scene.path));
    },
  ],
  'deleteRecursive: children': [
    5000,
    async (scene, size) => {
      await scene.children(size);
      return () => scene.client.deleteRecursive(scene.path);
    },
  ],
  'deleteRecursive: children with names of 200 characters': [
    2000,
    async (scene, size) => {
      await scene.children(size, { name: 'x'.repeat(200) });
      return () => scene.client.deleteRecursive(scene.path);
    },
  ],
  'deleteRecursive: depth': [
    200,
    async ({ client, path }, size) => {
      await client.create(path + '/d'.repeat(size), '', { parents: true });
      return () => client.deleteRecursive(path);
    },
  ],
  'exists: requests with a timeout and a signal each': [
    5000,
    async (scene, size) => {
      const client = await scene.connect({ requestTimeoutMs: 100_000 });
      return () =>
        together(size, () => client.exists('/', { signal: new AbortController().signal }));
    },
  ],
  'ACLs: setACL, getACL and getData 20 times, entries': [
    1000,
    async ({ client, path }, size) =>
      () =>
        inTurn(20, async (at) => {
          await client.setACL(path, aclOf(size, at));
          await Promise.all([client.getACL(path), client.getData(path)]);
        }),
  ],
  'ACLs: create and delete, znodes with different ACLs': [
    3000,
    async ({ client, path }, size) =>
      async () => {
        await together(size, (at) => client.create(`${path}/${at}`, '', { acl: aclOf(3, at) }));
        await client.deleteRecursive(path);
      },
  ],
  'ACLs: 1,000 reads, identities and entries': [
    100,
    async (scene, size) => {
      const { client, path } = scene;
      await together(size, (at) => client.addAuth('digest', `other${at}:secret`));
      await client.setACL(path, aclOf(size));
      return () => together(1000, () => client.getData(path));
    },
  ],
  'ACLs: addAuth, identities': [
    100,
    async ({ client }, size) =>
      () =>
        together(size, (at) => client.addAuth('digest', `u${at}:secret`)),
  ],
  'sessions: open and close, with an ephemeral each': [
    300,
    async (scene, size) => async () => {
      const clients = await scene.sessions(size);
      await Promise.all(clients.map((it, at) => it.create(`${scene.path}/${at}`, '', EPHEMERAL)));
      await Promise.all(clients.map((it) => it.close()));
    },
  ],
  'ephemerals of one session: create, list and close': [
    5000,
    async (scene, size) => {
      const client = await scene.connect();
      return async () => {
        await together(size, (at) => client.create(`${scene.path}/${at}`, '', EPHEMERAL));
        await client.getEphemerals(scene.path);
        await client.close();
        await untilEmpty(scene);
      };
    },
  ],
  'ephemerals of one session: delete each': [
    5000,
    async ({ client, path }, size) => {
      const paths = await together(size, (at) => client.create(`${path}/${at}`, '', EPHEMERAL));
      return () => Promise.all(paths.map((it) => client.delete(it)));
    },
  ],
  ...Object.assign({}, ...Object.entries(WATCHES).map(([kind, set]) => watchCases(kind, set))),
  'recursive watches: 1,000 events, depth': [
    100,
    async ({ client, path }, size) => {
      const deep = await client.create(path + '/d'.repeat(size), '', { parents: true });
      await client.addWatch(path, ignore, { recursive: true });
      return () => together(1000, () => client.setData(deep, ''));
    },
  ],
  'watch streams: open and close, on one path': [
    1000,
    async ({ client, path }, size) =>
      async () => {
        const streams = Array.from({ length: size }, () => client.watch(path));
        await Promise.all(streams.map((it) => it.whenReady()));
        await Promise.all(streams.map((it) => it.return()));
      },
  ],
  'watches: close a session, paths': [
    5000,
    async (scene, size) => {
      const client = await scene.connect();
      await together(size, (at) => client.exists(`${scene.path}/${at}`, { watch: ignore }));
      return () => client.close();
    },
  ],
  'multi: creates': multiCase((path, at) => [{ kind: 'create', path: `${path}/${at}` }]),
  'multi: changes of one znode': multiCase((path) => [{ kind: 'setData', path, data: 'x' }]),
  'multi: changes with a reply above 1 MiB': [
    2500,
    async ({ client, path }, size) =>
      () =>
        client.multi(Array.from({ length: size }, () => ({ kind: 'setData', path, data: '' }))),
  ],
  'multi: create and delete of one ephemeral': multiCase((path) => [
    { kind: 'create', path: `${path}/e`, ...EPHEMERAL },
    { kind: 'delete', path: `${path}/e` },
  ]),
  'multiRead: 20 times, reads': [
    100,
    async (scene, size) => {
      const reads = (await scene.children(size, { bytes: 1000 })).map(
        (path) => ({ kind: 'getData', path }) as const,
      );
      return () => inTurn(20, () => scene.client.multiRead(reads));
    },
  ],
  'TTL znodes: create and expire': [
    300,
    async (scene, size) => async () => {
      const options = { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 1 };
      await together(size, (at) => scene.client.create(`${scene.path}/${at}`, '', options));
      await untilEmpty(scene);
    },
  ],
  'containers: create, empty and expire': [
    300,
    async (scene, size) => async () => {
      const { client, path } = scene;
      const options = { parents: { container: true } };
      await together(size, async (at) =>
        client.delete(await client.create(`${path}/${at}/c`, '', options)),
      );
      await untilEmpty(scene);
    },
  ],
  'quotas: set, and write below each': [
    500,
    async (scene, size) => {
      const [{ client }, paths] = [scene, await scene.children(size)];
      return () =>
        Promise.all(paths.map((it) => setQuota(client, it).then(() => client.create(`${it}/c`))));
    },
  ],
  'quotas: creates below one': [
    5000,
    async (scene, size) => {
      await setQuota(scene.client, scene.path);
      return () => scene.children(size);
    },
  ],
};
