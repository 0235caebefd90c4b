/** Commands whose connect string has a frozen server. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { type TestContext, test } from 'node:test';
import { findCauses } from '../../../../cli/connect/io/open-session.ts';
import { startCli } from '../../../support/in-process-cli.ts';

/** Resolves with the address of a server that passes each connection to `accept`. */
async function listen(t: TestContext, accept: (socket: net.Socket) => void): Promise<string> {
  const server = net.createServer((socket) => {
    t.after(() => void socket.destroy());
    accept(socket.on('error', () => {}));
  });
  t.after(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as net.AddressInfo).port}`;
}

test('a frozen server does not use up the time after the others have elected a leader', async (t) => {
  const { okapi, port } = await startCli(t);
  let hasRefused = false;
  let isElected = false;
  const frozen = await listen(t, (socket) =>
    socket.once('data', (bytes) => {
      // The election ends while the client waits here, after another server has refused it.
      if (String(bytes).slice(0, 4) !== 'srvr') isElected ||= hasRefused;
    }),
  );
  const member = (socket: net.Socket): void => {
    if (isElected) {
      socket.pipe(net.connect(port.port, '127.0.0.1').on('error', () => {})).pipe(socket);
      return;
    }
    socket.once('data', (bytes) => {
      hasRefused ||= String(bytes).slice(0, 4) !== 'srvr';
      socket.end();
    });
  };
  const servers = [frozen, await listen(t, member), await listen(t, member)];
  const { exitCode, err } = await okapi(`create /a -s ${servers.join(',')}`);
  assert.equal(exitCode, 0, err);
});

test('a server that does not reply is named, and no limit is blamed', async (t) => {
  const { port } = await startCli(t);
  const frozen = await listen(t, () => {});
  assert.deepEqual(await findCauses({ servers: `${frozen},${port.address}` }), [
    `The server at ${frozen} did not answer within 1000 ms.`,
    `${port.address} serves now; try again, or name it alone with --server`,
  ]);
  assert.match(String(await findCauses({ servers: port.address })), /maxClientCnxns/);
});
