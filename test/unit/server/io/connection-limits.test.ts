/** The limits for each address on real sockets: HTTP, TLS handshakes, and the ports of servers. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { TcpNetwork } from '../../../../election/io/tcp-network.ts';
import { type AcceptedTls, TlsAcceptor } from '../../../../security/tls/io/tls-acceptor.ts';
import { HttpPort } from '../../../../server/io/http/http-port.ts';
import { textReply } from '../../../../server/ops/http/http-message.ts';
import { SimLog } from '../../../sim/in-process-server.ts';
import { EventQueue } from '../../../support/event-queue.ts';
import { skipWithoutAddresses } from '../../../support/loopback.ts';

const skip = await skipWithoutAddresses('127.0.0.2', '127.0.0.3', '127.0.0.4');

/** Opens connections to a port, and reports the number of each one that is closed. */
class Peers {
  readonly closed: EventQueue<number> = new EventQueue();
  readonly #port: number;
  readonly #sockets: Socket[] = [];

  constructor(t: TestContext, port: number) {
    this.#port = port;
    t.after(() => {
      for (const socket of this.#sockets) socket.destroy();
    });
  }

  /** Connects from the address 127.0.0.`host`. */
  async open(host: number): Promise<Socket> {
    const socket = connect({
      host: '127.0.0.1',
      port: this.#port,
      localAddress: `127.0.0.${host}`,
    });
    const index = this.#sockets.push(socket) - 1;
    socket.on('error', () => {}).on('close', () => this.closed.push(index));
    await once(socket.resume(), 'connect');
    return socket;
  }
}

async function ask(socket: Socket, text: string): Promise<string> {
  socket.write(text);
  return String((await once(socket, 'data'))[0]);
}

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;

/** Starts a port that reports the path of each request, and never answers `/busy`. */
async function startHttp(t: TestContext): Promise<{ peers: Peers; paths: EventQueue<string> }> {
  const paths = new EventQueue<string>();
  const http = new HttpPort({
    answer: async ({ path }) => {
      paths.push(path);
      return path === '/busy' ? new Promise(() => {}) : textReply(200, 'ok');
    },
    idleTimeoutMs: 600_000,
    onInsecureAdmin: () => {},
    log: new SimLog(),
  });
  const port = await http.listen(
    'admin',
    { host: '127.0.0.1', port: 0 },
    { key: 'admin.serverPort', tls: null },
  );
  t.after(() => http.close());
  return { peers: new Peers(t, port!), paths };
}

test('above 100 HTTP connections, the oldest idle one of the address is closed', {
  skip,
}, async (t) => {
  const { peers, paths } = await startHttp(t);
  const other = await peers.open(3);
  await ask(other, get('/'));
  await paths.next();
  (await peers.open(2)).write(get('/busy'));
  await paths.next();
  for (let i = 0; i < 100; i++) assert.match(await ask(await peers.open(2), get('/')), / 200 /);
  assert.equal(await peers.closed.next(), 2);
  assert.match(await ask(other, get('/')), / 200 /);
});

test('a probe is answered while all HTTP connections are busy', { skip }, async (t) => {
  const { peers, paths } = await startHttp(t);
  for (let i = 0; i < 200; i++) {
    (await peers.open(2 + (i % 4))).write(get('/busy'));
    await paths.next();
  }
  assert.match(await ask(await peers.open(1), get('/livez')), / 200 /);
  assert.equal(await peers.closed.next(), 0);
});

test('pipelined HTTP requests are executed one by one, up to 100', { skip }, async (t) => {
  const { peers, paths } = await startHttp(t);
  const socket = await peers.open(1);
  socket.write(get('/a') + get('/b') + get('/busy') + get('/never'));
  for (const path of ['/a', '/b', '/busy']) assert.equal(await paths.next(), path);
  socket.write(get('/never').repeat(100));
  assert.equal(await peers.closed.next(), 0);
  await ask(await peers.open(1), get('/last'));
  assert.equal(await paths.next(), '/last');
});

const HANDSHAKE_CASES: readonly [Partial<AcceptedTls>, hosts: number[], closed: number][] = [
  [{ handshakeQuota: { perAddress: 2, total: 9 } }, [3, 2, 2, 2], 1],
  [{ handshakeQuota: { perAddress: 9, total: 3 } }, [3, 2, 2, 4], 1],
  [{ maxHandshakes: 3 }, [3, 2, 2, 4], 1],
  [{ maxHandshakes: 3 }, [3, 2, 2, 2], 3],
];

for (const [limits, hosts, closed] of HANDSHAKE_CASES) {
  test(`with ${JSON.stringify(limits)}, TLS handshakes of ${hosts} close number ${closed}`, {
    skip,
  }, async (t) => {
    const accepted = new EventQueue<null>();
    const failed = new EventQueue<null>();
    const handshakeCount = new SharedArrayBuffer(4);
    const acceptor = new TlsAcceptor(
      {
        context: { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' },
        clientAuth: 'none',
        acceptsPlainText: false,
        handshakeTimeoutMs: 600_000,
        handshakeCount,
        ...limits,
      },
      { onSocket: () => {}, onFailed: () => failed.push(null) },
    );
    const server = createServer((socket) => {
      acceptor.accept(socket);
      socket.once('data', () => accepted.push(null)).once('close', () => accepted.push(null));
    }).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    const peers = new Peers(t, (server.address() as AddressInfo).port);
    for (const host of hosts) {
      // The first byte of a handshake.
      (await peers.open(host)).write(Buffer.of(0x16));
      await accepted.next();
    }
    assert.equal(await peers.closed.next(), closed);
    if (closed < 3) await failed.next();
    assert.equal(Atomics.load(new Int32Array(handshakeCount), 0), 3);
  });
}

test('on a port for servers, only unanswered connections of a full address make room', {
  skip,
}, async (t) => {
  const ports = new EventQueue<number>();
  const listener = new TcpNetwork().listen([{ host: '127.0.0.1', port: 0 }], {
    onListening: (port) => ports.push(port),
    onFailed: (reason) => assert.fail(reason),
    onLink: (link) => ({ onData: (chunk) => link.write(chunk), onClosed: () => {} }),
  });
  t.after(() => listener.close());
  const peers = new Peers(t, await ports.next());
  const other = await peers.open(3);
  for (let i = 0; i < 199; i++) await ask(await peers.open(2), 'member');
  await peers.open(2);
  assert.equal(await ask(await peers.open(2), 'member'), 'member');
  assert.equal(await peers.closed.next(), 200);
  await peers.open(2);
  assert.equal(await peers.closed.next(), 202);
  assert.equal(await ask(other, 'member'), 'member');
});
