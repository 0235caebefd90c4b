/** How `okapi quota` learns whether all members enforce quotas, without credentials or `conf`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ensemble } from '../../support/ensemble.ts';
import { runInProcess } from '../../support/in-process-cli.ts';
import { until } from '../../support/until.ts';

test('a hard limit needs enforceQuota on every member', async (t) => {
  const okapi = { kind: 'okapi' } as const;
  const config = { enforceQuota: 'true', '4lw.commands.whitelist': 'srvr' };
  const ensemble = await Ensemble.make({ 1: okapi, 2: okapi, 3: okapi }, { config });
  t.after(() => ensemble.remove());
  const [first] = await Promise.all([ensemble.start(1), ensemble.start(2)]);
  const run = (line: string) => runInProcess(`${line} -s ${first.address}`);
  await run('create /team');

  const unknown = await run('quota set /team --hard-count 3');
  assert.equal(unknown.exitCode, 0);
  assert.match(unknown.err, /^warning: hard limits may not be enforced: the setting of \S+ is unk/);

  const third = await ensemble.start(3, { config: { enforceQuota: 'false' } });
  await until(async () => /are not enforced: only some members/.test((await run('quota')).err));
  const refused = await run('quota set /team --hard-count 4');
  assert.equal(refused.exitCode, 1);
  assert.match(refused.err, /no effect: only some members have enforceQuota=true; set/);

  await third.end('SIGTERM');
  await ensemble.start(3, { config });
  await until(async () => (await run('quota')).err === '');
  const set = await run('quota set /team --hard-count 4');
  assert.deepEqual([set.exitCode, set.err], [0, '']);
});
