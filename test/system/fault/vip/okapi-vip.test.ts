/**
 * `okapi vip` with a single server. For the faults of machines and ensembles see `faults.test.ts`.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { until } from '../../../support/until.ts';
import { AddressNetwork } from './address-network.ts';
import { Answers } from './answers.ts';
import { OKAPI, VIP, VIP6, VipPrograms } from './vip-programs.ts';

/** For tests in which no lease may end: one of 6 s outlasts a pause of the machine of 4 s. */
const LONG_LEASE = { advertSeconds: 2 } as const;
/** Questions in the time of two such leases. */
const TWO_LEASES = 1300;

test('okapi vip moves an address only when it must', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'b']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  await programs.startServer();
  const a = { ...LONG_LEASE, priority: 150 };
  let agentA = await programs.startAgent('a', { ...a, sign: /Entering MASTER STATE/ });
  await programs.startAgent('b', { ...LONG_LEASE, priority: 100, sign: /Entering BACKUP STATE/ });
  const answers = new Answers(t, network, VIP);
  await answers.untilFrom('a', null);

  await t.test('an agent that is killed and starts again goes on, and nothing moves', async () => {
    agentA.kill('SIGKILL');
    let isMaster = false;
    const started = programs.startAgent('a', { ...a, sign: /Entering MASTER STATE/ });
    const master = started.then((agent) => {
      agentA = agent;
      isMaster = true;
    });
    while (!isMaster) await answers.stayWith('a', 1);
    await master;
  });

  await t.test(
    'the signals for keepalived’s dumps write to the log, and nothing moves',
    async () => {
      for (const [signal, sign] of [
        ['SIGUSR1', /state master, epoch \d+/],
        ['SIGUSR2', /\) .*master \d+/],
        ['SIGQUIT', /state master, epoch \d+/],
      ] as const) {
        let text = '';
        const collect = (chunk: unknown): void => {
          text += chunk;
        };
        for (const stream of [agentA.stdout, agentA.stderr]) stream?.on('data', collect);
        agentA.kill(signal);
        while (!sign.test(text)) await answers.stayWith('a', 1);
        assert.doesNotMatch(text, /Debugger/);
      }
    },
  );

  await t.test('a reload adds and removes an address, and the others do not move', async (t) => {
    const more = '192.0.2.101';
    const reload = (facts: { readonly more?: string }): void => {
      programs.agentCommand('a', { ...a, ...facts });
      agentA.kill('SIGHUP');
    };
    reload({ more });
    let silentCount = 0;
    const untilAdded = async (isAdded: boolean): Promise<void> => {
      while (network.run('a', 'ip', 'address').includes(more) !== isAdded) {
        silentCount += await answers.stayWith('a', 1);
      }
    };
    await untilAdded(true);
    reload({});
    await untilAdded(false);
    t.diagnostic(`${silentCount} questions without an answer`);
  });

  await t.test('a failed check moves the address, and a good one brings it back', async (t) => {
    writeFileSync(programs.pathOf('a-fails'), '');
    const silentMs = await answers.untilFrom('b', 'a');
    t.diagnostic(`nobody answered for ${silentMs.toFixed()} ms`);
    rmSync(programs.pathOf('a-fails'));
    await answers.untilFrom('a', 'b');
  });

  await t.test('vip move moves the address, and vip status tells who has it', async () => {
    const vip = (...args: readonly string[]): string =>
      network.run('b', ...OKAPI, 'vip', ...args, '-f', programs.pathOf('b.conf'));
    assert.match(vip('move', 'VI_1', '--to', 'b'), /^b holds VI_1 /);
    await answers.untilFrom('b', 'a');
    assert.match(
      vip('status'),
      /held by b since .*\n +a +backup (?:.*\n)+ +b +master +priority 100/,
    );
    assert.match(vip('move', VIP), /^a holds VI_1 /);
    await answers.untilFrom('a', 'b');
    // An agent that starts again repeats what it has told.
    const holders = new Set(readFileSync(programs.pathOf('holders'), 'utf8').trim().split('\n'));
    const epochs = [...holders].map((line) => Number(line.split(' ')[1]));
    // The reload that added an address began epoch 2. As under keepalived, it ran no script.
    assert.deepEqual(
      epochs,
      [...epochs.keys()].map((index) => (index === 0 ? 1 : index + 2)),
    );
  });

  await t.test('an agent that is told to stop hands over, and leaves nothing', async (t) => {
    agentA.kill('SIGTERM');
    const silentMs = await answers.untilFrom('b', 'a');
    t.diagnostic(`nobody answered for ${silentMs.toFixed()} ms`);
    if (agentA.exitCode === null) await once(agentA, 'exit');
    assert.equal(agentA.exitCode, 0);
    assert.equal(network.run('a', 'nft', 'list', 'ruleset'), '');
    assert.doesNotMatch(network.run('a', 'ip', 'address'), /192\.0\.2\.100|2001:db8::100/);
  });
});

