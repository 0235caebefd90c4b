import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { MetricsRegistry } from '../../../../server/metrics/metrics-registry.ts';
import { RoleGauges } from '../../../../server/metrics/role-gauges.ts';
import { ServerMetrics } from '../../../../server/metrics/server-metrics.ts';
import { ServerStats } from '../../../../server/metrics/server-stats.ts';
import { UNMEASURED } from '../../../../server/metrics/unmeasured.ts';
import { OWN_METRICS } from '../../../support/own-metrics.ts';
import { REPOSITORY } from '../../../support/repository.ts';

test('the registry rejects a name when it is already registered', () => {
  const registry = new MetricsRegistry();
  registry.counter('commit_count');
  assert.throws(() => registry.summary('commit_count'), /commit_count is registered once/);
  registry.remove('commit_count');
  registry.summary('commit_count');
});

test('a fresh server has the 77 counters and 65 summaries of Apache ZooKeeper 3.10', () => {
  const { registry } = new ServerMetrics();
  const shown = new Set<string>();
  registry.dump((name) => shown.add(name));
  for (const name of OWN_METRICS) shown.delete(name);
  // Each of 42 summaries prints five values, and each of 23 with percentiles nine.
  assert.equal(shown.size, 77 + 42 * 5 + 23 * 9, 'a new metric needs a line in OWN_DESCRIPTIONS');
});

/** Path from dist/test/unit/server to the repository. */

test('every metric is measured in the code or has a reason why it is not', async () => {
  const texts: string[] = [];
  for (const part of ['server', 'election', 'storage']) {
    const folder = path.join(REPOSITORY, part);
    for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile() || !entry.name.endsWith('.ts')) continue;
      const text = await readFile(path.join(entry.parentPath, entry.name), 'utf8');
      // Methods of ServerMetrics measure, too.
      texts.push(entry.name === 'server-metrics.ts' ? text.replaceAll('this.', 'metrics.') : text);
    }
  }
  const sources = texts.join('\n');
  for (const [field, metric] of Object.entries(new ServerMetrics())) {
    if (!('name' in metric)) continue;
    const isMeasured = new RegExp(`etrics\\.${field}\\b`).test(sources);
    assert.equal(isMeasured, !UNMEASURED.has(metric.name), `${metric.name} is measured`);
  }
});

test('every unmeasured name is the name of a metric', () => {
  const { registry } = new ServerMetrics();
  const names = new Set([...registry.metrics()].map((metric) => metric.name));
  names.add('outstanding_tls_handshake'); // a gauge of server-gauges.ts
  for (const name of UNMEASURED.keys()) assert.ok(names.has(name), name);
});

test('a latency is added to that of the server and to that of its kind of request', () => {
  const metrics = new ServerMetrics();
  const stats = new ServerStats(metrics);
  stats.addReadLatency(3);
  stats.addUpdateLatency(8);
  assert.equal(stats.latencyMs.average, 5.5);
  assert.equal(metrics.readLatency.max, 3);
  assert.equal(metrics.updateLatency.max, 8);
});

test('reset clears the traffic statistics and keeps the error counts', () => {
  const metrics = new ServerMetrics();
  const stats = new ServerStats(metrics);
  stats.packetsReceived = 5;
  stats.packetsSent = 6;
  stats.authFailedCount = 2;
  stats.clientResponse.add(16);
  stats.addReadLatency(3);
  metrics.commitCount.add(4);
  stats.reset();
  assert.deepEqual(
    [
      stats.packetsReceived,
      stats.packetsSent,
      stats.latencyMs.count,
      stats.clientResponse.maxBytes,
    ],
    [0, 0, 0, -1],
  );
  assert.equal(metrics.commitCount.value, 0);
  assert.equal(metrics.readLatency.percentile(0.99), 0);
  assert.equal(stats.authFailedCount, 2);
});

test('the gauges of a role are registered while the server has the role', () => {
  const registry = new MetricsRegistry();
  const gauges = new RoleGauges(registry);
  const shown = (): string[] => [...registry.metrics()].map(({ name }) => name);
  gauges.show({ learners: () => 2, quorum_size: () => 3 });
  assert.deepEqual(shown(), ['learners', 'quorum_size']);
  gauges.show({ quorum_size: () => 3 });
  assert.deepEqual(shown(), ['quorum_size']);
  gauges.show({});
  assert.deepEqual(shown(), []);
});
