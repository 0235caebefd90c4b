/**
 * Input and output of one connection: four-letter words, split requests, clients that do not read.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import { handshakeFrame, requestFrame } from '../../../../support/frames.ts';
import { addWatch, create, read, setData } from '../../../../support/vectors/requests.ts';

const MIB = 1 << 20;

/** Returns the reply to bytes on a new connection, and how the connection ends. */
function answerTo(server: InProcessServer, ...chunks: readonly (string | Buffer)[]): string {
  const connection = server.connect();
  for (const chunk of chunks) connection.send(Buffer.from(chunk));
  server.settle();
  return `${connection.take().toString()} ${connection.ended ?? 'open'}`;
}

// -- four-letter words
// --------------------------------------------------------------------------------------

test('a connection answers a four-letter word and closes', async () => {
  const server = await InProcessServer.start();
  assert.equal(answerTo(server, 'ruok'), 'imok closed');
  assert.equal(answerTo(server, 'ruok\n'), 'imok closed');
  assert.equal(answerTo(server, 'isro'), 'rw closed');
  assert.match(answerTo(server, 'srvr'), /^Zookeeper version: [\s\S]*\nMode: standalone\n/);
});

test('a connection answers a four-letter word when it arrives in single bytes', async () => {
  const server = await InProcessServer.start();
  assert.equal(answerTo(server, 'r', 'u', 'o'), ' open');
  assert.equal(answerTo(server, 'r', 'u', 'o', 'k'), 'imok closed');
});

test('a connection answers a four-letter word when the client has closed its side', async () => {
  const server = await InProcessServer.start();
  const connection = server.connect();
  connection.send(Buffer.from('ruok'));
  connection.finish();
  server.settle();
  assert.equal(connection.take().toString(), 'imok');
  assert.equal(connection.ended, 'closed');
  assert.equal(server.peer.metrics.connection_drop_count.value, 0);
});

test('a connection rejects a four-letter word with a message when it is not in the whitelist', async () => {
  const server = await InProcessServer.start({ config: { fourLetterWords: new Set(['ruok']) } });
  const not = (word: string): string =>
    `${word} is not executed because it is not in the whitelist.\n closed`;
  assert.equal(answerTo(server, 'stat'), not('stat'));
  assert.equal(answerTo(server, 'stmk'), not('stmk'), 'without waiting for its mask');
  assert.equal(answerTo(server, Buffer.from('fff4fffd06', 'hex')), not('telnet close'));
  assert.equal(answerTo(server, 'ruok'), 'imok closed');
});

test('a connection reads the first four bytes as a length when they are no four-letter word', async () => {
  const server = await InProcessServer.start();
  for (const bytes of ['RUOK', 'quit', 'abcd']) assert.equal(answerTo(server, bytes), ' closed');
});

test('stmk waits for its trace mask, and gtmk returns it', async () => {
  const fourLetterWords = new Set(['stmk', 'gtmk']);
  const server = await InProcessServer.start({ config: { fourLetterWords } });
  assert.equal(answerTo(server, 'gtmk'), '306 closed');
  assert.equal(answerTo(server, 'stmk', Buffer.alloc(7)), ' open');
  const mask = Buffer.from('0000000100000002', 'hex');
  assert.equal(
    answerTo(server, 'stm', 'k', mask.subarray(0, 3), mask.subarray(3)),
    '4294967298 closed',
  );
  assert.equal(answerTo(server, 'gtmk'), '4294967298 closed');
});

test('a connection answers four-letter words when the server is not serving', async () => {
  const fourLetterWords = new Set(['ruok', 'srvr', 'isro', 'mntr', 'hash', 'envi']);
  const server = await InProcessServer.start({ started: false, config: { fourLetterWords } });
  const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests';
  assert.equal(answerTo(server, 'ruok'), 'imok closed');
  assert.equal(answerTo(server, 'srvr'), `${NOT_SERVING}\n closed`);
  assert.equal(answerTo(server, 'mntr'), `${NOT_SERVING}\n closed`);
  assert.equal(answerTo(server, 'hash'), `${NOT_SERVING} closed`);
  assert.equal(answerTo(server, 'isro'), 'null closed');
  assert.match(answerTo(server, 'envi'), /^Environment:\n/);
});

