/** Members that are stored with the data, whatever happens to zoo.cfg and its directory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimMember } from '../../../../sim/ensemble/sim-member.ts';
import { EnsembleScript } from '../../ensemble-script.ts';
import { line, reconfig, SETTINGS, serve, startWith } from './reconfig-script.ts';

const FIRST = [1, 2, 3];

/** Makes renames in the directory of zoo.cfg fail, until the next start. */
function protect({ disk }: SimMember, code: string, paths: RegExp): void {
  const rename = disk.rename.bind(disk);
  disk.rename = (from, to) =>
    paths.test(to) ? Promise.reject(Object.assign(new Error(code), { code })) : rename(from, to);
}

function votersOf(script: EnsembleScript, sid: number): readonly number[] {
  return [...(script.ensemble.member(sid).peer?.member?.membership.committed.voters ?? [])];
}

for (const [what, code, paths] of [
  ['zoo.cfg is mounted', 'EBUSY', /^\/zoo\.cfg$/],
  ['its directory is read-only', 'EROFS', /^\/zoo\.cfg/],
  ['its disk is full', 'ENOSPC', /^\/zoo\.cfg/],
] as const) {
  test(`members serve, change and restart if ${what}`, async () => {
    const script = EnsembleScript.make({ settings: SETTINGS, hasFiles: true });
    for (const member of script.ensemble.members) protect(member, code, paths);
    script.ensemble.start();
    await serve(script, FIRST);
    assert.match(await reconfig(await script.session(3), { leaving: '1' }), /^server\.2/);
    await script.run(1000);
    for (const sid of FIRST) script.ensemble.member(sid).stop('crash');
    for (const sid of [2, 3]) script.ensemble.member(sid).start();
    await serve(script, [2, 3]);
    assert.deepEqual(votersOf(script, 2), [2, 3]);
  });
}

/** Replaces servers 1 and 2, stops all servers, and gives each the first zoo.cfg. */
async function replaceTwo(): Promise<EnsembleScript> {
  const script = await startWith(FIRST, 5);
  const { ensemble } = script;
  for (const sid of [4, 5]) ensemble.member(sid).start();
  await serve(script, [4, 5]);
  await reconfig(await script.session(3), { joining: `${line(4)},${line(5)}`, leaving: '1,2' });
  await script.run(1000);
  for (const member of ensemble.members) {
    member.stop('crash');
    member.configure(ensemble.configOf(FIRST.map((sid) => line(sid))));
  }
  return script;
}

test('with the first zoo.cfg, replaced servers do not start, and the members do', async () => {
  const script = await replaceTwo();
  const refused: number[] = [];
  for (const member of script.ensemble.members) {
    member.onUnconfigured = () => refused.push(member.sid);
    member.start();
  }
  await serve(script, [3, 4, 5]);
  assert.deepEqual(refused.sort(), [1, 2]);
  assert.deepEqual(votersOf(script, 3), [3, 4, 5]);
  const file = script.ensemble.member(3).disk.contentOf('/zoo.cfg');
  assert.match(String(file), /^dynamicConfigFile=/m, 'Apache ZooKeeper finds the members again');
});

test('an operator replaces the stored members by removing their file', async () => {
  const script = await replaceTwo();
  for (const sid of FIRST) {
    script.ensemble.member(sid).forgetMembers();
    script.ensemble.member(sid).start();
  }
  await serve(script, FIRST);
  assert.deepEqual(votersOf(script, 3), FIRST);
});

test('removed servers elect no leader with a file that has all lines, and can be added again', async () => {
  const script = await startWith(FIRST, 3);
  const { ensemble } = script;
  await reconfig(await script.session(3), { leaving: '1,2' });
  await script.run(1000);
  for (const member of ensemble.members) {
    member.stop('crash');
    member.configure(ensemble.configOf(FIRST.map((sid) => line(sid))));
  }
  for (const sid of [1, 2]) ensemble.member(sid).start();
  await script.run(30_000);
  assert.deepEqual([script.modeOf(1), script.modeOf(2)], [null, null]);
  ensemble.member(3).start();
  await serve(script, FIRST);
  await reconfig(await script.session(3), { joining: `${line(1)},${line(2)}` });
  await script.until(() => votersOf(script, 1).length === 3);
});
