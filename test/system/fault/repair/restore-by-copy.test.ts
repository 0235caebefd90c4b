/** Older logs and snapshots that an operator has copied in are served, and not repaired away. */
import assert from 'node:assert/strict';
import { copyFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { dataFiles } from '../../../support/damage.ts';
import { makeFolder } from '../../../support/temp-dir.ts';
import { repairMetrics, Scene } from './scene.ts';

const ALL = [1, 2, 3];

function filesOf(folder: string): readonly string[] {
  return [...dataFiles(folder, 'log'), ...dataFiles(folder, 'snapshot')];
}

async function copyFiles(from: string, to: string): Promise<void> {
  for (const file of filesOf(from)) await copyFile(file, path.join(to, path.basename(file)));
}

/** Resolves with stopped members without logs and snapshots, and a backup of an earlier epoch. */
async function prepare(t: TestContext): Promise<{ scene: Scene; backup: string }> {
  const scene = await Scene.make(t);
  const backup = makeFolder('backup');
  await scene.start();
  await scene.write('saved');
  await scene.ensemble.endAll();
  await copyFiles(scene.folderOf(3), backup);
  const saved = scene.written;
  await scene.ensemble.startAll();
  await scene.write('unwanted');
  await scene.ensemble.endAll();
  scene.written = saved;
  for (const file of ALL.flatMap((sid) => filesOf(scene.folderOf(sid)))) await rm(file);
  return { scene, backup };
}

async function removeLaterState(scene: Scene): Promise<void> {
  for (const sid of ALL) {
    await rm(`${scene.folderOf(sid)}/checkpoint`, { recursive: true });
    await rm(`${scene.folderOf(sid)}/committed`);
  }
}

async function assertBackupServed(scene: Scene): Promise<void> {
  const { ensemble } = scene;
  await ensemble.startAll();
  await scene.assertServed();
  await scene.write('new');
  // Two members are a quorum again.
  await ensemble.endAll();
  await ensemble.startAll([2, 3]);
  await scene.assertServed();
}

test('the backup is served after it was copied to all members', async (t) => {
  const { scene, backup } = await prepare(t);
  for (const sid of ALL) await copyFiles(backup, scene.folderOf(sid));
  await removeLaterState(scene);
  await assertBackupServed(scene);
  for (const member of scene.ensemble.running) {
    assert.deepEqual(await repairMetrics(member), { pending: 0, recent: 0 }, 'no disk has failed');
  }
});

test('members that still have a later checkpoint wait, and say that it must be removed', async (t) => {
  const { scene, backup } = await prepare(t);
  for (const sid of ALL) await copyFiles(backup, scene.folderOf(sid));
  await scene.startWaiting(ALL);
  for (const member of scene.ensemble.running) {
    const text = await member.untilNotReady(/lost data, too; nothing is replaced/);
    assert.ok(text.includes(`remove the directory ${scene.folderOf(member.sid)}/checkpoint`), text);
  }
  await scene.ensemble.endAll();
  await removeLaterState(scene);
  await assertBackupServed(scene);
});

for (const left of ['their epoch files', 'no version-2']) {
  test(`the backup is served after it was copied to one member, and the others have ${left}`, async (t) => {
    const { scene, backup } = await prepare(t);
    await copyFiles(backup, scene.folderOf(1));
    await removeLaterState(scene);
    if (left === 'no version-2') {
      for (const sid of [2, 3]) await rm(scene.folderOf(sid), { recursive: true });
    }
    await assertBackupServed(scene);
  });
}
