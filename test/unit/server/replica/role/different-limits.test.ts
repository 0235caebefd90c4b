/** Members with different values of `jute.maxbuffer`, in whole ensembles. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Config } from '../../../../../config/config-type.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { auth, create, multi, onPath, read } from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

const SMALL: Partial<Config> = { juteMaxBufferBytes: 4096, juteMaxBufferExtraBytes: 1024 };
const LARGE: Partial<Config> = { juteMaxBufferBytes: 100_000, juteMaxBufferExtraBytes: 100_000 };
/** Data that only the servers with the larger limit accept. */
const DATA = 'x'.repeat(50_000);

async function dataOn(script: EnsembleScript, sid: number, path: string): Promise<string> {
  const client = await script.session(sid);
  assert.equal(await client.errorOf(onPath(OpCode.sync, '/')), ErrorCode.OK);
  const reply = await client.ask(read(OpCode.getData, path));
  assert.equal(reply?.err, ErrorCode.OK, `getData ${path} on server ${sid}`);
  client.disconnect();
  return Buffer.from(reply.body.readBuffer() ?? []).toString();
}

/** Returns how often the servers have started an election. */
function electionCounts(script: EnsembleScript): number[] {
  return script.sids.map((sid) => script.ensemble.member(sid).peer!.metrics.looking_count.value);
}

for (const [how, settings] of [
  ['transactions', {}],
  ['snapshots', { forceSnapshotSync: true }],
] as const) {
  test(`a learner accepts ${how} above its own jute.maxbuffer and reads them again after a restart`, async () => {
    const script = await EnsembleScript.start({
      observerCount: 1,
      settings,
      configOf: { 1: SMALL, 2: LARGE, 3: LARGE, 4: SMALL },
    });
    assert.equal(script.inMode('leader'), 3);
    const elections = electionCounts(script);
    const writer = await script.session(3);
    assert.equal(await writer.errorOf(create('/a', { data: DATA })), ErrorCode.OK);
    for (const sid of [1, 4]) assert.equal(await dataOn(script, sid, '/a'), DATA);
    assert.deepEqual(electionCounts(script), elections);

    for (const sid of [1, 4]) script.ensemble.member(sid).stop('kill');
    assert.equal(await writer.errorOf(create('/b', { data: DATA })), ErrorCode.OK);
    for (const sid of [1, 4]) script.ensemble.member(sid).start();
    await script.until(() => script.sids.every((sid) => script.modeOf(sid) !== null));
    for (const sid of [1, 4]) {
      assert.equal(await dataOn(script, sid, '/a'), DATA);
      assert.equal(await dataOn(script, sid, '/b'), DATA);
      assert.equal(script.ensemble.member(sid).peer!.metrics.looking_count.value, 1);
    }
  });
}

test('an observer of a follower with a smaller jute.maxbuffer reads and writes what the leader accepts', async () => {
  const script = await EnsembleScript.start({
    observerCount: 1,
    voterCount: 2,
    settings: { observerMasterPort: 2191 },
    configOf: { 1: SMALL, 2: LARGE, 3: LARGE },
  });
  const observer = script.ensemble.member(3);
  assert.equal(observer.peer?.member?.status?.observerMasterId, 1);
  const client = await script.session(3);
  assert.equal(await client.errorOf(create('/a', { data: DATA })), ErrorCode.OK);
  for (const sid of script.sids) assert.equal(await dataOn(script, sid, '/a'), DATA);
  assert.equal(observer.peer?.metrics.looking_count.value, 1);
});

test('a leader rejects a forwarded request above its jute.maxbuffer and keeps its followers', async () => {
  const script = await EnsembleScript.start({ configOf: { 1: LARGE, 2: LARGE, 3: SMALL } });
  assert.equal(script.inMode('leader'), 3);
  const elections = electionCounts(script);
  const client = await script.session(1);
  const long = create('/long', { data: DATA });
  assert.equal(await client.errorOf(long), ErrorCode.MARSHALLINGERROR);
  // Each part is within the limit, but the whole txn is not.
  const parts = Array.from({ length: 3 }, (_, i) => create(`/${i}`, { data: 'x'.repeat(3000) }));
  assert.equal(await client.errorOf(multi(OpCode.multi, parts)), ErrorCode.MARSHALLINGERROR);
  assert.equal(await client.errorOf(create('/short')), ErrorCode.OK);
  assert.equal(client.isClosed, false);
  assert.deepEqual(electionCounts(script), elections);
});

test('a server stays connected to the leader when a client has too many identities for a request', async () => {
  const script = await EnsembleScript.start();
  const elections = electionCounts(script);
  const client = await script.session(1);
  const names = ['a', 'b'].map((letter) => `${letter.repeat(600_000)}:secret`);
  assert.equal(await client.errorOf(auth('digest', names[0]!)), ErrorCode.OK);
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
  assert.equal(await client.errorOf(auth('digest', names[1]!)), ErrorCode.AUTHFAILED);
  assert.deepEqual(electionCounts(script), elections);
});
