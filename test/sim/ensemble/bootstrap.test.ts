/** Servers without data found no ensemble while a server of their list has data. */
import { ok } from 'node:assert/strict';
import { test } from 'node:test';
import { OperatorScript } from './operator-script.ts';

const waitsFor = (sid: number): RegExp =>
  new RegExp(`waiting for the data of server ${sid}: .*same server lines`);

for (const reconfigEnabled of [false, true]) {
  for (const [old, ...added] of [
    [1, 2, 3],
    [3, 1, 2],
  ] as const) {
    test(`two new servers wait for standalone server ${old} (reconfigEnabled=${reconfigEnabled})`, async () => {
      const it = new OperatorScript(1, { settings: { reconfigEnabled } });
      it.start('standalone server', old);
      await it.write(old, '/a');
      it.start('member', ...added);
      await it.stayOut(waitsFor(old), ...added);
      await it.write(old, '/b');
      it.kill(old);
      await it.stayOut(waitsFor(old), ...added);
      // One that remembers is enough.
      it.start('member', added[1]);
      await it.stayOut(waitsFor(old), added[0]);
      it.start('member', old);
      await it.serve(['/a', '/b'], 1, 2, 3);
    });
  }
}

for (const setup of ['ensemble of one', 'one of two', 'member'] as const) {
  test(`new servers serve no empty tree beside a slow ${setup} with data`, async () => {
    const it = new OperatorScript();
    it.start('standalone server', 1);
    await it.write(1, '/a');
    it.start(setup, 1);
    await it.run(1000);
    it.member(1).pause();
    it.start('member', 2, 3);
    await it.run(1000);
    it.member(1).resume();
    await it.serve(['/a'], 2);
    it.start('member', 1);
    await it.serve(['/a'], 1, 2, 3);
  });
}

test('an ensemble that has only sessions steps down for a standalone server that starts late', async () => {
  const it = new OperatorScript();
  it.start('standalone server', 1);
  await it.write(1, '/a');
  it.kill(1);
  it.start('member', 2, 3);
  await it.serving(2, 3);
  await it.script.session(2);
  it.start('standalone server', 1);
  await it.run(2000);
  await it.stayOut(waitsFor(1), 2, 3);
  it.start('member', 1);
  await it.serve(['/a'], 1, 2, 3);
});

for (const third of ['down', 'silent', 'an empty standalone server']) {
  test(`two new servers start promptly if the third is ${third}`, async () => {
    const it = new OperatorScript();
    if (third !== 'down') it.start('standalone server', 1);
    await it.run(1000);
    if (third === 'silent') it.member(1).pause();
    it.start('member', 2, 3);
    await it.serving(2, 3);
    ok(it.script.nowMs - 1000 < (third === 'silent' ? 2500 : 500));
  });
}

test('the wait ends when the server with data is emptied, or is stopped and the others restart', async () => {
  for (const restarted of [[1], [2, 3]]) {
    const it = new OperatorScript();
    it.start('standalone server', 1);
    await it.write(1, '/a');
    it.start('member', 2, 3);
    await it.stayOut(waitsFor(1), 2, 3);
    it.mount(1);
    it.start('member', ...restarted);
    await it.serve([], 2, 3);
  }
});
