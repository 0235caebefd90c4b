import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentMax } from '../../../../../lib/recent-max.ts';
import { BucketHistogram } from '../../../../../server/metrics/bucket-histogram.ts';
import { ServerMetrics } from '../../../../../server/metrics/server-metrics.ts';
import {
  type OkapiGaugeParts,
  showOkapiGauges,
  TopClients,
} from '../../../../../server/ops/prometheus/okapi-gauges.ts';
import { Trend } from '../../../../../server/ops/prometheus/trend.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

test('a trend estimates the time until a value that decreases is used up', () => {
  const trend = new Trend();
  // 10 an hour, with a sawtooth, as files are purged.
  const at = (ms: number): number => 100 - (10 * ms) / HOUR_MS + ((ms / MINUTE_MS) % 5);
  for (let ms = 0; ms < 9 * MINUTE_MS; ms += 1000) trend.add(at(ms), ms);
  assert.ok(Number.isNaN(trend.secondsLeft(100)), 'too early to say');
  for (let ms = 9 * MINUTE_MS; ms <= 5 * HOUR_MS; ms += 15_000) trend.add(at(ms), ms);
  const hours = trend.secondsLeft(50) / 3600;
  assert.ok(hours > 4.9 && hours < 5.1, `${hours}`);
  assert.equal(trend.secondsLeft(-3), 0, 'below the mark');
});

test('a trend forgets readings after six hours', () => {
  const trend = new Trend();
  for (let ms = 0; ms <= 10 * HOUR_MS; ms += MINUTE_MS) trend.add(ms < HOUR_MS ? 100 : 50, ms);
  assert.equal(trend.secondsLeft(50), Number.POSITIVE_INFINITY);
});

test('a recent maximum forgets a value after ten minutes at the latest', () => {
  const max = new RecentMax();
  max.add(7);
  for (let ms = 0; ms < 10 * MINUTE_MS; ms += MINUTE_MS) assert.equal(max.read(ms), 7);
  max.add(3);
  assert.equal(max.read(10 * MINUTE_MS), 3);
});

test('a histogram counts an observation in the first limit that is not below it', () => {
  const histogram = new BucketHistogram([0.1, 1], '');
  for (const value of [0.05, 0.1, 0.5, 30]) histogram.add(value);
  const { values } = histogram.family('okapi_x_seconds');
  assert.deepEqual(
    values.map(({ labels, value }) => [labels['le'], value]),
    [
      ['0.1', 2],
      ['1', 3],
      ['+Inf', 4],
      [undefined, 30.65],
      [undefined, 4],
    ],
  );
});

test('the busiest clients are the five addresses with the most requests since the last reading', () => {
  const client = (remoteAddress: string) => ({
    transport: { remoteAddress },
    stats: { packetsReceived: 0 },
  });
  const connections = ['a', 'b', 'c', 'd', 'e', 'f', 'f'].map(client);
  const top = new TopClients();
  assert.deepEqual(top.read(connections, 0), []);
  for (const [at, { stats }] of connections.entries()) stats.packetsReceived += 10 * (at + 1);
  assert.deepEqual(top.read(connections, 9000), [], 'not before ten seconds');
  assert.deepEqual(top.read(connections, 10_000), [
    ['f', 13],
    ['e', 5],
    ['d', 4],
    ['c', 3],
    ['b', 2],
  ]);
  for (const { stats } of connections) stats.packetsReceived = 0;
  assert.deepEqual(top.read(connections, 20_000), [], 'after a reset of the counts');
});

test('the age of the checkpoint counts from the last one, and is 0 if nothing has changed', () => {
  const metrics = new ServerMetrics();
  let ms = 1000;
  let lo = 5;
  const parts: OkapiGaugeParts = {
    version: '1',
    nowMs: () => ms,
    wallMs: () => 90_000,
    mode: () => null,
    disk: () => null,
    memory: () => null,
    progress: { diskWaitMs: 0, commitWaitMs: 0 },
    connections: () => [],
    lastZxid: () => ({ hi: 1, lo }),
    startedFrom: { hi: 1, lo: 5 },
    maxBufferBytes: 1,
    childListBytes: () => 0,
  };
  showOkapiGauges(metrics, parts);
  ms = 61_000;
  assert.equal(metrics.okapi_checkpoint_age_seconds.read?.(), 0);
  lo = 6;
  assert.equal(metrics.okapi_checkpoint_age_seconds.read?.(), 60);
  metrics.checkpoint = { zxid: { hi: 1, lo: 6 }, atMs: 60_000 };
  lo = 7;
  assert.equal(metrics.okapi_checkpoint_age_seconds.read?.(), 1);
  assert.equal(metrics.okapi_history_seconds.read?.(), null);
  metrics.historyFromMs = 30_000;
  assert.equal(metrics.okapi_history_seconds.read?.(), 60);
  lo = -2;
  assert.equal(metrics.okapi_zxid_remaining.read?.(), 1);
});
