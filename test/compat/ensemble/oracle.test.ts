/** Two servers with an oracle (`oraclePath`), compared with Apache ZooKeeper's. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type EnsembleMember } from '../../support/ensemble.ts';
import { until } from '../../support/until.ts';

async function say(member: EnsembleMember, answer: '0' | '1'): Promise<void> {
  await writeFile(path.join(member.dataDir, 'oracle'), answer);
}

async function untilMode(member: EnsembleMember, mode: string | undefined): Promise<void> {
  await until(
    async () => (await member.figure('zk_server_state')) === mode,
    () => `server ${member.sid} is no ${mode ?? 'server without a leader'}`,
  );
}

async function create(member: EnsembleMember, znode: string): Promise<void> {
  const client = await connect(member.address);
  await client.create(znode);
  await client.close();
}

for (const kind of ['okapi', 'apache'] as const) {
  const skip = kind === 'okapi' ? false : skipWithoutApache();
  describe(`an oracle for two servers of ${kind}`, { skip }, () => {
    it('decides whether one of them continues without the other', async (t) => {
      const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind } });
      t.after(() => ensemble.remove());
      const members = [...ensemble.members.values()];
      const start = async (member: EnsembleMember): Promise<void> => {
        const config = { oraclePath: path.join(member.dataDir, 'oracle') };
        await ensemble.start(member.sid, { config });
      };
      for (const member of members) await say(member, '0');
      await Promise.all(members.map(start));
      const first = await ensemble.leader();
      const other = members.find((member) => member !== first) ?? assert.fail();

      await first.end('SIGKILL');
      await untilMode(other, undefined);
      await say(other, '1');
      await untilMode(other, 'leader');
      await create(other, '/alone');

      await start(first);
      // If a check of the quorum falls into the synchronization, an election follows.
      await until(
        async () => /^(follower|leader)$/.test((await first.figure('zk_server_state')) ?? ''),
        () => `server ${first.sid} does not serve again`,
      );
      const reader = await connect(first.address);
      assert.notEqual(await reader.exists('/alone'), null);
      await reader.close();

      await first.end('SIGKILL');
      await untilMode(other, 'leader');
      await create(other, '/alone-again');
      assert.equal(await other.figure('zk_server_state'), 'leader');
      await say(other, '0');
      await untilMode(other, undefined);
    });
  });
}
