import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import path from 'node:path';
import { test } from 'node:test';
import { CreateMode, digestId, int64ToHex, connect as openClient } from '../../../client/index.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import type { ProgramResult } from '../../support/program.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { USUAL_THREADS } from '../../support/socket-threads.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const skip = skipWithoutOkapi();

/**
 * Sends `parts` one after the other, each when the previous one was sent, and returns the reply.
 */
function exchange(port: number, parts: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    let reply = '';
    socket.on('data', (chunk) => {
      reply += chunk.toString();
    });
    socket.on('error', reject);
    socket.on('close', () => resolve(reply));
    const send = ([part, ...rest]: readonly string[]): void => {
      if (part !== undefined) socket.write(part, () => setImmediate(send, rest));
    };
    send(parts);
  });
}

for (const socketThreads of ['0', String(USUAL_THREADS)]) {
  test(`a server with ${socketThreads} socket threads answers HTTP requests on the client port beside four-letter words`, {
    skip,
  }, async (t) => {
    const server = await startOkapi({ config: { socketThreads } });
    t.after(() => server.stop());
    const url = `http://127.0.0.1:${server.port}`;
    const ready = await fetch(`${url}/readyz?verbose`);
    assert.equal(ready.status, 200);
    assert.match(await ready.text(), /^\[\+\] quorum: ok\n/);
    assert.equal((await fetch(`${url}/livez`, { method: 'HEAD' })).status, 200);
    assert.equal((await fetch(`${url}/nothing`)).status, 404);
    assert.equal(await fourLetterWord(server.port, 'ruok'), 'imok');
    // The first bytes can arrive one by one, and one connection can carry several requests.
    const head = 'GET /livez HTTP/1.1\r\nHost: localhost\r\n';
    const reply = await exchange(server.port, [
      'G',
      'E',
      `${head.slice(2)}\r\n`,
      `${head}Connection: close\r\n\r\n`,
    ]);
    assert.equal(reply.match(/HTTP\/1.1 200 OK/g)?.length, 2);
    const trace = 'TRACE /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n';
    assert.match(await exchange(server.port, [trace]), /^HTTP\/1.1 403 /);
    // Connections that were handed over no longer count as clients.
    assert.match(await fourLetterWord(server.port, 'srvr'), /Connections: 1\n/);
  });
}

test('blame names the client that holds a znode', { skip }, async (t) => {
  const server = await startOkapi({
    config: { 'DigestAuthenticationProvider.superDigest': digestId('super', 'secret') },
  });
  t.after(() => server.stop());
  const client = await openClient({ servers: `127.0.0.1:${server.port}` });
  await client.create('/lock', Buffer.from('x'), { mode: CreateMode.EPHEMERAL });
  const ask = async (target: string): Promise<{ status: number; body: string }> => {
    const reply = await fetch(`http://127.0.0.1:${server.port}${target}`, {
      headers: { authorization: 'digest super:secret' },
    });
    return { status: reply.status, body: await reply.text() };
  };
  const { holder, lastWrite } = JSON.parse((await ask('/blame?path=/lock')).body);
  assert.equal(holder.session, `0x${int64ToHex(client.session!.id)}`);
  assert.match(holder.address, /^\/127\.0\.0\.1:\d+$/);
  assert.equal(lastWrite.operation, 'create');
  assert.match((await ask('/top')).body, /"path": "\/lock"/);
  assert.equal((await ask('/blame')).status, 400);
  assert.equal((await ask('/top?limit=0')).status, 400);
  await client.close();
});

test('a server answers HTTP requests on the ports that its configuration names', {
  skip,
}, async (t) => {
  const folder = await makeTempDir('http');
  t.after(() => folder.remove());
  const tokenFile = path.join(folder.path, 'token');
  await writeFile(tokenFile, '53cr3t\n');
  const [admin, metrics] = [await freePort(), await freePort()];
  const server = await startOkapi({
    config: {
      'admin.enableServer': 'true',
      'admin.serverPort': String(admin),
      'metricsProvider.httpPort': String(metrics),
      'http.tokenFile': tokenFile,
      '4lw.commands.whitelist': 'srvr',
    },
  });
  t.after(() => server.stop());
  const status = async (port: number, target: string): Promise<number> =>
    (await fetch(`http://127.0.0.1:${port}${target}`)).status;
  assert.equal(await status(admin, '/readyz'), 200);
  assert.equal(await status(admin, '/metrics'), 200);
  assert.equal(await status(metrics, '/metrics'), 200);
  assert.equal(await status(server.port, '/metrics'), 403);
  // The level of the log.
  const level = (...args: string[]): Promise<ProgramResult> =>
    runOkapi(['log-level', ...args, '--server', `127.0.0.1:${admin}`]);
  assert.equal((await level()).stdout, 'info\n');
  const refused = await level('debug');
  assert.deepEqual([refused.exitCode, refused.stdout], [1, '']);
  assert.match(refused.stderr, /this request needs authorization/);
  assert.equal((await level('debug', '--token-file', tokenFile)).stdout, 'debug\n');
  assert.match(
    (await level('loud', '--token-file', tokenFile)).stderr,
    /"loud" is not a log level/,
  );
});

test('a server closes HTTP connections when http.enabled is false', { skip }, async (t) => {
  const server = await startOkapi({ config: { 'http.enabled': 'false' } });
  t.after(() => server.stop());
  assert.equal(await exchange(server.port, ['GET /livez HTTP/1.1\r\n\r\n']), '');
});
