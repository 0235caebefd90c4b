/**
 * Sessions of real clients on real ensembles whose leader is killed. They continue, or expire if
 * their client was killed too.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipWithoutOkapi } from '../../../support/okapi-server.ts';
import { ClientRun } from './client-run.ts';
import { Ensemble } from './ensemble.ts';
import { MachineNetwork } from './machine-network.ts';

const CONFIG = { tickTime: '200', initLimit: '50', syncLimit: '10', preAllocSize: '1024' };
const SESSION_TIMEOUT_MS = 4000;
/**
 * Sessions expire on ticks, the clock of the leader restarts with an election, and this machine may
 * be busy.
 */
const TOLERANCE_MS = 30_000;
const PATIENCE_MS = 60_000;

test('only the session of a killed client expires when the leader was killed before', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const machines = ['server1', 'server2', 'server3'];
  const network = MachineNetwork.make(t, [...machines, 'dying', 'living']);
  if (network === null) return;
  const ensemble = await Ensemble.start(t, network, { machines, config: CONFIG });
  await ensemble.whenWhole();
  const startClients = (name: string, sessionTimeoutMs: number): ClientRun => {
    const facts = { servers: ensemble.servers, seed: 1, registerClients: 2, lockClients: 1 };
    const options = { name, sessionTimeoutMs, maxRestMs: 20, ...facts };
    const clients = new ClientRun(options, (program, args) =>
      network.commandOn(name, program, args),
    );
    t.after(() => clients.end());
    return clients;
  };
  const living = startClients('living', SESSION_TIMEOUT_MS * 10);
  await living.whenReady();
  const dying = startClients('dying', SESSION_TIMEOUT_MS);
  await dying.whenReady();

  const leader = ensemble.currentLeader;
  assert.ok(leader !== undefined);
  await leader.kill();
  // The client may not know yet that the leader has ended.
  await dying.kill();
  const diedMs = performance.now();
  await living.whenAlone(TOLERANCE_MS + SESSION_TIMEOUT_MS);
  const afterMs = performance.now() - diedMs;
  // The last ping may have been sent up to two thirds of the timeout earlier.
  assert.ok(afterMs > SESSION_TIMEOUT_MS / 4, `the sessions ended after ${afterMs} ms`);
  // At the end the clients read the data of each server.
  await leader.start();
  await ensemble.whenWhole();
  await living.whenExceeded({ operations: 100, guardedWrites: 0 }, PATIENCE_MS);
  const { lost, operations } = await living.finish(PATIENCE_MS);
  assert.deepEqual(lost, []);
  assert.ok(operations.length > 100);
});
