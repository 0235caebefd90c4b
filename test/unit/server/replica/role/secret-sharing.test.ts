/** The admin token and the session passwords in a simulated ensemble. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { LearnerHandler } from '../../../../../election/zab/learner-handler.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { apachePassword } from '../../../../../server/clients/session/session-identities.ts';
import { encodeSessionKeys } from '../../../../../storage/metadata/session-keys.ts';
import { type Credentials, EnsembleScript } from '../../ensemble-script.ts';
import { line, reconfig, serve, startWith } from './reconfig-script.ts';

const TOKEN = '/data/admin.token';
const KEYS = '/data/version-2/sessionKeys';
const LONG = { timeOutMs: 60_000 };
const SETTINGS = { maxSessionTimeout: 60_000 };

const fileOf = (script: EnsembleScript, sid: number, path: string) =>
  script.ensemble.member(sid).disk.contentOf(path)?.toString();
const tokensOf = (script: EnsembleScript, sids = script.sids) => [
  ...new Set(sids.map((sid) => fileOf(script, sid, TOKEN))),
];
const isPublic = ({ sessionId, passwd }: Credentials) => apachePassword(sessionId).equals(passwd);
const open = async (script: EnsembleScript, sid: number) =>
  (await script.session(sid, LONG)).credentials;

async function assertResumes(script: EnsembleScript, sessions: Credentials[], sids = script.sids) {
  for (const session of sessions) {
    for (const sid of sids) {
      assert.deepEqual((await script.session(sid, { ...session, ...LONG })).credentials, session);
    }
  }
}

async function restart(script: EnsembleScript, sids = script.sids) {
  for (const sid of script.sids) script.ensemble.member(sid).stop('crash');
  for (const sid of sids) script.ensemble.member(sid).start();
  await serve(script, sids);
}

async function rotate(script: EnsembleScript, sid: number) {
  let result: unknown;
  const { commands } = script.ensemble.member(sid).ops!.http;
  void commands.rotateToken({ user: 'token', ip: '::1' }).then((it) => {
    result = it;
  });
  await script.until(() => result !== undefined);
  return result;
}

/** Makes leaders take the learners in the returned set for servers of an earlier release. */
function earlierReleases(t: TestContext): Set<number> {
  const sids = new Set<number>();
  const real = Object.getOwnPropertyDescriptor(LearnerHandler.prototype, 'capabilities')!.get!;
  t.mock.getter(LearnerHandler.prototype, 'capabilities', function (this: LearnerHandler) {
    return { ...real.call(this), knowsSecrets: !sids.has(this.sid!) };
  });
  return sids;
}

for (const [name, settings] of Object.entries({
  'an observer': {},
  'an observer behind a follower': { observerMasterPort: 2191 },
  'local sessions': { localSessionsEnabled: true },
})) {
  test(`with ${name}, all servers have one token, and no session has a public password`, async () => {
    const script = await EnsembleScript.start({
      observerCount: 1,
      settings: { ...SETTINGS, ...settings },
    });
    assert.match(tokensOf(script).join(), /^okapi1\.0\.1\.[\da-f]{64}\n$/);
    for (const sid of script.sids) {
      const owner = await script.session(sid, LONG);
      const { sessionId } = owner.credentials;
      assert(!isPublic(owner.credentials));
      for (const other of script.sids) {
        const guess = { sessionId, passwd: apachePassword(sessionId) };
        assert.equal((await script.client(other).handshake(guess))?.timeOut, 0);
      }
      await script.run(100);
      assert(!owner.isClosed);
      await assertResumes(
        script,
        [owner.credentials],
        'localSessionsEnabled' in settings ? [sid] : script.sids,
      );
    }
    const before = tokensOf(script);
    assert.deepEqual(await rotate(script, script.inMode('leader')), {
      isLocal: false,
      pending: [],
    });
    assert.equal(tokensOf(script).length, 1);
    assert.notDeepEqual(tokensOf(script), before);
  });
}

test('a quorum has the key on its disks before the first session', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const script = EnsembleScript.make({ settings: SETTINGS }, seed);
    for (const member of script.ensemble.members) member.diskMs = [1, 40];
    script.ensemble.start();
    await script.until(() => script.sids.some((sid) => script.modeOf(sid) === 'leader'));
    const durable = script.ensemble.members.filter((it) => it.copyVolume().disk.contentOf(KEYS));
    assert(durable.length >= 2, `seed ${seed}`);
    assert(!isPublic(await open(script, script.inMode('leader'))));
  }
});

