/** What a member does not repair, although the other two serve. */
import assert from 'node:assert/strict';
import { cp, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { flipByte, newestFile } from '../../../support/damage.ts';
import { startOkapi } from '../../../support/okapi-server.ts';
import { filesIn, repairMetrics, Scene, untilRepaired } from './scene.ts';

/** Checks that a start of server 1 fails with a message, and changes no file. */
async function assertRefused(
  scene: Scene,
  why: RegExp,
  start: () => Promise<unknown> = () => scene.ensemble.start(1),
): Promise<void> {
  const before = await filesIn(scene.folderOf(1));
  await assert.rejects(start, ({ message }: Error) => {
    assert.match(message, /^Okapi ended \(exit code 1\)/);
    assert.match(message, why);
    return true;
  });
  assert.deepEqual(await filesIn(scene.folderOf(1)), before);
}

test('a later format, selfRepair=false and a standalone server keep the refusal to start', async (t) => {
  const scene = await Scene.make(t);
  const { ensemble } = scene;
  const one = ensemble.member(1);
  await scene.start();
  await scene.write('node');
  await one.end('SIGKILL');
  const log = newestFile(scene.folderOf(1), 'log');
  const intact = await readFile(log);

  const later = Buffer.from(intact);
  later.writeInt32BE(intact.readInt32BE(4) + 1, 4);
  await writeFile(log, later);
  await assertRefused(scene, /log\.\w+.*version/);

  await writeFile(log, intact);
  flipByte(log, 'node-10');
  const checksum = /at offset \d+: the checksum of the entry is/;
  await assertRefused(scene, checksum, () => startOkapi({ dataDir: one.dataDir }));
  await assertRefused(scene, checksum, () =>
    ensemble.start(1, { config: { selfRepair: 'false' } }),
  );

  await ensemble.start(1, { config: {} });
  await scene.assertServed();
});

test('the fourth damage within a day stops a member, until its record is removed', async (t) => {
  const scene = await Scene.make(t);
  const one = scene.ensemble.member(1);
  await scene.start();
  await scene.write('node');
  const damage = async (): Promise<void> => {
    await one.end('SIGTERM');
    await truncate(`${scene.folderOf(1)}/currentEpoch`);
  };
  const assertRepaired = async (recent: number): Promise<void> => {
    await scene.ensemble.start(1);
    await untilRepaired(one);
    assert.deepEqual(await repairMetrics(one), { pending: 0, recent });
  };

  for (const count of [1, 2, 3]) {
    await damage();
    await assertRepaired(count);
  }
  await damage();
  const why =
    /repairs: the data is damaged again after 3 repairs within 24 hours.*remove this file/;
  await assertRefused(scene, why);
  await assertRefused(scene, why);
  await rm(`${scene.folderOf(1)}/repairs`);
  await assertRepaired(1);
  await scene.assertServed();
});

test('data of another ensemble is not replaced, whether it is intact or damaged', async (t) => {
  const [scene, other] = [await Scene.make(t), await Scene.make(t)];
  await other.ensemble.startAll([1, 2]);
  await other.write('foreign');
  await other.ensemble.endAll('SIGKILL');
  await scene.ensemble.startAll([2, 3]);
  await scene.write('node');
  const [one, folder] = [scene.ensemble.member(1), scene.folderOf(1)];

  for (const state of ['intact', 'damaged']) {
    await rm(folder, { recursive: true, force: true });
    await cp(other.folderOf(1), folder, { recursive: true });
    const log = newestFile(folder, 'log');
    if (state === 'damaged') flipByte(log, 'foreign-10');
    await scene.startWaiting([1]);
    await one.untilLogged(/another (one|ensemble)/);
    await one.untilNotReady(/another (one|ensemble)/);
    await one.end('SIGKILL');
    assert.ok((await readFile(log)).includes('foreign-19'), state);
    const replaced = Object.keys(await filesIn(folder)).filter((it) => it.startsWith('replaced'));
    assert.deepEqual(replaced, [], state);
  }
  await scene.assertServed();
});