test('a connection does not recognize four-letter words when it has a session', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  client.connection.send(Buffer.from('ruok'));
  server.advance(500);
  assert.deepEqual([client.ended, client.connection.take().length], ['closed', 0]);
});

test('a connection ignores all bytes after a four-letter word', async () => {
  const server = await InProcessServer.start();
  const connection = server.connect();
  connection.send(Buffer.concat([Buffer.from('ruok'), handshakeFrame()]));
  connection.send(handshakeFrame());
  server.settle();
  assert.equal(connection.take().toString(), 'imok');
  assert.equal(server.recovery.database.sessions.size, 0);
});

// -- split requests
// -------------------------------------------------------------------------------------------

test('a connection returns the same replies however the requests are split into chunks', async () => {
  const requests = [
    create('/a', { data: 'x'.repeat(300) }),
    read(OpCode.getData, '/a'),
    setData('/a', 'y'),
    read(OpCode.getChildren2, '/'),
    { op: OpCode.ping },
    read(OpCode.exists, '/missing'),
  ];
  const frames = requests.map((request, i) => requestFrame(request, i + 1));
  const stream = Buffer.concat([handshakeFrame(), ...frames]);
  const answers = new Set<string>();
  for (const chunkBytes of [1, 2, 3, 7, 50, 1000]) {
    const server = await InProcessServer.start();
    const client = server.client();
    for (let at = 0; at < stream.length; at += chunkBytes) {
      client.connection.send(stream.subarray(at, at + chunkBytes));
    }
    server.settle();
    answers.add(client.connection.take().toString('hex'));
  }
  assert.equal(answers.size, 1);
});

test('a connection sends the replies of one turn in one write', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  const frames = Array.from({ length: 100 }, (_, i) =>
    requestFrame(read(OpCode.getData, '/'), i + 1),
  );
  client.connection.stall();
  client.connection.send(Buffer.concat(frames));
  server.settle();
  client.connection.unstall();
  client.connection.step();
  const bytes = client.connection.take();
  assert.equal(bytes.length, 100 * (4 + 16 + 4 + 68));
});

test('a connection keeps bytes that arrive while reading is paused', async () => {
  const server = await InProcessServer.start();
  // The test drives the connection itself, because the simulated network honours `pause`.
  const sent: Buffer[] = [];
  const handler = server.peer.accept({
    remoteAddress: '127.0.0.1',
    remotePort: 1,
    write: (bytes, done) => {
      sent.push(Buffer.from(bytes));
      done();
    },
    pause: () => {},
    resume: () => {},
    end: () => {},
    destroy: () => {},
  });
  assert(handler !== undefined);
  server.isDiskHeld = true;
  handler.onData(handshakeFrame());
  for (const path of ['/a', '/b']) handler.onData(requestFrame(create(path), 1));
  server.settle();
  assert.equal(sent.length, 0);
  server.isDiskHeld = false;
  server.settle();
  assert.notEqual(server.recovery.database.tree.find('/b'), -1);
});

// -- the end of a connection
// ------------------------------------------------------------------------------------

test('a connection sends no more replies when the client closes its side, and the session stays open', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  server.isDiskHeld = true;
  client.send(create('/a'));
  client.connection.finish();
  server.settle();
  assert.equal(client.ended, 'closed');
  server.isDiskHeld = false;
  server.settle();
  assert.deepEqual(client.take(), []);
  assert.notEqual(server.recovery.database.tree.find('/a'), -1);
  assert.equal(server.recovery.database.sessions.size, 1);
  assert.equal(server.peer.metrics.connection_drop_count.value, 1);
});

