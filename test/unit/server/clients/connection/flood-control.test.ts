/** Deep pipelines of writes beside a light writer, in whole ensembles. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { create, onPath, setData } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

const FLOOD_COUNT = 600;

async function start(options = {}) {
  const script = await EnsembleScript.start({ latencyMs: [1, 1], ...options });
  const leader = script.inMode('leader');
  const [follower, other] = script.sids.filter((sid) => script.modeOf(sid) === 'follower');
  await (await script.session(leader)).ask(create('/a'));
  const waitsOf = (sid: number): number =>
    script.ensemble.member(sid).peer!.metrics.okapi_flood_waits_total.value;
  return { script, waitsOf, sids: { leader, follower: follower!, other: other!, observer: 4 } };
}

function flood(client: ScriptClient, count = FLOOD_COUNT): void {
  client.sendTogether(Array.from({ length: count }, () => setData('/a', 'flood')));
}

function zxidsOf({ received }: ScriptClient): number[] {
  return received.flatMap((it) => (it.kind === 'reply' && it.err === 0 ? it.zxid.lo : []));
}

/** Lets a light writer wait behind another write, which makes it known to all members. */
async function collide(script: EnsembleScript, light: ScriptClient, sid: number): Promise<void> {
  (await script.session(sid)).send(setData('/a', 'other'));
  await script.run(0.5);
  await light.ask(setData('/a', 'light'));
  await script.run(10);
}

const BEHIND_FOLLOWER = { observerCount: 1, settings: { observerMasterPort: 2191 } };

for (const [lightOn, floodOn, options] of [
  ['follower', 'follower', {}],
  ['follower', 'other', {}],
  ['follower', 'leader', {}],
  ['leader', 'follower', {}],
  ['observer', 'leader', BEHIND_FOLLOWER],
  ['leader', 'observer', BEHIND_FOLLOWER],
] as const) {
  test(`a light write on the ${lightOn} passes a flood on the ${floodOn}`, async () => {
    const { script, sids } = await start(options);
    const light = await script.session(sids[lightOn]);
    const heavy = await script.session(sids[floodOn]);
    await collide(script, light, sids[lightOn]);
    flood(heavy);
    await script.run(5);
    const { zxid } = (await light.ask(setData('/a', 'light')))!;
    await script.until(() => zxidsOf(heavy).length === FLOOD_COUNT);
    const aheadCount = zxidsOf(heavy).filter((it) => it < zxid.lo).length;
    assert.ok(aheadCount > 0 && aheadCount < FLOOD_COUNT / 2, `${aheadCount} writes were ahead`);
  });
}

test('floods without a light writer never wait, also after its time is over', async () => {
  const { script, sids, waitsOf } = await start();
  await collide(script, await script.session(sids.follower), sids.follower);
  await script.run(300);
  const clients = [await script.session(sids.follower), await script.session(sids.leader)];
  for (const count of [FLOOD_COUNT, 1, FLOOD_COUNT]) {
    for (const client of clients) client.received.length = 0;
    for (const client of clients) flood(client, count);
    await script.until(() => clients.every((it) => zxidsOf(it).length === count));
  }
  assert.deepEqual(script.sids.map(waitsOf), [0, 0, 0]);
});

test('floods take turns, and go on when one of them leaves', async () => {
  const { script, sids } = await start();
  const [first, second] = [await script.session(sids.other), await script.session(sids.other)];
  await collide(script, await script.session(sids.follower), sids.follower);
  flood(first, 5000);
  await script.run(5);
  flood(second);
  await script.until(() => zxidsOf(second).length > FLOOD_COUNT / 2);
  assert.ok(zxidsOf(first).length < 2 * FLOOD_COUNT);
  first.disconnect();
  await script.until(() => zxidsOf(second).length === FLOOD_COUNT);
});

test('a client that pipelines syncs without end does not keep a round open', async () => {
  const { script, sids } = await start();
  const [syncing, heavy] = [await script.session(sids.other), await script.session(sids.other)];
  const light = await script.session(sids.follower);
  await collide(script, light, sids.follower);
  flood(syncing, 100);
  flood(heavy);
  for (let ms = 0; ms < 200; ms++) {
    syncing.send(onPath(OpCode.sync, '/'));
    await script.run(1);
  }
  assert.equal(zxidsOf(heavy).length, FLOOD_COUNT);
});

test('a flood that waits for its round continues under the next leader', async () => {
  const { script, sids, waitsOf } = await start();
  const heavy = await script.session(sids.other, { timeOutMs: 10_000 });
  await collide(script, await script.session(sids.follower), sids.follower);
  flood(heavy);
  await script.until(() => waitsOf(sids.other) > 1);
  script.ensemble.member(sids.leader).stop('crash');
  await script.until(() => zxidsOf(heavy).length === FLOOD_COUNT);
});

test('a flood that waits is resumed when the light writer has left, whatever others send', async () => {
  const { script, sids, waitsOf } = await start();
  const [waiting, steady] = [await script.session(sids.other), await script.session(sids.other)];
  await collide(script, await script.session(sids.follower), sids.follower);
  await script.run(150);
  // The round of the steady flood outlasts the contention, and its queue is never empty again.
  flood(waiting, 20);
  await script.until(() => zxidsOf(waiting).length === 20);
  const leader = script.ensemble.member(sids.leader);
  leader.pause();
  flood(steady, 20);
  await script.run(2);
  const waitCount = waitsOf(sids.other);
  flood(waiting);
  await script.run(150);
  assert.equal(waitsOf(sids.other), waitCount + 1);
  leader.resume();
  for (let ms = 0; ms < 150; ms++) {
    flood(steady, 5);
    await script.run(1);
  }
  assert.equal(zxidsOf(waiting).length, 20 + FLOOD_COUNT);
});

test('a short request before a long one does not make a flood', async () => {
  const { script, sids, waitsOf } = await start();
  const light = await script.session(sids.follower);
  await collide(script, light, sids.follower);
  light.sendTogether([onPath(OpCode.sync, '/'), setData('/a', 'x'.repeat(30_000))]);
  assert.equal(await light.errorOf(setData('/a', 'x')), 0);
  assert.equal(waitsOf(sids.follower), 0);
});

test('a client that is dismissed while it waits for a round gets all its replies', async () => {
  const { script, sids, waitsOf } = await start();
  const heavy = await script.session(sids.other);
  await collide(script, await script.session(sids.follower), sids.follower);
  flood(heavy, 300);
  await script.until(() => waitsOf(sids.other) > 1);
  script.ensemble.member(sids.other).peer!.clients.shed(100, () => 0);
  await script.until(() => heavy.isClosed);
  assert.equal(zxidsOf(heavy).length, 300);
});
