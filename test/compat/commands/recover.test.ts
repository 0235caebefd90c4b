/** `okapi recover` forms a new ensemble from the survivors of one that has lost its quorum. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { makeCertificates, skipWithoutCertificates } from '../../support/certificates.ts';
import { Ensemble, type EnsembleMember, epochsOf } from '../../support/ensemble.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

/** Server lines with client addresses, as `server.N` settings. */
function linesOf({ members }: Ensemble): Readonly<Record<string, string>> {
  const lines = [...members.values()].map(
    ({ sid, line, address }) => [`server.${sid}`, `${line};${address}`] as const,
  );
  return Object.fromEntries(lines);
}

/** Writes the zoo.cfg of a member, and returns its path. */
async function writeConfig(ensemble: Ensemble, { sid, dataDir }: EnsembleMember): Promise<string> {
  const settings = { dataDir, ...ensemble.configOf(sid), ...linesOf(ensemble) };
  const file = path.join(dataDir, 'zoo.cfg');
  const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}\n`);
  await writeFile(file, `# kept\n${lines.join('')}`);
  return file;
}

/** Starts a member with the zoo.cfg that a command has written. */
async function startWith(member: EnsembleMember, file: string): Promise<void> {
  const lines = (await readFile(file, 'utf8')).trim().split('\n');
  const settings = lines.slice(1).map((line) => line.split(/=(.*)/s) as [string, string]);
  await member.start(Object.fromEntries(settings));
}

async function write(address: string, znode: string): Promise<void> {
  const client = await connect(address);
  await client.create(znode);
  await client.close();
}

/** Waits until a member has logged a write, which the others can commit without it. */
async function untilInTxnLog({ sid, dataDir }: EnsembleMember, znode: string): Promise<void> {
  const folder = path.join(dataDir, 'version-2');
  await until(
    async () => {
      const names = (await readdir(folder)).filter((name) => /^log\.[0-9a-f]+$/.test(name));
      const logs = await Promise.all(names.map((name) => readFile(path.join(folder, name))));
      return logs.some((log) => log.includes(znode));
    },
    () => `server ${sid} has not logged ${znode}`,
  );
}

async function children(address: string): Promise<readonly string[]> {
  const client = await connect(address);
  const names = await client.getChildren('/');
  await client.close();
  return [...names].sort();
}

it('okapi recover takes the newest data of two of five servers, and others can join', async (t) => {
  const plan = { kind: 'okapi' } as const;
  const ensemble = await Ensemble.make({ 1: plan, 2: plan, 3: plan, 4: plan, 5: plan });
  t.after(() => ensemble.remove());
  const lines = linesOf(ensemble);
  await Promise.all(
    [...ensemble.members.values()].map((it) =>
      it.start({ ...ensemble.configOf(it.sid), ...lines }),
    ),
  );
  const [one, two, five] = [ensemble.member(1), ensemble.member(2), ensemble.member(5)];
  await write(one.address, '/early');
  const file = await writeConfig(ensemble, five);
  const hasQuorum = await runOkapi(['recover', file, '--yes']);
  assert.equal(hasQuorum.exitCode, 1);
  assert.match(hasQuorum.stderr, /the ensemble has a quorum, and needs no recovery/);
  await five.end('SIGTERM');
  await write(one.address, '/late');
  await untilInTxnLog(one, '/late');
  await ensemble.endAll('SIGKILL');

  const enough = await runOkapi(['recover', file, one.dataDir, two.dataDir, '--yes']);
  assert.match(enough.stderr, /a quorum still has its data; start servers 1, 2, 5/);

  await one.start({ ...ensemble.configOf(1), ...lines }, 'answering');
  await one.untilLogged(/new election/);
  const elsewhere = await runOkapi(['recover', file, '--yes']);
  assert.equal(elsewhere.exitCode, 1, elsewhere.stdout);
  assert.match(elsewhere.stderr, new RegExp(`${one.address} has newer data than this machine`));
  await one.end('SIGTERM');

  const asked = await runOkapi(['recover', file, one.dataDir]);
  assert.equal(asked.exitCode, 1);
  assert.match(asked.stderr, /nothing was changed; to form the new ensemble, add --yes/);
  const done = await runOkapi(['recover', file, one.dataDir, '--yes', '--clients-stopped']);
  assert.equal(done.exitCode, 0, done.stderr);
  assert.match(done.stdout, /^ *1 .* newest$/m);
  assert.match(
    done.stdout,
    /^All writes after the newest txn of .* are lost, .* servers 2, 3, 4 could/m,
  );
  const [kept = ''] = /\S+before-recovery-\w+(?=\.$)/m.exec(done.stdout) ?? [];
  assert.ok(existsSync(path.join(kept, 'version-2')), done.stdout);
  await startWith(five, file);
  assert.deepEqual(await children(five.address), ['early', 'late', 'zookeeper']);
});

