import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { adminHeaders } from '../../../support/admin-token.ts';
import { Ensemble } from '../../../support/ensemble.ts';
import { metricShapes } from '../../../support/metric-shapes.ts';
import { startOkapi } from '../../../support/okapi-server.ts';
import { inRepository, moduleUrl } from '../../../support/repository.ts';
import { until } from '../../../support/until.ts';
import { versionsWith } from '../../../vectors/okapi-vectors.ts';
import { missingFacts, parseFacts } from '../../../vectors/public-interface.ts';
import { readMetrics, useServer } from '../../../vectors/server-metrics.ts';

const VECTORS = inRepository('test/vectors');
/** Some metrics come from /proc. */
const skip = process.platform !== 'linux' && 'not Linux';

/** Only an administrator gets the series that have names of znodes. */
async function scrape(port: number): Promise<string> {
  const reply = await fetch(`http://127.0.0.1:${port}/metrics`, {
    headers: await adminHeaders(port),
  });
  assert.equal(reply.status, 200);
  return reply.text();
}

/** Asserts that a server has each name, type, label, bucket and quantile of release 0.1.0. */
async function assertFirstMetrics(port: number, role: string): Promise<void> {
  const released = readFileSync(path.join(VECTORS, 'metrics-0.1.0.txt'), 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([roles]) => roles === 'all' || roles === role);
  assert.ok(released.length > 150);
  let missing: readonly string[] = [];
  await until(
    async () => {
      const shapes = metricShapes(await scrape(port));
      missing = released.flatMap(([, name = '', ...parts]) =>
        parts.filter((part) => !shapes.get(name)?.has(part)).map((part) => `${name} ${part}`),
      );
      return missing.length === 0;
    },
    () => `missing: ${missing.join(', ')}`,
  );
}

/** Asserts the same of all releases, and the keys of `mntr`, after a write and a read. */
async function assertReleasedMetrics(port: number, role: string): Promise<void> {
  await useServer(port, role === 'follower' ? '/other' : '/app');
  if (role !== 'follower') await assertFirstMetrics(port, role);
  for (const { file } of versionsWith(`metrics-${role}.txt`)) {
    const released = parseFacts(readFileSync(file, 'utf8'));
    assert.ok(released.size > 150);
    let missing: readonly string[] = [];
    await until(
      async () => {
        missing = missingFacts(released, await readMetrics(port, await adminHeaders(port)));
        return missing.length === 0;
      },
      () => `missing: ${missing.join(', ')}`,
    );
  }
}

test('a standalone server has the metrics of earlier releases', { skip }, async (t) => {
  const server = await startOkapi();
  t.after(() => server.stop());
  // The first scrapes overlap while prom-client loads.
  for (const text of await Promise.all([1, 2, 3].map(() => scrape(server.port)))) {
    const series = text.match(/^[^#\n].*(?= )/gm) ?? [];
    assert.equal(new Set(series).size, series.length);
    assert.match(text, /^nodejs_heap_size_used_bytes [1-9]/m);
    assert.match(text, /^process_open_fds [1-9]/m);
    assert.doesNotMatch(text, /nodejs_active_handles|nodejs_eventloop_lag_p99/);
  }
  await assertReleasedMetrics(server.port, 'standalone');
});

test('a leader and a follower have the metrics of earlier releases', { skip }, async (t) => {
  const ensemble = await Ensemble.make({ 1: { kind: 'okapi' }, 2: { kind: 'okapi' } });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const leader = await ensemble.leader();
  await assertReleasedMetrics(leader.ports.client, 'leader');
  await assertReleasedMetrics(ensemble.member(3 - leader.sid).ports.client, 'follower');
});

test('prom-client loads on demand, shows all CPU time, and lets the process end', async () => {
  const script = `
    import { createRequire } from 'node:module';
    import "${moduleUrl('server/io/server-process')}";
    import { loadDefaultMetrics } from "${moduleUrl('server/io/default-metrics')}";
    const files = () => Object.keys(createRequire("${moduleUrl('server/io/server-process')}").cache).join();
    const wasLoaded = files().includes('prom-client');
    const { user, system } = process.cpuUsage();
    const text = await (await loadDefaultMetrics()).metrics();
    const isLoaded = files().includes('prom-client');
    console.log(JSON.stringify({ wasLoaded, isLoaded, seconds: (user + system) / 1e6, text }));`;
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--input-type=module',
    `--eval=${script}`,
  ]);
  const { wasLoaded, isLoaded, seconds, text } = JSON.parse(stdout);
  assert.deepEqual([wasLoaded, isLoaded], [false, true]);
  assert.ok(Number(/^process_cpu_seconds_total (.*)$/m.exec(text)?.[1]) >= seconds, text);
});