/** Resolves when the client sends packets for an address to `owner`. */
async function untilLearned(network: AddressNetwork, ip: string, owner: string): Promise<void> {
  await until(() => network.run('client', 'ip', 'neigh', 'show', ip).includes(owner));
}

const WITHOUT_NFT = 'mount --bind /dev/null $(command -v nft)';

/** Prints both outputs of a command and its exit code. */
const PRINT = ['sh', '-c', '"$@" 2>&1; echo "exit code $?"', 'sh'];

test('okapi vip runs an instance once, and removes what a killed process has left', async (t) => {
  const network = AddressNetwork.make(t, ['a']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  await programs.startServer();
  const facts = { priority: 100, sign: /Entering MASTER/ };
  const agent = await programs.startAgent('a', facts);
  const second = network.run('a', ...PRINT, ...programs.agentCommand('a', facts));
  assert.match(
    second,
    /VI_1 is run by process \d+ on this machine; stop it first.*\nexit code 2\n$/,
  );
  agent.kill('SIGKILL');
  await once(agent, 'exit');
  await programs.startAgent('a', { ...facts, instance: 'VI_2' });
  assert.deepEqual(
    [...new Set(network.run('a', 'nft', 'list', 'tables').match(/okapi\S+/g))],
    ['okapi-vip-.shared-VI_2'],
  );
});

test('okapi vip password admits machines that were restarted with a new auth_pass', async (t) => {
  const network = AddressNetwork.make(t, ['a']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  await programs.startServer();
  const before = await programs.startAgent('a', { priority: 100, sign: /Entering MASTER/ });
  before.kill('SIGTERM');
  await once(before, 'exit');
  const facts = { priority: 100, password: 'changed' };
  const agent = await programs.startAgent('a', { ...facts, sign: /another auth_pass/ });
  const command = [...OKAPI, 'vip', 'password', 'secret', '-f', programs.pathOf('a.conf')];
  assert.match(network.run('a', ...command), /^5 nodes now have the auth_pass/);
  await new Answers(t, network, VIP).untilFrom('a', null);
  agent.kill('SIGTERM');
  await once(agent, 'exit');
});

test('with ask_peers, an address survives its ensemble as long as the other machine agrees', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'b']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  const server = await programs.startServer();
  const start = (machine: string, other: string, sign: RegExp) => {
    const lines = `unicast_src_ip ${network.addressOf(machine)}
      unicast_peer {\n ${network.addressOf(other)}\n }`;
    const settings = '@okapi on_ensemble_loss ask_peers';
    const priority = machine === 'a' ? 150 : 100;
    return programs.startAgent(machine, { ...LONG_LEASE, priority, settings, lines, sign });
  };
  await start('a', 'b', /Entering MASTER/);
  const b = await start('b', 'a', /Entering BACKUP/);
  const answers = new Answers(t, network, VIP);
  await answers.untilFrom('a', null);
  server.kill('SIGKILL');
  await answers.stayWithoutGap('a', TWO_LEASES);
  // Nobody can promise for a machine that does not reply.
  b.kill('SIGSTOP');
  await answers.untilGap('a');
  b.kill('SIGCONT');
  await programs.startServer();
  await answers.untilFrom('a', null);
});