test('sessions and the token survive a power failure, also while a member stays away', async () => {
  const script = await EnsembleScript.start({ settings: SETTINGS });
  const [session, tokens] = [await open(script, 1), tokensOf(script)];
  await restart(script, [1, 2]);
  await assertResumes(script, [session], [1, 2]);
  assert(!isPublic(await open(script, 2)));
  assert.deepEqual(tokensOf(script), tokens);
});

test('a new ensemble does not wait for its last member before it uses secret passwords', async () => {
  const script = EnsembleScript.make({ settings: SETTINGS });
  await restart(script, [1, 2]);
  assert(!isPublic(await open(script, 1)));
});

for (const [what, damage] of Object.entries({
  'a new disk': (member) => void member.mount(member.emptyVolume()),
  'damaged files': ({ disk }) => {
    for (const path of [KEYS, TOKEN]) disk.putFile(path, Buffer.from('{'));
  },
  'unreadable files': ({ disk }) => {
    for (const path of [KEYS, TOKEN]) disk.spoil(path, 0);
  },
} satisfies Record<string, (member: EnsembleScript['ensemble']['members'][number]) => void>)) {
  test(`a member with ${what} receives key and token again, also if it leads next`, async () => {
    const script = await EnsembleScript.start({ settings: SETTINGS });
    const [session, tokens] = [await open(script, 1), tokensOf(script)];
    for (const sid of [3, 2, 1]) {
      for (const member of script.ensemble.members) member.stop('kill');
      damage(script.ensemble.member(sid));
      await restart(script);
      await assertResumes(script, [session]);
      assert.deepEqual(tokensOf(script), tokens);
    }
  });
}

test('each session keeps its scheme when apacheSessionPasswords comes and goes', async () => {
  const script = await EnsembleScript.start({ settings: SETTINGS });
  const sessions = [await open(script, 1)];
  for (const keepsApachePasswords of [true, false]) {
    for (const member of script.ensemble.members) member.configChanges = { keepsApachePasswords };
    await restart(script);
    sessions.push(await open(script, 2));
    await assertResumes(script, sessions);
  }
  assert.deepEqual(sessions.map(isPublic), [false, true, false]);
});

test('passwords are public from the arrival of an earlier release until its upgrade', async (t) => {
  const earlier = earlierReleases(t);
  const script = await EnsembleScript.start({ settings: SETTINGS });
  earlier.add(1);
  script.ensemble.member(1).stop('kill');
  script.ensemble.member(1).start();
  await serve(script, [1]);
  const sessions = [await open(script, 2), await open(script, 3)];
  // Its absence proves nothing, also for the next leader.
  await restart(script, [2, 3]);
  sessions.push(await open(script, 2), await open(script, 3));
  assert(sessions.every(isPublic));
  earlier.clear();
  script.ensemble.member(1).start();
  await serve(script, [1]);
  await script.run(100);
  for (const sid of script.sids) assert(!isPublic(await open(script, sid)));
  await assertResumes(script, sessions);
});

test('an earlier release behind an observer master keeps the passwords public', async (t) => {
  earlierReleases(t).add(4);
  const script = await EnsembleScript.start({
    observerCount: 1,
    settings: { observerMasterPort: 2191 },
  });
  await script.run(100);
  for (const sid of script.sids) assert(isPublic(await open(script, sid)));
});

test('a server gets no secret until it is a member, and expires no session meanwhile', async () => {
  const script = await startWith([1, 2, 3], 4);
  const owner = await script.session(1, LONG);
  script.ensemble.member(4).start();
  await serve(script, [4]);
  assert.equal(fileOf(script, 4, KEYS), undefined);
  assert.match(fileOf(script, 4, TOKEN)!, /^okapi1\.0\.0\./);
  assert.equal(await script.client(4).handshake(owner.credentials), null);
  assert.match(await reconfig(owner, { joining: line(4) }), /server\.4/);
  await script.until(() => tokensOf(script).length === 1);
  await assertResumes(script, [owner.credentials], [4]);
});

