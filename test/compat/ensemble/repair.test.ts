/** A damaged Okapi member repairs its data from a leader of Apache ZooKeeper, under writes. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import {
  flipByte,
  newestFile,
  removeFiles,
  removeSnapshotsOfNewestLog,
  untilRecorded,
} from '../../support/damage.ts';
import { Ensemble, type EnsembleMember, epochsOf } from '../../support/ensemble.ts';
import { assertMembersAgree, COMPARABLE_CONFIG } from './members-agree.ts';
import { Writers } from './writers.ts';

const MARK = 'in-the-newest-log';

const DAMAGES: Readonly<Record<string, (folder: string) => unknown>> = {
  'a flipped byte in the log': (folder) => flipByte(newestFile(folder, 'log'), MARK),
  'a lost log': (folder) => rmSync(newestFile(folder, 'log')),
  'an emptied directory': removeFiles,
};

/** Writes `MARK` and something after it, and resolves when the member has recorded both. */
async function writeMark({ address, dataDir }: EnsembleMember): Promise<void> {
  const client = await connect(address);
  await client.setData('/', Buffer.from(MARK));
  await client.setData('/', Buffer.from('later'));
  await untilRecorded(dataDir, client.lastZxidSeen);
  await client.close();
}

test('a damaged member rejoins from a leader of Apache ZooKeeper', {
  skip: skipWithoutApache(),
}, async (t) => {
  const plans = { 1: { kind: 'okapi' }, 2: { kind: 'apache' }, 3: { kind: 'apache' } } as const;
  const ensemble = await Ensemble.make(plans, { config: COMPARABLE_CONFIG });
  t.after(() => ensemble.remove());
  await ensemble.startAll([2, 3]);
  const member = await ensemble.start(1);
  const leader = await ensemble.leader();
  t.diagnostic(`Apache ZooKeeper ${leader.server.version}`);
  const epochs = await epochsOf(leader);

  for (const [index, [name, damage]] of Object.entries(DAMAGES).entries()) {
    await t.test(name, async (each) => {
      const writers = await Writers.begin(ensemble, `round-${index}`, member.sid);
      each.after(() => writers.stop());
      await writers.untilWritten(200);
      await writeMark(member);
      await member.end('SIGKILL');
      const folder = `${member.dataDir}/version-2`;
      removeSnapshotsOfNewestLog(folder);
      damage(folder);
      await writers.untilWritten(200);
      await ensemble.start(1);
      await member.untilLogged(/the data of this server is damaged.*repaired the data of this/s);
      await writers.untilWritten(200);
      await writers.stop();
      await assertMembersAgree(ensemble);
    });
  }
  assert.deepEqual(await epochsOf(leader), epochs, 'there was no election');

  // The repaired member has a vote again.
  await leader.end('SIGKILL');
  await ensemble.leader();
  await member.untilReady();
  await writeMark(member);
});
