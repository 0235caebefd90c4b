/** Okapi and Apache ZooKeeper on the result of `okapi restore`, while old clients still run. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { it, type TestContext } from 'node:test';
import { connect, openClient } from '../../../client/index.ts';
import { Lock } from '../../../client/recipes/index.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTokenFile } from '../../support/s3-backup.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

/** No session may end by its timeout. */
const SESSION_MS = 600_000;
const config = { maxSessionTimeout: `${SESSION_MS}` };

async function okapi(...args: string[]): Promise<void> {
  const { exitCode, stderr } = await runOkapi(args);
  assert.equal(exitCode, 0, stderr);
}

async function restore(backup: string, dataDir: string, ...options: string[]): Promise<void> {
  await rm(`${dataDir}/version-2`, { recursive: true });
  await okapi('restore', backup, dataDir, '--clients-stopped', ...options);
}

async function takeLock(t: TestContext, servers: string) {
  const client = await connect({ servers, sessionTimeoutMs: SESSION_MS });
  t.after(() => client.close());
  await client.create('/lock', null, { mode: CreateMode.EPHEMERAL });
  const expired = () =>
    until(
      () => client.state === 'expired',
      () => `the session is ${client.state}`,
    );
  return { client, epoch: client.lastZxidSeen.hi, expired };
}

async function children(address: string): Promise<string> {
  const client = await connect(address);
  const names = await client.getChildren('/');
  await client.close();
  return [...names].sort().join(' ');
}

for (const kind of ['okapi', 'apache'] as const) {
  const skip = skipWithoutApache();

  it(`three members of ${kind} are restored with one command each`, { skip }, async (t) => {
    const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind }, 3: { kind } }, { config });
    const temp = await makeTempDir('restore');
    t.after(() => ensemble.remove().then(() => temp.remove()));
    await ensemble.startAll();
    const [one, backup] = [ensemble.member(1), `${temp.path}/backup`];
    const old = await takeLock(t, one.address);
    await old.client.create('/saved');
    await ensemble.endAll();
    await okapi('backup', one.dataDir, backup, '--allow-stale');
    for (const { sid, dataDir } of ensemble.members.values()) {
      // Apache's server knows no epoch ids, and must notice another state by its zxid.
      const isOther = kind === 'apache' && sid === 3;
      await restore(backup, dataDir, ...(isOther ? ['--path', '/zookeeper'] : []));
    }
    await ensemble.startAll([1, 2]);
    await ensemble.start(3);
    await old.expired();
    for (const { address } of ensemble.running)
      assert.equal(await children(address), 'saved zookeeper');
    const next = await takeLock(t, one.address);
    assert.ok(next.epoch > old.epoch + 100_000);
    await next.client.close();
  });

  it(`a standalone server of ${kind} is restored twice from one backup`, { skip }, async (t) => {
    const temp = await makeTempDir('restore');
    const [dataDir, backup, port] = [`${temp.path}/data`, `${temp.path}/backup`, await freePort()];
    const [start, startOther] =
      kind === 'okapi' ? [startOkapi, startApache] : [startApache, startOkapi];
    const address = `127.0.0.1:${port}`;
    let server = await start({ dataDir, port, config });
    t.after(() => server.stop().then(() => temp.remove()));
    let holder = await takeLock(t, address);
    await holder.client.create('/saved');
    await okapi('backup', dataDir, backup);
    assert.match((await runOkapi(['restore', backup, dataDir])).stderr, /is in use by .*; stop/);
    for (const round of [1, 2]) {
      const old = holder;
      await old.client.create('/lost');
      await server.stop();
      await restore(backup, dataDir, ...(round === 2 ? ['--after-epoch', `${old.epoch}`] : []));
      // A scheduled backup can run before the server starts.
      if (round === 2) await okapi('backup', dataDir, backup, '--allow-stale');
      server = await start({ dataDir, port, config });
      await old.expired();
      holder = await takeLock(t, address);
      assert.ok(holder.epoch > old.epoch + 100_000);
    }
    await holder.client.create('/new');
    await holder.client.close();
    await okapi('backup', dataDir, backup);
    for (const again of [start, startOther]) {
      await server.stop();
      server = await again({ dataDir, port, config });
      assert.equal(await children(address), 'new saved zookeeper');
    }
  });
}

