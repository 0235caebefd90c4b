import type { OkapiClient } from '../../../client/okapi-client.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { Permission } from '../../../protocol/permission.ts';

/** Returns everything that clients can see of a tree, by path. */
export async function walk(zk: OkapiClient): Promise<Record<string, object>> {
  const seen: Record<string, object> = {};
  const paths = ['/'];
  for (let at = paths.pop(); at !== undefined; at = paths.pop()) {
    const { data, stat } = await zk.getData(at);
    const { acl } = await zk.getACL(at);
    const children = [...(await zk.getChildren(at))].sort();
    for (const name of children) paths.push(at === '/' ? `/${name}` : `${at}/${name}`);
    seen[at] = {
      data: data === null ? null : Buffer.from(data).toString('hex'),
      stat,
      acl,
      children,
    };
  }
  return seen;
}

/** Creates znodes of all kinds. */
export async function populate(zk: OkapiClient): Promise<void> {
  const acl = [{ perms: Permission.READ, id: { scheme: 'ip', id: '127.0.0.1' } }];
  const open = { perms: Permission.ALL, id: { scheme: 'world', id: 'anyone' } };
  await zk.create('/app', Buffer.from('data'));
  await zk.create('/app/null', null);
  await zk.create('/app/empty', Buffer.alloc(0));
  await zk.create('/app/grün-中', Buffer.from('€'), { acl: [...acl, open] });
  await zk.create('/app/large', Buffer.alloc(200_000, 7));
  await zk.create('/box', null, { mode: CreateMode.CONTAINER });
  await zk.create('/box/in', null);
  await zk.create('/ttl', null, { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 3_600_000 });
  await zk.create('/app/eph', Buffer.from('mine'), { mode: CreateMode.EPHEMERAL });
  await zk.create('/zookeeper/quota/app', null);
  await zk.create('/zookeeper/quota/app/zookeeper_limits', Buffer.from('count=50,bytes=-1'));
  await zk.create('/zookeeper/quota/app/zookeeper_stats', Buffer.from('count=0,bytes=0'));
  for (let i = 0; i < 60; i++) {
    const name = await zk.create('/app/seq-', Buffer.from(`${i}`), {
      mode: CreateMode.PERSISTENT_SEQUENTIAL,
    });
    if (i % 3 === 0) await zk.setData(name, Buffer.from(`changed ${i}`));
    if (i % 7 === 0) await zk.delete(name);
  }
}
