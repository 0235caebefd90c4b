/** ZAB with elections that name any server, and with bugs that `ZabPromises` must find. */
import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { Broadcast } from '../../../election/zab/broadcast.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { wrap } from '../checkers/wrap.ts';
import { firstFailure, mustReach, runSeeds } from '../runner.ts';
import { type EnsembleOptions, QUIET_ENSEMBLE } from './ensemble.ts';
import { EnsembleRun, type Sabotage } from './ensemble-run.ts';
import { withoutWatermarks } from './mixed-releases.ts';
import { type Profile, ZAB } from './profile.ts';
import { Scenario } from './scenario.ts';

const SEEDS = 20;

test(`ensembles keep their promises if elections name any server (${SEEDS} seeds)`, async () => {
  const total = await runSeeds(SEEDS, (seed) => new EnsembleRun({ seed, profile: ZAB }).run());
  const least = { epochs: 60, 'wrong election': 40, 'lost a write': 20, 'histories restorable': 3 };
  mustReach(total, least);
  mustReach(total, {
    'early commit': 1000,
    'early commit kept': 1,
    'sync on a leader that has released more': 20,
    'client ahead of the leader': 5,
  });
});

test('a follower that needs a snapshot waits until its leader has its early commits', async () => {
  const profile: Partial<Profile> = {
    ...ZAB,
    ensemble: { ...QUIET_ENSEMBLE, settings: { forceSnapshotSync: true } },
    faults: ['lost ACKs', 'lost ACKs', 'crash'],
    faultMs: 2000,
    mixesReleases: false,
  };
  const total = await runSeeds(3, (seed) => new EnsembleRun({ seed, profile }).run());
  mustReach(total, { 'follower waits for the leader': 2 });
});

const PLANTED: Readonly<Record<string, [property: string, Sabotage]>> = {
  'reuse an epoch': [
    'EpochPromise',
    (_peer, { disk }) => {
      const rename = disk.rename.bind(disk);
      disk.rename = (from, to) =>
        to.endsWith('/acceptedEpoch') ? disk.remove(from) : rename(from, to);
    },
  ],
  'acknowledge NEWLEADER before sync': [
    'HistoryBeforeEpoch',
    ({ replica, member }) => {
      let role: Parameters<typeof replica.subscribe>[0] | undefined;
      const subscribe = replica.subscribe.bind(replica);
      replica.subscribe = (listener) => {
        role = listener;
        subscribe(listener);
      };
      const receive = replica.receive.bind(replica);
      replica.receive = (zxid, txn) => {
        receive(zxid, txn);
        if (member?.state === 'synchronizing') role?.onDurable(zxid);
      };
    },
  ],
  'send snapshots to learners that lack nothing': [
    'NeedlessSnapshot',
    (_peer, { config }) => Object.assign(config.ensemble!, { forceSnapshotSync: true }),
  ],
};

for (const [bug, [property, sabotage]] of Object.entries(PLANTED)) {
  test(`the checkers find within ${SEEDS} seeds: ${bug}`, async () => {
    const profile: Partial<Profile> = { ...ZAB, faults: ['reset'], faultMs: 500 };
    const failure = await firstFailure(SEEDS, (seed) =>
      new EnsembleRun({ seed, profile, sabotage }).run(),
    );
    equal(failure.property, property, failure.message);
  });
}

async function start(options: Partial<EnsembleOptions> = {}): Promise<Scenario> {
  const scenario = new Scenario(options);
  const { ensemble, checkers } = scenario;
  checkers.checkPromises(ensemble.options);
  ensemble.start();
  await scenario.until('all serve', () => ensemble.members.every(scenario.serves));
  return scenario;
}

/** A follower promises an epoch to a candidate that fails, and then connects to the old leader. */
async function returnToEarlierEpoch({ forgets }: { readonly forgets: boolean }): Promise<void> {
  const scenario = await start();
  const { leader, followers, ensemble, world } = scenario;
  const follower = followers[0]!;
  const { epochs } = follower.peer!.member!;
  const promised = epochs.accepted + 1;
  epochs.accept(promised, epochs.ids, () => {});
  await scenario.until('the promise', () => epochs.accepted === promised);
  if (forgets) Object.defineProperty(epochs, 'accepted', { value: 0 });
  ensemble.network.reset(follower.name, leader.name);
  await scenario.until('a later leader', () => epochs.current >= promised);
  await world.run(100);
}

test('a follower that has promised a later epoch makes its leader begin another one', () =>
  returnToEarlierEpoch({ forgets: false }));

test('the checkers find: accept a stale NEWLEADER', () =>
  rejects(returnToEarlierEpoch({ forgets: true }), { property: 'EpochPromise' }));

/**
 * One of four followers acknowledges a write, connects again, gives up the write, and crashes.
 * Then a second follower acknowledges the write, which is on two of five disks.
 */
async function cutAcknowledgedWrite(by: 'TRUNC' | 'SNAP'): Promise<void> {
  const settings = { forceSnapshotSync: by === 'SNAP' };
  const scenario = await start({ voterCount: 5, syncLimitTicks: 60, tickTimeMs: 2000, settings });
  const { leader, followers, ensemble, world } = scenario;
  const [first, second] = followers;
  const client = await scenario.client([leader], 20_000);
  await scenario.ask(client, { kind: 'create', path: '/a', data: '', mode: CreateMode.PERSISTENT });
  await world.run(100);
  for (const { name } of followers.slice(1)) ensemble.network.block(leader.name, name);
  const { replica } = first!.peer!;
  const before = replica.lastZxid;
  client.send({ kind: 'setData', path: '/a', data: 'cut', version: -1 });
  await world.run(100);
  ok(compareInt64(replica.lastZxid, before) > 0);
  wrap(replica, by === 'SNAP' ? 'replace' : 'truncate', async (_args, original) => {
    await original();
    return new Promise(() => {});
  });
  // A follower that knows watermarks gets no TRUNC, because it keeps the outstanding write.
  if (by === 'TRUNC') withoutWatermarks(leader);
  ensemble.network.reset(first!.name, leader.name);
  await scenario.until('a truncation', () => compareInt64(replica.lastZxid, before) === 0);
  await world.run(100);
  first!.stop('crash');
  ensemble.network.unblock(leader.name, second!.name);
  await world.run(2000);
  ok(compareInt64(second!.peer!.replica.lastZxid, before) > 0);
  deepEqual(leader.peer!.replica.database.lastTxnZxid, before);
}

for (const by of ['TRUNC', 'SNAP'] as const) {
  test(`the acknowledgement of a write that ${by} has removed does not count`, () =>
    cutAcknowledgedWrite(by));

  test(`the checkers find: count ACKs of a history that was cut by ${by}`, (t) => {
    t.mock.method(Broadcast.prototype, 'forgetAcks', () => {});
    return rejects(cutAcknowledgedWrite(by), { property: 'CommittedIsDurable' });
  });
}
