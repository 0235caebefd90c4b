/** An Apache follower gets the fences that an Okapi leader commits for resumed sessions. */
import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { JuteReader } from 'jute-ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { FENCE } from '../../../server/clients/request/session-fence.ts';
import { FileDisk } from '../../../storage/io/file-disk.ts';
import { decodeTxn } from '../../../storage/txn/txn-codec.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type EnsembleMember } from '../../support/ensemble.ts';
import { create, onPath, setData } from '../../support/vectors/requests.ts';
import { LONG_SESSION, WireSession } from '../../support/wire-client.ts';
import { readAll } from '../../unit/storage/txn-log-fixtures.ts';
import {
  addressOf,
  assertMembersAgree,
  assertNoDigestMismatch,
  COMPARABLE_CONFIG,
} from './members-agree.ts';
import { lastZxidOf, untilCaughtUp } from './zxids.ts';

const APACHE = 1;

/** Returns the headers of the fences in the logs of a member. */
async function fencesOf({ dataDir }: EnsembleMember) {
  const directory = path.join(dataDir, 'version-2');
  const fences = [];
  for (const name of (await readdir(directory)).filter((it) => it.startsWith('log.')).sort()) {
    for (const bytes of (await readAll(new FileDisk(), path.join(directory, name))).txns) {
      const { txn } = decodeTxn(new JuteReader().reset(bytes));
      if (txn.type !== OpCode.error || txn.body.err !== FENCE.err) continue;
      if (txn.header.cxid === FENCE.xid) fences.push(txn.header);
    }
  }
  return fences;
}

test('an Apache follower logs and applies fences, replays them, and leads with them', {
  skip: skipWithoutApache(),
}, async (t) => {
  const plans = { 1: { kind: 'apache' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } } as const;
  const ensemble = await Ensemble.make(plans, { config: COMPARABLE_CONFIG });
  t.after(() => ensemble.remove());
  await ensemble.startAll([2, 3]);
  const apache = await ensemble.start(APACHE);
  const leader = await ensemble.leader();
  const follower = ensemble.member(leader.sid === 2 ? 3 : 2);

  let session = await WireSession.open(addressOf(leader), LONG_SESSION);
  t.after(() => session.disconnect());
  await session.get(create('/mine', { flags: 1 }));
  const moveTo = async (member: EnsembleMember): Promise<void> => {
    session.disconnect();
    session = await WireSession.open(addressOf(member), session.identity);
  };
  const write = async (): Promise<void> => {
    assert.equal((await session.ask(setData('/mine', 'moved'))).err, ErrorCode.OK);
  };
  // Apache's server must not take the fence for the result of the write that is pending there.
  for (const member of [apache, follower, leader, apache]) {
    await moveTo(member);
    await write();
  }
  await assertMembersAgree(ensemble);
  await assertNoDigestMismatch(ensemble);

  // The Okapi follower misses the last fence, so that Apache's server wins the next election.
  await follower.end('SIGKILL');
  await moveTo(apache);
  await session.get(onPath(OpCode.sync, '/'));
  await untilCaughtUp(leader, apache);
  const lastZxid = await lastZxidOf(apache);
  await apache.end('SIGKILL');
  await leader.end('SIGKILL');
  const fences = await fencesOf(apache);
  assert.deepEqual(
    fences.map(({ clientId }) => clientId),
    new Array(5).fill(session.identity.id),
  );
  assert.deepEqual(fences.at(-1)?.zxid, lastZxid, 'its history ends with a fence');
  assert.deepEqual(await fencesOf(leader), fences);

  await ensemble.startAll([APACHE, follower.sid]);
  assert.equal((await ensemble.leader()).sid, APACHE);
  await ensemble.start(leader.sid);
  for (const member of [follower, apache]) {
    await moveTo(member);
    await write();
  }
  await assertMembersAgree(ensemble);
  await assertNoDigestMismatch(ensemble);
});
