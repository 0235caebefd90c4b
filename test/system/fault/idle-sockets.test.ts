/**
 * Ten thousand silent connections: half of them have a session, and half have not even sent a
 * handshake.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { metric } from '../../support/metric.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';
import { WireClient } from '../../support/wire-client.ts';
import { residentBytes, startWitness } from './bad-input-witness.ts';

const SOCKETS = 10_000;
/** With fewer sockets the test has no meaning. */
const LEAST_SOCKETS = 1_000;
/** Number of file descriptors that the test and the server need for other purposes. */
const OTHER_DESCRIPTORS = 200;
const AT_ONCE = 100;
/** Includes the socket, the buffers and the session. */
const BYTES_PER_SOCKET = 30 << 10;

/**
 * Returns the number of sockets that one process may have. Node.js raises its soft limit to the
 * hard one.
 */
async function socketCount(): Promise<number> {
  const limits = await readFile('/proc/self/limits', 'utf8');
  const hard = /^Max open files\s+\d+\s+(\d+)/m.exec(limits)?.[1];
  return hard === undefined ? SOCKETS : Math.min(SOCKETS, Number(hard) - OTHER_DESCRIPTORS);
}

async function start(
  t: TestContext,
  config: Readonly<Record<string, string>>,
): Promise<TestServer> {
  const server = await startOkapi({ config: { maxClientCnxns: '0', tickTime: '500', ...config } });
  t.after(() => server.stop());
  return server;
}

/** Opens connections, a hundred at a time; they are closed when the test ends. */
async function openMany(
  t: TestContext,
  count: number,
  open: (index: number) => Promise<WireClient>,
): Promise<WireClient[]> {
  const clients: WireClient[] = [];
  t.after(() => {
    for (const client of clients) client.disconnect('fin');
  });
  while (clients.length < count) {
    const batch = Array.from({ length: Math.min(AT_ONCE, count - clients.length) }, (_, i) =>
      open(clients.length + i),
    );
    clients.push(...(await Promise.all(batch)));
  }
  return clients;
}

test('okapi server serves other clients when ten thousand connections are idle', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const count = await socketCount();
  assert.ok(count >= LEAST_SOCKETS, `only ${count} sockets are allowed here (ulimit -n)`);
  const server = await start(t, {
    maxSessionTimeout: '300000',
    'nio.sessionlessCnxnTimeout': '300000',
  });
  const witness = await startWitness(server.port);
  const before = await residentBytes(server.pid);
  const clients = await openMany(t, count, (i) =>
    i % 2 === 0
      ? WireClient.open({ port: server.port })
      : WireClient.withSession({ port: server.port }, 300_000),
  );
  // Plus the witness and the connection that sends the query.
  // A socket thread may not have accepted the last silent connections yet.
  await until(
    async () => (await metric(server.port, 'zk_num_alive_connections')) === count + 2,
    () => `the server does not have ${count + 2} connections`,
  );
  const grown = (await residentBytes(server.pid)) - before;
  const requestsSoFar = 2 * witness.writtenCount;
  assert.equal(clients.filter(({ closed }) => closed).length, 0);
  for (const client of clients) client.disconnect('fin');
  await witness.stop();
  t.diagnostic(
    `${count} sockets cost ${grown >> 20} MiB, ${Math.round(grown / count)} bytes each; the healthy client: ` +
      `${requestsSoFar} requests, the slowest ${Math.round(witness.slowestMs)} ms`,
  );
  assert.ok(grown < count * BYTES_PER_SOCKET, `the server grew by ${grown >> 20} MiB`);
});

test('okapi server closes all connections without a handshake in time', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const server = await start(t, { 'nio.sessionlessCnxnTimeout': '1000' });
  const witness = await startWitness(server.port);
  const clients = await openMany(t, LEAST_SOCKETS, () => WireClient.open({ port: server.port }));
  await Promise.all(clients.map((client) => client.expect(() => false)));
  assert.equal(await metric(server.port, 'zk_num_alive_connections'), 2);
  await witness.stop();
});