test('the server executes pending writes and keeps the session when a connection fails', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  client.send(create('/a'));
  client.send(read(OpCode.getData, '/a'));
  server.isDiskHeld = true;
  server.settle();
  client.connection.reset();
  server.settle();
  server.isDiskHeld = false;
  server.settle();
  assert.equal(server.session().request(read(OpCode.getData, '/a')).err, 0);
});

// -- clients that do not read
// -----------------------------------------------------------------------------------

/** Creates a node of 512 KiB. The tests read it without reading the replies. */
async function withLargeNode(): Promise<{ server: InProcessServer; client: NetworkClient }> {
  const server = await InProcessServer.start();
  const client = server.session({ timeOutMs: 40_000 });
  client.request(create('/large', { data: 'x'.repeat(MIB / 2) }));
  return { server, client };
}

test('a connection pauses reading when the client does not read replies, until half of them are sent', async () => {
  const { server, client: reader } = await withLargeNode();
  const client = server.session({ timeOutMs: 40_000 });
  client.connection.stall();
  for (let i = 0; i < 20; i += 1) client.send(read(OpCode.getData, '/large'));
  server.settle();
  assert.equal(client.connection.isPaused, true);
  assert(client.connection.unreadBytes > 0);
  assert.equal(client.ended, undefined);
  assert.equal(reader.request(read(OpCode.getData, '/large')).err, 0, 'others are served');
  client.connection.unstall();
  server.settle();
  assert.deepEqual(
    client.takeNotes(),
    Array.from({ length: 20 }, (_, i) => `reply ${i + 1} 0`),
  );
  assert.equal(client.connection.isPaused, false);
  assert.equal(server.peer.metrics.slow_reader_disconnect_count.value, 0);
});

test('long replies of one turn use the same memory when the client receives them', async () => {
  const { server, client } = await withLargeNode();
  const memories: ArrayBufferLike[] = [];
  client.connection.receiveAtOnce(({ buffer }) => memories.push(buffer));
  client.sendTogether(Array.from({ length: 8 }, () => read(OpCode.getData, '/large')));
  server.settle();
  const long = memories.filter(({ byteLength }) => byteLength > MIB / 2);
  assert.ok(long.length >= 8);
  assert.equal(new Set(long).size, 1);
  assert.equal(client.take().length, 8);
});

test('a connection queues a limited number of bytes when the client requests more than it reads', async () => {
  const { server } = await withLargeNode();
  const client = server.session({ timeOutMs: 40_000 });
  client.connection.stall();
  const before = process.memoryUsage().arrayBuffers;
  for (let i = 0; i < 200; i += 1) {
    client.send(read(OpCode.getData, '/large'));
    server.settle();
  }
  // The client requested 100 MiB.
  assert(process.memoryUsage().arrayBuffers - before < 8 * MIB);
  assert.equal(client.connection.isPaused, true);
});

test('a connection keeps reading when one reply exceeds the high-water mark and the client reads it', async () => {
  const server = await InProcessServer.start({ config: { juteMaxBufferBytes: 8 * MIB } });
  const client = server.session();
  client.request(create('/huge', { data: 'x'.repeat(4 * MIB) }));
  for (let i = 0; i < 5; i += 1) {
    assert.equal(client.request(read(OpCode.getData, '/huge')).err, 0);
  }
  assert.equal(client.connection.isPaused, false);
});

/** A path of 1000 bytes, whose node has watchers. */
const LONG_PATH = `/${'n'.repeat(999)}`;

async function withWatchers(): Promise<{
  readonly server: InProcessServer;
  readonly writer: NetworkClient;
  readonly slow: NetworkClient;
  readonly good: NetworkClient;
}> {
  // An eighth of it is the limit of all unsent output.
  const memory = { totalBytes: 256 * MIB, levels: async () => [], collectGarbage: () => {} };
  const server = await InProcessServer.start({ memory });
  const [writer, slow, good] = Array.from({ length: 3 }, () =>
    server.session({ timeOutMs: 40_000 }),
  ) as [NetworkClient, NetworkClient, NetworkClient];
  writer.request(create(LONG_PATH));
  for (const client of [slow, good]) client.request(addWatch(LONG_PATH, 0));
  return { server, writer, slow, good };
}

