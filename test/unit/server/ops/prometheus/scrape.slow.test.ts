import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { adminHeaders } from '../../../../support/admin-token.ts';
import { Ensemble } from '../../../../support/ensemble.ts';
import { startOkapi } from '../../../../support/okapi-server.ts';
import { moduleUrl } from '../../../../support/repository.ts';
import { until } from '../../../../support/until.ts';
import { versionsWith } from '../../../../support/vectors/okapi-vectors.ts';
import { missingFacts, parseFacts } from '../../../../support/vectors/public-interface.ts';
import { readMetrics, useServer } from '../../../../support/vectors/server-metrics.ts';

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

/** Asserts that no two families share a series, also after a collector has appended `_total`. */
function assertNoCollision(text: string): void {
  const names = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].flatMap(([, name = '', type]) => {
    if (type === 'counter') return name.replace(/(_total)?$/, '_total');
    const suffixes =
      type === 'summary' || type === 'histogram' ? ['_count', '_sum', '_bucket'] : [];
    return [name, ...suffixes.map((it) => name + it)];
  });
  assert.deepEqual(
    names.filter((name, at) => names.indexOf(name) < at),
    [],
  );
}

/** Asserts each released name, type, label, bucket, quantile and key of `mntr`. */
async function assertReleasedMetrics(port: number, role: string): Promise<void> {
  await useServer(port, role === 'follower' ? '/other' : '/app');
  assertNoCollision(await scrape(port));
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

test('a standalone server has the metrics of the last release', { skip }, async (t) => {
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

test('a leader and a follower have the metrics of the last release', { skip }, async (t) => {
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
