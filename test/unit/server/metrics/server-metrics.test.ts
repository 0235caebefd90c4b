import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { MetricTable } from '../../../../server/metrics/metric-table.ts';
import { ServerMetrics } from '../../../../server/metrics/server-metrics.ts';
import { ServerStats } from '../../../../server/metrics/server-stats.ts';
import { OWN_METRICS, UNMEASURED_NAMES } from '../../../support/own-metrics.ts';
import { REPOSITORY } from '../../../support/repository.ts';

test('a fresh server has the 77 counters and 65 summaries of Apache ZooKeeper 3.10', () => {
  const shown = new Set<string>();
  new ServerMetrics().dump((name) => shown.add(name));
  for (const name of OWN_METRICS) shown.delete(name);
  // Each of 42 summaries prints five values, and each of 23 with percentiles nine.
  assert.equal(shown.size, 77 + 42 * 5 + 23 * 9, 'a new metric belongs in MetricTable');
});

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
  const isUnused = (name: string) =>
    !new RegExp(`etrics\\.${name}\\b|[{ ] ${name}: `).test(sources);
  assert.deepEqual(Object.keys(new MetricTable()).filter(isUnused), []);
  assert.deepEqual(
    UNMEASURED_NAMES.filter((name) => name in new MetricTable()),
    [],
  );
});

test('a misspelt metric does not compile', () => {
  const metrics = new ServerMetrics();
  // @ts-expect-error
  assert.throws(() => metrics.comit_count.add(1));
  // @ts-expect-error
  assert.throws(() => metrics.show({ znodes_count: () => 1 }));
});

test('a latency is added to that of the server and to that of its kind of request', () => {
  const metrics = new ServerMetrics();
  const stats = new ServerStats(metrics);
  stats.addReadLatency(3);
  stats.addUpdateLatency(8);
  assert.equal(stats.latencyMs.average, 5.5);
  assert.equal(metrics.readlatency.max, 3);
  assert.equal(metrics.updatelatency.max, 8);
});

test('reset clears the traffic statistics and keeps the error counts', () => {
  const metrics = new ServerMetrics();
  const stats = new ServerStats(metrics);
  stats.packetsReceived = 5;
  stats.packetsSent = 6;
  stats.authFailedCount = 2;
  stats.clientResponse.add(16);
  stats.addReadLatency(3);
  metrics.commit_count.add(4);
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
  assert.equal(metrics.commit_count.value, 0);
  assert.equal(metrics.readlatency.percentile(0.99), 0);
  assert.equal(stats.authFailedCount, 2);
});

test('the gauges of a role are shown while the server has the role', () => {
  const metrics = new ServerMetrics();
  const shown = (): string[] => {
    const names: string[] = [];
    metrics.dump((name) => names.push(name));
    return names.filter((name) => name === 'learners' || name === 'quorum_size');
  };
  const hideLeader = metrics.show({ learners: () => 2, quorum_size: () => 3 });
  assert.deepEqual(shown(), ['quorum_size', 'learners']);
  hideLeader();
  const hideFollower = metrics.show({ quorum_size: () => 3 });
  assert.deepEqual(shown(), ['quorum_size']);
  hideFollower();
  assert.deepEqual(shown(), []);
});
