import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OkapiClient } from '../../../../client/okapi-client.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { Xid } from '../../../../protocol/watch-event.ts';
import { ScriptedWorld } from '../scripted-ports.ts';
import { connectResponse, reply } from '../server-frames.ts';

// Each character is a connection that is lost: `x` before the reply to the login, `.` after it.
for (const [title, options, connections, state] of [
  ['ends a session', { servers: 'a', maxRefusals: 3 }, '.xxx', 'authFailed'],
  ['counts only refusals in a row', { servers: 'a', maxRefusals: 3 }, 'xx.xx.xx', 'disconnected'],
  ['lets each server be tried', { servers: 'a,b,c,d', maxRefusals: 2 }, 'xxx', 'disconnected'],
  ['is unlimited by default', { servers: 'a' }, 'x'.repeat(50), 'disconnected'],
] as const) {
  test(`maxRefusals ${title}`, () => {
    const world = new ScriptedWorld();
    const auth = { scheme: 'ensemble', credentials: 'one' };
    const client = new OkapiClient({ ...options, auth }, world.ports);
    client.start();
    for (const kind of connections) {
      world.connection.events.onOpen();
      world.connection.send(connectResponse({ timeOut: 30_000 }));
      if (kind === '.') world.connection.send(reply({ xid: Xid.AUTH, err: ErrorCode.OK }));
      world.connection.events.onClosed('closed');
      world.advance(1000);
    }
    assert.equal(client.state, state);
  });
}
