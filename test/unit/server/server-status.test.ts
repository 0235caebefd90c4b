import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { askServer } from '../../../cli/connect/words/io/status-client.ts';
import { type SrvrAnswer, statusReport } from '../../../health/srvr-answer.ts';
import { parseSrvr } from '../../../protocol/word-replies.ts';

const SRVR = `Zookeeper version: 3.9.5-okapi.0.1.0, built on 2026-02-11 20:18 UTC
Latency min/avg/max: 0/0.0/0
Mode: standalone
Node count: 5
`;

/** Queries a server on a loopback port that calls `handle` for each connection. */
async function ask(handle: (socket: Socket) => void, timeoutMs: number): Promise<SrvrAnswer> {
  const sockets = new Set<Socket>();
  const listener = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    handle(socket);
  });
  listener.listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  try {
    return await askServer({ host: '127.0.0.1', port }, { timeoutMs });
  } finally {
    for (const socket of sockets) socket.destroy();
    listener.close();
  }
}

test('the report is the line of zkServer.sh when the server serves, otherwise the reason and a remedy', () => {
  const cases: readonly [answer: SrvrAnswer, text: string, exitCode: number][] = [
    [
      parseSrvr('Mode: leader\nRefusal causes: disk\n'),
      'Mode: leader\nThe server refuses writes that add data: zk:2181 is low on disk space; free disk space or enlarge the volume.\nTo let a voter with room take over, start the voters that are down, and run okapi drain --undo on those that are drained.',
      5,
    ],
    [
      parseSrvr('Mode: follower\nRefusal causes: disk\n'),
      'Mode: follower\nWarning: zk:2181 is low on disk space; free disk space or enlarge the volume.',
      3,
    ],
    [
      parseSrvr('Mode: read-only\n'),
      'Mode: read-only\nThe server refuses writes that add data: zk:2181 is read-only, without a quorum; start the missing members, or repair the network.',
      1,
    ],
    [parseSrvr('Mode: leader\n'), 'Mode: leader', 0],
    [
      parseSrvr('This ZooKeeper instance is not currently serving requests\n'),
      'The server at zk:2181 runs, but does not serve clients: This ZooKeeper instance is not currently serving requests',
      1,
    ],
    [
      parseSrvr('srvr is not executed because it is not in the whitelist.\n'),
      'The server at zk:2181 does not answer srvr; add it to 4lw.commands.whitelist.',
      1,
    ],
    [
      parseSrvr(''),
      'zk:2181 closed the connection without an answer. It may be another kind of server, or expect TLS.',
      1,
    ],
    [
      { kind: 'notServing', obstacle: 'waits: for 2' },
      'The server at zk:2181 runs, but does not serve clients: it waits: for 2',
      1,
    ],
    [
      { kind: 'refused' },
      'No server listens at zk:2181. It is probably not running, or on another port.',
      1,
    ],
    [{ kind: 'unknownHost' }, 'The host of zk:2181 is not known.', 1],
    [{ kind: 'timeout', afterMs: 5 }, 'The server at zk:2181 did not answer within 5 ms.', 1],
    [{ kind: 'failed', reason: 'x' }, 'The server at zk:2181 cannot be asked: x', 1],
  ];
  for (const [answer, text, exitCode] of cases) {
    assert.deepEqual(statusReport(answer, 'zk:2181'), { text, exitCode });
  }
});

test('the status query sends srvr over TCP', async () => {
  const answer = await ask((socket) => {
    socket.once('data', (request) => {
      socket.end(request.toString() === 'srvr' ? SRVR : 'what?');
    });
  }, 5000);
  assert.deepEqual(answer, parseSrvr(SRVR));
});

test('the status query ends with a timeout when the server sends nothing', async () => {
  assert.deepEqual(await ask(() => undefined, 50), { kind: 'timeout', afterMs: 50 });
});

test('the status query fails when the answer is too long', async () => {
  const answer = await ask((socket) => socket.write(Buffer.alloc(200_000, 'x')), 5000);
  assert.equal(answer.kind, 'failed');
});

test('the status query reports a refused connection when no server listens on the port', async () => {
  const listener = createServer();
  listener.listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  listener.close();
  await once(listener, 'close');
  assert.deepEqual(await askServer({ host: '127.0.0.1', port }, { timeoutMs: 5000 }), {
    kind: 'refused',
  });
});
