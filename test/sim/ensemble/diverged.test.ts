/** A member gives up no acknowledged write, whatever an operator does with the other servers. */
import { rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { Random } from '../../support/random.ts';
import { ALONE, OperatorScript } from './operator-script.ts';

const LOST = /lacks writes that this server has acknowledged.*move their version-2/;
const OTHER = /is from another one.*move the version-2/;

async function threeWithData(seed = 1): Promise<OperatorScript> {
  const it = new OperatorScript(seed);
  it.start('member', 1, 2, 3);
  await it.serving(1, 2, 3);
  await it.write(1, '/a');
  return it;
}

async function standaloneWithData(): Promise<OperatorScript> {
  const it = new OperatorScript();
  it.start('standalone server', 1);
  await it.write(1, '/a');
  return it;
}

for (const hasId of [true, false]) {
  test(`standalone data ${hasId ? 'with' : 'without'} an id stays out of an ensemble that was founded meanwhile`, async () => {
    const it = await standaloneWithData();
    it.kill(1);
    const { disk } = it.member(1);
    if (!hasId) await disk.run(disk.remove('/data/version-2/epochIds'));
    it.start('member', 2, 3);
    await it.write(2, '/b');
    for (const restarted of [[1], [1, 2, 3]]) {
      it.start('member', ...restarted);
      await it.stayOut(LOST, 1);
      await it.serve(['/b'], 2, 3);
    }
    for (const sid of [2, 3]) it.mount(sid);
    it.start('member', 2, 3);
    await it.serve(['/a'], 1, 2, 3);
  });
}

test('the data of two standalone servers is not mixed', async () => {
  const it = await standaloneWithData();
  it.start('standalone server', 2);
  for (const path of ['/b', '/c']) await it.write(2, path);
  it.kill(1);
  it.start('member', 2, 3);
  await it.serve(['/b', '/c'], 2, 3);
  it.start('member', 1);
  await it.stayOut(OTHER, 1);
});

for (const later of ['a session', 'a write']) {
  test(`a standalone server meets copies of its directory that lack ${later}`, async () => {
    const it = await standaloneWithData();
    for (const sid of [2, 3]) it.mount(sid, it.member(1).copyVolume());
    await (later === 'a write' ? it.write(1, '/b') : it.script.session(1));
    it.start('member', 2, 3);
    await it.serving(2, 3);
    it.start('member', 1);
    await (later === 'a write' ? it.stayOut(LOST, 1) : it.serve(['/a'], 1, 2, 3));
  });
}

for (const setup of ALONE) {
  test(`3, 1, 3: the others receive what the ${setup} has written`, async () => {
    const it = await threeWithData();
    it.kill(2, 3);
    for (const path of ['/b', '/c']) {
      it.start(setup, 1);
      await it.write(1, path);
    }
    it.start('member', 1);
    await it.run(1000);
    it.start('member', 2, 3);
    await it.serve(['/a', '/b', '/c'], 1, 2, 3);
  });

  for (const restarted of [[1], [1, 2, 3]]) {
    test(`the ${setup} and the others have both written, and ${restarted} restart`, async () => {
      const it = await threeWithData();
      it.kill(1);
      await it.write(2, '/b');
      it.start(setup, 1);
      for (const path of ['/c', '/d']) await it.write(1, path);
      it.start('member', ...restarted);
      // The reason depends on the epochs that the others have reached.
      await it.stayOut(new RegExp(`${OTHER.source}|${LOST.source}`), 1);
      await it.serve(['/a', '/b'], 2, 3);
    });
  }
}

test('a member that was standalone without a client returns', async () => {
  const it = await threeWithData();
  for (const path of ['/b', '/c']) {
    it.start('standalone server', 1);
    await it.write(2, path);
  }
  it.start('member', 1);
  await it.serve(['/a', '/b', '/c'], 1, 2, 3);
});

/** Only the stopped server 1 has `/b`. */
async function rolledBackAndLagging(): Promise<OperatorScript> {
  const it = await threeWithData();
  const earlier = it.member(3).copyVolume();
  it.kill(2);
  await it.write(1, '/b');
  it.kill(1);
  it.mount(3, earlier);
  it.start('member', 2, 3);
  await it.write(2, '/c');
  return it;
}

test('a member keeps a write that a quorum of a rolled-back and a lagging member lacks', async () => {
  const it = await rolledBackAndLagging();
  for (const restarted of [[1], [1, 2, 3]]) {
    it.start('member', ...restarted);
    await it.stayOut(LOST, 1);
  }
  it.mount(1);
  it.start('member', 1);
  await it.serve(['/a', '/c'], 1, 2, 3);
});

test('it keeps the write after it was started as a standalone server by mistake', async () => {
  const it = await rolledBackAndLagging();
  it.start('standalone server', 1);
  await it.serving(1);
  it.start('member', 1);
  await it.stayOut(LOST, 1);
});

test('planted: without its commit record, it gives the write up', async () => {
  const it = await rolledBackAndLagging();
  const { disk } = it.member(1);
  await disk.run(disk.remove('/data/version-2/committed'));
  it.start('member', 1);
  await rejects(it.stayOut(LOST, 1), /zk1 has given up \/b/);
});

const SEEDS = usualOrFull(20, 100);

test(`no server gives up a write while servers run alone and lose volumes (${SEEDS} seeds)`, async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new Random(seed);
    const it = random.chance(60) ? await threeWithData(seed) : new OperatorScript(seed);
    try {
      for (let step = 0; step < 25; step++) {
        const sid = random.pick([1, 2, 3]);
        if (random.chance(50)) it.start('member', sid);
        else if (random.chance(35)) it.start(random.pick(ALONE), sid);
        else if (random.chance(40)) it.mount(sid);
        else it.kill(sid);
        await it.script.run(random.pick([0, 20, 250, 3000]));
        const writer = random.pick([1, 2, 3]);
        if (it.script.modeOf(writer) !== null) await it.tryWrite(writer, `/${step}`);
      }
      it.start('member', 1, 2, 3);
      await it.run(3000);
      // Each server serves, or says why it does not. Only the holder of a write knows that it is
      // committed, so a server that both others refuse for that reason just sees no quorum.
      const { members } = it.script.ensemble;
      await it.script.until(
        () =>
          members.every(({ peer }) => peer?.mode ?? peer?.member?.joining.waitsFor) ||
          (members.every(({ peer }) => peer?.member?.state === 'electing') &&
            members.filter(({ peer }) => LOST.test(peer?.member?.joining.waitsFor ?? '')).length ===
              2),
      );
      await it.run(0);
    } catch (cause) {
      throw new Error(`seed ${seed}: ${cause}\n${it.script.narrative.join('\n')}`, { cause });
    }
  }
});

test('a former standalone server does not lead voters that have continued and keep no record', async () => {
  const it = await threeWithData();
  it.kill(1);
  await it.write(2, '/b');
  it.start('standalone server', 1);
  await it.write(1, '/c');
  it.kill(2, 3);
  // As on the volumes of Apache's servers.
  for (const { disk } of [it.member(2), it.member(3)]) {
    for (const name of ['epochIds', 'committed'])
      await disk.run(disk.remove(`/data/version-2/${name}`));
  }
  it.start('member', 1, 2, 3);
  await it.run(30_000);
  await it.serve(['/a', '/b'], 2, 3);
  await it.stayOut(/move the(ir)? version-2/, 1);
});
