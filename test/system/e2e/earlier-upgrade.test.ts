/** The procedure of docs/upgrading.md, with the real program of the last release. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import { readServerState } from '../../compat/takeover/server-state.ts';
import { buildRelease } from '../../support/earlier-release.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { LAST_RELEASE } from '../../support/last-release.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { FLAT_OUT, SessionHolder, SteadyWriter } from '../../support/steady-clients.ts';
import { SUPER_DIGEST } from '../../support/targets.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { fillServer, toRecord } from '../../support/vectors/fill-server.ts';
import { loadFrom } from '../../support/vectors/public-interface.ts';

const kind = 'okapi';
const OPTIONS = {
  // Each program starts from checkpoints of the other one, and from its logs behind them.
  config: {
    snapCount: '60',
    preAllocSize: '64',
    socketThreads: '0',
    apacheSessionPasswords: 'true',
  },
  properties: {
    'zookeeper.extendedTypesEnabled': 'true',
    'zookeeper.DigestAuthenticationProvider.superDigest': SUPER_DIGEST,
  },
};
/** Of each member's client in each mix of releases. Several in flight make batches. */
const LOAD = { concurrency: 16, writeCount: 100 };

test('an ensemble of the last release is upgraded and downgraded, and loses no write or session', (t) =>
  upgradeAndDowngrade(t));

test('an upgrade from the last release and back loses nothing if the leader crashes at each step', (t) =>
  upgradeAndDowngrade(t, { crashes: true }));

async function upgradeAndDowngrade(t: TestContext, { crashes = false } = {}): Promise<void> {
  const { version, commit } = LAST_RELEASE;
  const temp = await makeTempDir('release');
  const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind }, 3: { kind } }, OPTIONS);
  t.after(() => ensemble.remove().then(() => temp.remove()));
  const dist = await buildRelease(commit, temp.path);
  // Between releases, today's program has the version of the last one.
  const label = `${version}-${commit}`;
  const manifest = path.join(temp.path, 'package.json');
  const fields = JSON.parse(await readFile(manifest, 'utf8'));
  await writeFile(manifest, JSON.stringify({ ...fields, version: label }));
  const earlierMain = path.join(dist, 'cli/main.js');
  for (const member of ensemble.members.values()) member.main = earlierMain;
  await ensemble.startAll();
  await fillServer(ensemble.member(1).server, { isNew: true });

  const earlier = await loadFrom<typeof import('../../../client/index.ts')>(dist, 'client/index');
  const servers = ensemble.connectString;
  const ofEarlier = await earlier.connect({ servers, sessionTimeoutMs: 60_000, retry: true });
  t.after(() => ofEarlier.close());
  await ofEarlier.create('/of-earlier', null, { mode: earlier.CreateMode.EPHEMERAL });
  const holder = await SessionHolder.begin(servers, '/of-today');
  t.after(() => holder.client.close());
  const writer = await SteadyWriter.begin(servers, '/orders');
  t.after(() => writer.client.close());

  const isEarlier = async (sid: number): Promise<boolean> =>
    (await ensemble.member(sid).figure('zk_version'))!.includes(`okapi.${label},`);
  const moveTo = async (main: string): Promise<void> => {
    const leader = await ensemble.leader();
    for (const member of [...ensemble.running.filter((it) => it !== leader), leader]) {
      await writer.untilWritten(10);
      assert.equal(await member.figure('zk_digest_mismatches_count'), '0');
      await member.end('SIGTERM');
      await writer.untilWritten(10);
      member.main = main;
      await ensemble.start(member.sid);
      assert.equal(await isEarlier(member.sid), main === earlierMain);
      if (crashes) await crashLeader();
      await writeThroughEachMember();
    }
  };
  let mixCount = 0;
  const writeThroughEachMember = async (): Promise<void> => {
    const { leader, others } = await ensemble.whenWhole();
    const members = [leader, ...others];
    const mix = ++mixCount;
    const options = { ...FLAT_OUT, concurrency: LOAD.concurrency };
    const writers = await Promise.all(
      members.map(({ address, sid }) => SteadyWriter.begin(address, `/mix-${mix}-${sid}`, options)),
    );
    for (const { client } of writers) t.after(() => client.close());
    await Promise.all(writers.map((it) => it.untilWritten(LOAD.writeCount)));
    await Promise.all(writers.map((it) => it.pause()));
    for (const it of writers) await Promise.all(writers.map(({ client }) => it.check(client)));
    await Promise.all(writers.map(({ client }) => client.close()));
    const releases = await Promise.all(
      members.map(async ({ sid }) => ((await isEarlier(sid)) ? 'old' : 'new')),
    );
    t.diagnostic(`leader and followers under load: ${releases.join(', ')}`);
  };
  const crashLeader = async (): Promise<void> => {
    const leader = await ensemble.leader();
    await writer.untilWritten(3);
    await leader.end('SIGKILL');
    await writer.untilWritten(3);
    await ensemble.start(leader.sid);
  };

  await moveTo(OKAPI_MAIN);
  await holder.client.multi([
    { kind: 'create', path: '/raised', data: 'x', minVersion: 12 },
    { kind: 'raise', path: '/raised', sequence: 50_000 },
  ]);
  const latest = await SessionHolder.begin(servers, '/after-the-upgrade');
  t.after(() => latest.client.close());
  await moveTo(earlierMain);
  await writer.untilWritten(10);
  await writer.stop();

  assert.equal((await ofEarlier.getData('/raised')).stat.version, 12);
  const mode = earlier.CreateMode.PERSISTENT_SEQUENTIAL;
  assert.equal(await ofEarlier.create('/raised/n-', null, { mode }), '/raised/n-0000050000');
  const { stat } = await ofEarlier.getData('/of-earlier');
  assert.deepEqual(stat.ephemeralOwner, ofEarlier.session?.id);
  await holder.check();
  await latest.check();
  await Promise.all([ofEarlier.close(), holder.client.close(), latest.client.close()]);
  const trees = [];
  for (const member of ensemble.running) {
    // Each member gives that znode the time of its own start.
    const { [CONFIG_PATH]: _, ...nodes } = toRecord(await readServerState(member.server), []).nodes;
    trees.push(nodes);
    assert.equal(await member.figure('zk_digest_mismatches_count'), '0');
  }
  assert.deepEqual(trees.slice(1), [trees[0], trees[0]]);
}
