/**
 * Servers with several addresses in their server lines, together with an Apache server with
 * `multiAddress.enabled`.
 */
import assert from 'node:assert/strict';
import { lookup } from 'node:dns/promises';
import { connect } from 'node:net';
import { test } from 'node:test';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';

/** Returns whether a server listens there. */
function isOpen(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    socket.on('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });
}

test('members listen at every address of their server lines, and form an ensemble with an Apache server', {
  skip: skipWithoutOkapi() || skipWithoutApache(),
}, async (t) => {
  const ensemble = await Ensemble.make(
    { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'apache' } },
    {
      hosts: ['127.0.0.1', '127.0.0.2', '[::1]'],
      properties: { 'zookeeper.multiAddress.enabled': 'true' },
    },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll([2, 3]);
  assert.equal((await ensemble.leader()).sid, 3);
  await ensemble.start(1);

  await ensemble.member(3).end('SIGKILL');
  const leader = await ensemble.leader();
  assert.equal(leader.kind, 'okapi');
  for (const host of ['127.0.0.1', '127.0.0.2', '::1']) {
    assert.ok(await isOpen(host, leader.ports.quorum), `quorum port at ${host}`);
    for (const sid of [1, 2]) {
      const { election } = ensemble.member(sid).ports;
      assert.ok(await isOpen(host, election), `election port of server ${sid} at ${host}`);
    }
  }
  assert.equal(await isOpen('127.0.0.3', leader.ports.quorum), false);
  await ensemble.start(3);
  assert.equal(await ensemble.member(3).figure('zk_server_state'), 'follower');
});

test('a server listens for clients at every address of clientPortAddress', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const server = await startOkapi({ config: { clientPortAddress: 'localhost' } });
  t.after(() => server.stop());
  for (const { address } of await lookup('localhost', { all: true })) {
    assert.ok(await isOpen(address, server.port), address);
  }
  assert.equal(await isOpen('127.0.0.2', server.port), false);
});
