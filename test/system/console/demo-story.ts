/** An eventful minute below `/app`, for the picture in the README. */
import { setTimeout as delay } from 'node:timers/promises';
import { digestId, type OkapiClient, Permission } from '../../../client/index.ts';
import type { ConsoleServers } from './servers.ts';

/** The strip of the history shows at least a minute, in 96 bars. */
const TICKS = 96;
const TICK_MS = 625;

/** Plays the minute in an ensemble that `fillDemo` has filled. */
export async function playStory(servers: ConsoleServers): Promise<void> {
  const [alice, bob, deploy, scheduler, worker] = (await Promise.all(
    ['alice', 'bob', 'deploy', 'scheduler', 'worker'].map((it) => servers.connect(`${it}:secret`)),
  )) as [OkapiClient, OkapiClient, OkapiClient, OkapiClient, OkapiClient];
  const database = (host: string, poolSize: number): string =>
    JSON.stringify({ host, port: 5432, poolSize, tls: true }, null, 2);
  const subtree = (top: string, count: number): string[] => [
    top,
    ...Array.from({ length: count }, (_, index) => `${top}/${index + 1}`),
  ];
  const create = (client: OkapiClient, paths: readonly string[]): Promise<unknown> =>
    Promise.all(paths.map((path) => client.create(path, '{}')));
  const remove = (client: OkapiClient, paths: readonly string[]): Promise<unknown> =>
    Promise.all(paths.map((path) => client.delete(path)));
  const customers = subtree('/app/customers', 23);
  const jobs: string[] = [];
  const acl = [
    { perms: Permission.ALL, id: { scheme: 'digest', id: digestId('alice', 'secret') } },
    { perms: Permission.READ, id: { scheme: 'world', id: 'anyone' } },
  ];
  const events: Record<number, () => Promise<unknown>> = {
    0: () => create(alice, ['/app/jobs', '/app/releases', '/app/flags', '/app/database']),
    4: () => alice.setData('/app/database', database('db-1.internal', 20)),
    12: () => create(alice, customers),
    26: () => remove(worker, jobs.splice(0, 12)),
    44: () => remove(worker, jobs.splice(0, 16)),
    52: () => alice.setACL('/app/flags', acl),
    61: () => create(deploy, subtree('/app/releases/4.12', 14)),
    68: () => remove(worker, jobs.splice(0, 9)),
    74: () => alice.setData('/app/flags', '{"newCheckout":true}'),
    83: () => deploy.setData('/app/database', database('db-2.internal', 50)),
    91: () => remove(bob, customers.toReversed()),
  };
  const startMs = Date.now();
  for (let tick = 0; tick < TICKS - 3; tick++) {
    await delay(Math.max(0, startMs + tick * TICK_MS - Date.now()));
    await events[tick]?.();
    const count = Math.round(8 + 4 * Math.sin(tick / 6) + 3 * Math.sin(tick * 1.7));
    const added = Array.from({ length: count }, (_, index) => `/app/jobs/${tick}-${index}`);
    jobs.push(...added);
    if (tick < 91) await create(scheduler, added);
  }
}