/**
 * Stands for the program that passes lines to syslog, which the machines of a network do not have.
 */
const WITH_LOGGER = (file: string): string => `
  printf '#!/bin/sh\\necho "$@" >> ${file}; exec cat >> ${file}\\n' > ${file}.sh
  chmod +x ${file}.sh
  mount --bind ${file}.sh $(command -v logger)`;

const FETCH = `fetch(process.argv[1]).then((reply) => reply.text()).then(console.log)`;

test('okapi vip -S 6 logs keepalived’s words to local6, and Prometheus reads its metrics', async (t) => {
  const network = AddressNetwork.make(t, ['a']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  await programs.startServer();
  const file = programs.pathOf('syslog');
  const agent = await programs.startAgent('a', {
    priority: 100,
    prepare: WITH_LOGGER(file),
    options: ['-D', '-S', '6', '-l'],
    settings: '@okapi metrics 9165',
    sign: /Entering MASTER/,
  });
  const url = `http://${network.addressOf('a')}:9165/metrics`;
  const metrics = network.run('client', process.execPath, '-e', FETCH, url);
  assert.match(metrics, /^okapi_vip_state\{name="VI_1",state="master"\} 1$/m);
  assert.match(metrics, /^okapi_vip_changes_total\{name="VI_1",state="master"\} 1$/m);
  assert.match(metrics, /^okapi_vip_check\{kind="script",name="chk"\} 1$/m);
  agent.kill('SIGTERM');
  await once(agent, 'exit');
  const log = readFileSync(file, 'utf8');
  assert.match(log, /^-p local6\.info -t Keepalived_vrrp\[\d+\]\n/);
  assert.match(log, /^\(VI_1\) Entering MASTER STATE\n[\s\S]*^Stopped\n$/m);
});

test('okapi vip without nftables says what to install, and runs with @okapi fence none', async (t) => {
  const network = AddressNetwork.make(t, ['a']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  await programs.startServer();
  const facts = { priority: 100, prepare: WITHOUT_NFT };
  const output = network.run('a', ...PRINT, ...programs.agentCommand('a', facts));
  assert.match(output, /apt install nftables(.*\n)*exit code 2\n$/);

  const settings = '@okapi fence none';
  const agent = await programs.startAgent('a', { ...facts, settings, sign: /Entering MASTER/ });
  const answers = new Answers(t, network, VIP);
  await answers.untilFrom('a', null);
  agent.kill('SIGTERM');
  await once(agent, 'exit');
  assert.doesNotMatch(network.run('a', 'ip', 'address'), /192\.0\.2\.100|2001:db8::100/);
});

const ANNOUNCERS = { arping: ':', 'a datagram': 'mount --bind /dev/null $(command -v arping)' };

for (const [announcer, prepare] of Object.entries(ANNOUNCERS)) {
  test(`okapi vip replaces keepalived, and announces it with ${announcer}`, async (t) => {
    const network = AddressNetwork.make(t, ['a', 'b']);
    if (network === null) return;
    const programs = new VipPrograms(t, network);
    await programs.startServer();
    const [a, b] = [network.hardwareAddressOf('a'), network.hardwareAddressOf('b')];
    for (const [ip, length] of [
      [VIP, 24],
      [VIP6, 64],
    ] as const) {
      network.run('b', 'ip', 'address', 'add', `${ip}/${length}`, 'dev', 'lan0');
      const entry = [ip, 'lladdr', b, 'dev', 'lan0', 'nud', 'stale'];
      network.run('client', 'ip', 'neigh', 'replace', ...entry);
    }
    await programs.startAgent('a', {
      priority: 100,
      prepare,
      sign: new RegExp(`answers from ${b}`),
    });
    assert.doesNotMatch(network.run('a', 'ip', 'address'), /192\.0\.2\.100|2001:db8::100/);
    for (const ip of [VIP, VIP6]) network.run('b', 'ip', 'address', 'flush', 'to', ip);
    await untilLearned(network, VIP, a);
    await untilLearned(network, VIP6, a);
  });
}
