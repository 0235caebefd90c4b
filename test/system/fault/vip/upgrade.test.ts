/** Agents of this release and of the last one, which knows no heartbeat, share their instances. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { buildRelease } from '../../../support/earlier-release.ts';
import { LAST_RELEASE } from '../../../support/last-release.ts';
import { until } from '../../../support/until.ts';
import { AddressNetwork } from './address-network.ts';
import { instanceText, LoggedProgram } from './logged-program.ts';
import { OKAPI, VipPrograms } from './vip-programs.ts';

const ADDRESSES = [101, 102, 103, 104].map((it) => `192.0.2.${it}`);
/** Further addresses of the last instance. */
const IPV6 = ['2001:db8::104', 'fe80::104'];

test('agents are upgraded and downgraded one at a time', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'b'], 'releases');
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  mkdirSync(programs.pathOf('earlier'));
  const earlier = await buildRelease(LAST_RELEASE.commit, programs.pathOf('earlier'));
  await programs.startServer();
  const start = (
    machine: string,
    release: 'earlier' | 'this',
    count = ADDRESSES.length,
  ): LoggedProgram => {
    const lines = `priority ${machine === 'a' ? 150 : 100}\nadvert_int 2`;
    const instances = ADDRESSES.slice(0, count).map((ip, at) => {
      const more = ip === ADDRESSES.at(-1) ? IPV6.map((it) => `${it}/64`) : [];
      return instanceText(
        `VI_${at}`,
        [`${ip}/24`, ...more],
        `virtual_router_id ${at + 1}\n${lines}`,
      );
    });
    const file = programs.pathOf(`${machine}.conf`);
    writeFileSync(file, `@okapi ensemble ${programs.server}\n${instances.join('')}`);
    const command = programs.vipCommand(machine, file);
    const main = release === 'this' ? command[1]! : `${earlier}/cli/main.js`;
    return new LoggedProgram(t, network.commandOn(machine, command[0]!, main, ...command.slice(2)));
  };
  const untilAll = async (agent: LoggedProgram, sign: RegExp): Promise<void> => {
    for (const _ of ADDRESSES) await agent.until(sign);
  };
  const restart = async (agent: LoggedProgram, release: 'earlier' | 'this') => {
    agent.child.kill('SIGKILL');
    await once(agent.child, 'exit');
    const next = start('a', release);
    await untilAll(next, /continues the lease of this machine/);
    for (const ip of ADDRESSES) await until(() => network.whoHas(ip) === 'a');
    return next;
  };
  const hasHeartbeat = (ip: string): boolean =>
    network
      .run('client', ...OKAPI, 'get', `/okapi-vip/default/${ip}`, '--server', programs.server)
      .includes('heartbeat');
  /** Freezes the holder until the backup has the addresses, and lets it take them back. */
  const failOver = async (holder: LoggedProgram, backup: LoggedProgram): Promise<void> => {
    assert.doesNotMatch(backup.lines.join(), /Entering MASTER/);
    holder.child.kill('SIGSTOP');
    await untilAll(backup, /the lease of a has ended/);
    for (const ip of ADDRESSES) await until(() => network.whoHas(ip) === 'b');
    holder.child.kill('SIGCONT');
    await untilAll(holder, /handed over by b/);
  };
  let a = start('a', 'earlier');
  await untilAll(a, /Entering MASTER/);
  let b = start('b', 'this');
  await untilAll(b, /Entering BACKUP/);

  await t.test('an upgraded backup takes over from an earlier holder', () => failOver(a, b));

  await t.test('an upgraded holder replaces the tables of its instances with one', async () => {
    await b.stop();
    a = await restart(a, 'this');
    const tables = network.run('a', 'nft', 'list', 'tables').match(/okapi\S+/g);
    assert.deepEqual([...new Set(tables)], ['okapi-vip-.shared-VI_0']);
    await until(() => ADDRESSES.every(hasHeartbeat));
  });

  await t.test('it renews each record again for a backup of the earlier release', async () => {
    b = start('b', 'earlier');
    await untilAll(b, /Entering BACKUP/);
    await until(() => !ADDRESSES.some(hasHeartbeat));
    await failOver(a, b);
  });

  await t.test('a downgraded holder continues the leases of a heartbeat', async () => {
    await b.stop();
    await until(() => ADDRESSES.every(hasHeartbeat));
    a = await restart(a, 'earlier');
  });

  await t.test('a downgrade after kill -9 leaves no address without a fence', async () => {
    a = await restart(a, 'this');
    a.child.kill('SIGKILL');
    await once(a.child, 'exit');
    // With many instances, the addresses last for minutes.
    const places = [...ADDRESSES.map((it) => `${it}/24`), ...IPV6.map((it) => `${it}/64`)];
    for (const place of places) {
      const lifetime = ['valid_lft', '600', 'preferred_lft', '600'];
      network.run('a', 'ip', 'address', 'replace', place, 'dev', 'lan0', ...lifetime);
    }
    await start('a', 'earlier', 1).until(/Entering MASTER/);
    const listed = network.run('a', 'ip', 'address');
    assert.deepEqual(
      places.filter((it) => listed.includes(it)),
      places.slice(0, 1),
    );
    assert.doesNotMatch(network.run('a', 'nft', 'list', 'tables'), /shared/);
  });
});
