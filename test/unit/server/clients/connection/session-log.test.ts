/** The lines about sessions in the log of a server. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { auth, create } from '../../../../support/vectors/requests.ts';

/** Longer than the interval after which new sessions are logged. */
const INTERVAL_MS = 600;

/** Returns the lines about sessions: message, users, reason and number of requests. */
function linesOf(server: InProcessServer): string[] {
  return server.log.lines
    .filter(({ message }) => /^(session (opened|resumed|ended)|client of a session)/.test(message))
    .map(({ message, fields }) =>
      [message, String(fields['users']), fields['reason'], fields['requests']]
        .filter(Boolean)
        .join(' | '),
    );
}

test('the server logs a session with its users when it is opened, resumed and closed', async () => {
  const server = await InProcessServer.start();
  const first = server.client();
  const response = first.handshake({ timeOutMs: 10_000 });
  first.send(auth('digest', 'bob:secret'), -4);
  server.advance(INTERVAL_MS);
  first.request(create('/a'));
  const second = server.client();
  second.handshake({ ...response, passwd: Buffer.from(response?.passwd ?? ''), timeOutMs: 10_000 });
  second.request({ op: OpCode.closeSession, write: () => {} });
  server.advance(INTERVAL_MS);
  deepEqual(linesOf(server), [
    'session opened | digest:bob',
    'client of a session disconnected | digest:bob | the client has moved to another connection | 2',
    'session resumed',
    'session ended | closed by the client | 1',
  ]);
  const [opened] = server.log.matching('session opened');
  const { client, ...facts } = opened?.fields ?? {};
  equal(typeof client, 'string');
  const session = server.log.matching('session ended')[0]?.fields['session'];
  deepEqual(facts, { session, users: ['digest:bob'], timeoutMs: 10_000 });
  equal(JSON.stringify(server.log.lines).includes('secret'), false);
});

test('the server logs why a client has left when the session expires or the client disconnects', async () => {
  const server = await InProcessServer.start();
  server.session({ timeOutMs: 4000 });
  server.session({ timeOutMs: 30_000 }).connection.finish();
  server.settle();
  server.advance(10_000);
  deepEqual(linesOf(server), [
    'session opened',
    'client of a session disconnected | closed by the client',
    'session opened',
    'session ended | expired',
  ]);
});

test('the server logs that clients have left because it stops', async () => {
  const server = await InProcessServer.start();
  server.session();
  await server.stop();
  deepEqual(linesOf(server), [
    'session opened',
    'client of a session disconnected | this server is stopping',
  ]);
});

test('all lines about a session show the same id', async () => {
  const server = await InProcessServer.start();
  const client = server.client();
  const response = client.handshake({ timeOutMs: 4000 });
  client.connection.reset();
  server.advance(10_000);
  server.client().handshake({ ...response, passwd: Buffer.from(response?.passwd ?? '') });
  const opened = server.log.matching('session opened')[0]?.fields['session'];
  for (const message of ['client of a session', 'session expired', 'cannot resume a session'])
    equal(server.log.matching(message)[0]?.fields['session'], opened, message);
});

test('the server logs a summary when more sessions are opened than the log should take', async () => {
  const server = await InProcessServer.start({ config: { maxClientCnxns: 0 } });
  for (let count = 0; count < 120; count += 1) server.session().connection.finish();
  server.advance(INTERVAL_MS);
  equal(linesOf(server).length, 50);
  const { intervalMs: _, ...counts } = server.log.matching('further sessions')[0]?.fields ?? {};
  const total = Object.values(counts).reduce<number>((sum, count) => sum + Number(count), 0);
  equal(total, 240 - 50);
  server.session();
  server.advance(INTERVAL_MS);
  equal(linesOf(server).length, 51, 'the next interval has its own lines');
});
