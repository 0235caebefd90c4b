/** The admin token and the session passwords of an ensemble that Okapi takes over, by default. */
import assert from 'node:assert/strict';
import { readdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { connect } from '../../../client/index.ts';
import { apachePassword } from '../../../server/clients/session/session-identities.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { buildRelease } from '../../support/earlier-release.ts';
import { Ensemble, type EnsembleMember, type MemberKind } from '../../support/ensemble.ts';
import { LAST_RELEASE } from '../../support/last-release.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { okapiOutput, runOkapi } from '../../support/run-okapi.ts';
import { SessionHolder } from '../../support/steady-clients.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

/** The test servers disable the AdminServer, and with it the routes of backups. */
const CONFIG = { 'admin.snapshot.enabled': 'true' };

const addressOf = ({ ports }: EnsembleMember) => `127.0.0.1:${ports.client}`;
const tokenFileOf = ({ dataDir }: EnsembleMember) => path.join(dataDir, 'admin.token');
const tokenOf = async (member: EnsembleMember) =>
  (await readFile(tokenFileOf(member), 'utf8')).trim();

async function accepts(member: EnsembleMember, token: string): Promise<boolean> {
  const headers = { authorization: `Bearer ${token}` };
  const reply = await fetch(`http://${addressOf(member)}/top`, { headers });
  await reply.arrayBuffer();
  return reply.ok;
}

async function givesPublicPasswords(member: EnsembleMember): Promise<boolean> {
  const client = await connect(addressOf(member));
  const { id, password } = client.session!;
  await client.close();
  return apachePassword(id).equals(password);
}

async function makeEnsemble(t: TestContext, kind: MemberKind) {
  const temp = await makeTempDir('secrets');
  const ensemble = await Ensemble.make(
    { 1: { kind }, 2: { kind }, 3: { kind } },
    { config: CONFIG },
  );
  const holders: SessionHolder[] = [];
  t.after(async () => {
    for (const { client } of holders) await client.close();
    await ensemble.remove();
    await temp.remove();
  });
  const hold = async () => {
    holders.push(await SessionHolder.begin(ensemble.connectString, `/holder-${holders.length}`));
  };
  return { temp, ensemble, holders, hold };
}

for (const from of ['Apache ZooKeeper', 'the last release']) {
  const kind = from === 'Apache ZooKeeper' ? 'apache' : 'okapi';
  const skip = kind === 'apache' && skipWithoutApache();
  test(`from ${from}, no session ends, and secrets begin with the last member`, {
    skip,
  }, async (t) => {
    const { temp, ensemble, holders, hold } = await makeEnsemble(t, kind);
    if (kind === 'okapi') {
      const main = path.join(await buildRelease(LAST_RELEASE.commit, temp.path), 'cli/main.js');
      for (const member of ensemble.members.values()) member.main = main;
    }
    await ensemble.startAll();
    const replace = async (member: EnsembleMember) => {
      await member.end('SIGTERM');
      member.main = OKAPI_MAIN;
      await ensemble.start(member.sid, { kind: 'okapi' });
      assert(await accepts(member, await tokenOf(member)));
    };
    const leader = await ensemble.leader();
    for (const member of ensemble.running.filter((it) => it !== leader)) {
      await replace(member);
      assert(await givesPublicPasswords(member));
      await hold();
    }
    await replace(leader);
    const token = await tokenOf(await ensemble.leader());
    for (const member of ensemble.running) assert(await accepts(member, token));
    // The last member serves after the leader has told the others.
    await hold();
    for (const member of ensemble.running) assert(!(await givesPublicPasswords(member)));
    for (const member of ensemble.running) await replace(member);
    for (const holder of holders)
      await holder.client
        .sync('/')
        .catch(() => {})
        .then(() => holder.check());
  });
}

test('the token is rotated through any member, and is in no other file or output', async (t) => {
  const { temp, ensemble, hold } = await makeEnsemble(t, 'okapi');
  await ensemble.startAll();
  await hold();
  const leader = await ensemble.leader();
  const [follower, other] = ensemble.running.filter((it) => it !== leader) as [
    EnsembleMember,
    EnsembleMember,
  ];
  const server = ['-s', addressOf(follower)];
  const old = await tokenOf(follower);
  await okapiOutput(['token', '--rotate', ...server]);
  const token = (await okapiOutput(['token', ...server])).trim();
  for (const member of ensemble.running) {
    assert.deepEqual([await accepts(member, old), await accepts(member, token)], [false, true]);
    assert.equal((await stat(tokenFileOf(member))).mode & 0o777, 0o600);
    assert.equal((await stat(`${member.dataDir}/version-2/sessionKeys`)).mode & 0o037, 0);
  }

  await okapiOutput(['backup', `${temp.path}/by-server`, ...server]);
  await okapiOutput(['backup', follower.dataDir, `${temp.path}/by-files`]);
  const texts = [await okapiOutput(['export', '/', ...server])];
  for (const member of ensemble.running) texts.push(member.server.log());
  for (const dir of [temp.path, follower.dataDir]) {
    for (const entry of await readdir(dir, { recursive: true })) {
      const file = path.join(dir, entry);
      if (/admin\.token$|sessionKeys$/.test(file) && dir === follower.dataDir) continue;
      if ((await stat(file)).isFile()) texts.push(await readFile(file, 'latin1'));
    }
  }
  const { keys } = JSON.parse(await readFile(`${follower.dataDir}/version-2/sessionKeys`, 'utf8'));
  assert(texts.some((text) => text.includes('/holder-0')));
  for (const secret of [old, token, ...keys]) {
    assert(!texts.some((text) => text.includes(secret.slice(-32))));
  }

  await other.end('SIGKILL');
  const partial = await runOkapi(['token', '--rotate', ...server]);
  assert.equal(partial.exitCode, 1);
  assert.match(partial.stderr, new RegExp(`may still accept the old one: ${other.sid};`));
  await ensemble.start(other.sid);
  assert.deepEqual(
    [await accepts(other, token), await accepts(other, await tokenOf(leader))],
    [false, true],
  );
});
