/** What `okapi vip install` asks of the agent: a dry run, and reports about its start. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { json, text } from 'node:stream/consumers';
import { test } from 'node:test';
import { START_SOCKET_VARIABLE } from '../../../../cli/run/service/vip-unit.ts';
import type { StartReport } from '../../../../vip/start-report.ts';
import { AddressNetwork } from './address-network.ts';
import { type AgentFacts, OKAPI, VipPrograms } from './vip-programs.ts';

test('a dry run tries the ensemble, and an agent reports its start', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'b']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  const run = async (machine: string, command: readonly string[]): Promise<string> => {
    const [program = '', ...args] = network.commandOn(machine, ...command);
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    const ended = await Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]);
    return `${ended[0][0]} ${ended[1]}${ended[2]}`;
  };
  const dryRun = (machine: string, facts: Partial<AgentFacts> = {}): Promise<string> =>
    run(machine, programs.agentCommand(machine, { priority: 9, options: ['--dry-run'], ...facts }));
  const start = async (machine: string, priority: number, sign: RegExp): Promise<StartReport> => {
    const socket = programs.pathOf(`${machine}.socket`);
    const prepare = `export ${START_SOCKET_VARIABLE}=${socket}`;
    await programs.startAgent(machine, { priority, prepare, sign });
    return (await json(connect(socket))) as StartReport;
  };

  const absent = dryRun('client', { servers: '127.0.0.1:2182' });
  await programs.startServer();
  assert.match(await dryRun('a', { servers: `${programs.server}/a/chroot` }), /^0 /);
  const nodes = await run('a', [...OKAPI, 'ls', '/', '--server', programs.server]);
  assert.equal(nodes, '0 zookeeper\n');

  assert.deepEqual((await start('a', 150, /Entering MASTER/)).lines, ['VI_1: MASTER']);
  assert.match(await dryRun('a'), /^0 /, 'beside a running agent');
  assert.match(await dryRun('b', { password: 'other' }), /^2 .*use the same auth_pass/s);
  const backup = await start('b', 100, /Entering BACKUP/);
  assert.deepEqual(
    [backup.outcome, backup.lines],
    ['started', ['VI_1: BACKUP; a holds the lease']],
  );
  const socket = programs.pathOf('refused.socket');
  await programs.startAgent('client', {
    priority: 50,
    prepare: `export ${START_SOCKET_VARIABLE}=${socket}; echo 1 > /proc/sys/net/ipv6/conf/lan0/disable_ipv6`,
    sign: /Entering FAULT/,
  });
  assert.equal(((await json(connect(socket))) as StartReport).outcome, 'failed');
  assert.match(await absent, /^2 .*does not accept the lease of VI_1.*start a quorum/s);
});
