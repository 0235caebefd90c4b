/** A member that has lost data counts towards no quorum, and replaces nothing without one. */
import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { flipByte, newestFile } from '../../../support/damage.ts';
import { filesIn, repairMetrics, Scene, untilRepaired } from './scene.ts';

const WAITS_FOR_3 = /no reply from server 3, which may have the latest data/;

/** Ends all members after writes that only the servers 2 and 3 have. */
async function leaveOneBehind(scene: Scene): Promise<void> {
  await scene.write('early');
  await scene.ensemble.member(1).end('SIGKILL');
  await scene.write('late');
  await scene.ensemble.endAll('SIGKILL');
}

/** The reason is logged after a second, in which two intact members would elect a leader. */
async function assertWaitsFor3({ ensemble }: Scene, damage: RegExp): Promise<void> {
  const two = ensemble.member(2);
  await two.untilLogged(WAITS_FOR_3);
  assert.match(await two.untilNotReady(WAITS_FOR_3), damage);
  assert.deepEqual(await repairMetrics(two), { pending: 1, recent: 0 });
  await ensemble.member(1).untilNotReady(/no leader/);
}

async function assertAllReturn(scene: Scene): Promise<void> {
  await scene.ensemble.start(3);
  await Promise.all(scene.ensemble.running.map((it) => it.untilReady()));
  await scene.assertServed();
}

test('a member with a lost log forms no quorum with a lagging one, also after a restart', async (t) => {
  const scene = await Scene.make(t);
  const two = scene.ensemble.member(2);
  await scene.start();
  await leaveOneBehind(scene);
  await rm(newestFile(scene.folderOf(2), 'log'));
  const damage = /the log ends at zxid 0x\w+, but this server has committed 0x\w+/;

  await scene.startWaiting([1]);
  await scene.startWaiting([2]);
  await assertWaitsFor3(scene, damage);

  await two.end('SIGKILL');
  // Only the record of the damage is left to show it.
  await rm(`${scene.folderOf(2)}/committed`);
  await scene.startWaiting([2]);
  await assertWaitsFor3(scene, damage);

  await assertAllReturn(scene);
  await untilRepaired(two);
  assert.deepEqual(await repairMetrics(two), { pending: 0, recent: 1 });
});

test('an emptied member forms no quorum with a lagging one', async (t) => {
  const scene = await Scene.make(t);
  await scene.start();
  await leaveOneBehind(scene);
  await rm(scene.folderOf(2), { recursive: true });

  await scene.startWaiting([1, 2]);
  assert.match(await scene.ensemble.member(2).untilNotReady(WAITS_FOR_3), /this server is empty/);
  await assertAllReturn(scene);
});

test('members that have all lost their logs wait until an operator accepts the loss', async (t) => {
  const scene = await Scene.make(t);
  const { ensemble } = scene;
  await scene.start();
  await scene.write('lost');
  await ensemble.endAll('SIGKILL');
  const folders = [1, 2, 3].map((sid) => scene.folderOf(sid));
  for (const folder of folders) await rm(newestFile(folder, 'log'));

  await scene.startWaiting([1, 2, 3]);
  for (const it of ensemble.running) await it.untilNotReady(/has committed and lost/);
  await ensemble.endAll();
  for (const folder of folders) await rm(`${folder}/committed`);
  await ensemble.startAll();
  scene.written = [];
  await scene.assertServed();
});

test('with db.autocreate=false, an emptied member forms no quorum with a lagging one', async (t) => {
  const scene = await Scene.make(t, { 'db.autocreate': 'false' });
  const { ensemble } = scene;
  for (const { dataDir } of ensemble.members.values()) await writeFile(`${dataDir}/initialize`, '');
  await scene.start();
  await leaveOneBehind(scene);
  await rm(scene.folderOf(2), { recursive: true });

  await scene.startWaiting([1]);
  await scene.startWaiting([2]);
  await assertWaitsFor3(scene, /there is no data, and db\.autocreate is false/);
  await assertAllReturn(scene);
  assert.deepEqual(await repairMetrics(ensemble.member(2)), { pending: 0, recent: 0 });
});

test('two unreadable members of three change no file, and say why', async (t) => {
  const scene = await Scene.make(t);
  const { ensemble } = scene;
  await scene.start();
  await scene.write('node');
  await ensemble.endAll('SIGKILL');
  const folders = [1, 2].map((sid) => scene.folderOf(sid));
  const logs = folders.map((it) => newestFile(it, 'log'));
  const intact = await Promise.all(logs.map((log) => readFile(log)));
  for (const log of logs) flipByte(log, 'node-10');
  const before = await Promise.all(folders.map(filesIn));

  await scene.startWaiting([1, 2, 3]);
  for (const [index, log] of logs.entries()) {
    const member = ensemble.member(index + 1);
    const why = new RegExp(`server ${2 - index} lost data, too; nothing is replaced`);
    await member.untilLogged(why);
    const text = await member.untilNotReady(why);
    assert.ok(text.includes(`${log} at offset`), text);
    assert.deepEqual(await repairMetrics(member), { pending: 1, recent: 0 });
  }
  await ensemble.member(3).untilNotReady(/no leader/);
  await ensemble.endAll('SIGTERM');
  assert.deepEqual(await Promise.all(folders.map(filesIn)), before);

  // The remedy of the message: the files are restored by hand.
  await Promise.all(logs.map((log, index) => writeFile(log, intact[index]!)));
  await ensemble.startAll();
  await scene.assertServed();
});
