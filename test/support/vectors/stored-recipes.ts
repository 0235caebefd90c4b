/** Leaves the znodes of each recipe on a server, and continues with them, in any release. */
import type { OkapiClient } from '../../../client/index.ts';
import type { Contender } from '../../../client/recipes/index.ts';
import { until } from '../until.ts';
import { loadFrom } from './public-interface.ts';

const FORMATS = ['text', 'int32', 'int64'] as const;
const DAY_MS = 86_400_000;

async function open(dist: string, servers: string) {
  const { connect } = await loadFrom<typeof import('../../../client/index.ts')>(
    dist,
    'client/index',
  );
  const recipes = await loadFrom<typeof import('../../../client/recipes/index.ts')>(
    dist,
    'client/recipes/index',
  );
  return { ...recipes, connect: () => connect({ servers, sessionTimeoutMs: 600_000 }) };
}

/**
 * Resolves with the client that holds locks and claims. Close it after the server has ended.
 *
 * @param dist compiled files of the release whose recipes are used
 */
export async function leaveRecipes(dist: string, servers: string): Promise<OkapiClient> {
  const { connect, ...it } = await open(dist, servers);
  const [client, gone] = [await connect(), await connect()];
  const untilChildren = (path: string, count: number): Promise<void> =>
    until(
      async () => (await client.exists(path))?.numChildren === count,
      () => `${path} lacks a waiter`,
    );
  const ignore = (): void => {};

  await new it.Lock(client, '/recipes/lock', { data: 'holder' }).acquire();
  new it.Lock(client, '/recipes/lock', { data: 'waiter' }).acquire().catch(ignore);
  await untilChildren('/recipes/lock', 2);
  await new it.Lock(gone, '/recipes/delayed', { lockDelayMs: DAY_MS }).acquire();
  await gone.close();
  await new it.ReadWriteLock(client, '/recipes/shared', { data: 'reader' }).read.acquire();
  await new it.Semaphore(client, '/recipes/permits', 2, { data: 'first' }).acquire();
  await new it.Election(client, '/recipes/election', { data: 'leader' }).campaign();
  for (const format of FORMATS) {
    await new it.Counter(client, `/recipes/${format}`, { format }).add(-41);
  }
  const queue = new it.Queue(client, '/recipes/queue');
  for (const item of ['done', 'claimed', 'first', 'second']) await queue.put(item);
  await (await queue.take()).ack();
  await queue.take();
  await new it.Barrier(client, '/recipes/barrier').set();
  new it.DoubleBarrier(client, '/recipes/steps', 2).enter().catch(ignore);
  await untilChildren('/recipes/steps', 1);
  const instance = { name: 'billing', address: '10.0.0.5', port: 8080, payload: { zone: 'a' } };
  await new it.ServiceRegistry(client, '/recipes/services').register(instance);
  return client;
}

/** Uses each recipe that `leaveRecipes` has left. Resolves with the results, as JSON has them. */
export async function continueRecipes(dist: string, servers: string): Promise<unknown> {
  const { connect, ...it } = await open(dist, servers);
  const client = await connect();
  try {
    const shown = (contenders: readonly (Contender | null)[]): unknown =>
      contenders.map((each) => each && { ...each, data: String(each.data) });
    const gets = async (lock: { tryAcquire(): Promise<unknown> }): Promise<boolean> =>
      (await lock.tryAcquire()) !== null;
    const lock = new it.Lock(client, '/recipes/lock');
    const shared = new it.ReadWriteLock(client, '/recipes/shared');
    const permits = new it.Semaphore(client, '/recipes/permits', 2);
    const queue = new it.Queue(client, '/recipes/queue');
    await queue.put('new');
    const take = async (): Promise<string> => String((await queue.take()).data);
    const counters: string[] = [];
    for (const format of FORMATS) {
      counters.push(`${await new it.Counter(client, `/recipes/${format}`, { format }).add(-1)}`);
    }
    const barrier = new it.Barrier(client, '/recipes/barrier');
    const steps: string[] = [];
    const passed = barrier.wait().then(() => steps.push('passed'));
    const results = {
      lock: [shown(await lock.contenders()), await gets(lock)],
      delayed: await gets(new it.Lock(client, '/recipes/delayed')),
      shared: [shown(await shared.contenders()), await gets(shared.write), await gets(shared.read)],
      permits: [shown(await permits.holders()), await gets(permits), await gets(permits)],
      election: shown([await new it.Election(client, '/recipes/election').leader()]),
      counters,
      queue: [await take(), await take(), await take()],
      services: await new it.ServiceRegistry(client, '/recipes/services').list('billing'),
      steps,
    };
    steps.push('remove');
    await barrier.remove();
    await passed;
    await new it.DoubleBarrier(client, '/recipes/steps', 2).enter({
      signal: AbortSignal.timeout(60_000),
    });
    return JSON.parse(JSON.stringify(results));
  } finally {
    await client.close();
  }
}

/** Leaves queue items with priorities, and with delays that are over soon or never. Since 0.3.0. */
export async function leaveDelays(dist: string, servers: string): Promise<void> {
  const { connect, Queue } = await open(dist, servers);
  const client = await connect();
  const queue = new Queue(client, '/recipes/delays');
  await queue.put('released');
  const item = await queue.take();
  await queue.put('never', { delayMs: 100 * 365 * DAY_MS });
  await queue.put('due', { delayMs: 1 });
  await queue.put('plain');
  await queue.put('urgent', { priority: 1 });
  await item.release({ delayMs: 1 });
  await client.close();
}

/** Takes the items that `leaveDelays` has left and that are due, and then a new one. */
export async function continueDelays(dist: string, servers: string): Promise<string[]> {
  const { connect, Queue } = await open(dist, servers);
  const client = await connect();
  try {
    const queue = new Queue(client, '/recipes/delays');
    await queue.put('new');
    const items: string[] = [];
    while (items.at(-1) !== 'new') items.push(String((await queue.take()).data));
    return items;
  } finally {
    await client.close();
  }
}
