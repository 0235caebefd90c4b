/** The rules by which common monitoring programs read four-letter words. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BufferStats } from '../../../../../server/metrics/buffer-stats.ts';
import { ServerMetrics } from '../../../../../server/metrics/server-metrics.ts';
import { fourLetterWord } from '../../../../../server/ops/admin/four-letter-word.ts';
import type { MemberStatus } from '../../../../../server/server-status.ts';
import { A, serving } from './serving-status.ts';

const member: MemberStatus = {
  peerState: 'leading - broadcast',
  observerMasterId: null,
  proposals: new BufferStats(),
};
const STATUSES = [serving(), serving({ mode: 'leader', member })] as const;

test('each line of mntr is a name and a value for Telegraf', () => {
  for (const status of STATUSES) {
    const lines = fourLetterWord('mntr', status).trimEnd().split('\n');
    assert.deepEqual(
      lines.filter((line) => !/^zk_(\w+)\s+([\w.-]+)/.test(line)),
      [],
    );
  }
});

test('mntr has short, distinct keys of one word, whatever the znodes are called', () => {
  const metrics = new ServerMetrics();
  const names = ['a:b', 'a@b', 'a_3ab', 'a b', 'zürich', '-a', '.a', 'a.b-c', 'x'.repeat(100_000)];
  for (const name of names) {
    metrics.write_per_namespace.add(name, 1);
    metrics.quota_exceeded_error_per_namespace.add(name, 1);
  }
  const text = fourLetterWord('mntr', serving({ metrics }));
  const keys = text
    .trimEnd()
    .split('\n')
    .map((line) => line.split('\t')[0]!);
  assert.deepEqual(
    keys.filter((key) => !/^zk_\w[\w.-]{0,300}$/.test(key)),
    [],
  );
  assert.equal(new Set(keys).size, keys.length);
  assert.equal(keys.filter((key) => /cnt_.*_write_per_namespace$/.test(key)).length, names.length);
  assert.ok(keys.includes('zk_cnt_a.b-c_write_per_namespace'));
});

test('the path of a watch or an ephemeral node cannot add a line to a four-letter word', () => {
  const path = '/a\n0x1\r\u2028';
  const status = serving({
    watches: {
      ...serving().watches,
      bySession: [{ session: A, paths: [path] }],
      byPath: [{ path, sessions: [A] }],
    },
    ephemerals: [{ session: A, paths: [path] }],
  });
  for (const word of ['wchc', 'wchp', 'dump'] as const) {
    assert.ok(fourLetterWord(word, status).includes('/a\\u000a0x1\\u000d\\u2028\n'), word);
  }
});

test('dump lists a session with 200,000 ephemeral nodes', () => {
  const paths = Array.from({ length: 200_000 }, (_, i) => `/${i}`);
  const text = fourLetterWord('dump', serving({ ephemerals: [{ session: A, paths }] }));
  assert.ok(text.includes('\t/199999\n'));
});

test('stat has the lines that the check of Datadog expects, in its order', () => {
  for (const status of STATUSES) {
    const [version = '', clients, ...rest] = fourLetterWord('stat', status).split('\n');
    assert.match(version, /^Zookeeper version: \d+\.\d+\.\d+-[^,]+,/);
    assert.equal(clients, 'Clients:');
    const numbers = rest.slice(rest.indexOf('') + 1);
    const names = numbers.map((line) => line.split(':')[0]).slice(0, 8);
    assert.deepEqual(names, [
      'Latency min/avg/max',
      'Received',
      'Sent',
      'Connections',
      'Outstanding',
      'Zxid',
      'Mode',
      'Node count',
    ]);
    const [latency, received, sent, connections, outstanding, zxid, , nodes] = numbers.map(
      (line) => line.split(': ')[1]!,
    );
    assert.match(latency!, /^\d+\/\d+\.\d+\/\d+$/);
    assert.match(zxid!, /^0x[0-9a-f]+$/);
    for (const count of [received, sent, connections, outstanding, nodes]) {
      assert.match(count!, /^\d+$/);
    }
  }
});

test('mntr has a number or a state in each line for the check of Datadog', () => {
  for (const status of STATUSES) {
    const lines = fourLetterWord('mntr', status).trimEnd().split('\n').slice(1);
    const pairs = lines.map((line) => line.split(/\s+/)).filter(({ length }) => length === 2);
    // It skips lines with more than two words.
    assert.ok(lines.length - pairs.length <= 1);
    const odd = pairs.filter(
      ([name, value]) => name !== 'zk_server_state' && Number.isNaN(+value!),
    );
    assert.deepEqual(odd, []);
  }
});

test('the first 2048 bytes of mntr have all that check_zookeeper.py shows', () => {
  for (const status of STATUSES) {
    const lines = fourLetterWord('mntr', status).slice(0, 2048).split('\n').slice(0, -1);
    const names = new Set(lines.map((line) => line.split('\t')[0]));
    const missing = KEYS_OF_CHECK_ZOOKEEPER.filter((name) => !names.has(name));
    assert.deepEqual(missing, []);
  }
});

/** Keys in ZooKeeper's own documentation of the script and in its templates. */
const KEYS_OF_CHECK_ZOOKEEPER = [
  'zk_version',
  'zk_server_state',
  'zk_avg_latency',
  'zk_max_latency',
  'zk_min_latency',
  'zk_packets_received',
  'zk_packets_sent',
  'zk_num_alive_connections',
  'zk_outstanding_requests',
  'zk_znode_count',
  'zk_watch_count',
  'zk_ephemerals_count',
  'zk_approximate_data_size',
  'zk_open_file_descriptor_count',
  'zk_max_file_descriptor_count',
];
