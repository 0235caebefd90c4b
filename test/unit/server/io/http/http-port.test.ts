import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import { HttpPort } from '../../../../../server/io/http/http-port.ts';
import { SimLog } from '../../../../sim/in-process-server.ts';
import { Random } from '../../../../support/random.ts';
import { seedCount } from '../../../../support/seed-count.ts';
import { SimCommandHost } from '../../ops/http/sim-command-host.ts';
import { simRouter, TOKEN } from '../../ops/http/sim-router.ts';

type Served = {
  readonly commands: SimCommandHost;
  /** Sends bytes and closes; resolves with the statuses of all replies. */
  readonly send: (bytes: string) => Promise<readonly number[]>;
};

async function serve(t: TestContext): Promise<Served> {
  const commands = new SimCommandHost();
  const router = simRouter({ lines: ['http.tokenFile=/token'], backend: { commands } });
  const http = new HttpPort({
    answer: (request, listener) => router.answer(request, listener),
    idleTimeoutMs: 600_000,
    onInsecureAdmin: () => {},
    log: new SimLog(),
  });
  const port = await http.listen(
    'admin',
    { host: '127.0.0.1', port: 0 },
    { key: 'admin.serverPort', tls: null },
  );
  t.after(() => http.close());
  const send: Served['send'] = (bytes) =>
    new Promise((resolve) => {
      let reply = '';
      const socket = connect(port!, '127.0.0.1').end(bytes, 'latin1');
      socket.on('data', (chunk) => {
        reply += chunk.toString('latin1');
      });
      // The server may reset a connection whose bytes it has not read.
      socket.on('error', () => {});
      socket.on('close', () =>
        resolve([...reply.matchAll(/HTTP\/1\.1 (\d{3}) /g)].map(([, status]) => Number(status))),
      );
    });
  return { commands, send };
}

function head(token: string, more = ''): string {
  return `POST /commands/undrain?a=b HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${token}\r\n${more}\r\n`;
}

const FRAGMENTS = [
  ...[
    '\r\n',
    '\n',
    '\r',
    ' ',
    '\t',
    ':',
    '\0',
    '%',
    '%2e%2e/',
    '/../',
    '//',
    '?',
    '#',
    ';',
    '[',
    '',
  ],
  'Content-Length: 5\r\n',
  'Content-Length: -1\r\n',
  'Transfer-Encoding: chunked\r\n',
  'Authorization: digest made:up\r\n',
  'Connection: upgrade\r\nUpgrade: h2c\r\n',
  'Expect: 100-continue\r\n',
  'X-Forwarded-For: ,\r\n',
  '__proto__: x\r\n',
  'constructor: x\r\n',
];

test('a request head of up to 16 KiB is read, and a longer one is refused', async (t) => {
  const { commands, send } = await serve(t);
  const padded = (bytes: number): string => head(TOKEN, `X: ${'x'.repeat(bytes)}\r\n`);
  assert.deepEqual(await send(padded(16_384)), [431]);
  assert.deepEqual(commands.done, []);
  assert.deepEqual(await send(padded(16_000)), [200]);
});

test('no altered request head without the token executes a command, or causes an error', async (t) => {
  const { commands, send } = await serve(t);
  const seen = new Set<number>();
  for (let seed = 1; seed <= seedCount(300, 10_000); seed++) {
    const random = new Random(seed);
    let text = head('guess');
    for (let count = random.between(1, 3); count > 0; count--) {
      const anywhere = random.below(text.length);
      const at = random.chance(50) ? anywhere : text.indexOf('\n', anywhere) + 1;
      const inserted = random.chance(80)
        ? random.pick(FRAGMENTS)
        : random.bytes(3).toString('latin1');
      text = text.slice(0, at) + inserted + text.slice(at + (random.chance(30) ? 2 : 0));
    }
    for (const status of await send(text)) seen.add(status);
    assert.ok(!seen.has(500), `seed ${seed}`);
    assert.deepEqual(commands.done, [], `seed ${seed}`);
  }
  assert.ok(seen.has(400) && seen.has(401), 'both the parser and the router refuse some');
  assert.deepEqual([await send(head(TOKEN)), commands.done], [[200], ['accept clients']]);
});
