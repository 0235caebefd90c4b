/** `okapi vip` with more instances than could each have their own renewals. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '../../../support/until.ts';
import { AddressNetwork } from './address-network.ts';
import { instanceText, LoggedProgram } from './logged-program.ts';
import { OKAPI, VipPrograms } from './vip-programs.ts';

const ipv4 = (number: number): string => `192.0.2.${10 + number}`;
const ipv6 = (number: number): string => `2001:db8::1:${number + 1}`;

test('many instances come up, survive a reload and a restart, and fail over', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'b'], 'many');
  if (network === null) return;
  // The log has thousands of lines.
  const quiet = { after: t.after.bind(t), skip: t.skip.bind(t), diagnostic: () => {} };
  const programs = new VipPrograms(quiet, network);
  await programs.startServer();
  const configure = (machine: string, numbers: readonly number[]): string => {
    const instances = numbers.map((it) =>
      instanceText(
        `VI_${it}`,
        [`${ipv4(it)}/24`, `${ipv6(it)}/64`],
        `virtual_router_id ${it + 1}\npriority ${machine === 'a' ? 150 : 100}\nadvert_int ${2 + (it % 2)}`,
      ),
    );
    const file = programs.pathOf(`${machine}.conf`);
    writeFileSync(file, `@okapi ensemble ${programs.server}\n${instances.join('')}`);
    return file;
  };
  const start = (machine: string, numbers: readonly number[]): LoggedProgram => {
    const command = programs.vipCommand(machine, configure(machine, numbers));
    return new LoggedProgram(quiet, network.commandOn(machine, ...command));
  };
  const countOf = ({ lines }: LoggedProgram, sign: RegExp): number =>
    lines.filter((it) => sign.test(it)).length;
  const leasedOn = (machine: string): number =>
    network.run(machine, 'ip', '-o', 'address').match(/valid_lft \d/g)?.length ?? 0;
  const all = Array.from({ length: 120 }, (_, number) => number);
  let a = start('a', all.slice(0, 20));
  await until(() => countOf(a, /Entering MASTER/) === 20);

  await t.test('a reload that adds a hundred leaves the others alone', async () => {
    configure('a', all);
    const before = a.lines.length;
    a.child.kill('SIGHUP');
    await until(() => countOf(a, /Entering MASTER/) === all.length);
    assert.deepEqual(
      a.lines.slice(before).filter((it) => /\(VI_1?\d\)|FAULT/.test(it)),
      [],
    );
    assert.equal(leasedOn('a'), 2 * all.length);
  });

  await t.test('the addresses answer through the gates alone', async () => {
    await until(
      () =>
        !network.run('a', 'nft', 'list set inet okapi-vip-.shared-VI_0 open4').includes('elements'),
    );
    for (const it of [0, 119]) await until(() => network.whoHas(ipv4(it)) === 'a');
  });

  await t.test('a firewall can load the rules that it has saved', () => {
    const saved = programs.pathOf('saved.nft');
    writeFileSync(saved, network.run('a', 'nft', 'list', 'ruleset'));
    network.run('b', 'nft', '--check', '--file', saved);
  });

  await t.test('an address that another program removes comes back', async () => {
    network.run('a', 'ip', 'address', 'del', `${ipv4(50)}/24`, 'dev', 'lan0');
    await until(() => network.whoHas(ipv4(50)) === 'a');
  });

  await t.test('a restart removes the addresses of the instances that are gone', async () => {
    a.child.kill('SIGKILL');
    await once(a.child, 'exit');
    a = start('a', all.slice(1));
    await until(() => countOf(a, /Entering MASTER/) === all.length - 1);
    assert.equal(leasedOn('a'), 2 * all.length - 2);
    assert.doesNotMatch(network.run('a', 'nft', 'list', 'tables'), /VI_0/);
  });

  const b = start('b', all.slice(1));
  await until(() => countOf(b, /Entering BACKUP/) === all.length - 1);

  await t.test('the status counts a lease from the last beat', () => {
    const command = [...OKAPI, 'vip', 'status', '-f', programs.pathOf('b.conf')];
    const status = network.run('b', 'sh', '-c', '"$@" || true', 'sh', ...command);
    assert.equal(status.match(/^VI_[1-9].*\n +held by a since/gm)?.length, all.length - 1);
  });

  await t.test(
    'the backup takes over from a frozen agent, and announces each address',
    async () => {
      const neighbours = (): string => network.run('client', 'ip', 'neighbour');
      for (const ip of [ipv4(1), ipv4(119), ipv6(1), ipv6(119)]) {
        const entry = [ip, 'lladdr', network.hardwareAddressOf('a'), 'dev', 'lan0', 'nud', 'stale'];
        network.run('client', 'ip', 'neighbour', 'replace', ...entry);
      }
      a.child.kill('SIGSTOP');
      await until(() => countOf(b, /Entering MASTER/) === all.length - 1);
      const announced = new RegExp(
        `^(\\S+\\.(11|129)|\\S+::1:\\d+) .*${network.hardwareAddressOf('b')}`,
        'gm',
      );
      await until(() => neighbours().match(announced)?.length === 4);
      await b.stop();
      // The frozen machine may still have the address.
      assert.equal(network.whoHas(ipv4(119)), null);
      assert.equal(leasedOn('b'), 0);
      assert.equal(network.run('b', 'nft', 'list', 'tables'), '');
    },
  );
});

test('many instances wait for a keepalived, and take over when it stops', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'b'], 'crowd');
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  await programs.startServer();
  const instances = Array.from({ length: 20 }, (_, it) =>
    instanceText(
      `VI_${it}`,
      [it % 2 ? `${ipv4(it)}/24` : `${ipv6(it)}/64`],
      `virtual_router_id ${it + 1}`,
    ),
  );
  const file = programs.pathOf('a.conf');
  writeFileSync(file, `@okapi ensemble ${programs.server}\n${instances.join('')}`);
  const keepalived = new LoggedProgram(
    t,
    network.commandOn('a', ...programs.keepalivedCommand('a')),
  );
  for (const _ of instances) await keepalived.until(/Entering MASTER/);
  const agent = new LoggedProgram(t, network.commandOn('b', ...programs.vipCommand('b', file)));
  for (const _ of instances) await agent.until(/sends VRRP advertisements/);
  assert.doesNotMatch(agent.lines.join(), /Entering MASTER/);
  writeFileSync(`${file}.nft`, network.run('b', 'nft', 'list', 'ruleset'));
  network.run('a', 'nft', '--check', '--file', `${file}.nft`);
  await keepalived.stop();
  for (const _ of instances) await agent.until(/Entering MASTER/);
});
