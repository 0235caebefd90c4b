/** A leader with so many busy clients that more than 1,024 sockets are readable all the time. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import path from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Ensemble } from '../support/ensemble.ts';
import { skipWithoutOkapi } from '../support/okapi-server.ts';

const MAIN = path.resolve(import.meta.dirname, '../../cli/main.js');
/** Followers leave a leader that is silent for a second. */
const CONFIG = { tickTime: '250', initLimit: '120', syncLimit: '4' };

test('a leader keeps its followers and clients when 3,000 clients read without a pause', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const ensemble = await Ensemble.make(
    { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } },
    { config: { ...CONFIG, maxClientCnxns: '0', maxSessionTimeout: '30000' } },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const leader = await ensemble.leader();
  // The command fails if it loses a connection.
  const load = ['bench', leader.address, '--case', 'crowd', '--seconds', '4', '--yes'];
  await promisify(execFile)(process.execPath, [MAIN, ...load]);
  assert.equal((await ensemble.leader()).address, leader.address);
});
