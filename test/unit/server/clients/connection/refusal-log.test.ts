/** Warnings about clients that lose their connection for a cause that only the server knows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Config } from '../../../../../config/config-type.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer, type LogLine } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import { frame, requestFrame } from '../../../../support/frames.ts';
import { auth, check, create, multi, read, setData } from '../../../../support/vectors/requests.ts';

const LIMIT_BYTES = 5000;
const SECRET = 'secret'.repeat(1000);

function start(config: Partial<Config> = {}): Promise<InProcessServer> {
  return InProcessServer.start({ config: { juteMaxBufferBytes: LIMIT_BYTES, ...config } });
}

function warningsOf(server: InProcessServer): LogLine[] {
  return server.log.lines.filter(({ level }) => level === 'warn');
}

/** Returns the fields of the only warning, without those about the client. */
function factsOf(server: InProcessServer, cause: RegExp): object {
  const [warning, ...others] = warningsOf(server);
  assert.deepEqual(others, []);
  assert.match(warning?.message ?? 'no warning', cause);
  const { client, session: _session, users: _users, ...facts } = warning!.fields;
  assert.match(String(client), /^\/127\.0\.0\.1:\d+$/);
  return facts;
}

const LONG_REQUESTS = [
  [create('/каталог', { data: SECRET }), { operation: 'create', path: '/каталог' }],
  [setData('/a\n\u001b[2J', SECRET), { operation: 'setData', path: '/a\n\u001b[2J' }],
  [
    multi(OpCode.multi, [check('/first', 0), setData('/second', SECRET)]),
    { operation: 'multi', firstOperation: 'check', path: '/first' },
  ],
  [
    read(OpCode.getData, `/${'n'.repeat(6000)}`),
    { operation: 'getData', path: `/${'n'.repeat(2035)}…` },
  ],
  [
    read(OpCode.getData, `/${'日'.repeat(2000)}`),
    { operation: 'getData', path: `/${'日'.repeat(678)}…` },
  ],
  [create(SECRET), { operation: 'create' }],
  [create(null, { data: `/${SECRET}` }), { operation: 'create' }],
  [auth('digest', `/bob:${SECRET}`), { operation: 'auth' }],
  [{ ...auth('digest', SECRET), op: 77 }, { operation: '77' }],
] as const;

for (const pieceBytes of [1, 7, 1 << 16]) {
  test(`a long request in pieces of ${pieceBytes} B is logged with its operation and path`, async () => {
    for (const [operation, head] of LONG_REQUESTS) {
      const server = await start();
      const client = server.session();
      const bytes = requestFrame(operation, 1);
      let sentBytes = 0;
      for (; client.ended === undefined; sentBytes += pieceBytes) {
        assert.ok(sentBytes < 4 + 2048, 'the server waits for more than the head');
        client.connection.send(bytes.subarray(sentBytes, sentBytes + pieceBytes));
        server.settle();
      }
      assert.deepEqual(factsOf(server, /longer than jute\.maxbuffer; store less/), {
        requestBytes: bytes.length - 4,
        limitBytes: LIMIT_BYTES,
        ...head,
      });
      assert.doesNotMatch(JSON.stringify(server.log.lines), /secret/);
      assert.equal(server.peer.metrics.long_request_count.value, 1);
      assert.equal(server.peer.metrics.longRequestBytes.read(0), bytes.length - 4);
    }
  });
}

for (const [what, end] of Object.entries({
  'stays silent': (server: InProcessServer) => server.advance(500),
  leaves: (server: InProcessServer, client: NetworkClient) => {
    client.connection.finish();
    server.settle();
  },
})) {
  test(`a long request is logged as far as it has arrived if its client ${what}`, async () => {
    const server = await start();
    const client = server.session();
    const bytes = requestFrame(create('/catalog', { data: SECRET }), 1);
    client.connection.send(bytes.subarray(0, 20));
    server.settle();
    end(server, client);
    assert.equal(client.ended, 'closed');
    server.advance(1000);
    assert.deepEqual(factsOf(server, /jute\.maxbuffer/), {
      requestBytes: bytes.length - 4,
      limitBytes: LIMIT_BYTES,
      operation: 'create',
      path: '/cat…',
    });
  });
}

