/** Clients that are moved to other members of an ensemble. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import type { Maintenance } from '../../../../../server/ops/admin/actions.ts';
import { create } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

function maintenanceOf(script: EnsembleScript, sid: number): Maintenance {
  const { maintenance } = script.ensemble.member(sid).ops!.http.commands;
  assert(maintenance !== null);
  return maintenance;
}

function sessions(script: EnsembleScript, sid: number, count: number): Promise<ScriptClient[]> {
  return Promise.all(Array.from({ length: count }, () => script.session(sid)));
}

test('drain moves clients in slices, rejects new ones, and can be undone', async () => {
  const script = await EnsembleScript.start();
  const sid = script.inMode('follower');
  const clients: ScriptClient[] = [];
  for (let i = 0; i < 10; i++) clients.push(await script.session(sid));
  await script.run(100);
  const { http } = script.ensemble.member(sid).ops!;
  const problems = (): unknown[] => http.readiness().filter(({ problem }) => problem !== null);
  assert.deepEqual(problems(), []);
  assert.equal(maintenanceOf(script, sid).drain(1000), 10);
  await script.run(500);
  const closed = clients.filter(({ isClosed }) => isClosed).length;
  assert(closed > 2 && closed < 8, `${closed} of 10 have left after half of the time`);
  await script.until(() => clients.every(({ isClosed }) => isClosed));
  assert.match(JSON.stringify(problems()), /its clients are moved to other servers/);
  assert.match(await script.client(sid).word('srvr'), /^Draining: /m);
  assert.equal(await script.client(sid).handshake(clients[0]!.credentials), null);
  const elsewhere = script.client(script.inMode('leader'));
  assert.notEqual((await elsewhere.handshake(clients[0]!.credentials))?.timeOut, 0);

  maintenanceOf(script, sid).endDrain();
  assert.deepEqual(problems(), []);
  assert.notEqual((await script.client(sid).handshake(clients[1]!.credentials))?.timeOut, 0);
});

test('a client leaves when nothing of it is pending', async () => {
  const script = await EnsembleScript.start();
  const sid = script.inMode('follower');
  const [client] = (await sessions(script, sid, 1)) as [ScriptClient];
  for (const member of script.ensemble.members) member.diskMs = [30, 30];
  client.send(create('/a'));
  await script.run(5);
  maintenanceOf(script, sid).drain(2000);
  await script.until(() => client.isClosed);
  const [reply] = client.received;
  assert.equal(reply?.kind === 'reply' && reply.err, ErrorCode.OK);
});

async function balance(script: EnsembleScript): Promise<unknown> {
  let result: unknown;
  void maintenanceOf(script, script.inMode('leader'))
    .rebalance()
    ?.then((it) => {
      result = it;
    });
  await script.until(() => result !== undefined);
  return result;
}

test('rebalance moves the clients above the average, and sends each on once', async () => {
  const script = await EnsembleScript.start();
  const full = script.inMode('follower');
  const clients: ScriptClient[] = [];
  for (let i = 0; i < 12; i++) clients.push(await script.session(full));
  await script.run(100);
  assert.equal(maintenanceOf(script, full).rebalance(), null);
  const servers = script.sids.map((id) => ({ id, clients: id === full ? 12 : 0 }));
  assert.deepEqual(await balance(script), { servers, target: 4, moving: 8 });
  const closed = (): ScriptClient[] => clients.filter(({ isClosed }) => isClosed);
  await script.until(() => closed().length === 8);
  const others = script.sids.filter((sid) => sid !== full);
  for (const [i, { credentials }] of closed().entries()) {
    assert.equal(await script.client(full).handshake(credentials), null, 'goes to another server');
    const other = script.client(others[i % 2]!);
    assert.notEqual(await other.handshake(credentials), null);
  }
  const [last] = closed() as [ScriptClient];
  assert.notEqual(await script.client(full).handshake(last.credentials), null, 'it comes back');
});

test('with rebalanceClients, clients move after a member has joined', async () => {
  const script = await EnsembleScript.start({ settings: { rebalanceClients: true } });
  const [away = 0, full = 0] = script.sids.filter((sid) => script.modeOf(sid) === 'follower');
  script.ensemble.member(away).stop('kill');
  await script.run(1000);
  const clients: ScriptClient[] = [];
  for (let i = 0; i < 6; i++) clients.push(await script.session(full, { timeOutMs: 10_000 }));
  script.ensemble.member(away).start();
  for (let ms = 0; ms < 16_000; ms += 2000) {
    for (const client of clients) if (!client.isClosed) client.send({ op: OpCode.ping });
    await script.run(2000);
  }
  assert.equal(clients.filter(({ isClosed }) => isClosed).length, 4);
});

test('a leader that stops hands over first, and its clients get all replies', async () => {
  const script = await EnsembleScript.start();
  const leader = script.inMode('leader');
  const others = script.sids.filter((sid) => sid !== leader);
  const clients = await sessions(script, leader, 3);
  const others1 = await sessions(script, others[0]!, 3);
  for (const [i, client] of [...clients, ...others1].entries()) client.send(create(`/${i}`));
  script.ensemble.member(leader).shutDown();
  const startMs = script.nowMs;
  await script.until(() => !script.ensemble.member(leader).isUp);
  assert(script.nowMs - startMs < 1000, 'a few clients do not delay it');
  assert.deepEqual(others.map((sid) => script.modeOf(sid)).sort(), ['follower', 'leader']);
  for (const client of [...clients, ...others1]) {
    const [reply] = client.received;
    assert.equal(reply?.kind === 'reply' && reply.err, ErrorCode.OK);
  }
  assert.deepEqual(
    others1.map(({ isClosed }) => isClosed),
    [false, false, false],
  );
});

test('a leader that stops does not hand over to a server that would have no quorum', async () => {
  const script = await EnsembleScript.start();
  const leader = script.inMode('leader');
  const [away = 0, last = 0] = script.sids.filter((sid) => sid !== leader);
  for (const sid of [away, leader]) {
    script.ensemble.member(sid).shutDown();
    await script.until(() => !script.ensemble.member(sid).isUp);
    // The others notice that the connections are closed.
    await script.run(100);
  }
  assert.equal(script.modeOf(last), null);
});

test('members that stop together do not hand over to each other', async () => {
  const script = await EnsembleScript.start();
  for (const { sid } of script.ensemble.members) script.ensemble.member(sid).shutDown();
  const startMs = script.nowMs;
  await script.until(() => script.ensemble.members.every(({ isUp }) => !isUp));
  assert(script.nowMs - startMs < 500);
});
