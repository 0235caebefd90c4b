import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { constants, readFileSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { tokenOfAny } from '../../../../../../cli/connect/login/io/local-token.ts';
import { digestId } from '../../../../../../client/index.ts';
import { machineMs, serveLocally } from '../../../../../../lib/io/local-service.ts';
import {
  OFFER_PREFIX,
  signOffer,
  type TokenOffer,
} from '../../../../../../server/ops/http/token-offer.ts';
import { runInProcess, startCli } from '../../../../../support/in-process-cli.ts';
import { skipWithoutAddresses } from '../../../../../support/loopback.ts';
import { needsPosix } from '../../../../../support/platform.ts';
import { TcpProxy } from '../../../../../support/tcp-proxy.ts';
import { makeFolder } from '../../../../../support/temp-dir.ts';

const KEY = { token: 'the-token', salt: '' };
const HOST = '127.0.0.1';

function offerOf(changed: Partial<TokenOffer>): TokenOffer {
  const tokenFile = `${makeFolder('token')}/token`;
  writeFileSync(tokenFile, KEY.token);
  return { tokenFile, saltFile: null, own: [], sinceMs: 0, members: [], ...changed };
}

/** Returns a port, and a function that resolves with the credentials that a command sends to it. */
async function listen(t: TestContext, host = HOST) {
  const server = createServer(({ headers }, reply) => reply.end(headers.authorization ?? 'none'));
  await once(server.listen(0, host), 'listening');
  t.after(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const received = async (): Promise<string> =>
    (await runInProcess(`log-level -s ${host}:${port}`)).out;
  const answer = async (text: (challenge: string) => string): Promise<void> =>
    t.after(await serveLocally(`${OFFER_PREFIX}${port}-`, text));
  return { port, received, answer };
}

test('a command finds the token of a local server, and okapi token prints it', async (t) => {
  const { okapi, port } = await startCli(t, { '4lw.commands.whitelist': 'srvr' });
  assert.equal((await okapi('log-level debug')).exitCode, 0);
  assert.equal((await okapi(`log-level debug -s localhost:${port.port}`)).exitCode, 0);
  assert.equal((await okapi('token')).out, readFileSync(port.tokenFile, 'utf8'));
});

test('it finds http.tokenFile, too', async (t) => {
  const { okapi } = await startCli(t, { 'http.tokenFile': offerOf({}).tokenFile });
  assert.equal((await okapi('log-level debug')).exitCode, 0);
  assert.equal((await okapi('token --json')).out.includes(KEY.token), true);
});

test('explicit credentials win', async (t) => {
  const { okapi } = await startCli(t);
  const wrong = await okapi(['log-level', 'debug', '--token-file', offerOf({}).tokenFile]);
  assert.match(wrong.err, /the token is invalid; pass --token-file with the current token/);
  assert.match((await okapi('log-level debug --auth digest:bob:x')).err, /super user/);
});

for (const hasSuper of [false, true]) {
  test(`a refusal names the options of the command, with${hasSuper ? '' : 'out'} a super user`, async (t) => {
    const { okapi, port } = await startCli(t, {
      '4lw.commands.whitelist': 'srvr',
      ...(hasSuper && { 'DigestAuthenticationProvider.superDigest': digestId('super', 'pw') }),
    });
    await port.hideToken();
    const save = ['snapshot', 'save', `${makeFolder('refused')}/new`];
    for (const line of ['drain', 'handover', 'rebalance', 'log-level', 'log-level info', save]) {
      const { exitCode, err } = await okapi(line);
      assert.equal(exitCode, 1, err);
      assert.match(err, /needs authorization[^;]*; pass --token-file [^;]*$/);
      assert.equal(err.includes('--auth digest:super'), hasSuper, err);
    }
  });
}

test('a tunnel gets no token, because it can lead anywhere', async (t) => {
  const { okapi, port } = await startCli(t);
  const tunnel = await TcpProxy.start({ port: port.port });
  t.after(() => tunnel.stop());
  assert.match((await okapi(`log-level debug -s ${tunnel.address}`)).err, /needs authorization/);
  const { exitCode, err } = await okapi(`token -s ${tunnel.address}`);
  assert.equal(exitCode, 1);
  assert.match(err, /cannot find the admin token: no server on this machine offers one for 127/);
});

test('only an offer that is signed now, with the token and its salt, counts', async (t) => {
  const { port, received, answer } = await listen(t);
  const offer = offerOf({ own: [{ host: null, port }] });
  const other = { ...offer, own: [{ host: null, port: 1 }] };
  await answer((challenge) => signOffer(offer, challenge, { ...KEY, token: 'a guess' }));
  await answer(() => signOffer(offer, 'an earlier challenge', KEY));
  await answer((challenge) => signOffer(other, challenge, KEY).replace(':1}', `:${port}}`));
  await answer((challenge) => signOffer({ ...offer, saltFile: offer.tokenFile }, challenge, KEY));
  await answer((challenge) => signOffer({ ...offer, tokenFile: '/' }, challenge, KEY));
  await answer(() => 'no offer');
  assert.equal(await received(), 'none');
  await answer((challenge) => signOffer(offer, challenge, KEY));
  assert.equal(await received(), `Bearer ${KEY.token}`);
});

test('a process on the same port of another local address gets no token', async (t) => {
  const skip = await skipWithoutAddresses('127.0.0.2');
  if (skip) return t.skip(skip);
  const { port, received, answer } = await listen(t, '127.0.0.2');
  await answer((it) => signOffer(offerOf({ own: [{ host: HOST, port }] }), it, KEY));
  assert.equal(await received(), 'none');
});

test('a process on the port of a stopped local member gets no token', async (t) => {
  const { port, received, answer } = await listen(t);
  await answer((it) => signOffer(offerOf({ members: [{ host: HOST, port }] }), it, KEY));
  assert.equal(await received(), 'none');
});

test('a connection from before the start of the server gets no token', async (t) => {
  const { port, received, answer } = await listen(t);
  const own = [{ host: null, port }];
  await answer((it) => signOffer(offerOf({ own, sinceMs: machineMs() + 1 }), it, KEY));
  assert.equal(await received(), 'none');
});

test('of two tokens for one port, none is chosen', async (t) => {
  const { port, answer } = await listen(t);
  for (const token of ['one', 'two']) {
    const offer = offerOf({ own: [{ host: null, port }] });
    writeFileSync(offer.tokenFile, token);
    await answer((it) => signOffer(offer, it, { ...KEY, token }));
  }
  assert.match((await tokenOfAny([{ host: HOST, port }])).denial!, /several processes .* claim/);
});

test('a FIFO that an offer names is not opened', { skip: needsPosix('mkfifo') }, async (t) => {
  const { port, received, answer } = await listen(t);
  const tokenFile = `${makeFolder('token')}/fifo`;
  execFileSync('mkfifo', [tokenFile]);
  let isOpened = false;
  // This waits for a reader.
  const writer = open(tokenFile, 'w').finally(() => {
    isOpened = true;
  });
  await answer((it) => signOffer(offerOf({ own: [{ host: null, port }], tokenFile }), it, KEY));
  const outcome = [await received(), isOpened];
  const reader = await open(tokenFile, constants.O_RDONLY | constants.O_NONBLOCK);
  await (await writer).close();
  await reader.close();
  assert.deepEqual(outcome, ['none', false]);
});

test('of other machines, only the client ports of members have the token', async (t) => {
  const { port, answer } = await listen(t);
  // No packet is sent to these addresses, which are reserved for documentation.
  const offer = offerOf({ own: [{ host: null, port }], members: [{ host: '192.0.2.2', port }] });
  await answer((it) => signOffer(offer, it, KEY));
  assert.equal((await tokenOfAny([{ host: '192.0.2.2', port }])).token, KEY.token);
  assert.equal((await tokenOfAny([{ host: '192.0.2.2', port: 1 }])).token, null);
  assert.equal((await tokenOfAny([{ host: '192.0.2.3', port }])).token, null);
});

test('snapshot save names a remedy that works if the AdminServer is restricted', async (t) => {
  const { okapi } = await startCli(t, { 'admin.serverAddress': '127.0.0.1' });
  const { err } = await okapi(['snapshot', 'save', `${makeFolder('restricted')}/new`]);
  assert.match(err, /has admin.serverAddress=127.0.0.1; on its machine, run okapi backup ZOO_CFG /);
});
