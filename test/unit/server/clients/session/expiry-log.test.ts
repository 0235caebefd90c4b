/** The line about an expired session names its client, and blames the right party. */
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { auth, create, read } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

const TIMEOUT_MS = 6000;
const TIMINGS = { tickTimeMs: 2000, initLimitTicks: 10, syncLimitTicks: 5, observerCount: 1 };

async function start(mode: string) {
  const script = await EnsembleScript.start(TIMINGS);
  const sid = script.inMode(mode);
  const client = await script.session(sid, { timeOutMs: TIMEOUT_MS });
  await client.ask(auth('digest', 'bob:secret'));
  await client.ask(create('/a'));
  /** Lets time pass, and returns the lines about expiries since the last call. */
  const seen = new Set<string>();
  const expiries = async (ms: number, step = async (): Promise<unknown> => null) => {
    const lines: string[] = [];
    for (const endMs = script.nowMs + ms; script.nowMs < endMs; await script.run(250)) {
      await step();
      for (const line of script.narrative.filter((it) => it.includes('session expired'))) {
        if (!seen.has(line)) lines.push(line);
        seen.add(line);
      }
    }
    return lines;
  };
  return { script, sid, client, expiries };
}

function pinging(client: ScriptClient): () => Promise<unknown> {
  return async () => client.isClosed || client.send(read(OpCode.exists, '/a'));
}

for (const mode of ['leader', 'follower', 'observer']) {
  for (const isConnected of [true, false]) {
    test(`one line on a ${mode} names a ${isConnected ? 'silent' : 'vanished'} client`, async () => {
      const { client, expiries } = await start(mode);
      if (!isConnected) client.disconnect();
      const lines = await expiries(12_000);
      equal(lines.length, mode === 'leader' ? 1 : 2, lines.join('\n'));
      for (const line of lines) match(line, /client.*digest:bob/);
      const silent = lines.filter((it) => it.includes('silent'));
      equal(silent.length, 1);
      equal(silent[0]!.includes('disconnected'), !isConnected);
      const silentMs = Number(/silentMs\D+(\d+)/.exec(silent[0]!)![1]);
      ok(silentMs >= TIMEOUT_MS && silentMs <= 10_000, silent[0]);
    });
  }

  test(`a session that an operator ends on a ${mode} has not expired`, async () => {
    const { script, client, expiries } = await start(mode);
    client.disconnect();
    await script.run(1000);
    const { commands } = script.ensemble.member(script.inMode('leader')).ops!.http;
    void commands.endSession(client.credentials.sessionId, { user: 'super', ip: '10.0.1.1' }, {});
    deepEqual(await expiries(12_000), []);
  });

  for (const fault of ['cut off', 'paused']) {
    test(`the client of a ${mode} that is ${fault} is not called silent`, async () => {
      const { script, sid, client, expiries } = await start(mode);
      const { network, members } = script.ensemble;
      const member = script.ensemble.member(sid);
      if (fault === 'paused') member.pause();
      else for (const { name } of members) network.block(name, member.name);
      const lines = await expiries(20_000, pinging(client));
      if (fault === 'paused') member.resume();
      else for (const { name } of members) network.unblock(name, member.name);
      lines.push(...(await expiries(20_000, pinging(client))));
      ok(lines.length > 0);
      deepEqual(
        [...lines, ...script.narrative].filter((it) => it.includes('client was silent')),
        [],
      );
    });
  }
}

test('a server that the client has left for another one logs no expiry', async () => {
  const { script, client, expiries } = await start('follower');
  client.disconnect();
  await script.session(script.inMode('leader'), { ...client.credentials, timeOutMs: TIMEOUT_MS });
  equal((await expiries(12_000)).length, 1);
});

for (const localSessionsEnabled of [false, true]) {
  test(`a standalone server names a silent client, with local sessions ${localSessionsEnabled}`, async () => {
    const server = await InProcessServer.start({ config: { localSessionsEnabled } });
    server.session({ timeOutMs: 4000 }).send(auth('digest', 'bob:secret'), -4);
    server.advance(10_000);
    const [line, ...others] = server.log.matching('session expired');
    const { users, cause, silentMs, client } = line!.fields;
    deepEqual([users, cause, others], [['digest:bob'], 'the client was silent', []]);
    ok(Number(silentMs) >= 4000);
    match(String(client), /:\d+$/);
  });
}

test('of a burst of expiries, only the logged ones are described', async (t) => {
  const server = await InProcessServer.start({ config: { maxClientCnxns: 0 } });
  for (let count = 0; count < 2000; count += 1)
    server.session({ timeOutMs: 4000 }).connection.finish();
  server.advance(1000);
  const usersOf = t.mock.method(server.peer.shared.access, 'usersOf');
  server.advance(10_000);
  equal(server.log.matching('session expired').length, 100);
  ok(usersOf.mock.callCount() < 300);
  server.session({ timeOutMs: 4000 });
  server.advance(10_000);
  equal(server.log.matching('session expired').at(-1)!.fields['skippedLines'], 1900);
});
