/** Clients of a server that has no quorum (`readonlymode.enabled`). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { create, multi, read, setData } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

const READ_ONLY = { settings: { 'readonlymode.enabled': true } };

/** An ensemble in which only server 1 still runs, and a client that was connected to it. */
async function alone(): Promise<{ script: EnsembleScript; before: ScriptClient }> {
  const script = await EnsembleScript.start(READ_ONLY);
  const before = await script.session(1);
  assert.equal(await before.errorOf(create('/a')), ErrorCode.OK);
  for (const sid of [2, 3]) script.ensemble.member(sid).stop('kill');
  await script.until(() => script.modeOf(1) === 'read-only');
  return { script, before };
}

test('a server without a quorum serves read-only clients from its own tree', async () => {
  const { script, before } = await alone();
  const client = script.client(1);
  const response = await client.handshake({ readOnly: true });
  // The close was on its way when the mode began.
  assert.equal(before.isClosed, true);
  assert.ok(response !== null && response.timeOut > 0);
  assert.equal(response.readOnly, true);
  assert.equal(await client.errorOf(read(OpCode.getData, '/a', true)), ErrorCode.OK);
  const refused = [
    create('/b'),
    setData('/a', 'b'),
    multi(OpCode.multi, [create('/b')]),
    { op: OpCode.sync, write: create('/').write },
  ];
  for (const request of refused) {
    assert.equal(await client.errorOf(request), ErrorCode.NOTREADONLY, `operation ${request.op}`);
  }
  assert.equal(await client.errorOf({ op: OpCode.closeSession }), ErrorCode.OK);
});

test('a server without a quorum rejects read-write clients and existing sessions', async () => {
  const { script, before } = await alone();
  for (const hello of [
    { readOnly: false },
    { readOnly: undefined },
    { ...before.credentials, readOnly: true },
  ]) {
    const client = script.client(1);
    assert.equal(await client.handshake(hello), null);
    assert.equal(client.isClosed, true);
  }
});

test('a server closes read-only connections when there is a quorum, and earlier sessions continue', async () => {
  const { script, before } = await alone();
  const reader = script.client(1);
  await reader.handshake({ readOnly: true });
  script.ensemble.member(2).start();
  await script.until(() => reader.isClosed);
  await script.until(() => [1, 2].every((sid) => script.modeOf(sid) !== null));
  const back = script.client(2);
  const response = await back.handshake({ ...before.credentials, readOnly: true });
  assert.ok(response !== null && response.timeOut > 0);
  assert.equal(response.readOnly, false);
  assert.equal(await back.errorOf(setData('/a', 'b')), ErrorCode.OK);
});

test('a server without a quorum serves no clients when read-only mode is disabled', async () => {
  const script = await EnsembleScript.start();
  for (const sid of [2, 3]) script.ensemble.member(sid).stop('kill');
  await script.until(() => script.modeOf(1) === null);
  await script.run(20_000);
  assert.equal(script.modeOf(1), null);
  assert.equal(await script.client(1).handshake({ readOnly: true }), null);
});

test('a read-only session is resumed only with its password', async () => {
  const { script } = await alone();
  const first = await script.session(1, { readOnly: true });
  const hello = { ...first.credentials, readOnly: true };
  assert.equal(await script.client(1).handshake({ ...hello, passwd: Buffer.alloc(16, 1) }), null);
  assert.equal(await first.errorOf(read(OpCode.exists, '/a')), ErrorCode.OK);
  const second = await script.session(1, hello);
  assert.deepEqual(second.credentials, first.credentials);
  await script.until(() => first.isClosed);
});

test('a server without a quorum rejects a read-only client that has seen later data', async () => {
  const { script } = await alone();
  const client = script.client(1);
  assert.equal(await client.handshake({ readOnly: true, lastZxidSeen: { hi: 9, lo: 0 } }), null);
  assert.equal(client.isClosed, true);
});

test('an operator sees and ends a read-only session, but none of the ensemble', async () => {
  const { script, before } = await alone();
  const { commands } = script.ensemble.member(1).ops!.http;
  const client = await script.session(1, { readOnly: true });
  const { sessionId } = client.credentials;
  const status = commands.status();
  assert.ok(status.serving);
  assert.equal(status.sessionExpiry, null);
  assert.deepEqual(
    status.localSessionExpiry?.flatMap(({ members }) => [...members]),
    [sessionId],
  );
  const operator = { user: 'root', ip: '10.0.0.9' };
  assert.equal(await commands.endSession(before.credentials.sessionId, operator), 'notLeader');
  assert.equal(await commands.endSession(sessionId, operator), 'ended');
  await script.until(() => client.isClosed);
  assert.equal(await script.client(1).handshake({ ...client.credentials, readOnly: true }), null);
});
