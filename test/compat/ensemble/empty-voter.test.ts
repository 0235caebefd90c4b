/** An emptied Okapi member beside voters of Apache ZooKeeper, with the default settings. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type EnsembleMember, type MemberKind } from '../../support/ensemble.ts';

const skip = skipWithoutApache();

async function make(t: TestContext, ...kinds: readonly MemberKind[]): Promise<Ensemble> {
  const ensemble = await Ensemble.make(
    Object.fromEntries(kinds.map((kind, at) => [at + 1, { kind }])),
  );
  t.after(() => ensemble.remove());
  return ensemble;
}

/** Returns the children of the root, after it has created one. */
async function namesOn({ address }: EnsembleMember, created?: string): Promise<string[]> {
  const client = await connect(address);
  try {
    await (created === undefined ? client.sync('/') : client.create(created));
    return [...(await client.getChildren('/'))].sort();
  } finally {
    await client.close();
  }
}

function empty({ dataDir }: EnsembleMember): Promise<void> {
  return rm(`${dataDir}/version-2`, { recursive: true });
}

test('it forms no quorum with a lagging voter of Apache', { skip }, async (t) => {
  const ensemble = await make(t, 'apache', 'okapi', 'apache');
  const emptied = ensemble.member(2);
  await ensemble.startAll();
  await ensemble.member(3).end('SIGKILL');
  await ensemble.leader();
  await emptied.untilReady();
  await namesOn(emptied, '/late');
  await ensemble.endAll('SIGKILL');
  await empty(emptied);

  await Promise.all([2, 3].map((sid) => ensemble.start(sid, { ready: 'answering' })));
  await emptied.untilLogged(/no reply from server 1, which may have the latest data/);
  assert.doesNotMatch(emptied.server.log(), /serving clients/);
  await ensemble.start(1);
  await ensemble.whenWhole();
  for (const it of ensemble.running) assert.deepEqual(await namesOn(it), ['late', 'zookeeper']);
});

test('two of them elect the voter of Apache that has the data', { skip }, async (t) => {
  const ensemble = await make(t, 'apache', 'okapi', 'okapi');
  // Two of three new servers form an ensemble.
  await ensemble.startAll([1, 2]);
  await ensemble.start(3);
  await namesOn(ensemble.member(1), '/kept');
  for (const sid of [2, 3]) {
    await ensemble.member(sid).end('SIGKILL');
    await empty(ensemble.member(sid));
  }
  await ensemble.startAll([2, 3]);
  await ensemble.whenWhole();
  for (const it of ensemble.running) assert.deepEqual(await namesOn(it), ['kept', 'zookeeper']);
});

test('it elects the only other voter, one of Apache', { skip }, async (t) => {
  const ensemble = await make(t, 'apache', 'okapi');
  await ensemble.startAll();
  await namesOn(ensemble.member(1), '/kept');
  await ensemble.member(2).end('SIGKILL');
  await empty(ensemble.member(2));
  await ensemble.start(2);
  await ensemble.whenWhole();
  for (const it of ensemble.running) assert.deepEqual(await namesOn(it), ['kept', 'zookeeper']);
});
