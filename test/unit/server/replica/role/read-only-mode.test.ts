import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReadOnlyMode } from '../../../../../server/replica/role/read-only-mode.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { SimLog } from '../../../../sim/in-process-server.ts';

test('read-only clients are not served while the database is being loaded again', () => {
  const clock = new SimClock();
  const replica = { hasDatabase: false };
  const serviceParts = () => assert.fail('a service is created');
  const clients = { readOnly: false, state: 'refusing' as const, disconnectClients: () => {} };
  const parts = {
    config: { tickTimeMs: 2000 },
    isEnabled: true,
    log: new SimLog(),
    hasLeftEarly: () => false,
  };
  new ReadOnlyMode({ ...parts, clock, replica, clients, serviceParts, serve: () => {} }).expect();
  clock.pass(10_000);
  assert(clock.fireTimers());
  replica.hasDatabase = true;
  clock.pass(2000);
  assert.throws(() => clock.fireTimers(), /a service is created/);
});