/** Triggers `count` events in one turn. */
function change(server: InProcessServer, writer: NetworkClient, count: number): void {
  writer.sendTogether(Array.from({ length: count }, () => setData(LONG_PATH, null)));
  server.settle();
  writer.take();
}

test('a connection closes at the limit, with a log message and a metric, when a watcher does not read', async () => {
  const { server, writer, slow, good } = await withWatchers();
  slow.connection.stall();
  let events = 0;
  while (slow.ended === undefined && events < 40_000) {
    change(server, writer, 500);
    events += 500;
  }
  assert.equal(slow.ended, 'reset');
  // Each round triggers 500 events of 1032 bytes. A block holds 15 of them, so the 62nd exceeds
  // 32 MiB.
  assert.equal(events, 62 * 500);
  assert.equal(good.ended, undefined);
  assert.equal(good.take().length, events);
  assert.equal(server.peer.metrics.slow_reader_disconnect_count.value, 1);
  const [line] = server.log.matching('client does not read its replies');
  assert.equal(line?.level, 'warn');
  assert((line?.fields['unsentBytes'] as number) > 30 * MIB);
  assert.match(String(line?.fields['client']), /^\/127\.0\.0\.1:\d+$/);
  assert.match(String(line?.fields['session']), /^0x1[0-9a-f]{14}$/);
  assert.equal(writer.request(create('/after')).err, 0);
});

test('a connection stays open when a client is still receiving one long reply', async () => {
  const server = await InProcessServer.start({ config: { juteMaxBufferBytes: 64 * MIB } });
  const writer = server.session();
  const reader = server.session();
  writer.request(create('/long', { data: 'x'.repeat(20 * MIB) }));
  writer.request(create('/watched'));
  reader.request(addWatch('/watched', 0));
  reader.connection.stall();
  reader.send(read(OpCode.getData, '/long'));
  server.settle();
  writer.request(setData('/watched', null));
  assert.equal(reader.ended, undefined);
  reader.connection.unstall();
  server.settle();
  assert.equal(reader.take().length, 2);
});

test('a connection stays open when a watcher reads from time to time', async () => {
  const { server, writer, slow } = await withWatchers();
  for (let round = 0; round < 3; round += 1) {
    slow.connection.stall();
    // About 2 MiB, which is above the high-water mark.
    for (let i = 0; i < 4; i += 1) change(server, writer, 500);
    slow.connection.unstall();
    server.settle();
    assert.equal(slow.take().length, 2000);
  }
  assert.equal(slow.ended, undefined);
});

test('a session expires when its client sends pings but does not read replies', async () => {
  const { server, client: maker } = await withLargeNode();
  const client = server.session({ timeOutMs: 4000 });
  client.connection.stall();
  for (let i = 0; i < 20; i += 1) client.send(read(OpCode.getData, '/large'));
  for (let i = 0; i < 8; i += 1) {
    client.ping();
    server.advance(1000);
  }
  assert.equal(server.recovery.database.sessions.size, 1, 'that of the one who made the node');
  assert.match(aliveConnections(server), /num_alive_connections\t1\n/);
  assert.equal(maker.ended, undefined);
});

test('a connection without a session closes when the client does not read the reply', async () => {
  const server = await InProcessServer.start({ config: { sessionlessCnxnTimeoutMs: 1000 } });
  const client = server.client();
  // The session is unavailable: the server writes the reply to the handshake, and then closes the
  // connection.
  client.connection.stall();
  client.sendHandshake();
  server.settle();
  server.advance(3000);
  assert.match(aliveConnections(server), /num_alive_connections\t1\n/);
  server.advance(20_000);
  assert.match(aliveConnections(server), /num_alive_connections\t0\n/);
});

/** Returns the metrics as lines of mntr. */
function aliveConnections(server: InProcessServer): string {
  const lines: string[] = [];
  server.peer.metrics.dump((name, value) => lines.push(`${name}\t${value}\n`));
  return lines.join('');
}
