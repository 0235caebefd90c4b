/** A standalone server, Okapi or Apache ZooKeeper, becomes one of three members. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type EnsembleMember, type MemberKind } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { until } from '../../support/until.ts';

/** Starts server 1 alone, with `/old`. `join` starts a server with all three lines. */
async function standalone(t: TestContext, kind: MemberKind) {
  const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } });
  t.after(() => ensemble.remove());
  const all = [...ensemble.members.values()];
  const lines = Object.fromEntries(
    all.map((it) => [`server.${it.sid}`, `${it.line};${it.address}`]),
  );
  const old = ensemble.member(1);
  await old.start({});
  await namesOn(old, '/old');
  const join = (it: EnsembleMember) =>
    it.start({ ...ensemble.configOf(it.sid), ...lines }, 'answering');
  return { old, added: all.slice(1), join };
}

/** Waits until a server serves, and returns the children of its root. */
async function namesOn(member: EnsembleMember, created?: string): Promise<string[]> {
  await until(
    async () => (await member.figure('zk_server_state')) !== undefined,
    () => member.server.log(),
  );
  const client = await connect(member.address);
  try {
    if (created !== undefined) await client.create(created);
    return [...(await client.getChildren('/'))].sort();
  } finally {
    await client.close();
  }
}

async function staysOut(member: EnsembleMember, why: RegExp): Promise<void> {
  await member.untilLogged(why);
  const reply = await fetch(`http://${member.address}/readyz`);
  assert.equal(reply.status, 503);
  assert.match(await reply.text(), why);
  assert.match(await fourLetterWord(member.ports.client, 'memb'), why);
  assert.doesNotMatch(member.server.log(), /serving clients/);
}

for (const kind of ['okapi', 'apache'] as const) {
  const skip = kind === 'apache' && skipWithoutApache();

  test(`two new servers wait for a standalone server (${kind})`, { skip }, async (t) => {
    const { old, added, join } = await standalone(t, kind);
    await Promise.all(added.map(join));
    for (const it of added) await staysOut(it, /waiting for the data of server 1/);
    await old.end('SIGTERM');
    await join(old);
    for (const it of [...added, old]) assert.deepEqual(await namesOn(it), ['old', 'zookeeper']);
  });

  test(`its data survives an ensemble that was bootstrapped without it (${kind})`, {
    skip,
  }, async (t) => {
    const { old, added, join } = await standalone(t, kind);
    await old.end('SIGKILL');
    await Promise.all(added.map(join));
    await namesOn(added[0]!, '/new');
    old.kind = 'okapi';
    await join(old);
    await staysOut(old, /lacks writes that this server has acknowledged/);
    await old.end('SIGTERM');
    old.kind = kind;
    await old.start({});
    assert.deepEqual(await namesOn(old), ['old', 'zookeeper']);
  });
}
