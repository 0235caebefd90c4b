/** Status of a server in the answers to its four-letter words. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Config } from '../../../../../config/config-type.ts';
import { FOUR_LETTER_WORDS } from '../../../../../config/four-letter-words.ts';
import { int64ToHex } from '../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import { addWatch, create, read, setData } from '../../../../support/vectors/requests.ts';

function start(config: Partial<Config> = {}): Promise<InProcessServer> {
  return InProcessServer.start({
    config: { fourLetterWords: new Set(FOUR_LETTER_WORDS), hasWordWhitelist: true, ...config },
  });
}

function say(server: InProcessServer, word: string): string {
  const connection = server.connect();
  connection.send(Buffer.from(word));
  server.settle();
  assert.equal(connection.ended, 'closed');
  return connection.take().toString();
}

/** The value of a `zk_` line of mntr. */
function mntr(server: InProcessServer, key: string): string | undefined {
  return new RegExp(`^zk_${key}\\t(.*)$`, 'm').exec(say(server, 'mntr'))?.[1];
}

function sessionIdOf(server: InProcessServer): { client: NetworkClient; id: string } {
  const client = server.client();
  const response = client.handshake({ timeOutMs: 10_000 });
  assert(response !== undefined);
  return { client, id: `0x${int64ToHex(response.sessionId)}` };
}

test('srvr prints the counts of the server', async () => {
  const server = await start();
  const client = server.session();
  client.request(create('/a'));
  client.request(read(OpCode.getData, '/a'));
  const lines = say(server, 'srvr').split('\n');
  assert.deepEqual(lines.slice(1), [
    'Latency min/avg/max: 0/0.0/0',
    'Received: 4',
    'Sent: 3',
    'Connections: 2',
    'Outstanding: 0',
    'Zxid: 0x2',
    'Mode: standalone',
    'Node count: 6',
    '',
  ]);
});

test('stat and cons list all connections, including the one that sent the command', async () => {
  const server = await start();
  const { client, id } = sessionIdOf(server);
  client.request(create('/a'));
  assert.match(
    say(server, 'stat'),
    /Clients:\n \/127\.0\.0\.1:50000\[1\]\(queued=0,recved=2,sent=2\)\n \/127\.0\.0\.1:50001\[0\]\(queued=0,recved=1,sent=0\)\n\n/,
  );
  const [line] = say(server, 'cons').split('\n');
  assert.match(
    line ?? '',
    new RegExp(
      `^ /127\\.0\\.0\\.1:50000\\[1\\]\\(queued=0,recved=2,sent=2,sid=${id},lop=CREA,est=1700000000000,to=10000,lcxid=0x1,lzxid=0x2,`,
    ),
  );
});

test('srvr and stat count pending requests, and stat shows the connection as waiting for reads', async () => {
  const server = await start();
  const client = server.session();
  server.isDiskHeld = true;
  client.send(create('/a'));
  client.send(read(OpCode.getData, '/a'));
  server.settle();
  assert.match(say(server, 'srvr'), /\nOutstanding: 2\n/);
  assert.match(say(server, 'stat'), /50000\[1\]\(queued=2,recved=3,sent=1\)/);
  server.isDiskHeld = false;
  server.settle();
  assert.match(say(server, 'srvr'), /\nOutstanding: 0\n/);
});

test('stat shows the connection as waiting for writes when a client does not read', async () => {
  const server = await start();
  const client = server.session();
  client.connection.stall();
  client.send(read(OpCode.getData, '/'));
  server.settle();
  assert.match(say(server, 'stat'), /50000\[5\]/);
});

test('srst and crst reset the statistics', async () => {
  const server = await start();
  const client = server.session();
  client.request(create('/a'));
  assert.equal(say(server, 'crst'), 'Connection stats reset.\n');
  assert.match(say(server, 'stat'), /50000\[1\]\(queued=0,recved=0,sent=0\)/);
  assert.equal(say(server, 'srst'), 'Server stats reset.\n');
  assert.match(say(server, 'srvr'), /\nReceived: 1\nSent: 1\n/);
});

test('wchs, wchc and wchp list watches on data with their sessions', async () => {
  const server = await start();
  const { client, id } = sessionIdOf(server);
  client.request(read(OpCode.exists, '/a', true));
  client.request(addWatch('/b', 0));
  client.request(read(OpCode.getChildren, '/', true));
  assert.equal(say(server, 'wchs'), '1 connections watching 2 paths\nTotal watches:2\n');
  assert.equal(say(server, 'wchc'), `${id}\n\t/a\n\t/b\n\n`);
  assert.equal(say(server, 'wchp'), `/a\n\t${id}\n/b\n\t${id}\n\n`);
  assert.equal(mntr(server, 'watch_count'), '4');
});

test('dump lists sessions by expiry time, and their ephemerals', async () => {
  const server = await start();
  const { client, id } = sessionIdOf(server);
  client.request(create('/mine', { flags: 1 }));
  const dump = say(server, 'dump');
  assert.match(dump, /^SessionTracker dump:\nSession Sets \(1\)\/\(1\):\n1 expire at /);
  assert.match(dump, new RegExp(`\\t${id}\n`));
  assert.match(dump, new RegExp(`Sessions with Ephemerals \\(1\\):\n${id}:\n\t/mine\n`));
  assert.match(dump, /Connections Sets \(\d\)\/\(2\):/);
});

test('conf prints the configuration', async () => {
  const server = await start();
  assert.equal(
    say(server, 'conf'),
    [
      'clientPort=2181',
      'secureClientPort=-1',
      'dataDir=/data/version-2',
      'dataDirSize=0',
      'dataLogDir=/data/version-2',
      'dataLogSize=0',
      'tickTime=2000',
      'maxClientCnxns=60',
      'minSessionTimeout=4000',
      'maxSessionTimeout=40000',
      'clientPortListenBacklog=-1',
      'serverId=0',
      '',
    ].join('\n'),
  );
});

test('conf prints an absolute path when the data directory is relative', async () => {
  const server = await start({ dataDir: 'data', dataLogDir: 'data' });
  assert.match(say(server, 'conf'), /\ndataDir=\/data\/version-2\n/);
});

test('mntr prints the current values of gauges', async () => {
  const server = await start();
  const client = server.session();
  client.request(create('/a', { data: 'x'.repeat(100), flags: 1 }));
  client.request(setData('/', 'x'));
  const GAUGES: readonly (readonly [key: string, value: string])[] = [
    ['server_state', 'standalone'],
    ['num_alive_connections', '2'],
    ['outstanding_requests', '0'],
    ['znode_count', '6'],
    ['ephemerals_count', '1'],
    ['global_sessions', '1'],
    ['watch_count', '0'],
    ['uptime', '60000'],
  ];
  server.advance(3000);
  client.ping();
  server.clock.pass(57_000);
  for (const [key, value] of GAUGES) assert.equal(mntr(server, key), value, key);
  assert(Number(mntr(server, 'approximate_data_size')) > 100);
});

test('hash prints the digest of every 128th transaction', async () => {
  const server = await start();
  const client = server.session();
  for (let i = 0; i < 300; i += 1) client.send(setData('/', `${i}`));
  server.settle();
  assert.match(say(server, 'hash'), /^80: \d+\n100: \d+\n$/);
});