test('the warning names session and users, and earlier reads get their replies', async () => {
  const server = await start();
  const client = server.session();
  client.request(auth('digest', 'bob:password'));
  const [xid] = client.sendTogether([read(OpCode.exists, '/'), setData('/', SECRET)]);
  server.settle();
  assert.deepEqual(client.takeNotes(), [`reply ${xid} 0`]);
  const { session, users } = warningsOf(server)[0]!.fields;
  const [left] = server.log.matching('client of a session disconnected');
  assert.deepEqual([session, users], [left?.fields['session'], ['digest:bob']]);
  assert.equal(left?.fields['reason'], 'a request is longer than jute.maxbuffer');
});

test('repeated long requests are all counted, and few are logged', async () => {
  const server = await start();
  const send = (path: string): void => {
    server.session().send(setData(path, SECRET));
    server.settle();
  };
  for (let i = 0; i < 20; i++) send('/same');
  assert.equal(warningsOf(server).length, 1);
  for (let i = 0; i < 20; i++) send(`/other-${i}`);
  assert.equal(warningsOf(server).length, 10);
  server.advance(10_000);
  send('/same');
  const skipped = warningsOf(server).map(({ fields }) => fields['skipped'] ?? 0);
  assert.deepEqual(skipped, [0, 19, 0, 0, 0, 0, 0, 0, 0, 0, 11]);
  assert.equal(server.peer.metrics.long_request_count.value, 41);
});

test('bytes of a scanner are no long request', async () => {
  const server = await start();
  const connection = server.connect();
  connection.send(Buffer.from('SSH-2.0-scanner\r\n'));
  server.settle();
  assert.equal(connection.ended, 'closed');
  assert.deepEqual([warningsOf(server), server.peer.metrics.long_request_count.value], [[], 0]);
});

type Case = {
  readonly config?: Partial<Config>;
  /** Whether the bytes are the first of their connection. */
  readonly isFirst?: true;
  readonly bytes: Buffer;
  readonly cause: RegExp;
  readonly facts: object;
};

const CASES: Readonly<Record<string, Case>> = {
  'too many large requests': {
    config: { largeRequestThresholdBytes: 100, largeRequestMaxBytes: 200 },
    bytes: requestFrame(setData('/a', 'x'.repeat(300)), 1),
    cause: /exceed largeRequestMaxBytes/,
    facts: { requestBytes: 322, limitBytes: 200, operation: 'setData', path: '/a' },
  },
  'a negative length': {
    bytes: Buffer.from('ffffffff', 'hex'),
    cause: /malformed/,
    facts: { error: 'its length is negative' },
  },
  'a request without a header': {
    bytes: frame((writer) => writer.writeInt(1)),
    cause: /malformed/,
    facts: { error: 'it is shorter than its header' },
  },
  'a missing authentication': {
    config: { enforceAuth: { enabled: true, schemes: ['digest'] } },
    bytes: requestFrame(read(OpCode.exists, '/'), 1),
    cause: /required authentication/,
    facts: { schemes: ['digest'] },
  },
  'TLS on a plain port': {
    isFirst: true,
    bytes: Buffer.from('16030100c8010000c40303', 'hex'),
    cause: /speaks TLS .*secureClientPort/,
    facts: {},
  },
};

for (const [what, { config, isFirst, bytes, cause, facts }] of Object.entries(CASES)) {
  test(`a warning explains ${what}`, async () => {
    const server = await start(config);
    const client = isFirst ? server.client() : server.session();
    client.connection.send(bytes);
    server.settle();
    assert.equal(client.ended, 'closed');
    assert.deepEqual(factsOf(server, cause), facts);
  });
}
