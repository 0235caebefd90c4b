import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Gauge, type Metric } from '../../../../../server/metrics/metric.ts';
import { ServerMetrics } from '../../../../../server/metrics/server-metrics.ts';
import { PrometheusExposition } from '../../../../../server/ops/prometheus/prometheus.ts';

function exposition(byName: Map<string, Metric>): {
  readonly clock: { ms: number };
  text: () => Promise<string>;
} {
  const clock = { ms: 0 };
  const prometheus = new PrometheusExposition({ metrics: { byName }, nowMs: () => clock.ms });
  return { clock, text: () => prometheus.render() };
}

/** Returns the lines of one family without the comments. */
function linesOf(text: string, name: string): readonly string[] {
  return text.split('\n').filter((line) => new RegExp(`^${name}(_count|_sum)?[ {]`).test(line));
}

test('the exposition gives each kind of metric the type and labels of Apache ZooKeeper', async () => {
  const metrics = new ServerMetrics();
  metrics.commit_count.add(3);
  metrics.show({
    uptime: () => 12,
    quota_bytes_usage_per_namespace: () => [[{ key: 'a"b\\c' }, 7]],
  });
  metrics.fsynctime.add(2);
  metrics.readlatency.add(4);
  metrics.ack_latency.add('2', 5);
  const names = [
    'commit_count',
    'uptime',
    'quota_bytes_usage_per_namespace',
    'fsynctime',
    'readlatency',
    'ack_latency',
    'quota_exceeded_error_per_namespace',
    'learners',
  ] as const;
  const text = await exposition(new Map(names.map((name) => [name, metrics[name]]))).text();
  const types = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => [name, type]);
  assert.deepEqual(types, [
    ['commit_count', 'untyped'],
    ['commit_count_total', 'counter'],
    ['uptime', 'gauge'],
    ['quota_bytes_usage_per_namespace', 'gauge'],
    ['fsynctime', 'summary'],
    ['readlatency', 'summary'],
    ['ack_latency', 'summary'],
    ['quota_exceeded_error_per_namespace', 'untyped'],
    ['quota_exceeded_error_per_namespace_total', 'counter'],
  ]);
  assert.deepEqual(
    text.split('\n').filter((line) => line !== '' && !line.startsWith('#')),
    [
      'commit_count 3',
      'commit_count_total 3',
      'uptime 12',
      'quota_bytes_usage_per_namespace{key="a\\"b\\\\c"} 7',
      'fsynctime{quantile="0.5"} 2',
      'fsynctime_count 1',
      'fsynctime_sum 2',
      'readlatency{quantile="0.5"} 4',
      'readlatency{quantile="0.9"} 4',
      'readlatency{quantile="0.95"} 4',
      'readlatency{quantile="0.99"} 4',
      'readlatency_count 1',
      'readlatency_sum 4',
      'ack_latency{key="2",quantile="0.5"} 5',
      'ack_latency{key="2",quantile="0.9"} 5',
      'ack_latency{key="2",quantile="0.95"} 5',
      'ack_latency{key="2",quantile="0.99"} 5',
      'ack_latency_count{key="2"} 1',
      'ack_latency_sum{key="2"} 5',
    ],
  );
});

test('the quantiles of a summary forget observations after ten minutes, its sum does not', async () => {
  const summary = new ServerMetrics().fsynctime;
  const { clock, text } = exposition(new Map([['fsynctime', summary]]));
  const median = async (): Promise<string | undefined> =>
    linesOf(await text(), 'fsynctime')[0]?.split(' ')[1];
  assert.equal(await median(), 'Nan', 'before the first observation');
  summary.add(40);
  for (; clock.ms < 5 * 60_000; clock.ms += 60_000) assert.equal(await median(), '40');
  for (; clock.ms < 10 * 60_000; clock.ms += 60_000) await median();
  assert.equal(await median(), 'Nan', 'without observations in the window');
  summary.add(3);
  assert.equal(await median(), '3');
  assert.deepEqual(linesOf(await text(), 'fsynctime').slice(1), [
    'fsynctime_count 2',
    'fsynctime_sum 43',
  ]);
  summary.reset();
  summary.add(5);
  assert.equal(await median(), '5', 'after a reset');
});

test('a metric that Okapi does not measure is 0 and says why', async () => {
  const { byName } = new ServerMetrics();
  const text = await exposition(byName).text();
  assert.match(text, /^# HELP response_packet_cache_hits always 0: a reply is copied/m);
  assert.match(text, /^response_packet_cache_hits 0$/m);
});

test('only metrics that Apache ZooKeeper 3.10 has renamed get a second name', async () => {
  const { byName } = new ServerMetrics();
  byName.set('jvm_memory_pool_bytes_used', Object.assign(new Gauge('integer'), { read: () => 7 }));
  const text = await exposition(byName).text();
  assert.match(text, /^jvm_memory_pool_used_bytes 7$/m);
  assert.match(text, /^op_count_ping_total 0$/m);
  assert.equal(text.match(/^op_count_total/gm)?.length, 1);
  assert.equal(text.match(/^disk_low_refused_count/gm)?.length, 1);
});
