/** Members that are restored independently, beside empty and forgotten ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RESTORE_SESSION } from '../../../../backup/restore/restore-session.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { apachePassword } from '../../../../server/clients/session/session-identities.ts';
import { SimCheckpointStore } from '../../../sim/checkpoint-store.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { Random } from '../../../support/random.ts';
import { create } from '../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../server/ensemble-script.ts';
import { line, SETTINGS, serve } from '../../server/replica/role/reconfig-script.ts';
import { BACKUP_MS, restoring, stateWith } from './restore-fixtures.ts';

const ALL = [1, 2, 3];

/** Gives members new disks with a restored state, and starts them. */
async function restore(
  { ensemble }: EnsembleScript,
  sids: readonly number[],
  { state = () => stateWith('/saved'), highestEpoch = 1, areClientsStopped = true } = {},
): Promise<void> {
  for (const sid of sids) {
    const disk = new SimDisk({ random: new Random(sid) });
    const history = { kind: 'new', highestEpoch, newestMs: BACKUP_MS, areClientsStopped } as const;
    await disk.run(restoring(disk, state(), { history }));
    ensemble.member(sid).stop('kill');
    ensemble.member(sid).mount({ disk, checkpoints: new SimCheckpointStore(new Random(sid)) });
  }
  for (const sid of sids) ensemble.member(sid).start();
}

async function write(script: EnsembleScript, sid: number, path: string): Promise<Zxid> {
  await serve(script, [sid]);
  const reply = await (await script.session(sid)).ask(create(path));
  assert.equal(reply?.err, 0);
  return reply.zxid;
}

/** Waits until members serve exactly these children of the root. */
function untilServed(
  script: EnsembleScript,
  sids: readonly number[],
  names: string,
): Promise<void> {
  return script.until(() =>
    sids.every((sid) => {
      if (script.modeOf(sid) === null) return false;
      const { tree } = script.ensemble.member(sid).peer!.replica.database;
      return [...tree.children(tree.find('/'))].sort().join(' ') === `${names} zookeeper`;
    }),
  );
}

test('a member that is restored late receives the writes, even if its backup has later epochs', async () => {
  const script = EnsembleScript.make();
  await restore(script, [1, 2]);
  await write(script, 1, '/new');
  await script.run(60_000);
  script.ensemble.member(2).stop('kill');
  await restore(script, [3], { highestEpoch: 900 });
  await untilServed(script, [1, 3], 'new saved');
});

test('a flipped bit in acceptedEpoch does not fence off a restored ensemble', async () => {
  const script = EnsembleScript.make();
  await restore(script, ALL);
  await write(script, 1, '/new');
  await untilServed(script, ALL, 'new saved');
  await script.run(1000);
  const member = script.ensemble.member(script.inMode('follower'));
  member.stop('kill');
  const path = '/data/version-2/acceptedEpoch';
  member.disk.putFile(path, Buffer.from(`${member.disk.contentOf(path)}`.replace(/^2/, '3')));
  member.start();
  await untilServed(script, ALL, 'new saved');
  assert.match(member.peer!.member!.repair.recent[0]!.problem, /^acceptedEpoch is 3\d{5}, but/);
});

test('a member that is restored to another state of the same zxid does not serve', async () => {
  const script = EnsembleScript.make();
  await restore(script, [3], { state: () => stateWith('/other') });
  await restore(script, [1, 2]);
  await untilServed(script, [1, 2], 'saved');
  assert.match(script.narrative.join('\n'), /after okapi restore, all members need the same state/);
  await script.run(30_000);
  assert.equal(script.modeOf(3), null);
});

for (const restored of [[1], [1, 2]]) {
  test(`members that have run empty receive the data of ${restored.length} restored`, async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const script = await EnsembleScript.start({}, seed);
      if (seed % 2 === 0) await script.session(3);
      await restore(script, restored);
      await untilServed(script, ALL, 'saved');
      await write(script, 3, '/new');
      await untilServed(script, ALL, 'new saved');
    }
  });
}

test('forgotten members do not give their history to restored ones, even as a majority', async () => {
  const script = await EnsembleScript.start();
  await write(script, 3, '/old');
  await restore(script, [1]);
  await script.run(30_000);
  assert.equal(script.modeOf(1), null);
  await restore(script, [2]);
  await script.run(30_000);
  await untilServed(script, [1, 2], 'saved');
  assert.equal(script.modeOf(3), null);
});

test('zxids jump and sessions expire when the same backup is restored again', async () => {
  const script = EnsembleScript.make();
  await restore(script, ALL);
  await serve(script, ALL);
  const { credentials } = await script.session(1);
  const lastZxidSeen = await write(script, 1, '/first');
  await script.run(5000);
  await restore(script, ALL);
  await untilServed(script, ALL, 'saved');
  assert.equal((await script.client(1).handshake({ ...credentials, lastZxidSeen }))?.timeOut, 0);
  assert.ok((await write(script, 1, '/second')).hi > lastZxidSeen.hi);
});

