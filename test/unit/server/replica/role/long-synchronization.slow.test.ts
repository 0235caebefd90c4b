/** Synchronizations that take longer than `initLimit`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnsembleOptions } from '../../../../sim/ensemble/ensemble.ts';
import { hostName } from '../../../../sim/ensemble/sim-member.ts';
import { create } from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';
import { serve } from './reconfig-script.ts';

const INIT_LIMIT_MS = 3000;
const NODE_COUNT = 40;
const DATA = 'x'.repeat(500_000);
const SNAP = { forceSnapshotSync: true };
const GIVES_UP = /no quorum connected in time|nothing was received/;

type Slowdown = (script: EnsembleScript, sid: number) => void;
const slowLink: Slowdown = (script, sid) => script.ensemble.network.throttle(hostName(sid), 1500);
const slowDisk: Slowdown = (script, sid) => {
  Object.assign(script.ensemble.member(sid), { diskMs: [100, 100], diskBytesPerMs: 6000 });
};

const slowReads: Slowdown = (script, sid) => {
  const { disk } = script.ensemble.member(sid);
  const open = disk.openForReading.bind(disk);
  disk.openForReading = async (path) => {
    const file = await open(path);
    const read: typeof file.read = async (...place) => {
      await new Promise<void>((resolve) => script.clock.setTimer(place[2] / 4000, resolve));
      return file.read(...place);
    };
    return { ...file, read };
  };
};

/** Returns an ensemble in which the servers `behind` lack 20 MB, and do not run. */
async function fill(
  behind: readonly number[],
  options: Partial<EnsembleOptions>,
): Promise<EnsembleScript> {
  const script = await EnsembleScript.start({ initLimitTicks: 6, ...options });
  await script.session(1);
  await script.run(100);
  for (const sid of behind) script.ensemble.member(sid).stop('kill');
  const running = script.sids.filter((sid) => !behind.includes(sid));
  await script.run(1000);
  await serve(script, running);
  const client = await script.session(script.inMode('leader'));
  for (let n = 0; n < NODE_COUNT; n++) {
    assert.equal(await client.errorOf(create(`/n${n}`, { data: DATA })), 0);
  }
  await script.run(100);
  return script;
}

/** Starts a server, and slows it down when it has loaded its data. */
async function startSlow(script: EnsembleScript, sid: number, slowdown: Slowdown): Promise<void> {
  const member = script.ensemble.member(sid);
  member.start();
  await script.until(() => member.peer !== null);
  slowdown(script, sid);
}

/** Returns a function that finds lines of the logs from now on. */
function watchLogs(script: EnsembleScript): (what: RegExp) => readonly string[] {
  const last = script.narrative.at(-1) ?? '';
  return (what) =>
    script.narrative.slice(script.narrative.lastIndexOf(last) + 1).filter((it) => what.test(it));
}

/** Waits until servers serve with all data, after one long synchronization that both sides log. */
async function expectPatience(
  script: EnsembleScript,
  sids: readonly number[],
  progress: RegExp,
): Promise<void> {
  const logged = watchLogs(script);
  const startMs = script.nowMs;
  const serves = (sid: number): boolean => script.modeOf(sid) !== null;
  await script.until(() => sids.every(serves) || logged(GIVES_UP).length > 0);
  assert.deepEqual(logged(GIVES_UP), []);
  const tookMs = script.nowMs - startMs;
  assert(tookMs > 2 * INIT_LIMIT_MS, `it has taken only ${tookMs} ms`);
  for (const side of [/still synchronizing a learner/, /still synchronizing with the leader/]) {
    assert.match(logged(side).join('\n'), progress);
    assert(logged(side).length <= tookMs / 5000);
  }
  for (const sid of sids) {
    const { tree } = script.ensemble.member(sid).peer!.replica.database;
    assert(tree.find(`/n${NODE_COUNT - 1}`) >= 0);
  }
}

