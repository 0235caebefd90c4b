/** The console behind a proxy, and what pages of other origins can do with a browser. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener, request, type Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { after, before, describe, type TestContext, test } from 'node:test';
import type { Page } from 'playwright-core';
import { issue, keyStoreOf } from '../../support/pki.ts';
import { logIn as logInWithDialog } from './actions.ts';
import { launchChromium, skipWithoutChromium, useBrowser } from './browser.ts';
import { type ConsoleServers, OPERATOR, SUPER_PASSWORD, startServers } from './servers.ts';

/** Browsers send no `Sec-Fetch-…` to such a name without TLS. It resolves to the loopback. */
const NAME = 'console.internal';
const FLAGS = [`--host-resolver-rules=MAP ${NAME} 127.0.0.1`];
const PREFIX = '/tools/zk';

/** Listens on a free loopback port until the end of the test, and resolves with the port. */
async function listen(t: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

/** Removes `PREFIX`, rewrites `Host`, and reports the status of each reply. */
function proxyTo(
  port: number,
  onReply: (line: string) => void = () => {},
  prefix = PREFIX,
): RequestListener {
  return (message, response) => {
    if (!message.url!.startsWith(`${prefix}/`)) return void response.writeHead(404).end();
    const [method, path] = [message.method, message.url!.slice(prefix.length)];
    const headers = { ...message.headers, host: `127.0.0.1:${port}` };
    const forwarded = request({ host: '127.0.0.1', port, method, path, headers }, (reply) => {
      onReply(`${method} ${path} ${reply.statusCode}`);
      reply.pipe(response.writeHead(reply.statusCode!, reply.headers));
    });
    forwarded.on('error', () => response.destroy());
    response.on('close', () => forwarded.destroy());
    message.pipe(forwarded);
  };
}

/** Logs in as the page's own code does, and resolves with the users that the server reports. */
function logIn(page: Page): Promise<unknown> {
  return page.evaluate(`fetch('../api/v1/login', {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'okapi-origin': location.origin },
    body: '{"user":"ann","password":"secret"}',
  }).then((reply) => reply.json()).then((login) => login.me?.users ?? login)`);
}

describe('the console in a browser', { skip: skipWithoutChromium() }, () => {
  const open = useBrowser(FLAGS);
  let servers: ConsoleServers;
  let port: number;

  before(async () => {
    servers = await startServers({}, 1);
    port = servers.ensemble.member(1).ports.client;
  });
  after(() => servers.stop());

  test('is at the address in the log, and runs no inline script', async (t) => {
    await servers.ensemble.member(1).untilLogged(new RegExp(servers.url()));
    const browser = await launchChromium(FLAGS);
    t.after(() => browser.close());
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${port}/`);
    await page.getByRole('main').waitFor();
    assert(page.url().startsWith(servers.url()), page.url());
    const hasRun = await page.evaluate(`(() => {
      document.head.append(Object.assign(document.createElement('script'), { text: 'self.ran = 1' }));
      return 'ran' in self;
    })()`);
    assert.equal(hasRun, false);
  });

  for (const scheme of ['http', 'https']) {
    test(`works behind a proxy for ${scheme} with a prefix and a rewritten Host`, async (t) => {
      const replies: string[] = [];
      const listener = proxyTo(port, (line) => replies.push(line));
      const pem = keyStoreOf(issue({ name: NAME }));
      const proxy =
        scheme === 'http'
          ? createServer(listener)
          : createSecureServer({ key: pem, cert: pem }, listener);
      const base = `${scheme}://${NAME}:${await listen(t, proxy)}${PREFIX}`;
      const page = await open(t, `${base}/ui/`, { ignoreHTTPSErrors: true });
      await logInWithDialog(page, OPERATOR);
      await page.getByRole('tree').waitFor();
      replies.length = 0;
      await page.goto(`${base}/ui#/data?path=/zookeeper`);
      await page.getByRole('main').waitFor();
      assert(page.url().startsWith(`${base}/ui/#/data?path=/zookeeper`), page.url());
      assert.deepEqual(await logIn(page), ['digest:ann']);
      // The page may still load files, and the proxy is closed first.
      await page.context().close();
      assert.deepEqual(
        replies.filter((line) => / 40[13]$/.test(line)),
        [],
      );
    });
  }

  test('opens by a link from another origin, whose page can neither read nor change', async (t) => {
    const replies: string[] = [];
    const listener = proxyTo(port, (line) => replies.push(line), '');
    // The worst case: the browser adds the password of the super user to each request.
    const front = createServer((message, response) => {
      message.headers.authorization = `Basic ${btoa(`super:${SUPER_PASSWORD}`)}`;
      listener(message, response);
    });
    const frontPort = await listen(t, front);
    const foreignPort = await listen(
      t,
      createServer((_, response) => response.setHeader('content-type', 'text/html').end('<body>')),
    );
    const browser = await launchChromium(FLAGS);
    t.after(() => browser.close());
    const page = await browser.newPage();
    for (const [from, to] of [
      ['localhost', '127.0.0.1'],
      ['127.0.0.1', '127.0.0.1'],
      [NAME, NAME],
    ]) {
      const target = `http://${to}:${frontPort}`;
      await page.goto(`http://${from}:${foreignPort}/`);
      replies.length = 0;
      assert.deepEqual(await page.evaluate(`(${ATTEMPTS})('${target}')`), [], `${from} to ${to}`);
      const changes = replies.filter((line) => !line.startsWith('GET'));
      assert(
        changes.some((line) => line.startsWith('POST')),
        'the attempts reach the server',
      );
      assert.deepEqual(
        changes.filter((line) => !line.endsWith(' 403')),
        [],
      );
      assert.equal(await page.frames()[1]!.getByRole('main').count(), 0);
      await page.evaluate(`document.body.innerHTML = '<a href="${target}/ui/#/ensemble">link</a>'`);
      await page.getByRole('link').click();
      await page.getByRole('main').waitFor();
      assert.deepEqual(await logIn(page), ['digest:ann']);
    }
  });
});

/** Code of a foreign page. It resolves with the names of the attempts that got a reply. */
const ATTEMPTS = `async (target) => {
  const api = target + '/api/v1/';
  const post = { method: 'POST', credentials: 'include', body: '{}' };
  const json = { 'content-type': 'application/json', 'okapi-origin': location.origin };
  const element = (tag, fields) => new Promise((onload, onerror) =>
    document.body.append(Object.assign(document.createElement(tag), { onload, onerror }, fields)));
  const attempts = {
    read: fetch(api + 'node?path=/', { credentials: 'include' }),
    readOpaque: fetch(api + 'node?path=/', { mode: 'no-cors' }),
    script: element('script', { src: api + 'me' }),
    change: fetch(api + 'changes', { ...post, headers: json }),
    changeAsText: fetch(api + 'changes', { ...post, mode: 'no-cors' }),
    changeWithoutOrigin: fetch(api + 'changes', { ...post, mode: 'no-cors', referrerPolicy: 'no-referrer' }),
    drain: fetch(target + '/commands/drain', post),
  };
  const results = await Promise.allSettled(Object.values(attempts));
  await element('iframe', { src: target + '/ui/' });
  return Object.keys(attempts).filter((_, index) => results[index].status === 'fulfilled');
}`;
