import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EXCESS_WAIT_MS } from '../../../../../server/clients/connection/excess-connection.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import type { SimConnection } from '../../../../sim/network.ts';

function ends(connections: readonly SimConnection[]): (string | undefined)[] {
  return connections.map(({ ended }) => ended);
}

function metric(server: InProcessServer): number {
  return server.peer.metrics.connection_rejected.value;
}

test('the listener closes a connection when its address has maxClientCnxns, and accepts others', async () => {
  const server = await InProcessServer.start({ config: { maxClientCnxns: 2 } });
  const mine = [1, 2, 3].map(() => server.connect({ address: '10.0.0.1' }));
  const theirs = server.connect({ address: '10.0.0.2' });
  server.advance(EXCESS_WAIT_MS);
  assert.deepEqual(ends([...mine, theirs]), [undefined, undefined, 'reset', undefined]);
  assert.equal(metric(server), 1);
  const [line] = server.log.matching('connection rejected');
  assert.equal(line?.fields['client'], '10.0.0.1');
  assert.match(String(line?.fields['reason']), /maxClientCnxns/);
});

test('the listener closes a connection from any address when the server has maxCnxns', async () => {
  const server = await InProcessServer.start({ config: { maxCnxns: 2, maxClientCnxns: 0 } });
  const all = [1, 2, 3, 4].map((i) => server.connect({ address: `10.0.0.${i}` }));
  server.advance(EXCESS_WAIT_MS);
  assert.deepEqual(ends(all), [undefined, undefined, 'reset', 'reset']);
  assert.match(
    String(server.log.matching('connection rejected')[0]?.fields['reason']),
    /\(maxCnxns\)/,
  );
});

test('the listener accepts any number of connections when the limit is 0', async () => {
  const server = await InProcessServer.start({ config: { maxCnxns: 0, maxClientCnxns: 0 } });
  const all = Array.from({ length: 200 }, () => server.connect());
  server.settle();
  assert.equal(ends(all).filter(Boolean).length, 0);
});

/** Ways in which a connection ends. */
const WAYS_TO_GO: Readonly<Record<string, (server: InProcessServer, c: SimConnection) => void>> = {
  'the client closes': (_server, connection) => connection.finish(),
  'the connection fails': (_server, connection) => connection.reset(),
  'the server answers a four-letter word': (_server, connection) =>
    connection.send(Buffer.from('ruok')),
  'the server refuses what it gets': (_server, connection) =>
    connection.send(Buffer.from('ffffffff', 'hex')),
  'nothing is said': (server) => server.advance(60_000),
};

for (const [way, go] of Object.entries(WAYS_TO_GO)) {
  test(`the listener accepts another connection when ${way}`, async () => {
    const server = await InProcessServer.start({ config: { maxClientCnxns: 1 } });
    for (let round = 0; round < 3; round += 1) {
      const connection = server.connect();
      server.settle();
      assert.equal(connection.ended, undefined, `round ${round}`);
      go(server, connection);
      server.settle();
      assert.notEqual(
        [connection.ended, connection.isOver].join(),
        [undefined, false].join(),
        `round ${round}`,
      );
    }
    assert.equal(metric(server), 0);
  });
}

test('the listener does not count rejected connections', async () => {
  const server = await InProcessServer.start({ config: { maxClientCnxns: 1 } });
  const first = server.connect();
  for (let i = 0; i < 5; i += 1) server.connect();
  server.advance(EXCESS_WAIT_MS);
  first.finish();
  server.settle();
  const next = server.connect();
  server.settle();
  assert.equal(next.ended, undefined);
  assert.equal(metric(server), 5);
});

for (const config of [{ maxCnxns: 2 }, { maxClientCnxns: 2 }]) {
  test(`a server at ${JSON.stringify(config)} answers four-letter words, and no client`, async () => {
    const server = await InProcessServer.start({ config });
    const sessions = [server.session(), server.session()];
    const probe = server.connect();
    for (const part of ['ru', 'ok']) {
      probe.send(Buffer.from(part));
      server.settle();
    }
    assert.equal(probe.take().toString(), 'imok');
    assert.equal(metric(server), 0);
    const client = server.client();
    assert.equal(client.handshake(), undefined);
    assert.equal(client.connection.ended, 'reset');
    assert.equal(metric(server), 1);
    assert.deepEqual(ends(sessions.map(({ connection }) => connection)), [undefined, undefined]);
  });
}

for (const limit of ['maxCnxns', 'maxClientCnxns'] as const) {
  test(`${limit} counts as reached only while clients fill it`, async () => {
    const server = await InProcessServer.start({ config: { [limit]: 2 } });
    const none = { maxCnxns: false, openFiles: false, maxClientCnxns: false };
    const first = server.session();
    const probe = server.connect();
    server.settle();
    assert.deepEqual(server.peer.reachedLimits, none);
    probe.finish();
    server.settle();
    server.session();
    assert.deepEqual(server.peer.reachedLimits, { ...none, [limit]: true });
    first.connection.finish();
    server.settle();
    assert.deepEqual(server.peer.reachedLimits, none);
  });
}

test('at maxCnxns, a client replaces a silent connection of an address that has more', async () => {
  const server = await InProcessServer.start({ config: { maxCnxns: 3 } });
  const session = server.client({ address: '10.0.0.1' });
  session.handshake();
  const silent = [1, 2].map(() => server.connect({ address: '10.0.0.1' }));
  server.settle();
  assert.equal(server.client({ address: '10.0.0.1' }).handshake(), undefined);
  assert.notEqual(server.client({ address: '10.0.0.2' }).handshake(), undefined);
  assert.deepEqual(ends([session.connection, ...silent]), [undefined, 'reset', undefined]);
});

test('an address has at most 32 connections above its limit, and displaces no others', async () => {
  const server = await InProcessServer.start({ config: { maxCnxns: 1 } });
  server.session();
  const probe = server.connect({ address: '10.0.0.2' });
  const flood = Array.from({ length: 500 }, () => server.connect({ address: '10.0.0.1' }));
  server.settle();
  assert.equal(ends(flood).filter((end) => end === undefined).length, 32);
  probe.send(Buffer.from('ruok'));
  server.settle();
  assert.equal(probe.take().toString(), 'imok');
});

test('an address keeps at most 100 connections open after their four-letter words', async () => {
  const server = await InProcessServer.start();
  let destroyedCount = 0;
  for (let i = 0; i < 300; i += 1) {
    const handler = server.peer.accept({
      remoteAddress: '10.0.0.1',
      remotePort: i,
      write: (_bytes, done) => done(),
      pause: () => {},
      resume: () => {},
      end: () => {},
      destroy: () => {
        destroyedCount += 1;
      },
    });
    handler?.onData(Buffer.from('ruok'));
    if (i < 150) handler?.onClose();
  }
  assert.equal(destroyedCount, 50);
});
