/**
 * Tests of servers that start on the volume of another server, or with data from elsewhere, as
 * after operator errors, copies and restores.
 */
import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { create } from '../../support/vectors/requests.ts';
import { EnsembleScript } from '../../unit/server/ensemble-script.ts';
import { makeVolume } from './make-volume.ts';
import type { Volume } from './sim-member.ts';

/** Returns the znodes that clients have created on a server. */
function pathsOn(script: EnsembleScript, sid: number): string[] {
  const tree = script.ensemble.member(sid).peer?.replica.database.tree;
  const known = ['/ours', '/theirs', '/later'];
  return known.filter((path) => tree !== undefined && tree.find(path) >= 0);
}

function serves(script: EnsembleScript, ...sids: readonly number[]): () => boolean {
  return () => sids.every((sid) => script.modeOf(sid) !== null);
}

async function write(script: EnsembleScript, sid: number, path: string): Promise<void> {
  const client = await script.session(sid);
  equal(await client.errorOf(create(path)), 0);
  await script.until(() => script.sids.every((each) => pathsOn(script, each).includes(path)));
}

/**
 * Two of three serve, and the third starts on a volume that has seen more elections. Returns its
 * own.
 */
async function startOnStray(script: EnsembleScript, isOld: boolean): Promise<Volume> {
  const third = script.ensemble.member(3);
  third.stop('kill');
  // Until they notice the stop, the two are followers of the third.
  await script.until(() => [1, 2].some((sid) => script.modeOf(sid) === 'leader'));
  await script.until(serves(script, 1, 2));
  const own = third.mount(await makeVolume({ starts: 9, isOld, paths: ['/theirs'] }));
  third.start();
  return own;
}

for (const isOld of [false, true]) {
  const of = isOld ? 'an earlier version' : 'another ensemble';
  test(`two of three keep their data when the third starts on a volume of ${of}`, async () => {
    const script = await EnsembleScript.start();
    await write(script, 1, '/ours');
    const own = await startOnStray(script, isOld);
    await script.run(60_000);
    deepEqual(pathsOn(script, 1), ['/ours']);
    deepEqual(pathsOn(script, 2), ['/ours']);
    deepEqual(pathsOn(script, 3), ['/theirs'], 'nor does it lose its own');
    equal(script.modeOf(3), null);
    const third = script.ensemble.member(3);
    third.stop('kill');
    third.mount(own);
    third.start();
    await script.until(serves(script, 1, 2, 3));
    deepEqual(pathsOn(script, 3), ['/ours']);
  });
}

test('planted: a leader that takes every later epoch for a promise makes way for the stray volume', async () => {
  const script = await EnsembleScript.start();
  await write(script, 1, '/ours');
  for (const { peer } of script.ensemble.members) {
    if (peer?.member) peer.member.historyEpochOf = () => 0;
  }
  await startOnStray(script, true);
  // It leads only until the other two outvote its digest.
  await script.until(() => script.modeOf(3) === 'leader');
  deepEqual(pathsOn(script, 3), ['/theirs']);
});

test('two of three keep their data when all start together, one on a volume of another ensemble', async () => {
  const script = await EnsembleScript.start();
  await write(script, 1, '/ours');
  for (const { sid } of script.ensemble.members) script.ensemble.member(sid).stop('kill');
  script.ensemble.member(3).mount(await makeVolume({ starts: 9, paths: ['/theirs'] }));
  script.ensemble.start();
  await script.until(serves(script, 1, 2));
  await script.run(60_000);
  deepEqual(
    [1, 2, 3].map((sid) => pathsOn(script, sid)),
    [['/ours'], ['/ours'], ['/theirs']],
  );
  const client = await script.session(1);
  equal(await client.errorOf(create('/later')), 0);
});

test('three servers with the volumes of three ensembles keep their data, and elect nobody', async () => {
  const script = EnsembleScript.make();
  for (const sid of [1, 2, 3]) {
    const volume = await makeVolume({ starts: sid, paths: ['/theirs'], seed: sid });
    script.ensemble.member(sid).mount(volume);
  }
  script.ensemble.start();
  await script.run(60_000);
  for (const sid of [1, 2, 3]) {
    equal(script.modeOf(sid), null);
    deepEqual(pathsOn(script, sid), ['/theirs']);
  }
});

for (const isStandalone of [true, false]) {
  const kind = isStandalone ? 'standalone server' : 'ensemble of one';
  test(`three servers have the data of a ${kind} when two new ones were started first`, async () => {
    const script = EnsembleScript.make();
    script.ensemble.member(1).mount(await makeVolume({ isStandalone, paths: ['/theirs'] }));
    for (const sid of [2, 3]) script.ensemble.member(sid).start();
    await script.until(serves(script, 2, 3));
    await script.session(2);
    script.ensemble.member(1).start();
    await script.until(serves(script, 1, 2, 3));
    for (const sid of [1, 2, 3]) deepEqual(pathsOn(script, sid), ['/theirs']);
    await write(script, 2, '/later');
    for (const { sid } of script.ensemble.members) script.ensemble.member(sid).stop('crash');
    script.ensemble.start();
    await script.until(serves(script, 1, 2, 3));
    for (const sid of [1, 2, 3]) deepEqual(pathsOn(script, sid), ['/theirs', '/later']);
  });
}

test('a member starts on a copy of another member’s disk, and on an old copy of its own', async () => {
  const script = await EnsembleScript.start();
  const third = script.ensemble.member(3);
  const old = third.copyVolume();
  await write(script, 1, '/ours');
  for (const volume of [script.ensemble.member(1).copyVolume(), old]) {
    third.stop('kill');
    await script.until(serves(script, 1, 2));
    third.mount(volume);
    third.start();
    await script.until(serves(script, 1, 2, 3));
    await script.until(() => pathsOn(script, 3).length === 1);
  }
  ok(script.modeOf(1) !== null);
});

test('a server with data waits for a voter that is down before it gives its data to the others', async () => {
  const script = EnsembleScript.make({ voterCount: 5 });
  script.ensemble.member(1).mount(await makeVolume({ isStandalone: true, paths: ['/theirs'] }));
  for (const sid of [2, 3, 4]) script.ensemble.member(sid).start();
  await script.until(serves(script, 2, 3, 4));
  script.ensemble.member(1).start();
  await script.run(30_000);
  equal(script.modeOf(1), null);
  deepEqual(pathsOn(script, 1), ['/theirs']);
  script.ensemble.member(5).start();
  await script.until(serves(script, 1, 2, 3, 4, 5));
  for (const sid of script.sids) deepEqual(pathsOn(script, sid), ['/theirs']);
});
