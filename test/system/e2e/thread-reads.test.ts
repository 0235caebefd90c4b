/** Socket threads answer reads of protected znodes, and of clients that must authenticate. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import {
  type ConnectOptions,
  connect,
  digestId,
  ErrorCode,
  type Id,
  type OkapiClient,
  Permission,
} from '../../../client/index.ts';
import { RequestEncoder } from '../../bench/at-size/tree.ts';
import { freePort } from '../../support/free-port.ts';
import { metric } from '../../support/metric.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { issue, keyStoreOf } from '../../support/pki.ts';
import { saslProperties, USERS, writeJaasFile } from '../../support/sasl-servers.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { WireSession } from '../../support/wire-client.ts';

const HOST = '127.0.0.1';
const NO_AUTH = { code: ErrorCode.NOAUTH };

async function open(
  t: TestContext,
  port: number,
  options: Partial<ConnectOptions>,
): Promise<OkapiClient> {
  const client = await connect({ ...options, servers: `${HOST}:${port}` });
  t.after(() => client.close());
  return client;
}

/** Checks that threads answer the owner of a znode, until it loses its permission, and no other. */
async function checkReads(port: number, owner: OkapiClient, id: Id, other: OkapiClient) {
  await owner.create('/own', 'secret', { acl: [{ perms: Permission.ALL, id }] });
  await until(
    async () => {
      for (let i = 0; i < 10; i++) {
        const [{ data }, stat, children] = await Promise.all([
          owner.getData('/own'),
          owner.exists('/own'),
          owner.getChildren('/own'),
        ]);
        assert.deepEqual([`${data}`, stat?.dataLength, children], ['secret', 6, []]);
        await assert.rejects(other.getData('/own'), NO_AUTH);
      }
      return (await metric(port, 'zk_socket_thread_read_count')) >= 30;
    },
    () => 'the main thread executes the reads',
  );
  await owner.setACL('/own', [{ perms: Permission.WRITE, id }]);
  for (let i = 0; i < 3; i++) await assert.rejects(owner.getData('/own'), NO_AUTH);
}

test('socket threads answer reads of a znode with a digest ACL', async (t) => {
  const server = await startOkapi({ config: { socketThreads: '2' } });
  t.after(() => server.stop());
  const owner = await open(t, server.port, { auth: { scheme: 'digest', credentials: 'ann:a' } });
  const id = { scheme: 'digest', id: digestId('ann', 'a') };
  await checkReads(server.port, owner, id, await open(t, server.port, {}));
});

test('socket threads answer reads on a server that requires SASL', async (t) => {
  const server = await startOkapi({
    config: { socketThreads: '2' },
    properties: saslProperties(await writeJaasFile(t), { sessionRequireClientSASLAuth: 'true' }),
  });
  t.after(() => server.stop());
  const as = (user: keyof typeof USERS): Promise<OkapiClient> =>
    open(t, server.port, { sasl: { username: user, password: USERS[user] } });
  await checkReads(server.port, await as('bob'), { scheme: 'sasl', id: 'bob' }, await as('müller'));
  const anonymous = await open(t, server.port, {});
  await assert.rejects(anonymous.exists('/'), { code: ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH });
});

test('socket threads answer reads over TLS of a znode with an x509 ACL', async (t) => {
  const temp = await makeTempDir('thread-reads');
  t.after(temp.remove);
  const root = issue({ name: 'root', isAuthority: true });
  await writeFile(`${temp.path}/own`, keyStoreOf(issue({ name: 'server', by: root })));
  await writeFile(`${temp.path}/ca`, root.pem);
  const securePort = await freePort();
  const server = await startOkapi({
    config: {
      socketThreads: '2',
      secureClientPort: String(securePort),
      secureClientPortAddress: HOST,
      'ssl.keyStore.location': `${temp.path}/own`,
      'ssl.trustStore.location': `${temp.path}/ca`,
    },
  });
  t.after(() => server.stop());
  const as = (name: string): Promise<OkapiClient> => {
    const pem = keyStoreOf(issue({ name, by: root }));
    const tls = { ca: root.pem, key: pem, cert: pem, servername: 'localhost' };
    return open(t, securePort, { tls });
  };
  await checkReads(server.port, await as('ann'), { scheme: 'x509', id: 'CN=ann' }, await as('bob'));
});

test('a read above jute.maxbuffer closes the connection, although a thread could answer it', async (t) => {
  const maxBytes = 1000;
  const server = await startOkapi({
    config: { socketThreads: '2' },
    properties: { 'jute.maxbuffer': String(maxBytes) },
  });
  t.after(() => server.stop());
  const client = await WireSession.open({ port: server.port });
  t.after(() => client.disconnect());
  // The header, the length of the path and the watch flag take 13 bytes.
  const read = (bytes: number): Promise<number> =>
    client.request(new RequestEncoder().getData(1, '/'.padEnd(bytes - 13, 'x')));
  await until(
    async () => {
      assert.equal(await read(maxBytes), ErrorCode.NONODE);
      return (await metric(server.port, 'zk_socket_thread_read_count')) > 0;
    },
    () => 'the main thread executes the reads',
  );
  await assert.rejects(read(maxBytes + 1), /closed the connection/);
});
