/** With the default settings, a static voter on a new disk forms no quorum with a lagging one. */
import { equal, match, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { reconfig } from '../../unit/server/replica/role/reconfig-script.ts';
import { OperatorScript } from './operator-script.ts';

const WAITS_FOR_1 = /no reply from server 1, which may have the latest data.*this server is empty/;

/** Stops all servers after a write that server 3 has missed, and replaces the disk of server 2. */
async function loseDisk(it: OperatorScript, early: readonly string[]): Promise<void> {
  it.start('member', 1, 2, 3);
  await it.serving(1, 2, 3);
  for (const path of early) await it.write(1, path);
  it.kill(3);
  // It may have been the leader.
  await it.run(1000);
  await it.write(1, '/late');
  it.kill(1);
  it.mount(2);
}

for (const settings of [{}, { reconfigEnabled: true }, { 'readonlymode.enabled': true }]) {
  for (const early of [[], ['/early']]) {
    test(`an emptied voter waits for the last writes (${JSON.stringify([settings, early])})`, async () => {
      const it = new OperatorScript(1, { settings });
      await loseDisk(it, early);
      for (const order of [
        [2, 3],
        [3, 2],
      ]) {
        it.kill(2, 3);
        for (const sid of order) {
          it.start('member', sid);
          await it.run(3000);
        }
        await it.run(3000);
        await it.stayOut(WAITS_FOR_1, 2);
      }
      // What it has heard remains true.
      it.kill(3);
      await it.stayOut(/no reply from servers 1, 3/, 2);
      it.start('member', 1, 3);
      await it.serve([...early, '/late'], 1, 2, 3);
      it.kill(1);
      await it.write(2, '/with its vote');
    });
  }
}

test('two emptied voters get the data of the third, and need each other for that', async () => {
  const it = new OperatorScript();
  await loseDisk(it, ['/early']);
  it.mount(3);
  it.start('member', 1, 2);
  await it.stayOut(/no reply from server 3/, 2);
  it.start('member', 3);
  await it.serve(['/early', '/late'], 1, 2, 3);
});

test('an emptied voter still waits if it has stopped with a part of the history', async () => {
  const it = new OperatorScript();
  await loseDisk(it, ['/early']);
  // A learner stores the accepted epoch first, then the history, and the current epoch last.
  const partial = it.member(3).copyVolume();
  for (const name of ['currentEpoch', 'epochs', 'committed']) {
    await partial.disk.run(partial.disk.remove(`/data/version-2/${name}`));
  }
  it.mount(2, partial);
  it.start('member', 2, 3);
  await it.stayOut(WAITS_FOR_1, 2);
  it.start('member', 1);
  await it.serve(['/early', '/late'], 1, 2, 3);
});

test('two of three new servers form an ensemble, wherever one of them has been stopped', async () => {
  for (const stopped of [1, 2]) {
    let stepCount = 0;
    for (let isWithin = true; isWithin; stepCount++) {
      const it = new OperatorScript(stepCount + 1);
      it.start('member', 1, 2);
      const serves = (): boolean => it.script.modeOf(stopped) !== null;
      await it.script.until(() => serves() || it.member(stopped).disk.steps >= stepCount);
      isWithin = !serves();
      it.start('member', stopped);
      await it.run(100);
      await it.serve([], 1, 2);
    }
    ok(stepCount > 5, `only ${stepCount} operations`);
  }
});

for (const reconfigEnabled of [false, true]) {
  for (const setup of ['standalone server', 'ensemble of one'] as const) {
    test(`a ${setup} grows a server at a time (reconfigEnabled=${reconfigEnabled})`, async () => {
      const it = new OperatorScript(1, { settings: { reconfigEnabled } });
      it.start(setup, 1);
      await it.write(1, '/a');
      it.start('member', 1, 2);
      await it.serve(['/a'], 1, 2);
      it.start('member', 3);
      await it.serve(['/a'], 1, 2, 3);
    });
  }
}

test('a member that has become standalone grows again a server at a time', async () => {
  const it = new OperatorScript();
  await loseDisk(it, []);
  it.start('standalone server', 1);
  await it.write(1, '/late and alone');
  it.start('member', 1, 2);
  await it.serve(['/late', '/late and alone'], 1, 2);
});

test('a voter that another list lacks follows its leader, and so has a vote afterwards', async () => {
  const it = new OperatorScript();
  it.start('one of two', 1, 2);
  await it.write(1, '/a');
  it.start('member', 3);
  await it.serve(['/a'], 3);
  it.kill(2);
  it.start('member', 1);
  await it.serve(['/a'], 1, 3);
});

test('an emptied witness forms no quorum with a lagging server', async () => {
  const it = new OperatorScript(1, { settings: { witness: 3 } });
  it.start('member', 1, 2, 3);
  await it.serving(1, 2, 3);
  it.kill(2);
  await it.run(1000);
  await it.write(1, '/late');
  it.kill(1);
  it.mount(3);
  it.start('member', 2, 3);
  await it.stayOut(WAITS_FOR_1, 3);
  equal(it.script.modeOf(2), null);
  it.start('member', 1);
  await it.serve(['/late'], 1, 2);
  await it.serving(3);
  it.kill(1);
  await it.write(2, '/with its vote');
});

test('an emptied server gets its data with the vote of a witness', async () => {
  const it = new OperatorScript(1, { settings: { witness: 3 } });
  it.start('member', 1, 2, 3);
  await it.write(1, '/a');
  it.mount(2);
  it.start('member', 1, 2, 3);
  await it.serve(['/a'], 1, 2);
});

test('an emptied voter with its first zoo.cfg finds a follower that has moved to other ports', async () => {
  const it = new OperatorScript(1, { settings: { reconfigEnabled: true, skipACL: 'yes' } });
  it.start('member', 1, 2, 3);
  await it.serving(1, 2, 3);
  await it.write(1, '/a');
  const leader = it.script.inMode('leader');
  const [moved, emptied] = [1, 2, 3].filter((sid) => sid !== leader) as [number, number];
  const joining = `server.${moved}=${it.member(moved).name}:2988:3988:participant;2181`;
  const client = await it.script.session(leader);
  match(await reconfig(client, { joining }), /:2988:3988:/);
  await it.write(moved, '/b');
  it.mount(emptied);
  it.start('member', emptied);
  await it.serve(['/a', '/b'], 1, 2, 3);
});

test('two emptied voters with their first zoo.cfg find a leader that has moved to other ports', async () => {
  const settings = { reconfigEnabled: true, skipACL: 'yes' };
  const it = new OperatorScript(1, { voterCount: 5, settings });
  it.start('member', 1, 2, 3, 4, 5);
  await it.serving(1, 2, 3, 4, 5);
  const joining = `server.5=${it.member(5).name}:2988:3988:participant;2181`;
  match(await reconfig(await it.script.session(3), { joining }), /:2988:3988:/);
  await it.write(5, '/a');
  it.mount(1);
  it.mount(2);
  it.start('member', 3, 4, 5);
  await it.serving(3, 4, 5);
  equal(it.script.inMode('leader'), 5);
  it.start('member', 1, 2);
  await it.serve(['/a'], 1, 2, 3, 4, 5);
});
