/** A frozen leader in the middle of a rolling upgrade, with the real program of the last release. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { buildRelease } from '../../support/earlier-release.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { LAST_RELEASE } from '../../support/last-release.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { SteadyWriter } from '../../support/steady-clients.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const kind = 'okapi';
/** A member disconnects its clients before `syncLimit`, so only the silence limit keeps them. */
const TIMING = { tickTime: '2000', initLimit: '30', syncLimit: '8' };

test('members of two releases replace a frozen leader, and keep their clients', async (t) => {
  const temp = await makeTempDir('release');
  t.after(() => temp.remove());
  const earlierMain = path.join(await buildRelease(LAST_RELEASE.commit, temp.path), 'cli/main.js');
  const tokenFile = path.join(temp.path, 'token');
  await writeFile(tokenFile, 'secret\n');
  const config = { ...TIMING, socketThreads: '0', 'http.tokenFile': tokenFile };
  for (const earlier of [[1], [1, 2], [3], [1, 3]]) {
    await t.test(`server 3 leads; of the last release: ${earlier.join(', ')}`, async (t) => {
      const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind }, 3: { kind } }, { config });
      t.after(() => ensemble.remove());
      for (const sid of earlier) ensemble.member(sid).main = earlierMain;
      await ensemble.startAll();
      if ((await ensemble.leader()).sid !== 3) {
        const args = ['--server', (await ensemble.leader()).address, '--to', '3'];
        const token = ['--token-file', tokenFile];
        assert.match((await runOkapi(['handover', ...args, ...token])).stdout, /^Server 3 leads/);
      }
      const { leader, others } = await ensemble.whenWhole();
      const writers = await Promise.all(
        others.map(({ address, sid }) =>
          SteadyWriter.begin(address, `/of-${sid}`, { mayDisconnect: false }),
        ),
      );
      const write = () => Promise.all(writers.map((it) => it.untilWritten(10)));
      await write();

      process.kill(leader.server.pid, 'SIGSTOP');
      await write();
      process.kill(leader.server.pid, 'SIGCONT');
      await until(async () => (await leader.probeMode()) === 'follower');
      await write();

      for (const writer of writers) await writer.stop();
    });
  }
});
