/** Clients that resume their session while a write is pending. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { readCreate2Response } from '../../../protocol/generated/proto.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { create, type Operation, onPath, read } from '../../support/vectors/requests.ts';
import { EnsembleScript } from './ensemble-script.ts';

/** Duration of a write to a disk in ms. A request is pending for at least as long. */
const SLOW_MS = 1000;
/** The log waits behind the commit record and the disk's probe, and no follower may be dropped. */
const PATIENT = { syncLimitTicks: 20 } as const;

/**
 * Three voters, an observer of the leader and, if there is a port for it, an observer of a
 * follower.
 */
const ENSEMBLES = {
  'observers of the leader': { ...PATIENT, observerCount: 2 },
  'observers of followers': {
    ...PATIENT,
    observerCount: 2,
    settings: { observerMasterPort: 2191 },
  },
} as const;

/** The server to which a client is connected, and the one to which it moves. */
const WAYS: readonly (readonly [from: string, to: string])[] = [
  ['follower', 'the same'],
  ['follower', 'another follower'],
  ['follower', 'leader'],
  ['leader', 'the same'],
  ['leader', 'follower'],
  ['observer', 'the same'],
  ['observer', 'another observer'],
  ['observer', 'leader'],
  ['follower', 'observer'],
];

function createTo(path: string): Operation {
  return { ...create(path), op: OpCode.create2 };
}

function findTo(script: EnsembleScript, from: number, to: string): number {
  if (to === 'the same') return from;
  const mode = to.replace('another ', '');
  const found = script.sids.find((sid) => sid !== from && script.modeOf(sid) === mode);
  assert.ok(found !== undefined, `there is no ${to}`);
  return found;
}

for (const [name, options] of Object.entries(ENSEMBLES)) {
  test(`a resumed session receives only the replies to its own requests (${name})`, async (t) => {
    const script = await EnsembleScript.start(options);
    for (const [mode, to] of WAYS) {
      await t.test(`from ${mode} to ${to}`, async () => {
        const from = script.inMode(mode);
        const path = `/${mode}-${to}`.replaceAll(' ', '-');
        const other = await script.session(script.inMode('leader'));
        assert.equal(await other.errorOf(create(`${path}-taken`)), ErrorCode.OK);
        const first = await script.session(from);
        for (const member of script.ensemble.members) member.diskMs = [SLOW_MS, SLOW_MS];
        first.send(createTo(`${path}-pending`));
        // The request has reached the leader, and no quorum has it on disk.
        await script.run(SLOW_MS / 10);
        first.disconnect();
        const second = script.client(findTo(script, from, to));
        assert.notEqual((await second.handshake(first.credentials))?.timeOut, 0);
        second.send(createTo(`${path}-taken`));
        const made = await second.ask(createTo(`${path}-own`));
        for (const member of script.ensemble.members) member.diskMs = [0, 2];
        const [refused] = second.received;
        assert.equal(refused?.kind === 'reply' && refused.err, ErrorCode.NODEEXISTS);
        assert.equal(made?.err, ErrorCode.OK);
        assert.equal(readCreate2Response(made.body).path, `${path}-own`);
      });
    }
  });
}

/** Leaves two creates below `path` pending on a server, and returns the session's credentials. */
async function leaveWrites(script: EnsembleScript, sid: number, path: string, flags = 0) {
  const first = await script.session(sid);
  // On the slow disks, the creation of the log would exceed syncLimit.
  await first.ask(create(`${path}-log`));
  for (const member of script.ensemble.members) member.diskMs = [SLOW_MS, SLOW_MS];
  for (const name of [`${path}-first`, path]) {
    first.send(create(name, { flags }));
    await script.run(SLOW_MS / 10);
  }
  first.disconnect();
  return first.credentials;
}

for (const [name, options] of Object.entries(ENSEMBLES)) {
  test(`a read sees the writes of its session's last connection (${name})`, async () => {
    const script = await EnsembleScript.start(options);
    for (const [mode, to] of WAYS) {
      const from = script.inMode(mode);
      const path = `/${mode}-${to}`.replaceAll(' ', '-');
      const credentials = await leaveWrites(script, from, path);
      const second = script.client(findTo(script, from, to));
      await second.handshake(credentials);
      // As with Apache ZooKeeper, another learner knows nothing of these writes.
      if (to !== 'the same' && to !== 'leader') await second.ask(onPath(OpCode.sync, '/'));
      assert.equal(await second.errorOf(read(OpCode.exists, path)), ErrorCode.OK, path);
    }
  });
}

const LOCAL = { settings: { localSessionsEnabled: true, localSessionsUpgradingEnabled: true } };

for (const [kind, options, flags] of [
  ['global', {}, 0],
  ['local', LOCAL, 0],
  ['upgraded', LOCAL, 1],
] as const) {
  test(`${kind} sessions see their pending writes, even after a second reconnect`, async () => {
    const script = await EnsembleScript.start(options);
    for (const mode of ['leader', 'follower']) {
      const sid = script.inMode(mode);
      const credentials = await leaveWrites(script, sid, `/${mode}`, flags);
      const abandoned = script.client(sid);
      abandoned.sendHandshake(credentials);
      await script.run(SLOW_MS / 10);
      abandoned.disconnect();
      const last = script.client(sid);
      await last.handshake(credentials);
      assert.equal(await last.errorOf(read(OpCode.exists, `/${mode}`)), ErrorCode.OK, mode);
    }
  });
}

test('a session without pending writes resumes without waiting for those of others', async () => {
  const script = await EnsembleScript.start();
  for (const mode of ['leader', 'follower']) {
    const sid = script.inMode(mode);
    const idle = await script.session(sid);
    await leaveWrites(script, sid, `/${mode}`);
    idle.disconnect();
    const again = script.client(sid);
    await again.handshake(idle.credentials);
    assert.equal(await again.errorOf(read(OpCode.exists, `/${mode}`)), ErrorCode.NONODE, mode);
  }
});

test('a connection that waits for earlier writes is closed when the leader changes', async () => {
  const script = await EnsembleScript.start();
  const [leader, sid] = [script.inMode('leader'), script.inMode('follower')];
  const first = await script.session(sid);
  const others = script.ensemble.members.filter((it) => it !== script.ensemble.member(leader));
  for (const member of others) member.isDiskHung = true;
  first.send(create('/a'));
  await script.run(SLOW_MS / 10);
  const second = await script.session(sid, first.credentials);
  script.ensemble.member(leader).stop('kill');
  for (const member of others) member.isDiskHung = false;
  await script.until(() =>
    script.sids.some((it) => it !== leader && script.modeOf(it) === 'leader'),
  );
  assert.equal(second.isClosed, true);
});
