/** Planned changes of the leader with real servers, by `okapi handover`, also beside Apache's. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type MemberPlan } from '../../support/ensemble.ts';
import { EventQueue } from '../../support/event-queue.ts';
import type { ProgramResult } from '../../support/program.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { FLAT_OUT, SteadyWriter } from '../../support/steady-clients.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

async function start(
  t: TestContext,
  plans: Readonly<Record<number, MemberPlan>>,
): Promise<{ ensemble: Ensemble; run: (...args: readonly string[]) => Promise<ProgramResult> }> {
  const temp = await makeTempDir('handover');
  t.after(() => temp.remove());
  const token = path.join(temp.path, 'token');
  await writeFile(token, 'secret\n');
  const ensemble = await Ensemble.make(plans, { config: { 'http.tokenFile': token } });
  t.after(() => ensemble.remove());
  await ensemble.startAll([2, 3]);
  await ensemble.startAll([1]);
  const run = (command = '', ...args: readonly string[]): Promise<ProgramResult> =>
    runOkapi([command, '--token-file', token, ...args]);
  return { ensemble, run };
}

async function untilAllServe(ensemble: Ensemble): Promise<void> {
  for (const member of ensemble.running) {
    await until(
      async () => /leader|follower/.test((await member.figure('zk_server_state')) ?? ''),
      () => `server ${member.sid} does not serve`,
    );
  }
}

test('clients of all members stay connected, and lose no write and no watch', async (t) => {
  const okapi: MemberPlan = { kind: 'okapi' };
  const { ensemble, run } = await start(t, { 1: okapi, 2: okapi, 3: okapi });
  const clients = await Promise.all(ensemble.running.map(({ address }) => connect(address)));
  t.after(() => Promise.all(clients.map((client) => client.close())));
  const events = new EventQueue<string>();
  await clients[0]!.create('/watched', null);
  for (const client of clients) {
    client.onState((state) => events.push(`state ${state}`));
    await client.sync('/watched');
    await client.getData('/watched', { watch: ({ type }) => events.push(type) });
  }
  const writers = await Promise.all(
    clients.map((client, i) => SteadyWriter.begin(client, `/writer-${i}`, FLAT_OUT)),
  );
  // The follower knows the client port of its leader, although the server line has none.
  const elsewhere = await run('handover', '--server', ensemble.member(1).address, '--to', '2');
  assert.match(elsewhere.stdout, /^Server 2 leads/, elsewhere.stderr);
  for (const to of [1, 2, 3]) {
    const server = (await ensemble.leader()).address;
    const { stdout, stderr } = await run('handover', '--server', server, '--to', `${to}`);
    assert.match(stdout, new RegExp(`^Server ${to} leads after \\d+ ms`), stderr);
    assert.equal((await ensemble.leader()).sid, to);
  }
  await Promise.all(writers.map((writer) => writer.pause()));
  for (const writer of writers) await writer.check(writer.client);
  await clients[2]!.setData('/watched', Buffer.of(1));
  for (const _ of clients) assert.equal(await events.next(), 'NodeDataChanged');
});

test('with a follower of Apache’s, an election finds the next leader', {
  skip: skipWithoutApache(),
}, async (t) => {
  const { ensemble, run } = await start(t, {
    1: { kind: 'apache' },
    2: { kind: 'okapi' },
    3: { kind: 'okapi' },
  });
  assert.equal((await ensemble.leader()).sid, 3);
  const server = ensemble.member(3).address;
  const refused = await run('handover', '--server', server, '--to', '2');
  assert.match(refused.stderr, /some voters are not Okapi servers/);
  const { stdout, stderr } = await run('handover', '--server', server);
  assert.match(stdout, /^Server [12] leads after/, stderr);
  await untilAllServe(ensemble);
  for (const { address } of ensemble.running) {
    const client = await connect(address);
    await client.create('/after-', null, { mode: CreateMode.PERSISTENT_SEQUENTIAL });
    await client.close();
  }
});
