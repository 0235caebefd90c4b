import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OkapiClient } from '../../../../client/okapi-client.ts';
import { passwordLogin, SaslDialer } from '../../../../client/session/sasl-dialer.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { readGetSASLRequest, writeSetSASLResponse } from '../../../../protocol/generated/proto.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { DigestMd5Server } from '../../../../security/sasl/digest-md5/digest-md5-server.ts';
import { SaslError } from '../../../../security/sasl-error.ts';
import { continuations, type ScriptedConnection, ScriptedWorld } from '../scripted-ports.ts';
import { connectResponse, readRequest, reply } from '../server-frames.ts';

/** A client with this password, and the states of its session. */
function open(password: string): {
  readonly client: OkapiClient;
  readonly world: ScriptedWorld;
  readonly states: string[];
} {
  const world = new ScriptedWorld();
  const user = { username: 'müller', password };
  const login = passwordLogin(user, () => 'cnonce');
  const dialer = new SaslDialer({ login, countHosts: () => 1, ticketTimeoutMs: 1000 }, world.ports);
  const client = new OkapiClient({ servers: 'a:1' }, { ...world.ports, dialer });
  const states: string[] = [];
  client.onState((state) => states.push(state));
  client.start();
  return { client, world, states };
}

/** Replies to the handshake and to the tokens of the client, in chunks of a size. */
function serve(connection: ScriptedConnection, chunkBytes = 1000): void {
  const server = new DigestMd5Server({
    protocol: 'zookeeper',
    serverName: 'zk-sasl-md5',
    nonce: 'nonce',
    passwordOf: (user) => (user === 'müller' ? 'straße' : undefined),
  });
  const send = (bytes: Buffer): void => {
    for (let at = 0; at < bytes.length; at += chunkBytes) {
      connection.send(bytes.subarray(at, at + chunkBytes));
    }
  };
  connection.events.onOpen();
  send(connectResponse());
  for (let i = 1; i < connection.received.length; i++) {
    const { xid, type, body } = readRequest(connection.received[i]!);
    if (type !== OpCode.sasl) return;
    try {
      const token = server.reply(Buffer.from(readGetSASLRequest(body).token!));
      send(reply({ xid, body: (w) => writeSetSASLResponse(w, { token }) }));
    } catch (error) {
      assert(error instanceof SaslError);
      send(reply({ xid, err: ErrorCode.AUTHFAILED }));
    }
  }
}

for (const chunkBytes of [1, 7, 1000]) {
  test(`a client authenticates before its first request, in chunks of ${chunkBytes} bytes`, async () => {
    const { client, world, states } = open('straße');
    const created = client.create('/a', Buffer.from('x'));
    serve(world.connection, chunkBytes);
    assert.deepEqual(states, ['connected']);
    const types = world.connection.requests().map(({ type }) => type);
    assert.deepEqual(types, [OpCode.sasl, OpCode.sasl, OpCode.create]);
    world.connection.send(reply({ xid: 1, err: ErrorCode.NODEEXISTS }));
    await assert.rejects(created, { code: ErrorCode.NODEEXISTS });
  });
}

test('a client authenticates again on the next connection', () => {
  const { world, states } = open('straße');
  serve(world.connection);
  world.connection.events.onClosed('lost');
  world.advance(1000);
  assert.equal(world.connections.length, 2);
  serve(world.connection);
  assert.deepEqual(states, ['connected', 'disconnected', 'connected']);
});

test('a session ends if the server rejects the password', async () => {
  const { client, world, states } = open('strasse');
  const failed = assert.rejects(client.exists('/a'), { code: ErrorCode.AUTHFAILED });
  serve(world.connection);
  await failed;
  world.runDeferred();
  assert.equal(states.at(-1), 'authFailed');
  assert(world.connection.isClosed);
});

test('a session ends if the server has no users, or does not know the password', async () => {
  for (const token of [null, Buffer.from('rspauth=0123')]) {
    const { world, states } = open('straße');
    world.connection.events.onOpen();
    world.connection.send(connectResponse());
    const challenge = 'realm="zk-sasl-md5",nonce="1",charset=utf-8,algorithm=md5-sess';
    for (const each of token === null ? [null] : [Buffer.from(challenge), token]) {
      world.connection.send(
        reply({ xid: 0, body: (w) => writeSetSASLResponse(w, { token: each }) }),
      );
    }
    await continuations();
    assert.equal(states.at(-1), 'authFailed');
  }
});

test('a session that has expired needs no authentication to end', () => {
  const { world, states } = open('straße');
  world.connection.events.onOpen();
  world.connection.send(connectResponse({ timeOut: 0 }));
  assert.deepEqual(states, ['expired']);
});

test('a client explains a reply that is not of a ZooKeeper server', async () => {
  const { client, world } = open('straße');
  world.connection.events.onOpen();
  world.connection.send(Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n'));
  await continuations();
  assert.match(client.lastFailure ?? '', /frame of \d+ bytes/);
});
