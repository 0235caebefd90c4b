import { digestId } from '../../../client/digest-id.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import {
  type Address,
  create,
  deleteNode,
  multi,
  openAsSuper,
  setAcl,
  setData,
} from '../../compat/takeover/requests.ts';
import type { ServerState } from '../../compat/takeover/server-state.ts';
import { ephemeralsIn } from '../../compat/takeover/sessions.ts';
import { LONG_SESSION, WireSession } from '../wire-client.ts';
import type { ReleaseState } from './release-directories.ts';

const ANN = [{ perms: 31, id: { scheme: 'digest', id: digestId('ann', 'secret') } }];
const READ_BY_ALL = [...ANN, { perms: 1, id: { scheme: 'world', id: 'anyone' } }];

/**
 * Writes znodes of all kinds to a server, and some changes of them.
 *
 * @returns the sessions that are open at the end, which own ephemerals.
 */
export async function fillServer(
  server: Address,
  { isNew }: { readonly isNew: boolean },
): Promise<readonly WireSession[]> {
  const superuser = await openAsSuper(server);
  const owners = [
    await WireSession.open(server, LONG_SESSION),
    await WireSession.open(server, LONG_SESSION),
  ];
  const passing = await WireSession.open(server, LONG_SESSION);
  const quota = '/zookeeper/quota/a';
  const bodies = [
    create({ path: '/a', data: null }),
    create({ path: '/a/empty', data: Buffer.alloc(0), acl: ANN }),
    create({ path: '/a/ключ-日本', data: Buffer.from('data \u{1f98c}'), acl: READ_BY_ALL }),
    create({ path: quota, data: null }),
    create({ path: `${quota}/zookeeper_limits`, data: Buffer.from('count=9,bytes=-1') }),
    create({ path: `${quota}/zookeeper_stats`, data: Buffer.from('count=3,bytes=9') }),
    ...[1, 2, 3].map(() =>
      create({ path: '/a/s-', data: null, mode: CreateMode.PERSISTENT_SEQUENTIAL }),
    ),
    ...Array.from({ length: 12 }, (_, i) => create({ path: `/a/n${i}`, data: Buffer.from([i]) })),
    ...Array.from({ length: 6 }, (_, i) => setData(`/a/n${i}`, Buffer.alloc(i * 3, i))),
    setAcl('/a/n1', ANN),
    setAcl('/a/n2', READ_BY_ALL),
    multi([deleteNode('/a/n3'), create({ path: '/a/m', data: null }), setData('/a/n4', null)]),
    ...[5, 6, 7].map((i) => deleteNode(`/a/n${i}`)),
    create({ path: '/a/n6', data: Buffer.from('again') }),
  ];
  for (const body of bodies) await superuser.get(body);
  for (const [i, owner] of [...owners, passing].entries()) {
    for (const name of ['x', 'y']) {
      const node = { path: `/a/${name}-${i}`, data: null, mode: CreateMode.EPHEMERAL };
      await owner.get(create(node));
    }
  }
  await passing.close();
  if (isNew) {
    const ttl = { ttlMs: 2 ** 40 - 1, mode: CreateMode.PERSISTENT_WITH_TTL };
    await superuser.get(create({ path: '/ttl', data: null, ...ttl }));
    await superuser.get(create({ path: '/container', data: null, mode: CreateMode.CONTAINER }));
    await superuser.get(create({ path: '/container/b', data: null, withStat: true }));
  }
  await superuser.close();
  return owners;
}

/** What a test compares with. */
export function toRecord(state: ServerState, sessions: readonly WireSession[]): ReleaseState {
  const nodes = [...state.nodes].map(([name, { data, acl, children }]) => {
    const answers = { getData: data.toString('base64'), getAcl: acl.toString('base64'), children };
    return [name, answers] as const;
  });
  const open = sessions.map(({ identity: { id, timeoutMs } }) => {
    return [int64ToHex(id), { timeoutMs, ephemerals: ephemeralsIn(state, id) }] as const;
  });
  return { nodes: Object.fromEntries(nodes), sessions: Object.fromEntries(open) };
}
