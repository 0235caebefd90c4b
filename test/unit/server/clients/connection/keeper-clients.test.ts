/** How ClickHouse learns what a server has: the handshake, `/keeper` and `ftfl`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteReader } from 'jute-ts';
import { readConnectResponse } from '../../../../../protocol/client-codec.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../../../protocol/permission.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import {
  encodeRequest,
  extendedHandshakeFrame,
  FLAGS_PATH,
  wideRequestFrame,
} from '../../../../support/keeper-requests.ts';
import { create, read, remove, setAcl, setData } from '../../../../support/vectors/requests.ts';
import { ask, fill, startWithKey, WITH_KEY } from '../../keeper-fixture.ts';

const get = (path: string) => ({ kind: 'getData', path, watch: false }) as const;
const list = (path: string) => ({ kind: 'getChildren', path, watch: false }) as const;
const AS_CLICKHOUSE = { readOnly: true, passwd: Buffer.alloc(16) };

function wordOf(server: InProcessServer): string {
  const connection = server.connect();
  connection.send(Buffer.from('ftfl'));
  server.settle();
  return connection.take().toString();
}

/** Returns the frames in these bytes, without their lengths. */
function framesOf(bytes: Buffer): Buffer[] {
  if (bytes.length === 0) return [];
  const end = 4 + bytes.readInt32BE();
  return [bytes.subarray(4, end), ...framesOf(bytes.subarray(end))];
}

test('/keeper describes the server, and is neither listed nor stored nor writable', async () => {
  const server = await startWithKey({ keeper: { availabilityZone: 'eu-1a', impliesTtl: true } });
  const client = server.session();
  const { names, values } = ask(client, {
    kind: 'listWithStatAndData',
    path: '/keeper',
    watch: false,
    filter: 'all',
    withStat: false,
    withData: true,
  });
  assert.deepEqual(names, [
    'api_version',
    'feature_flags',
    'max_request_size',
    'availability_zone',
  ]);
  assert.deepEqual(values, ['3', '\xf7\xfe', '67108864', 'eu-1a']);
  assert.deepEqual(
    names.map((name) => ask(client, get(`/keeper/${name}`)).data),
    values,
  );
  assert.deepEqual(ask(client, list('/')).names, ['zookeeper']);
  const { body } = client.request({
    op: OpCode.getLifetimes,
    write: (writer) => {
      writer.writeCount(1);
      writer.writeString('/keeper');
    },
  });
  assert.deepEqual([body.readInt(), body.readInt()], [1, 0], 'it is persistent');
  for (const write of [
    create('/keeper'),
    create('/keeper/a'),
    setData(FLAGS_PATH, ''),
    setAcl('/keeper', OPEN_ACL_UNSAFE),
    remove(FLAGS_PATH),
    encodeRequest({ kind: 'removeRecursive', path: '/keeper', limit: 9 }),
  ]) {
    assert.equal(client.request(write).err, ErrorCode.BADARGUMENTS);
  }
  assert.equal(client.request(create('/keepers')).err, ErrorCode.OK);
  assert.equal(client.request(create('/keeper', { flags: 2 })).err, ErrorCode.OK);
  assert.match(
    wordOf(server),
    /^filtered_list\t1\n(\w+\t1\n){3}remove_recursive\t0\n(\w+\t1\n){9}max_request_size\t1\n$/,
  );
});

test('with extendedTypesEnabled=false, the flag for TTLs is off', async () => {
  const server = await startWithKey({ extendedTypesEnabled: false });
  assert.equal(ask(server.session(), get(FLAGS_PATH)).data, '\xf7\xf6');
  assert.match(wordOf(server), /^create_ttl\t0$/m);
});

test('without the key, there is no /keeper and no ftfl', async () => {
  const server = await InProcessServer.start();
  assert.equal(ask(server.session(), get(FLAGS_PATH)).err, ErrorCode.NONODE);
  assert.equal(wordOf(server), '');
});

test('stored flags do not answer for the server; they can be listed and removed', async () => {
  const before = await InProcessServer.start();
  const writer = before.session();
  writer.request(create('/keeper'));
  writer.request(create(FLAGS_PATH, { data: '@' }));
  const server = await before.crashAndRestart(WITH_KEY);
  const client = server.session();
  assert.equal(ask(client, get(FLAGS_PATH)).data, '\xf7\xfe');
  assert.deepEqual(ask(client, list('/keeper')).names, ['feature_flags']);
  assert.equal(client.request(setData(FLAGS_PATH, '')).err, ErrorCode.BADARGUMENTS);
  assert.equal(
    ask(client, { kind: 'removeRecursive', path: '/keeper', limit: 9 }).err,
    ErrorCode.OK,
  );
  assert.deepEqual(ask(client, list('/')).names, ['zookeeper']);
});

test('replies and events have xids of 64 bits if the handshake asks for them, however it is cut', async () => {
  const server = await startWithKey();
  fill(server.session(), '/long', 9000);
  const connection = server.connect();
  for (const byte of extendedHandshakeFrame(11, [false], AS_CLICKHOUSE)) {
    connection.send(Buffer.of(byte));
    server.settle();
  }
  const response = readConnectResponse(new JuteReader().reset(connection.take(), 4));
  assert.deepEqual([response.protocolVersion, response.timeOut > 0], [11, true]);
  // The lower halves are those of events, pings and authentication, and one occurs twice.
  for (const [operation, hi, lo] of [
    [read(OpCode.exists, '/a', true), 0, -1],
    [create('/a'), 1, -2],
    [encodeRequest({ kind: 'listRecursive', path: '/long', limit: -1 }), 2, -2],
    [{ op: OpCode.ping }, -1, -2],
    [{ op: OpCode.closeSession }, 0x7fff_ffff, -1],
  ] as const) {
    connection.send(wideRequestFrame(operation, { hi, lo }));
    server.settle();
  }
  assert.deepEqual(
    framesOf(connection.take()).map((it) => [it.toString('hex', 0, 8), it.readInt32BE(16)]),
    [
      ['00000000ffffffff', ErrorCode.NONODE],
      ['ffffffffffffffff', 0],
      ['00000001fffffffe', 0],
      ['00000002fffffffe', 0],
      ['fffffffffffffffe', 0],
      ['7fffffffffffffff', 0],
    ],
  );
});

for (const [version, flags, hasKey, setting] of [
  [11, [false], false, 'use_xid_64'],
  [11, [true], true, 'use_compression'],
  [12, [true, false], true, 'pass_opentelemetry_tracing_context'],
  [12, [false, false], false, 'pass_opentelemetry_tracing_context'],
] as const) {
  test(`handshake ${version} with ${flags} is refused ${hasKey ? 'with' : 'without'} the key, naming ${setting}`, async () => {
    const server = await (hasKey ? startWithKey() : InProcessServer.start());
    const connection = server.connect();
    connection.send(extendedHandshakeFrame(version, flags, AS_CLICKHOUSE));
    server.settle();
    assert.deepEqual([connection.take().length, connection.ended !== undefined], [0, true]);
    assert.deepEqual(
      server.log.matching(setting).map(({ level }) => level),
      ['warn'],
    );
    assert.deepEqual(server.log.matching('expired'), []);
  });
}
