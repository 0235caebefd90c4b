/** Each member of the busy ensemble is frozen in turn. No holder loses, and no rival enters. */
import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect, type OkapiClient } from '../../../client/index.ts';
import { Election, Lock, Queue, ReadWriteLock, Semaphore } from '../../../client/recipes/index.ts';
import { HolderLease } from '../../../client/recipes/locks/holder-lease.ts';
import { BusyEnsemble } from './busy-ensemble.ts';

/** The default leaves a reserve for a slow machine. The simulation has sessions of 10 s. */
const SESSION_MS = Number(process.env['OKAPI_FROZEN_SESSION_MS'] ?? 20_000);
const LOAD = Number(process.env['OKAPI_FROZEN_LOAD'] ?? 0.05);
const ROUNDS = Number(process.env['OKAPI_FROZEN_ROUNDS'] ?? 1);
const HOLDER_COUNT = 30;
const skip = process.platform !== 'linux' && 'needs Linux';

type Take = (client: OkapiClient, path: string) => Promise<{ readonly signal: AbortSignal }>;

const takeItem: Take = (client, path) => new Queue(client, path).take();
const TAKES: readonly Take[] = [
  (client, path) => new Lock(client, path).acquire(),
  (client, path) => new ReadWriteLock(client, path).write.acquire(),
  (client, path) => new Semaphore(client, path, 1).acquire(),
  (client, path) => new Election(client, path).campaign(),
  takeItem,
];

test('holders keep their locks while each member is frozen in turn', { skip }, async (t) => {
  const busy = await BusyEnsemble.start({ load: LOAD, incidents: [], config: { syncLimit: '10' } });
  const clients: OkapiClient[] = [];
  const closeAll = () => Promise.all(clients.map((client) => client.close()));
  t.after(closeAll);
  const open = async (isSecure: boolean): Promise<OkapiClient> => {
    const servers = isSecure ? busy.secureConnectString : busy.connectString;
    const tls = isSecure && busy.tls;
    clients.push(await connect({ servers, tls, sessionTimeoutMs: SESSION_MS }));
    return clients.at(-1)!;
  };
  await busy.run(async (signal) => {
    const faults: string[] = [];
    const rival = await open(false);
    for (let index = 0; index < HOLDER_COUNT; index++) {
      const [client, take] = [await open(index % 3 === 0), TAKES[index % TAKES.length]!];
      const path = `/frozen/${index}-${'ä'.repeat(index % 7 === 0 ? 200 : 1)}`;
      if (take === takeItem) await new Queue(client, path).put('item');
      const held = await take(client, path);
      held.signal.addEventListener('abort', () => faults.push(`${held.signal.reason}`));
      take(rival, path).then(
        () => faults.push(`${path} has a second holder`),
        (error) => faults.push(`${error}`),
      );
    }
    const leastMs = (): number => Math.min(...clients.map((it) => HolderLease.of(it).remainingMs));
    for (let round = 0; round < ROUNDS; round++) {
      const leader = await busy.leader();
      for (const member of [...busy.members.filter((it) => it !== leader), leader]) {
        let reserveMs = SESSION_MS;
        await member.freezeDuring(async () => {
          // Only a contact after the freeze gives a lease that ends later than this.
          const endMs = performance.now() + (SESSION_MS * 7) / 8;
          while (faults.length === 0 && performance.now() + leastMs() <= endMs) {
            reserveMs = Math.min(reserveMs, leastMs());
            await delay(20, undefined, { signal });
          }
        });
        const role = member === leader ? 'leader' : 'follower';
        t.diagnostic(`frozen ${role}: the shortest lease had ${Math.round(reserveMs)} ms left`);
        await busy.restart();
        await busy.untilProgress();
        equal(faults[0], undefined);
      }
    }
    await closeAll();
  });
  await busy.finish({ isBrief: true });
});
