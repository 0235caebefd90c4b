/** The commands of `okapi vip witness`, run by a shell on three machines with their own folders. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { test } from 'node:test';
import { AddressNetwork } from './address-network.ts';
import { OKAPI, VipPrograms } from './vip-programs.ts';

const MACHINES = ['a', 'b', 'w'];

/** Replaces what would change this machine. The group of the files is that of root. */
const STUBS = 'id() { :; }; chown() { :; }; systemctl() { :; }\n';

test('the ensemble of vip witness serves the agents, and no client without the secret', async (t) => {
  const network = AddressNetwork.make(t, MACHINES);
  if (network === null) return;
  const log: string[] = [];
  const diagnostic = (line: string): void => {
    log.push(line);
    t.diagnostic(line);
  };
  const programs = new VipPrograms(
    { after: (end) => t.after(end), skip: () => {}, diagnostic },
    network,
  );
  const hosts = MACHINES.map((machine) => network.addressOf(machine));
  const servers = hosts.map((host) => `${host}:2181`).join();
  const etc = (machine: string, file: string): string =>
    programs.pathOf(`${machine}/etc/okapi/${file}`);
  const setUp = (machine: string): { status: number | null; stderr: string } => {
    const root = programs.pathOf(machine);
    for (const it of ['systemd/system', 'keepalived'])
      mkdirSync(`${root}/etc/${it}`, { recursive: true });
    writeFileSync(`${root}/etc/keepalived/keepalived.conf`, '\n');
    const words = ['vip', 'witness', ...hosts, '--for', network.addressOf(machine)];
    const script = network
      .run(machine, ...OKAPI, ...words)
      .replaceAll(/(?<=[ =])\/(etc|var\/lib)\//g, `${root}/$1/`)
      .replaceAll('-g okapi', '-g root');
    return spawnSync('sh', { input: STUBS + script, encoding: 'utf8' });
  };

  const early = setUp('b');
  assert.equal(early.status, 1);
  assert.match(early.stderr, /vip.secret is missing; set up \S+ first/);
  assert(!existsSync(etc('b', '')));
  assert.equal(setUp('a').status, 0);
  const secret = readFileSync(etc('a', 'vip.secret'), 'utf8');
  assert.match(secret, /^[0-9a-f]{64}$/);
  for (const machine of ['b', 'w']) mkdirSync(etc(machine, ''), { recursive: true });
  copyFileSync(etc('a', 'vip.secret'), etc('b', 'vip.secret'));
  writeFileSync(etc('w', 'vip.secret'), `\ufeff${secret} \r\n`);
  for (const machine of MACHINES) {
    assert.equal(setUp(machine).stderr, '');
    for (const file of ['vip.secret', 'vip.auth', 'jaas.conf']) {
      assert(readFileSync(etc(machine, file), 'utf8').includes(secret));
      assert.equal(statSync(etc(machine, file)).mode & 0o007, 0, file);
    }
    // The advice in the file, as an operator follows it.
    const config = readFileSync(etc(machine, 'zoo.cfg'), 'utf8').replaceAll('#audit.', 'audit.');
    writeFileSync(etc(machine, 'zoo.cfg'), `${config}log.dir=${etc(machine, '')}\n`);
  }

  await Promise.all(
    MACHINES.map((it) =>
      programs.start(it, /serving clients/, [...OKAPI, 'server', etc(it, 'zoo.cfg')]),
    ),
  );
  // Each server lists what its client, quorum and election ports offer without credentials.
  assert.deepEqual(
    log.flatMap((line) => /"open":"(.*?)"/.exec(line)?.[1] ?? []),
    MACHINES.map(() => 'port 2181 (status)'),
  );
  const login = (machine: string): string[] => [
    '--client-configuration',
    etc(machine, 'vip-client.cfg'),
  ];
  await programs.startAgent('a', {
    priority: 100,
    servers,
    options: login('a'),
    sign: /MASTER STATE/,
  });
  await programs.startAgent('b', {
    priority: 80,
    servers,
    options: login('b'),
    sign: /BACKUP STATE/,
  });

  const okapi = (...words: string[]): string =>
    network.run('client', 'sh', '-c', '"$@" 2>&1; echo "exit $?"', 'sh', ...OKAPI, ...words);
  const status = okapi('vip', 'status', '-f', programs.pathOf('b.conf'), ...login('b'));
  assert.match(status, /held by a .*exit 0/s);
  assert.match(okapi('status', `${hosts[0]}:2181`), /Mode: /);
  for (const auth of [[], ['--auth', 'digest:vip:guess'], ['--auth', 'sasl:vip:guess']]) {
    assert.match(okapi('create', '/mine', '--server', servers, ...auth), /auth.*exit [1-9]/is);
  }

  const audit = MACHINES.map((it) => readFileSync(etc(it, 'zookeeper_audit.log'), 'utf8')).join('');
  assert.match(audit, /operation=create\tznode=\/okapi-vip\/default\/192/);
  assert.doesNotMatch(audit, /operation=setData.*result=success/);
});
