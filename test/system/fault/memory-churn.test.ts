import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { openClient } from '../../../client/io/connect.ts';
import { processMemory } from '../../bench/at-size/process-facts.ts';
import { HISTORIES } from '../../bench/churn/histories.ts';
import { freePort } from '../../support/free-port.ts';
import { metric } from '../../support/metric.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { MemoryCgroup } from './memory-cgroup.ts';
import { OkapiRun } from './okapi-run.ts';

/** `bench churn` measures how soon memory returns. */
const PATIENCE_MS = 180_000;
const CONFIG = { '4lw.commands.whitelist': 'srvr, mntr', forceSync: 'no', socketThreads: '1' };

test('a small container accepts any history of sizes, and gets its memory back', {
  skip: skipWithoutOkapi() || MemoryCgroup.skip,
}, async (t) => {
  const temp = await makeTempDir('churn');
  t.after(() => temp.remove());
  const cgroup = MemoryCgroup.make(t, 'churn', 512);
  const port = await freePort();
  const run = await OkapiRun.start(t, { dataDir: temp.path, port, config: CONFIG, cgroup });
  await run.whenServing();
  const memory = (): number => processMemory(run.pid).anonBytes;
  const limitBytes = 1.5 * memory() + 64e6;
  const client = openClient({ servers: `127.0.0.1:${port}`, sessionTimeoutMs: 30_000 });
  t.after(() => client.close());
  await HISTORIES['jobs']!(client, 0.7);
  await HISTORIES['emptied']!(client, 0.5);
  equal(await metric(port, 'zk_memory_low_refused_count'), 0);
  const failure = (): string => `the server has ${memory()} bytes, more than ${limitBytes}`;
  await until(() => memory() <= limitBytes, failure, PATIENCE_MS);
});
