/** Ensembles of Apache ZooKeeper and Okapi whose servers authenticate by SASL with DIGEST-MD5. */
import assert from 'node:assert/strict';
import { copyFile, writeFile } from 'node:fs/promises';
import { describe, type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type MemberKind } from '../../support/ensemble.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
const ENABLED = { 'quorum.auth.enableSasl': 'true' };
const REQUIRED = {
  ...ENABLED,
  'quorum.auth.learnerRequireSasl': 'true',
  'quorum.auth.serverRequireSasl': 'true',
};

type Kinds = readonly [MemberKind, MemberKind, MemberKind];

async function makeEnsemble(
  t: TestContext,
  [first, second, third]: Kinds,
  config: Readonly<Record<string, string>>,
): Promise<Ensemble> {
  const directory = await makeTempDir('sasl-ensemble');
  const properties = {
    'java.security.auth.login.config': `${directory.path}/jaas.conf`,
    'zookeeper.fips-mode': 'false',
  };
  const plans = { 1: { kind: first }, 2: { kind: second }, 3: { kind: third } };
  const ensemble = await Ensemble.make(plans, { config, properties });
  t.after(async () => {
    await ensemble.remove();
    await directory.remove();
  });
  for (const [name, password] of [
    ['jaas', 'secret'],
    ['wrong', 'guess'],
  ]) {
    await writeFile(
      `${directory.path}/${name}.conf`,
      `QuorumServer { ${MODULE} user_zk="${password}"; };
       QuorumLearner { ${MODULE} username="zk" password="${password}"; };`,
    );
  }
  return ensemble;
}

/** Writes at each running server, and reads the last write everywhere. */
async function checkWrites(ensemble: Ensemble): Promise<void> {
  const clients = await Promise.all(ensemble.running.map(({ address }) => connect(address)));
  let path = '';
  for (const client of clients)
    path = await client.create('/write-', null, { mode: CreateMode.PERSISTENT_SEQUENTIAL });
  for (const client of clients) {
    await client.sync('/');
    assert.notEqual(await client.exists(path), null);
    await client.close();
  }
}

describe('SASL between servers', {
  concurrency: 1,
  skip: skipWithoutApache() || skipWithoutOkapi(),
}, () => {
  for (const [kinds, config] of [
    [['okapi', 'apache', 'okapi'], REQUIRED],
    [['apache', 'okapi', 'apache'], REQUIRED],
    [['okapi', 'apache', 'okapi'], ENABLED],
  ] as const) {
    const what = config === REQUIRED ? 'required' : 'enabled';
    test(`${kinds.join(', ')} form an ensemble when it is ${what}`, async (t) => {
      const ensemble = await makeEnsemble(t, kinds, config);
      // With a third server, two could be elected, and one would wait until initLimit.
      await ensemble.startAll([2, 3]);
      await ensemble.start(1);
      await checkWrites(ensemble);
      const { sid } = await ensemble.leader();
      await ensemble.member(sid).end('SIGTERM');
      await ensemble.leader();
      await checkWrites(ensemble);
      await ensemble.start(sid);
      await checkWrites(ensemble);
    });
  }

  test('a running ensemble changes to SASL in three rolling restarts', async (t) => {
    const ensemble = await makeEnsemble(t, ['okapi', 'apache', 'okapi'], {});
    await ensemble.startAll([2, 3]);
    await ensemble.start(1);
    const lines = Object.entries(REQUIRED);
    for (const count of [1, 2, 3]) {
      const config = Object.fromEntries(lines.slice(0, count));
      for (const sid of [1, 2, 3]) {
        await ensemble.member(sid).end('SIGTERM');
        await checkWrites(ensemble);
        await ensemble.start(sid, { config });
      }
    }
    await checkWrites(ensemble);
  });

  test('running servers accept and use the new password of a changed JAAS file', async (t) => {
    const ensemble = await makeEnsemble(t, ['okapi', 'okapi', 'okapi'], REQUIRED);
    await ensemble.startAll([1, 2]);
    const file = ensemble.member(1).properties['java.security.auth.login.config']!;
    await copyFile(file.replace('jaas.conf', 'wrong.conf'), file);
    await ensemble.start(3);
    // The new server has the highest id and wins, so that an old one authenticates to it.
    await ensemble.member((await ensemble.leader()).sid).end('SIGTERM');
    await ensemble.leader();
    await checkWrites(ensemble);
  });

  for (const kind of ['okapi', 'apache'] as const) {
    test(`a server of kind ${kind} with a wrong password is rejected`, async (t) => {
      const ensemble = await makeEnsemble(t, ['okapi', 'okapi', kind], REQUIRED);
      await ensemble.startAll([1, 2]);
      const stranger = ensemble.member(3);
      const file = 'java.security.auth.login.config';
      const wrong = stranger.properties[file]!.replace('jaas.conf', 'wrong.conf');
      stranger.properties = { ...stranger.properties, [file]: wrong };
      await ensemble.start(3, { ready: 'answering' });
      await ensemble.member(1).untilLogged(/did not authenticate by SASL/);
      await ensemble.member(2).untilLogged(/did not authenticate by SASL/);
      assert.equal(await stranger.figure('zk_server_state'), undefined);
    });
  }
});