it('a member that was not restored says that it is fenced off, and joins when emptied', async (t) => {
  const plan = { kind: 'okapi' } as const;
  const ensemble = await Ensemble.make({ 1: plan, 2: plan, 3: plan });
  const temp = await makeTempDir('restore');
  t.after(() => ensemble.remove().then(() => temp.remove()));
  await ensemble.startAll();
  const [one, three, backup] = [ensemble.member(1), ensemble.member(3), `${temp.path}/backup`];
  const client = await connect(one.address);
  await client.create('/saved');
  await client.close();
  await ensemble.endAll();
  await okapi('backup', one.dataDir, backup, '--allow-stale');
  for (const sid of [1, 2]) await restore(backup, ensemble.member(sid).dataDir);
  await ensemble.startAll([1, 2]);

  await ensemble.start(3, { ready: 'answering' });
  await three.untilNotReady(
    /okapi restore or okapi recover has formed another ensemble.*move its version-2 directory away/,
  );
  await three.end('SIGTERM');
  await rm(`${three.dataDir}/version-2`, { recursive: true });
  await ensemble.start(3);
  assert.equal(await children(three.address), 'saved zookeeper');
});

it('a holder that cannot reach a restored server has lost its lock before a rival gets it', async (t) => {
  const temp = await makeTempDir('restore');
  const [dataDir, backup] = [`${temp.path}/data`, `${temp.path}/backup`];
  const config = { tickTime: '500', maxSessionTimeout: '12000' };
  let server = await startOkapi({ dataDir, config });
  t.after(() => server.stop().then(() => temp.remove()));
  const servers = `127.0.0.1:${server.port}`;
  const earlier = await connect({ servers, sessionTimeoutMs: 1000 });
  t.after(() => earlier.close());
  await earlier.create('/lock');
  // The last txn is then a failed write, which has no digest.
  await assert.rejects(earlier.create('/lock'));
  await okapi('backup', dataDir, backup);
  // The backup knows nothing of this session. It is longer than a command tries to connect.
  const holder = await connect({ servers, sessionTimeoutMs: 12_000 });
  t.after(() => holder.close());
  const { stdout } = await runOkapi(['restore', backup, `${temp.path}/new`, '--json']);
  assert.equal(JSON.parse(stdout).verified, true);
  const held = await new Lock(holder, '/lock').acquire();
  const port = await freePort();
  await server.kill('SIGKILL');
  await server.stop();
  server = await startOkapi({ dataDir: `${temp.path}/new`, port, config });
  const rival = ['--server', `127.0.0.1:${port}`];
  const [probe, status, run] = await Promise.all([
    runOkapi(['status', ...rival]),
    runOkapi(['status', '--all', ...rival]),
    runOkapi(['lock', '/lock', ...rival, '--', process.execPath, '-e', '']),
  ]);
  assert.equal(held.signal.aborted, true);
  assert.equal(run.exitCode, 0, run.stderr);
  // A probe that failed would restart the server, and with it the wait.
  assert.deepEqual([probe.exitCode, status.exitCode], [0, 3], status.stdout);
  const again = await runOkapi(['backup', `${temp.path}/new`, `${temp.path}/again`]);
  assert.deepEqual([again.exitCode, /gap/.test(again.stdout)], [0, false], again.stdout);
  for (const text of [probe.stdout, status.stdout, run.stderr])
    assert.match(text, /no sessions for about \d+ s/);
});

it("a restored leader holds the sessions of Apache's followers", {
  skip: skipWithoutApache(),
}, async (t) => {
  const plans = { 1: { kind: 'apache' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } } as const;
  const ensemble = await Ensemble.make(plans, { config });
  const temp = await makeTempDir('restore');
  t.after(() => ensemble.remove().then(() => temp.remove()));
  await ensemble.startAll([2, 3]);
  await takeLock(t, ensemble.member(2).address);
  await okapi('backup', ensemble.member(2).dataDir, temp.path);
  await ensemble.endAll();
  for (const { dataDir } of [ensemble.member(2), ensemble.member(3)]) {
    await rm(`${dataDir}/version-2`, { recursive: true });
    await okapi('restore', temp.path, dataDir);
  }
  const tokenFile = makeTokenFile();
  for (const sid of [2, 3])
    await ensemble.start(sid, { ready: 'answering', config: { 'http.tokenFile': tokenFile } });
  await ensemble.start(1);
  const client = openClient({ servers: ensemble.member(1).address, sessionTimeoutMs: SESSION_MS });
  t.after(() => client.close());
  await until(async () =>
    /^Outstanding: 1$/m.test(await fourLetterWord(ensemble.member(1).ports.client, 'srvr')),
  );
  assert.notEqual(client.state, 'connected');

  const line = ['clients', 'end', '0x726573746f7265', '--force', '--token-file', tokenFile];
  const ended = await runOkapi([...line, '-s', ensemble.member(2).address]);
  assert.equal(ended.exitCode, 0, ended.stderr);
  await client.create('/new');
});
