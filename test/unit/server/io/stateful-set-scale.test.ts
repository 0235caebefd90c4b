import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage, RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { KubernetesApi } from '../../../../server/io/kubernetes-api.ts';
import { scaleReader } from '../../../../server/io/stateful-set-scale.ts';
import { skipWithoutAddresses } from '../../../support/loopback.ts';
import { issue, keyStoreOf } from '../../../support/pki.ts';
import { makeFolder } from '../../../support/temp-dir.ts';

const scale = (replicas: unknown): string => JSON.stringify({ kind: 'Scale', spec: { replicas } });
const three: RequestListener = (_, reply) => reply.end(scale(3));

/** Starts a mock of the API server, which gives the answers in turn. */
async function start(
  t: TestContext,
  answers: readonly RequestListener[],
  { host = '127.0.0.1', certified = '127.0.0.1', timeoutMs = 60_000 } = {},
) {
  const authority = issue({ name: 'cluster', isAuthority: true });
  const pem = keyStoreOf(issue({ name: 'api', by: authority, host: certified }));
  const requests: IncomingMessage[] = [];
  const server = createServer({ key: pem, cert: pem, keepAliveTimeout: 0 }, (request, reply) =>
    answers[requests.push(request) - 1]?.(request, reply),
  );
  await once(server.listen(0, host), 'listening');
  t.after(() => server.close().closeAllConnections());
  const accountDir = makeFolder('account');
  const files = { token: 'first\n', 'ca.crt': authority.pem, namespace: 'prod' };
  for (const [name, text] of Object.entries(files)) await writeFile(`${accountDir}/${name}`, text);
  const port = String((server.address() as AddressInfo).port);
  const env = { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port };
  const read = scaleReader('zk', new KubernetesApi({ env, accountDir, timeoutMs }));
  return { read, requests, accountDir, server };
}

test('the scale is read on one connection, with the token of the moment', async (t) => {
  const mock = await start(t, [three, (_, reply) => reply.end(scale(undefined))]);
  assert.equal(await mock.read(), 3);
  await writeFile(`${mock.accountDir}/token`, 'second');
  assert.equal(await mock.read(), 0);
  const [first, second] = mock.requests;
  assert.equal(first?.url, '/apis/apps/v1/namespaces/prod/statefulsets/zk/scale');
  assert.equal(first.headers.authorization, 'Bearer first');
  assert.equal(second?.headers.authorization, 'Bearer second');
  assert(first.socket === second.socket);
});

test('the API may have an IPv6 address', { skip: await skipWithoutAddresses('::1') }, async (t) => {
  const { read } = await start(t, [three], { host: '::1', certified: '::1' });
  assert.equal(await read(), 3);
});

test('a request on a dropped connection is repeated once', async (t) => {
  const drop: RequestListener = (request) => request.socket.destroy();
  const { read } = await start(t, [three, drop, three, drop, drop]);
  assert.deepEqual([await read(), await read()], [3, 3]);
  await assert.rejects(read, /failed \(.+\); check/);
});

for (const [status, body, says] of [
  [401, '', /rejects the pod's token/],
  [403, '', /may not read statefulsets\/zk\/scale in the namespace prod .*RoleBinding/],
  [404, '', /no StatefulSet zk; /],
  [503, scale(1), /HTTP 503/],
  [200, '<html>', /not a scale/],
  [200, '{"kind":"Status","spec":{}}', /not a scale/],
  [200, scale(-1), /not a scale/],
  [200, scale('1'), /not a scale/],
  [200, 'x'.repeat(5 << 20), /too long/],
] as const) {
  test(`HTTP ${status} ${body.slice(0, 40)} is an error, and the next read works`, async (t) => {
    const { read } = await start(t, [(_, reply) => reply.writeHead(status).end(body), three]);
    await assert.rejects(read, says);
    assert.equal(await read(), 3);
  });
}

test('a reply that never begins or never ends times out', async (t) => {
  const { read } = await start(t, [() => {}, (_, reply) => reply.write('{')], { timeoutMs: 200 });
  await assert.rejects(read, /no reply within 0.2 s/);
  await assert.rejects(read, /no reply within 0.2 s/);
});

test('a server with another authority or address does not get the token', async (t) => {
  const untrusted = await start(t, [three]);
  await writeFile(`${untrusted.accountDir}/ca.crt`, issue({ name: 'x', isAuthority: true }).pem);
  for (const mock of [untrusted, await start(t, [three], { certified: 'localhost' })]) {
    await assert.rejects(mock.read, /certificate/);
    assert.equal(mock.requests.length, 0);
  }
});

test('a stopped API server and a missing token each have a remedy', async (t) => {
  const { read, server, accountDir } = await start(t, []);
  await once(server.close(), 'close');
  await assert.rejects(read, /ECONNREFUSED.*network policies/);
  await rm(`${accountDir}/token`);
  await assert.rejects(read, /token is unreadable \(ENOENT\); .*automountServiceAccountToken/);
});
