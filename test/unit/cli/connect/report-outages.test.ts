import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportOutages } from '../../../../cli/connect/report-outages.ts';
import { OkapiClient } from '../../../../client/okapi-client.ts';
import { ScriptedWorld } from '../../client/scripted-ports.ts';
import { connectResponse } from '../../client/server-frames.ts';

test('a lasting outage and a series of lost connections are each reported once', () => {
  const world = new ScriptedWorld();
  const client = new OkapiClient({ servers: '10.0.0.1' }, world.ports);
  const said: string[] = [];
  reportOutages(client, (text) => said.push(text));
  client.start();
  for (let count = 1; count <= 50; count++) {
    world.connection.events.onOpen();
    world.connection.send(connectResponse({ timeOut: 30_000 }));
    world.connection.events.onClosed('closed');
    world.advance(1000);
    assert.equal(said.length, count < 20 ? 0 : 1);
  }
  for (let count = 0; count < 30; count++) world.advance(1000);
  assert.deepEqual(said, [
    'each connection to a server is lost (closed); still trying',
    'no connection to a server (closed); still trying',
  ]);
});
