/**
 * An Apache follower joins an Okapi leader again with a write that was lost. It has the history
 * before that write from a snapshot, so its log has no txn to which it could be truncated.
 */
import assert from 'node:assert/strict';
import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { Ensemble, type EnsembleMember } from '../../support/ensemble.ts';
import { assertMembersAgree, COMPARABLE_CONFIG } from './members-agree.ts';
import { addStrayTxn } from './stray-txn.ts';
import { lastZxidOf, untilCaughtUp } from './zxids.ts';

const APACHE = 1;

type LostWrite = {
  readonly what: string;
  /** Whether the lost write is the first txn in the log, or in a snapshot without a log. */
  readonly isIn: 'the log' | 'the snapshot';
  /** Whether the leader has a next txn, which is of a later epoch. */
  readonly hasNext: boolean;
};

const LOST_WRITES: readonly LostWrite[] = [
  { what: 'logged, and the leader has gone on', isIn: 'the log', hasNext: true },
  { what: 'logged, and the leader has no later txn', isIn: 'the log', hasNext: false },
  { what: 'in a snapshot, and the leader has gone on', isIn: 'the snapshot', hasNext: true },
  { what: 'in a snapshot, and the leader has no later txn', isIn: 'the snapshot', hasNext: false },
];

describe('An Apache follower loses a write that no quorum had', {
  skip: skipWithoutApache(),
}, () => {
  let ensemble: Ensemble;
  let member: EnsembleMember;

  before(async () => {
    const plans = { 1: { kind: 'apache' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } } as const;
    ensemble = await Ensemble.make(plans, { config: COMPARABLE_CONFIG });
    member = ensemble.member(APACHE);
    await ensemble.startAll([2, 3]);
  });

  after(() => ensemble?.remove());

  /**
   * Writes a node, and disconnects the client. A session that ended later would add another txn.
   */
  async function write(node: string): Promise<void> {
    const client = await connectTo((await ensemble.leader()).address);
    await client.create(node, Buffer.from(node));
    await client.close();
  }

  for (const [i, { what, isIn, hasNext }] of LOST_WRITES.entries()) {
    test(`that is ${what}`, async (t) => {
      t.after(() => member.end('SIGKILL'));
      await write(`/before-${i}`);
      await rm(versionDir(member), { recursive: true, force: true });
      await ensemble.start(APACHE);
      const leader = await ensemble.leader();
      await untilCaughtUp(leader, member);
      const last = await lastZxidOf(leader);
      await member.end('SIGTERM');
      assert.deepEqual(await logsOf(member), [], 'all that it has is in the snapshot');
      await addStrayTxn(member, last, '/lost');
      if (isIn === 'the snapshot') await moveIntoSnapshot(member);

      await Promise.all([2, 3].map((sid) => ensemble.member(sid).end('SIGKILL')));
      await ensemble.startAll([2, 3]);
      if (hasNext) await write(`/next-${i}`);
      await ensemble.start(APACHE);
      for (const sid of [2, 3, APACHE]) {
        const client = await connectTo(ensemble.member(sid).address);
        await client.sync('/');
        assert.equal(await client.exists('/lost'), null, `server ${sid}`);
        await client.close();
      }
      await assertMembersAgree(ensemble);
      // The txn in its log next to the snapshot must not return either.
      await member.end('SIGKILL');
      await ensemble.start(APACHE);
      await assertMembersAgree(ensemble);
    });
  }
});

function connectTo(servers: string): Promise<OkapiClient> {
  return connect({ servers, sessionTimeoutMs: 60_000 });
}

function versionDir({ dataDir }: EnsembleMember): string {
  return path.join(dataDir, 'version-2');
}

async function logsOf(member: EnsembleMember): Promise<string[]> {
  return (await readdir(versionDir(member))).filter((name) => name.startsWith('log.'));
}

/**
 * Produces the state after a snapshot from a leader that failed before a quorum had its history.
 */
async function moveIntoSnapshot(member: EnsembleMember): Promise<void> {
  const alone = await startApache({ dataDir: member.dataDir, config: COMPARABLE_CONFIG });
  await alone.stop();
  for (const name of await logsOf(member)) await rm(path.join(versionDir(member), name));
}