test('the members of a reconfig in the backup have no vote', async () => {
  const script = EnsembleScript.make({ settings: SETTINGS, configVersions: [1, 1, 1] });
  const state = () => {
    const database = stateWith('/saved');
    const lines = [line(7), line(8), line(9), 'version=500000005'];
    database.tree.setConfig(lines.join('\n'), { hi: 5, lo: 5 }, BACKUP_MS);
    return database;
  };
  await restore(script, ALL, { state });
  await untilServed(script, ALL, 'saved');
});

for (const isRestored of [true, false]) {
  test(`a witness that is ${isRestored ? 'restored' : 'empty'} votes for restored members`, async () => {
    const script = EnsembleScript.make({ settings: { witness: 3 } });
    await restore(script, isRestored ? ALL : [1, 2]);
    script.ensemble.member(3).start();
    await serve(script, ALL);
    assert.equal(script.modeOf(3), 'witness');
    await write(script, 1, '/new');
    script.ensemble.member(2).stop('kill');
    await script.run(10_000);
    await untilServed(script, [1], 'new saved');
  });
}

test('a forgotten member keeps its data, although its first votes were those of an empty one', async () => {
  const script = await EnsembleScript.start();
  await write(script, 3, '/old');
  const late = script.ensemble.member(2);
  late.stop('kill');
  await restore(script, [1]);
  await script.run(5000);
  // The empty member passes the vote for the restored one on.
  const random = new Random(2);
  late.mount({ disk: new SimDisk({ random }), checkpoints: new SimCheckpointStore(random) });
  late.start();
  await untilServed(script, [1, 2], 'saved');
  await script.run(5000);
  assert.equal(script.modeOf(3), null);
  assert.ok(script.ensemble.member(3).peer!.replica.database.tree.find('/old') >= 0);
});

for (const step of ['receiving a snapshot', 'replaced the history']) {
  test(`a member that has run empty joins restored ones after a crash at "${step}"`, async () => {
    const script = await EnsembleScript.start();
    await script.session(3);
    const member = script.ensemble.member(3);
    member.stop('kill');
    await restore(script, [1, 2]);
    await write(script, 1, '/new');
    member.start();
    await script.until(() =>
      script.narrative.some((it) => it.includes('zk3') && it.includes(step)),
    );
    member.stop('kill');
    member.start();
    await untilServed(script, ALL, 'new saved');
  });
}

/** The default of `maxSessionTimeout` with the ticks of the simulation. */
const WAIT_MS = 10_000;

async function opensSession(script: EnsembleScript, sid: number): Promise<boolean> {
  return ((await script.client(sid).handshake())?.timeOut ?? 0) > 0;
}

for (const localSessionsEnabled of [false, true]) {
  test(`the wait outlasts its leader, and ends for good (local sessions: ${localSessionsEnabled})`, async () => {
    const script = EnsembleScript.make({ settings: { localSessionsEnabled } });
    await restore(script, [1, 2], { areClientsStopped: false });
    // This member has the wait only from the leader's snapshot.
    script.ensemble.member(3).start();
    await serve(script, ALL);
    await script.run(WAIT_MS / 2);
    for (const sid of ALL) assert.equal(await opensSession(script, sid), false);
    const credentials = { sessionId: RESTORE_SESSION, passwd: apachePassword(RESTORE_SESSION) };
    assert.equal((await script.client(3).handshake(credentials))?.timeOut, 0);

    const leader = script.inMode('leader');
    script.ensemble.member(leader).stop('kill');
    await script.run(WAIT_MS - 500);
    const others = ALL.filter((sid) => sid !== leader);
    for (const sid of others) {
      assert.equal(await opensSession(script, sid), false);
      const { problem } = script.ensemble.member(sid).ops!.http.readiness()[1]!;
      assert.match(problem!, /^no sessions for about \d s/);
    }
    await script.run(WAIT_MS / 2);
    for (const sid of others) assert.equal(await opensSession(script, sid), true);

    for (const { sid } of script.ensemble.members) script.ensemble.member(sid).stop('kill');
    for (const member of script.ensemble.members) member.start();
    await serve(script, ALL);
    for (const sid of ALL) assert.equal(await opensSession(script, sid), true);
  });
}

test('a member that was told not to wait agrees with the others, and their leader holds its sessions', async () => {
  const script = EnsembleScript.make();
  await restore(script, [2, 3], { areClientsStopped: false });
  await serve(script, [2, 3]);
  const startMs = script.nowMs;
  await restore(script, [1]);
  await serve(script, ALL);
  await write(script, 1, '/new');
  assert.ok(script.nowMs - startMs > WAIT_MS - 500);
});