const CHANGEABLE = { reconfigEnabled: 'true', skipACL: 'yes' };

/** Writes the zoo.cfg of a member with server lines that have no client addresses. */
async function writePlainConfig(ensemble: Ensemble, member: EnsembleMember): Promise<string> {
  const { sid, dataDir, ports } = member;
  const settings = { dataDir, clientPort: ports.client, ...ensemble.configOf(sid) };
  const file = path.join(dataDir, 'zoo.cfg');
  const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}\n`);
  await writeFile(file, `# kept\n${lines.join('')}`);
  return file;
}

for (const kind of ['okapi', 'apache'] as const) {
  const skip = kind === 'okapi' ? false : skipWithoutApache();

  it(`okapi recover refuses beside a quorum of ${kind} with TLS and SASL, and causes no election`, {
    skip: skip || skipWithoutCertificates(),
  }, async (t) => {
    const temp = await makeTempDir('recover');
    const { server, ca } = await makeCertificates(temp.path, {
      formats: 'pem',
      hosts: ['localhost'],
    });
    const jaas = `${temp.path}/jaas.conf`;
    const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
    const users = (password: string): string =>
      `QuorumServer { ${module} user_zk="${password}"; };
       QuorumLearner { ${module} username="zk" password="${password}"; };`;
    await writeFile(jaas, users('secret'));
    const config = {
      sslQuorum: 'true',
      // By default, only Okapi accepts members whose certificates have no address.
      'fips-mode': String(kind === 'okapi'),
      'ssl.quorum.allowReverseDnsLookup': 'true',
      'ssl.quorum.keyStore.location': server.pem,
      'ssl.quorum.trustStore.location': ca.pem,
      'quorum.auth.enableSasl': 'true',
      'quorum.auth.learnerRequireSasl': 'true',
      'quorum.auth.serverRequireSasl': 'true',
    };
    const properties = { 'java.security.auth.login.config': jaas };
    const plans = { 1: { kind }, 2: { kind }, 3: { kind } };
    const ensemble = await Ensemble.make(plans, { config, properties });
    t.after(() => ensemble.remove().then(() => temp.remove()));
    for (const sid of [1, 2, 3]) ensemble.member(sid).hosts = ['localhost'];
    await ensemble.startAll([2, 3]);
    const epochs = await epochsOf(ensemble.member(3));
    const file = await writePlainConfig(ensemble, ensemble.member(1));
    const recover = async (login: string): Promise<string> =>
      (await runOkapi(['recover', file, '--yes', `-Djava.security.auth.login.config=${login}`]))
        .stderr;
    assert.match(await recover(jaas), /server 2, .* the ensemble has a quorum/);
    // Another file, because the servers reload theirs.
    await writeFile(`${jaas}.wrong`, users('guess'));
    assert.match(await recover(`${jaas}.wrong`), /cannot tell whether server 2 has a leader/);
    await write(ensemble.member(2).address, '/after');
    assert.deepEqual(await epochsOf(ensemble.member(3)), epochs);
  });

  it(`old members of ${kind} with later writes stay apart from a recovered ensemble`, {
    skip,
  }, async (t) => {
    const plans = { 1: { kind }, 2: { kind }, 3: { kind } };
    const ensemble = await Ensemble.make(plans, { config: CHANGEABLE });
    t.after(() => ensemble.remove());
    const [one, two] = [ensemble.member(1), ensemble.member(2)];
    await ensemble.startAll([2, 3]);
    await ensemble.start(1);
    const owner = await connect({ servers: one.address, sessionTimeoutMs: 300_000 });
    t.after(() => owner.close());
    await owner.create('/lock', null, { mode: CreateMode.EPHEMERAL });
    await owner.create('/early');
    await untilInTxnLog(one, '/early');
    await one.end('SIGTERM');
    // The others begin an epoch that server 1 does not know.
    await ensemble.member(3).end('SIGKILL');
    await ensemble.start(3);
    await write(two.address, '/later');
    const other = await connect(two.address);
    await other.exists('/later');
    const seen = other.lastZxidSeen;
    await other.close();
    await ensemble.endAll('SIGKILL');

    const file = await writePlainConfig(ensemble, one);
    const done = await runOkapi(['recover', file, '--yes', '--clients-stopped']);
    assert.equal(done.exitCode, 0, done.stderr);
    assert.match(done.stdout, /^All writes after .* are lost.*sessions have expired/ms);
    one.kind = 'okapi';
    await startWith(one, file);
    await until(
      () => owner.state === 'expired',
      () => `the session is ${owner.state}`,
    );
    const client = await connect(one.address);
    await client.sync('/');
    assert.equal(await client.exists('/lock'), null);
    assert(compareInt64(client.lastZxidSeen, seen) > 0, 'no client has seen a later zxid');
    await client.close();

    await ensemble.start(2, { ready: 'answering' });
    await one.untilLogged(/ignoring a server: okapi recover has formed a new ensemble/);
    if (kind === 'okapi') {
      const why = /okapi recover has formed another ensemble.*move its version-2 directory away/;
      assert.match(await two.untilNotReady(why), /the other server is 1/);
    }
    await ensemble.start(3);
    assert.deepEqual(await children(ensemble.member(3).address), [
      'early',
      'later',
      'lock',
      'zookeeper',
    ]);
    assert.deepEqual(await children(one.address), ['early', 'zookeeper']);
  });

  it(`a server of ${kind} continues alone after okapi recover, and an emptied one joins it`, {
    skip,
  }, async (t) => {
    const plans = { 1: { kind }, 2: { kind }, 3: { kind } };
    const ensemble = await Ensemble.make(plans, { config: CHANGEABLE });
    t.after(() => ensemble.remove());
    const [one, two] = [ensemble.member(1), ensemble.member(2)];
    const configOfAll = { ...ensemble.configOf(1), ...linesOf(ensemble) };
    await Promise.all([1, 2].map((sid) => ensemble.member(sid).start(configOfAll)));
    await write(one.address, '/kept');
    await ensemble.endAll('SIGKILL');
    await rm(path.join(two.dataDir, 'version-2'), { recursive: true });
    await two.start(configOfAll, 'answering');
    await two.untilLogged(/new election/i);
    const file = await writeConfig(ensemble, one);
    const done = await runOkapi(['recover', file, '--yes', '--clients-stopped']);
    assert.equal(done.exitCode, 0, done.stderr);
    assert.match(done.stdout, /^server 2, .*: has no data$.*servers 2, 3 could acknowledge/ms);
    await two.end('SIGKILL');
    await startWith(one, file);
    assert.deepEqual(await children(one.address), ['kept', 'zookeeper']);
    await two.start(configOfAll);
    const line = linesOf(ensemble)['server.2'];
    const added = await runOkapi(['member', 'add', `server.2=${line}`, '--server', one.address]);
    assert.equal(added.exitCode, 0, added.stdout + added.stderr);
    assert.deepEqual(await children(two.address), ['kept', 'zookeeper']);
  });
}

it('a recovery that loses no write keeps the sessions', async (t) => {
  const plans = { 1: { kind: 'okapi' }, 2: { kind: 'okapi' } } as const;
  const ensemble = await Ensemble.make(plans, { config: CHANGEABLE });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const one = ensemble.member(1);
  const owner = await connect({ servers: one.address, sessionTimeoutMs: 300_000, retry: true });
  t.after(() => owner.close());
  await owner.create('/lock', null, { mode: CreateMode.EPHEMERAL });
  const { id } = owner.session!;
  await ensemble.endAll('SIGKILL');
  const file = await writePlainConfig(ensemble, one);
  const done = await runOkapi(['recover', file, '--yes']);
  assert.match(done.stdout, /continue their sessions/, done.stderr);
  await startWith(one, file);
  assert.deepEqual((await owner.getData('/lock')).stat.ephemeralOwner, id);
});