for (const [what, settings, slowdown, progress] of [
  ['receives a snapshot', SNAP, slowLink, /received [1-9]\d* MB"/],
  ['writes a snapshot', SNAP, slowDisk, /received 20 MB; writing the snapshot, \d+ %/],
  ['receives a DIFF', { snapshotSizeFactor: 0 }, slowLink, /received \d+ MB; logged 0x/],
] as const) {
  test(`a new leader waits for its only follower, which ${what}`, async () => {
    const script = await fill([1], { settings });
    script.ensemble.member(script.inMode('follower')).stop('kill');
    await script.until(() => script.sids.every((sid) => script.modeOf(sid) === null));
    await startSlow(script, 1, slowdown);
    await expectPatience(script, [1], progress);
  });
}

test('a leader waits for a follower that loads its data again after TRUNC', async () => {
  const script = await fill([], {});
  const { network } = script.ensemble;
  const old = script.inMode('leader');
  const others = script.sids.filter((sid) => sid !== old);
  const client = await script.session(old);
  for (const sid of others) network.block(hostName(old), hostName(sid));
  client.send(create('/uncommitted'));
  await script.run(100);
  script.ensemble.member(old).stop('kill');
  for (const sid of others) network.reset(hostName(old), hostName(sid));
  await script.run(3000);
  for (const sid of others) network.unblock(hostName(old), hostName(sid));
  await script.session(script.inMode('leader'));
  await startSlow(script, old, slowReads);
  await expectPatience(script, [old], /replaying log[^$]*copying log/);
});

test('followers that have the history, or wait for their turn, stay while another gets it', async () => {
  const settings = { ...SNAP, 'leader.maxConcurrentSnapSyncs': 1, maxTimeToWaitForEpoch: 2000 };
  const script = await fill([1, 2], { voterCount: 5, settings });
  for (const sid of [3, 4, 5]) {
    if (script.modeOf(sid) === 'follower') script.ensemble.member(sid).stop('kill');
  }
  await script.until(() => script.sids.every((sid) => script.modeOf(sid) === null));
  const logged = watchLogs(script);
  for (const sid of [1, 2]) await startSlow(script, sid, slowLink);
  await script.run(2 * INIT_LIMIT_MS);
  // A voter that looks for a leader is no reason to resign now.
  script.ensemble.members.find(({ isUp }) => !isUp)?.start();
  await serve(script, [1, 2]);
  assert.deepEqual(logged(GIVES_UP), []);
  assert.equal(logged(/"follower [12]".*"gets":"SNAP"/).length, 2);
});

test('a new leader continues its transfers when a voter restarts with its epoch', async () => {
  const script = await fill([1, 2], { voterCount: 5, settings: SNAP });
  const stopped = script.ensemble.members.filter(({ sid }) => script.modeOf(sid) === 'follower');
  for (const member of stopped) member.stop('kill');
  await script.until(() => script.sids.every((sid) => script.modeOf(sid) === null));
  for (const sid of [1, 2]) await startSlow(script, sid, slowLink);
  await script.run(INIT_LIMIT_MS);
  const voter = stopped[0]!;
  const epoch = () => voter.peer?.member?.epochs.current ?? 0;
  voter.start();
  await script.until(() => epoch() > 0);
  const before = epoch();
  await script.until(() => epoch() > before);
  await script.run(200);
  assert.equal(script.modeOf(voter.sid), null);
  const stored = epoch();
  voter.stop('kill');
  voter.start();
  await serve(script, [1, 2, voter.sid]);
  assert.equal(epoch(), stored);
});

test('a follower waits for its observer, which writes a snapshot', async () => {
  const settings = { ...SNAP, observerMasterPort: 2191 };
  const script = await fill([4], { observerCount: 1, settings });
  await startSlow(script, 4, slowDisk);
  await expectPatience(script, [4], /writing the snapshot/);
});

for (const [what, stall] of [
  ['process stands still', (script) => script.ensemble.member(1).pause()],
  ['disk hangs', (script) => Object.assign(script.ensemble.member(1), { diskMs: [1e6, 1e6] })],
] as const satisfies [string, (script: EnsembleScript) => unknown][]) {
  test(`a leader gives up initLimit after the last progress of a follower whose ${what}`, async () => {
    const script = await fill([1], { settings: SNAP });
    script.ensemble.member(script.inMode('follower')).stop('kill');
    await script.until(() => script.sids.every((sid) => script.modeOf(sid) === null));
    const logged = watchLogs(script);
    await startSlow(script, 1, slowDisk);
    await script.until(() => logged(/still synchronizing a learner/).length > 0);
    stall(script);
    await script.run(INIT_LIMIT_MS - 500);
    assert.deepEqual(logged(GIVES_UP), []);
    await script.run(1500);
    assert.notDeepEqual(logged(/no quorum connected in time/), []);
  });
}
