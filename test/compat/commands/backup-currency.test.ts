/** `okapi backup` of a real member's files, while that has a quorum, is cut off, and is stopped. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { okapiOutput, runOkapi } from '../../support/run-okapi.ts';
import { makeFolder } from '../../support/temp-dir.ts';

for (const kind of ['okapi', 'apache'] as const) {
  const skip = kind === 'apache' && skipWithoutApache();

  it(`a backup of a member of ${kind} succeeds only with its quorum`, { skip }, async (t) => {
    // Only members of Okapi detect a silent leader earlier than after syncLimit.
    const config = { syncLimit: '600' };
    const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind } }, { config });
    t.after(() => ensemble.remove());
    await ensemble.startAll();
    const [one, two, backup] = [ensemble.member(1), ensemble.member(2), makeFolder('backup')];
    const source = kind === 'okapi' ? one.dataDir : one.server.configFile;
    const assertFails = async (): Promise<void> => {
      const { exitCode, stderr } = await runOkapi(['backup', source, backup]);
      assert.match(stderr, /cannot confirm that .* is current/);
      assert.equal(exitCode, 1);
    };
    await okapiOutput(['create', '/app', '-s', one.address]);
    assert.equal(JSON.parse(await okapiOutput(['backup', source, backup, '--json'])).current, true);

    process.kill(two.server.pid, 'SIGSTOP');
    await assertFails();
    if (kind === 'apache') assert.match(await fourLetterWord(one.server.port, 'srvr'), /^Mode: /m);
    await two.end('SIGKILL');
    await one.end('SIGKILL');
    if (kind === 'okapi') await assertFails();
    const copy = await okapiOutput(['backup', one.dataDir, backup, '--allow-stale', '--json']);
    assert.equal(JSON.parse(copy).current, false);
  });
}
