/**
 * The holder of a lock, whose server loses the ensemble, as real processes on separate machines.
 * That server must answer no request that was sent after another client had the lock.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { skipWithoutApache } from '../../../support/apache-server.ts';
import { skipWithoutOkapi } from '../../../support/okapi-server.ts';
import { Ensemble } from './ensemble.ts';
import { type Fault, paused } from './faults.ts';
import { MachineNetwork } from './machine-network.ts';
import type { Member } from './member.ts';

/** Timings of Apache ZooKeeper's zoo_sample.cfg. */
const CONFIG = { tickTime: '2000', initLimit: '10', syncLimit: '5', preAllocSize: '1024' };
const SERVERS = ['server1', 'server2', 'server3'];
const CLIENTS = fileURLToPath(new URL('./lock-holders-process.js', import.meta.url));

type Site = { readonly ensemble: Ensemble; readonly network: MachineNetwork };

/** Loses the packets from a member to the others, while theirs reach it. */
function unheard({ network }: Site, member: Member): Pick<Fault, 'begin' | 'end'> {
  const here = member.machine;
  const others = SERVERS.filter((machine) => machine !== here);
  return {
    begin: async () => {
      for (const there of others) network.cut(here, there, 'blackhole');
    },
    end: async () => {
      for (const there of others) network.heal(here, there);
    },
  };
}

async function check(
  t: TestContext,
  { ensemble, network }: Site,
  member: Member,
  fault: Pick<Fault, 'begin' | 'end'>,
): Promise<void> {
  const host = network.addressOf(member.machine);
  const others = ensemble.servers.split(',').filter((server) => !server.startsWith(`${host}:`));
  const args = [CLIENTS, host, others.join()];
  const [program = '', ...rest] = network.commandOn('clients', process.execPath, args);
  const clients = spawn(program, rest, { stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => clients.kill());
  const lines = createInterface({ input: clients.stdout })[Symbol.asyncIterator]();
  assert.equal((await lines.next()).value, 'held');
  await fault.begin();
  assert.equal((await lines.next()).value, 'taken');
  await fault.end();
  const marginMs = Number((await lines.next()).value);
  t.diagnostic(`the last confirmation was ${marginMs} ms before the other client had the lock`);
  assert.ok(marginMs > 0, `two holders for ${-marginMs} ms`);
  await ensemble.whenWhole();
}

async function start(t: TestContext, config: object, apaches: number[]): Promise<Site | null> {
  const network = MachineNetwork.make(t, [...SERVERS, 'clients']);
  if (network === null) return null;
  const options = { machines: SERVERS, config: { ...CONFIG, ...config }, apaches };
  const ensemble = await Ensemble.start(t, network, options);
  await ensemble.whenWhole();
  return { ensemble, network };
}

const followerOf = ({ all }: Ensemble): Member => all.find((it) => it.mode === 'follower')!;

test('a lock never has two holders', { skip: skipWithoutOkapi() }, async (t) => {
  const site = await start(t, {}, []);
  if (site === null) return;
  const { ensemble } = site;
  await t.test('the packets of the leader are lost', (t) =>
    check(t, site, ensemble.currentLeader!, unheard(site, ensemble.currentLeader!)),
  );
  await t.test('the leader is cut off while a follower restarts', (t) => {
    const [leader, follower] = [ensemble.currentLeader!, followerOf(ensemble)];
    const cut = unheard(site, leader);
    const begin = async (): Promise<void> => {
      await cut.begin();
      await follower.kill();
      await follower.start();
    };
    return check(t, site, leader, { begin, end: cut.end });
  });
  await t.test('a follower is frozen', (t) =>
    check(t, site, followerOf(ensemble), paused(followerOf(ensemble))),
  );
});

test('a lock never has two holders if the leader is Apache’s, and does not hear a follower', {
  skip: skipWithoutOkapi() || skipWithoutApache(),
}, async (t) => {
  const site = await start(t, {}, [3]);
  if (site === null) return;
  const { ensemble } = site;
  // Okapi's servers start sooner. With equal histories, server 3 wins the next election.
  const [leader, apache] = [ensemble.currentLeader!, ensemble.all[2]!];
  if (leader !== apache) {
    await leader.kill();
    await ensemble.wait(() => (apache.mode === 'leader' ? null : 'server 3 does not lead'));
    await leader.start();
    await ensemble.whenWhole();
  }
  await check(t, site, followerOf(ensemble), unheard(site, followerOf(ensemble)));
});