test('a rotation names the absent member, whose old token does not return with it', async () => {
  const script = await EnsembleScript.start();
  script.ensemble.member(3).stop('kill');
  await script.until(() => [1, 2].some((sid) => script.modeOf(sid) === 'leader'));
  await serve(script, [1, 2]);
  assert.equal(await rotate(script, script.inMode('follower')), 'notLeader');
  assert.deepEqual(await rotate(script, script.inMode('leader')), { isLocal: false, pending: [3] });
  const rotated = tokensOf(script, [1, 2]);
  // Server 3 leads, if the histories are equal.
  await restart(script, [1, 3]);
  await script.until(() => tokensOf(script).length === 1);
  assert.deepEqual(tokensOf(script), rotated);
});

/** Makes the writes of a file fail with `code`, or hang, until the result is called. */
function hinder(script: EnsembleScript, sid: number, name: string, code: string | null) {
  const { disk } = script.ensemble.member(sid);
  const real = disk.createFile;
  disk.createFile = (path, options, done) => {
    if (!path.endsWith(name)) return real.call(disk, path, options, done);
    const error = Object.assign(new Error(code ?? ''), { code });
    if (code !== null) queueMicrotask(() => done(error, null));
  };
  return () => {
    disk.createFile = real;
  };
}

test('clients are served while no member completes the write of a token', async () => {
  const script = await EnsembleScript.start();
  for (const sid of script.sids) hinder(script, sid, 'admin.token', null);
  const { pending } = (await rotate(script, script.inMode('leader'))) as { pending: number[] };
  assert.deepEqual(pending.sort(), [1, 2, 3]);
  for (const sid of script.sids) await open(script, sid);
});

test('a member that could not store a token does so as soon as it can', async () => {
  const script = await EnsembleScript.start();
  const sid = script.inMode('follower');
  const allow = hinder(script, sid, 'admin.token', 'EACCES');
  assert.deepEqual(await rotate(script, script.inMode('leader')), {
    isLocal: false,
    pending: [sid],
  });
  allow();
  await script.until(() => tokensOf(script).length === 1);
});

test('a standalone server serves before its key can be stored, and uses it only afterwards', async () => {
  const script = EnsembleScript.make({ voterCount: 1, serversOf: () => [] });
  const allow = hinder(script, 1, 'sessionKeys', 'ENOSPC');
  await restart(script);
  assert.equal(script.modeOf(1), 'standalone');
  assert(isPublic(await open(script, 1)));
  allow();
  await script.until(() => script.ensemble.member(1).peer!.secrets.issuesPasswords);
  assert(!isPublic(await open(script, 1)));
});

test('a server with keys of its own, which is no member, reports only true expiries', async () => {
  const script = await startWith([1, 2, 3], 4);
  const owner = await script.session(1, LONG);
  const keys = encodeSessionKeys({ keys: ['ab'.repeat(32)], isInUse: true });
  script.ensemble.member(4).disk.putFile(KEYS, keys);
  script.ensemble.member(4).start();
  await serve(script, [4]);
  assert.equal(await script.client(4).handshake(owner.credentials), null);
  await assertResumes(script, [await open(script, 4)], [1]);
  await owner.ask({ op: OpCode.closeSession, write: () => {} });
  assert.equal((await script.client(4).handshake(owner.credentials))?.timeOut, 0);
});

test('a member without a leader has a token of its own, and can rotate it', async () => {
  const script = EnsembleScript.make();
  script.ensemble.member(1).start();
  await script.until(() => script.ensemble.member(1).peer !== null);
  const before = fileOf(script, 1, TOKEN);
  assert.deepEqual(await rotate(script, 1), { isLocal: true, pending: [] });
  assert.match(fileOf(script, 1, TOKEN)!, /^okapi1\.0\.0\./);
  assert.notEqual(fileOf(script, 1, TOKEN), before);
});

test('a token that is left from another ensemble does not replace that of this one', async () => {
  const script = await EnsembleScript.start();
  const tokens = tokensOf(script);
  const member = script.ensemble.member(1);
  member.stop('kill');
  member.mount(member.emptyVolume());
  member.disk.putFile(TOKEN, Buffer.from(`okapi1.7.50.${'f'.repeat(64)}\n`));
  member.start();
  await serve(script, [1]);
  assert.deepEqual(tokensOf(script), tokens);
});

test('with http.tokenFile, no token is generated or rotated', async () => {
  const script = await EnsembleScript.start({ settings: { 'http.tokenFile': '/token' } });
  assert.deepEqual(tokensOf(script), [undefined]);
  assert.equal(await rotate(script, script.inMode('leader')), 'configured');
  assert(!isPublic(await open(script, 1)));
});
