/** Rolls an ensemble with `declaredSize` to Apache ZooKeeper or the last release, and back. */
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { parseMemberReport } from '../../../health/member-report.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { removeFiles } from '../../support/damage.ts';
import { buildRelease } from '../../support/earlier-release.ts';
import { Ensemble, type StartOptions } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { LAST_RELEASE } from '../../support/last-release.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { SteadyWriter } from '../../support/steady-clients.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { assertMembersAgree, COMPARABLE_CONFIG } from './members-agree.ts';

const OKAPI = { kind: 'okapi' } as const;
const SIDS = [1, 2, 3];
/** The session of the writer must survive the rollback. */
const CONFIG = { ...COMPARABLE_CONFIG, apacheSessionPasswords: 'true' };
const APACHE: StartOptions = { kind: 'apache', config: {}, servers: SIDS };

/** Resolves when each running member knows that exactly the running members vote. */
async function untilAllVote({ running }: Ensemble): Promise<void> {
  for (const { ports } of running) {
    let text = '';
    await until(
      async () => {
        text = await fourLetterWord(ports.client, 'memb');
        const report = parseMemberReport(text);
        if (report === null || report.mode === null) return false;
        return QuorumConfig.parse(report.members).voters.size === running.length;
      },
      () => text,
    );
  }
}

for (const firstSize of [3, 1]) {
  for (const order of ['first', 'last']) {
    test(`members bootstrapped at size ${firstSize} roll to Apache and back, the leader ${order}`, {
      skip: skipWithoutApache(),
    }, async (t) => {
      const plans = { 1: OKAPI, 2: OKAPI, 3: OKAPI, 4: OKAPI };
      const ensemble = await Ensemble.make(plans, { config: CONFIG });
      t.after(() => ensemble.remove());
      const sizeFile = `${makeFolder('size')}/size`;
      const declared: StartOptions = { ...OKAPI, config: { declaredSize: sizeFile } };
      // Apache's server must accept the file that marks a separate volume of the log.
      const logs = firstSize === 1 ? makeFolder('logs') : null;
      const start = (sid: number, options: StartOptions) => {
        const config = { ...options.config, ...(logs && { dataLogDir: `${logs}/${sid}` }) };
        return ensemble.start(sid, { ...options, config });
      };
      const grow = async (size: number): Promise<void> => {
        await writeFile(sizeFile, `${size}\n`);
        const added = [...ensemble.members.keys()].slice(ensemble.running.length, size);
        await Promise.all(added.map((sid) => start(sid, declared)));
        await untilAllVote(ensemble);
      };
      await grow(firstSize);
      await grow(3);
      const servers = ensemble.running.map(({ address }) => address).join();
      const writer = await SteadyWriter.begin(servers, '/orders');
      t.after(() => writer.client.close());

      for (const next of [APACHE, declared]) {
        const leader = (await ensemble.leader()).sid;
        const followers = SIDS.filter((sid) => sid !== leader);
        for (const sid of order === 'first' ? [leader, ...followers] : [...followers, leader]) {
          await ensemble.member(sid).end('SIGTERM');
          await writer.untilWritten(10);
          await start(sid, next);
        }
      }

      await grow(4);
      await writer.stop();
      await assertMembersAgree(ensemble);
    });
  }
}

test('static members roll to the last release with declaredSize and back, and one is repaired meanwhile', async (t) => {
  const earlierMain = `${await buildRelease(LAST_RELEASE.commit, makeFolder('release'))}/cli/main.js`;
  const plans = { 1: OKAPI, 2: OKAPI, 3: OKAPI };
  const ensemble = await Ensemble.make(plans, { config: CONFIG });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const writer = await SteadyWriter.begin(ensemble.connectString, '/orders');
  t.after(() => writer.client.close());
  const restart = async (sid: number, main: string, damage?: typeof removeFiles) => {
    const member = ensemble.member(sid);
    await member.end('SIGTERM');
    damage?.(`${member.dataDir}/version-2`);
    await writer.untilWritten(10);
    member.main = main;
    return ensemble.start(sid, { config: { declaredSize: '3' } });
  };

  for (const sid of SIDS) await restart(sid, earlierMain);
  await untilAllVote(ensemble);
  await restart(1, OKAPI_MAIN);
  const repaired = await restart(1, OKAPI_MAIN, removeFiles);
  await repaired.untilLogged(/the data of this server is damaged.*repaired the data of this/s);
  await restart(1, earlierMain);
  for (const sid of SIDS) await restart(sid, OKAPI_MAIN);
  await untilAllVote(ensemble);
  await writer.stop();
  await assertMembersAgree(ensemble);
});
