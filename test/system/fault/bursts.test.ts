/** Three real servers get more bytes than their network, their disks or their memory can take. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { RequestEncoder } from '../../bench/at-size/tree.ts';
import { enterLoopbackOnly } from '../../compat/apps/loopback-only.ts';
import { limitLinks } from '../../support/loopback-links.ts';
import { metric } from '../../support/metric.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { USUAL_THREADS } from '../../support/socket-threads.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { WireClient } from '../../support/wire-client.ts';
import { BURST_PATH, checkBurst, clientsOf } from '../soak/incidents/burst.ts';
import { Members } from '../soak/members.ts';
import { failingFiles } from './failing-files.ts';
import { MemoryCgroup } from './memory-cgroup.ts';

const skip = MemoryCgroup.skip || enterLoopbackOnly();

/** Each burst is several times larger than the buffers of a server with this memory. */
const MEMORY_MIB = 512;
const WRITES = { writeCount: 150, dataBytes: 900_000 };
/** With 20 s for the silence of a leader, a busy machine causes no election. */
const CONFIG = { syncLimit: '120', maxClientCnxns: '0', 'clickhouse.enabled': 'false' };

async function start(
  t: TestContext,
  config: Readonly<Record<string, string>>,
  env: Readonly<Record<string, string>> = {},
) {
  const temp = await makeTempDir('bursts');
  const violations: string[] = [];
  const variables = Object.entries(env).map((entry) => entry.join('='));
  const members = await Members.make({
    folder: temp.path,
    config: { ...CONFIG, ...config },
    program: [OKAPI_MAIN],
    wrap: (sid, program, args) => groups[sid - 1]!.wrap('env', [...variables, program, ...args]),
    expectedErrors: [],
    signal: t.signal,
    onViolation: ({ message }) => violations.push(message),
  });
  const { all } = members;
  t.after(async () => {
    await members.endAll('SIGKILL');
    await temp.remove();
  });
  const groups: MemoryCgroup[] = all.map(({ sid }) => MemoryCgroup.make(t, `${sid}`, MEMORY_MIB));
  await members.startAll();
  const leader = await members.leader();
  const burst = async (ports: readonly number[], writes = WRITES): Promise<void> => {
    try {
      t.diagnostic(await checkBurst(all, { ...writes, ports }));
    } finally {
      assert.deepEqual(violations, []);
    }
    t.diagnostic(`peak memory in MiB: ${all.map(({ peakBytes }) => peakBytes >> 20)}`);
    assert.equal(await metric(leader.ports.client, 'zk_stale_sessions_expired'), 0);
  };
  return { all, leader, burst };
}

for (const socketThreads of ['0', String(USUAL_THREADS)]) {
  const name = `socketThreads=${socketThreads}`;

  test(`${name}: a burst over a slow link outlasts the session timeout, and loses nothing`, {
    skip,
  }, async (t) => {
    const { all, burst } = await start(t, { socketThreads, maxSessionTimeout: '12000' });
    const quorumPorts = all.map(({ ports }) => ports.quorum);
    t.after(limitLinks(quorumPorts, 100));
    // Each client has one write, and the last ones wait for more than 20 s.
    await burst(clientsOf(all, 50));
  });

  test(`${name}: a burst onto slow disks loses nothing`, { skip }, async (t) => {
    const preload = await failingFiles(t, 'slow');
    if (preload === null) return;
    const { all, leader, burst } = await start(
      t,
      { socketThreads },
      { ...preload, SLOW_FILE: 'data/slow' },
    );
    // First the quorum is faster than the leader's own log, then as slow.
    for (const slow of [[leader], all]) {
      for (const { dataDir } of slow) await writeFile(path.join(dataDir, 'slow'), '100');
      await burst(clientsOf(slow, 1), { writeCount: 500, dataBytes: 200_000 });
    }
  });

  test(`${name}: a burst that is larger than the memory loses nothing`, { skip }, async (t) => {
    const { leader, burst } = await start(t, { socketThreads });
    // What each connection has read ahead is outside the budget, so their number matters.
    await burst(clientsOf([leader], 200), { writeCount: 600, dataBytes: 1_000_000 });
  });

  test(`${name}: clients that stall in long requests do not block the writes of others`, {
    skip,
  }, async (t) => {
    const { leader, burst } = await start(t, { socketThreads });
    const port = leader.ports.client;
    const request = new RequestEncoder().setData(1, BURST_PATH, Buffer.alloc(1_000_000));
    const stalled = await Promise.all(
      Array.from({ length: 100 }, () => WireClient.withSession({ port }, 120_000)),
    );
    t.after(() => {
      for (const client of stalled) client.disconnect('fin');
    });
    for (const client of stalled) client.send(request.subarray(0, -1));
    await until(async () => (await metric(port, 'zk_stalled_request_count')) > 0);
    await burst([port], { writeCount: 20, dataBytes: 1_000_000 });
    for (const client of stalled) client.disconnect('fin');
    await until(async () => (await metric(port, 'zk_request_budget_used_bytes')) === 0);
  });
}
