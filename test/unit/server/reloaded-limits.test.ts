/** A server that has reloaded a limit behaves as one that was started with it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../config/config.ts';
import { RunningConfig } from '../../../config/running-config.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { InProcessServer } from '../../sim/in-process-server.ts';
import type { NetworkClient } from '../../sim/network-client.ts';
import { create, multi, read } from '../../support/vectors/requests.ts';

function parse(lines: string) {
  const text = `dataDir=/data\nclientPort=2181\npreAllocSize=0\n${lines.replaceAll(' ', '\n')}`;
  return parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() });
}

async function start(lines: string) {
  const parsed = parse(lines);
  const server = await InProcessServer.start({ config: parsed.config });
  const running = new RunningConfig({ ...parsed, config: server.config });
  return { server, reload: (next: string) => running.plan(parse(next)).apply() };
}

type Probe = (server: InProcessServer, client: NetworkClient) => unknown;

const handshakes: Probe = (server) =>
  Array.from({ length: 4 }, () => server.client().handshake()?.timeOut ?? null);

/** Writes while the disk takes 2 s. */
const burst: Probe = (server, client) => {
  const { proposal_count: proposals } = server.peer.metrics;
  server.isDiskHeld = true;
  for (let i = 0; i < 6; i++) client.send(create(`/${i}`, { data: 'x'.repeat(500) }));
  server.settle();
  const pending = proposals.value;
  server.advance(2000);
  server.isDiskHeld = false;
  server.settle();
  const warnings = server.log.lines.filter(({ level }) => level === 'warn').length;
  return { pending, notes: client.takeNotes(), ended: client.ended, warnings };
};

const writesAtOnce: Probe = (server, client) => {
  for (const path of ['/a', '/b']) client.send(create(path));
  server.settle();
  server.advance(50);
  return client.takeNotes();
};

const readsTwo: Probe = (_, client) => {
  const part = read(OpCode.getChildren, '/zookeeper');
  return client.request(multi(OpCode.multiRead, [part, part])).err;
};

const exceedsQuota: Probe = (_, client) => {
  client.request(create('/a'));
  client.request(create('/zookeeper/quota/a'));
  const data = 'count=-1,bytes=-1=;countHardLimit=1;byteHardLimit=-1';
  client.request(create('/zookeeper/quota/a/zookeeper_limits', { data }));
  client.request(create('/zookeeper/quota/a/zookeeper_stats', { data: 'count=0,bytes=0' }));
  return client.request(create('/a/b')).err;
};

const DELAY = 'flushDelay=9000';
const CASES: readonly (readonly [from: string, to: string, probe: Probe])[] = [
  ['', 'maxClientCnxns=2', handshakes],
  ['', 'maxCnxns=2', handshakes],
  ['', 'maxSessionTimeout=6000', handshakes],
  ['', 'connection_throttle_tokens=2', handshakes],
  ['connection_throttle_tokens=2', '', handshakes],
  ['connection_throttle_tokens=900', 'connection_throttle_tokens=2', handshakes],
  ['', 'globalOutstandingLimit=2', burst],
  ['', 'request_throttle_max_requests=2', burst],
  ['requestThrottleLimit=2', 'requestThrottleLimit=2 throttled_op_wait_time=100', burst],
  ['', 'largeRequestThreshold=100 largeRequestMaxBytes=1000', burst],
  ['', 'slowRequestThresholdMs=5000', burst],
  ['', 'fsync.warningthresholdms=5000', burst],
  ['', DELAY, writesAtOnce],
  [DELAY, `${DELAY} maxWriteQueuePollTime=10`, writesAtOnce],
  [DELAY, `${DELAY} maxBatchSize=2`, writesAtOnce],
  ['', 'multiRead.maxOps=1', readsTwo],
  ['', 'multiRead.maxResponseBytes=1', readsTwo],
  ['', 'maxChildrenReplyBytes=1', writesAtOnce],
  ['', 'enforceQuota=true', exceedsQuota],
  ['enforceQuota=true', '', exceedsQuota],
];

for (const [from, to, probe] of CASES) {
  test(`a reload from "${from}" to "${to}" has the effect of a restart`, async () => {
    const outcome = async (first: string, second: string): Promise<unknown> => {
      const { server, reload } = await start(first);
      const client = server.client();
      client.sendHandshake({ timeOutMs: 60_000 });
      server.advance(4000);
      client.take();
      reload(second);
      return probe(server, client);
    };
    const expected = await outcome(to, to);
    assert.notDeepEqual(await outcome(from, from), expected, 'the probe sees the setting');
    assert.deepEqual(await outcome(from, to), expected);
  });
}

test('large requests that were pending during a reload do not count for ever', async () => {
  const limit = 'largeRequestThreshold=100 largeRequestMaxBytes=1000';
  const { server, reload } = await start(limit);
  const client = server.session();
  const data = 'x'.repeat(600);
  server.isDiskHeld = true;
  client.send(create('/a', { data }));
  server.settle();
  reload('');
  server.isDiskHeld = false;
  server.settle();
  reload(limit);
  assert.equal(server.session().request(create('/b', { data })).err, 0);
});

test('a lower maxSessionTimeout leaves earlier sessions their timeout, also when they resume', async () => {
  const { server, reload } = await start('');
  const timeOutMs = 50_000;
  const early = server.client().handshake({ timeOutMs })!;
  reload('maxSessionTimeout=20000');
  const middle = server.client().handshake({ timeOutMs })!;
  reload('maxSessionTimeout=6000');
  const late = server.client().handshake({ timeOutMs })!;
  const resumed = [early, middle, late].map(
    ({ sessionId, passwd }) =>
      server.client().handshake({ sessionId, passwd: Buffer.from(passwd!), timeOutMs })?.timeOut,
  );
  assert.deepEqual(resumed, [50_000, 20_000, 6000]);
});
