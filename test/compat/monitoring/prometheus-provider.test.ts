/** The metrics of Apache ZooKeeper's Prometheus provider beside those of Okapi. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../client/index.ts';
import { findApache39 } from '../../support/apache-releases.ts';
import { skipWithout, startApache } from '../../support/apache-server.ts';
import { freePort } from '../../support/free-port.ts';
import { typeOf } from '../../support/metric-shapes.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { scrape } from './prometheus-program.ts';

const PROVIDER = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';

/** Details of a JVM that Node.js does not have, and that published dashboards do not show. */
const WITHOUT_EQUIVALENT: ReadonlySet<string> = new Set([
  'jvm_buffer_pool_capacity_bytes',
  'jvm_buffer_pool_used_buffers',
  'jvm_classes_loaded',
  'jvm_classes_loaded_total',
  'jvm_classes_unloaded_total',
  'jvm_memory_bytes_init',
  'jvm_memory_pool_allocated_bytes_total',
  'jvm_memory_pool_bytes_init',
  'jvm_memory_pool_bytes_max',
  'jvm_threads_daemon',
  'jvm_threads_deadlocked_monitor',
  'jvm_threads_peak',
  'jvm_threads_started_total',
]);

/** Returns the type of each family, and the labels of each name. */
function shapeOf(text: string): ReadonlyMap<string, string> {
  const shape = new Map<string, string>();
  for (const line of text.split('\n')) {
    const [, name = '', type = ''] = /^# TYPE (\S+) (\S+)$/.exec(line) ?? [];
    if (name !== '') shape.set(`type of ${name}`, typeOf(name, type, text));
    const [, sample = '', labels = ''] = /^(\w+)(?:\{(.*)\})? \S+$/.exec(line) ?? [];
    // That quantile is of 3.10.
    if (sample === '' || labels.includes('quantile="0.95"')) continue;
    const names = [...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, label, value]) =>
      label === 'quantile' ? `${label}=${value}` : label,
    );
    const known = shape.get(sample);
    const next = names.sort().join();
    shape.set(
      sample,
      known === undefined || known.includes(next) ? (known ?? next) : `${known} ${next}`,
    );
  }
  return shape;
}

test('metrics have the names, types and labels of Apache ZooKeeper’s provider', {
  skip: skipWithout(findApache39()),
}, async (t) => {
  const metricsPort = await freePort();
  const config = {
    'metricsProvider.className': PROVIDER,
    'metricsProvider.httpHost': '127.0.0.1',
    'metricsProvider.httpPort': String(metricsPort),
  };
  const options = { config, installation: findApache39() };
  const shapes = [];
  for (const start of [startApache, startOkapi]) {
    const server = await start(options);
    t.after(() => server.stop());
    const client = await connect({ servers: `127.0.0.1:${server.port}` });
    await client.create('/app', Buffer.from('x'));
    await client.getData('/app');
    await client.close();
    // Both on the port of Apache's provider.
    shapes.push(shapeOf(await scrape(metricsPort)));
    await server.stop();
  }
  const [apache, okapi] = shapes;
  const isExpected = (name: string): boolean =>
    !WITHOUT_EQUIVALENT.has(name.replace('type of ', ''));
  const wanted = [...apache!].filter(([name]) => isExpected(name));
  assert.ok(wanted.length > 400, `${wanted.length} names`);
  const different = wanted
    .filter(([name, shape]) => okapi!.get(name) !== shape)
    .map(([name, shape]) => `${name}: ${shape}, here ${okapi!.get(name)}`);
  assert.deepEqual(different, []);
});
