import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KnownClients } from '../../../../../server/ops/blame/known-clients.ts';

const MAX_CLIENTS = 10_000;

test('the clients of the sessions that were recorded last are known', () => {
  const clients = new KnownClients(() => []);
  const note = (session: number, port = 1): void =>
    clients.note(`${session}`, '10.0.0.1', port, []);
  const isKnown = (session: number): boolean => clients.get(`${session}`) !== undefined;
  for (let session = 0; session < MAX_CLIENTS; session += 1) note(session);
  assert.deepEqual([isKnown(0), isKnown(MAX_CLIENTS - 1)], [true, true]);
  // A changed client counts as new; an unchanged one keeps its place.
  note(0, 2);
  note(2);
  note(MAX_CLIENTS);
  note(MAX_CLIENTS + 1);
  assert.deepEqual([0, 1, 2, 3, MAX_CLIENTS].map(isKnown), [true, false, false, true, true]);
  assert.equal(clients.get('0')?.port, 2);
});
