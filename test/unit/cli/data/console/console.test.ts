/** `okapi console`. `compat/commands/local-console.test.ts` has Apache ZooKeeper. */
import assert from 'node:assert/strict';
import { get } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { freePort } from '../../../../support/free-port.ts';
import { IN_PROCESS, startCli } from '../../../../support/in-process-cli.ts';
import { consoleCases, InProcessConsole } from './console-cases.ts';

consoleCases(IN_PROCESS);

test('only the holder of a link gets anything, and --read-only changes nothing', async (t) => {
  const { address } = (await startCli(t)).port;
  const run = new InProcessConsole(t, ['-s', address, '--read-only']);
  const link = await run.link();
  const { origin, port, hash } = new URL(link);
  run.origin = origin;
  for (const route of ['me', 'node?path=/', 'events?path=/', 'ensemble', 'rows?path=/']) {
    assert.match(await run.outcome(route), /^401 .*press Enter/, route);
  }
  assert.match(await run.outcome('login', { code: 'guess' }), /^401 /);
  assert.match(await run.outcome('login', { user: 'bob', password: 'pw' }), /^400 /);
  await run.logIn();
  assert.match(await run.outcome('login', { code: hash.slice(6) }), /^401 .*already been used/);

  const ask = (headers: Record<string, string>): Promise<string> =>
    new Promise((resolve, reject) => {
      const options = { headers: { 'okapi-ticket': run.ticket, ...headers } };
      get(`${origin}/api/v1/node?path=/`, options, async (reply) =>
        resolve(`${reply.statusCode} ${await text(reply)}`),
      ).on('error', reject);
    });
  assert.match(await ask({ host: 'localhost:9000' }), /^200 /);
  for (const headers of [
    { host: `rebound.example:${port}` },
    { host: `127.0.0.1.rebound.example:${port}` },
    { origin: 'http://127.0.0.1:1' },
    { 'sec-fetch-site': 'same-site' },
    { 'sec-fetch-site': 'cross-site' },
  ]) {
    assert.match(await ask(headers), /^403 .*FOREIGN_REQUEST/, JSON.stringify(headers));
  }
  for (const route of ['changes', 'import', 'copy', 'undo', 'drain', 'handover', 'end-session']) {
    assert.match(await run.outcome(route, {}), /^403 .*--read-only/, route);
  }
});

test('a console that cannot start says why, and prints no link', async (t) => {
  const servers = ['-s', (await startCli(t)).port.address];
  const { port } = new URL(await new InProcessConsole(t, servers).link());
  const missing = join(import.meta.dirname, 'missing');
  const failures: readonly [args: readonly string[], code: number, message: RegExp][] = [
    [[...servers, '--port', port], 1, /another process listens there/],
    [[...servers, '--port', '65536'], 2, /at most 65535/],
    [[...servers, '--from', missing], 1, /does not exist/],
    [[...servers, '--token-file', missing], 2, /cannot read/],
    [['-s', `127.0.0.1:${await freePort()}`], 1, /cannot connect/],
  ];
  for (const [args, code, message] of failures) {
    const failed = new InProcessConsole(t, args);
    await failed.printed(/okapi console: |http:/);
    assert.doesNotMatch(failed.text, /http:/);
    assert.equal(await failed.ended, code, failed.text);
    assert.match(failed.text, message);
  }
});
