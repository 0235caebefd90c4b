/** keepalived is replaced machine by machine, on an ensemble of Apache ZooKeeper. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { findApache } from '../../../support/apache-server.ts';
import { AddressNetwork } from './address-network.ts';
import { Answers } from './answers.ts';
import { VipEnsemble } from './vip-ensemble.ts';
import { VIP, VipPrograms } from './vip-programs.ts';

/** Questions in the time in which a new node proves nothing. An operator needs longer. */
const LONGER_THAN_LEASE = 400;
const PRIORITIES: Readonly<Record<string, number>> = { a: 150, b: 100 };

test('okapi vip replaces keepalived with its own file, one machine after the other', async (t) => {
  const apache = findApache();
  const isInstalled = spawnSync('keepalived', ['-v']).error === undefined;
  if (apache.kind === 'missing' || !isInstalled) {
    t.skip(apache.kind === 'missing' ? apache.reason : 'keepalived is not installed');
    return;
  }
  const network = AddressNetwork.make(t, ['a', 'b', 'w']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  const ensemble = new VipEnsemble(network, programs, ['a', 'b', 'w'], apache);
  await ensemble.start();
  const factsOf = (machine: string) => {
    return { priority: PRIORITIES[machine]!, servers: ensemble.servers };
  };
  const keepalived = (machine: string) => programs.startKeepalived(machine, factsOf(machine));
  const before = { a: await keepalived('a'), b: await keepalived('b') };
  const answers = new Answers(t, network, VIP);
  await answers.untilFrom('a', null);

  before.b.kill('SIGTERM');
  await once(before.b, 'exit');
  await programs.startAgent('b', { ...factsOf('b'), sign: /answers from .* has no lease/ });
  await answers.stayWith('a', LONGER_THAN_LEASE);

  const exited = once(before.a, 'exit');
  before.a.kill('SIGTERM');
  const goneMs = await answers.untilFrom('b', 'a');
  await exited;
  await programs.startAgent('a', { ...factsOf('a'), sign: /Entering MASTER/ });
  const backMs = await answers.untilFrom('a', 'b');
  t.diagnostic(`nobody answered for ${goneMs.toFixed()} ms, and ${backMs.toFixed()} ms`);
});
