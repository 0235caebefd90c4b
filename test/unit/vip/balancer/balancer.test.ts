import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadText } from '../../../support/config-files.ts';
import { Bench } from './bench.ts';

const TCP = 'TCP_CHECK {\n }';

test('a dead server is never in the table, and a failed one leaves after its retries', async () => {
  const bench = new Bench();
  bench.dead.add('10.0.0.3');
  await bench.apply(`real_server 10.0.0.2 80 {
      ${TCP}
      notify_down "/down.sh"
      notify_up "/up.sh"
    }
    real_server 10.0.0.3 80 {\n ${TCP}\n }`);
  assert.equal(bench.pool, '10.0.0.2*1');
  assert.deepEqual(bench.mails, [
    '[ka1.example.org] Realserver [10.0.0.3]:tcp:80 of virtual server [10.0.0.1]:tcp:80 - DOWN',
  ]);
  assert.deepEqual(bench.fifoLines, [
    'RS [10.0.0.3]:tcp:80 [10.0.0.1]:tcp:80 DOWN',
    'VS [10.0.0.1]:tcp:80 UP',
  ]);
  bench.dead.clear();
  bench.dead.add('10.0.0.2');
  await bench.pass(2000);
  assert.equal(bench.pool, '10.0.0.2*1 10.0.0.3*1');
  await bench.pass(4000);
  assert.deepEqual(bench.programs.running, [], 'the first failure changes nothing');
  bench.log.length = 0;
  await bench.pass(2000);
  assert.equal(bench.pool, '10.0.0.3*1');
  assert.deepEqual(bench.log, [
    'TCP_CHECK on service [10.0.0.2]:tcp:80 failed after 1 retries: connection refused',
    'Removing service [10.0.0.2]:tcp:80 from VS [10.0.0.1]:tcp:80',
  ]);
  assert.deepEqual(bench.programs.running, ['/down.sh']);
  bench.programs.first.end(0);
  bench.dead.clear();
  await bench.pass(6000);
  assert.deepEqual(bench.programs.running, ['/up.sh']);
  assert.equal(bench.pool, '10.0.0.2*1 10.0.0.3*1');
  bench.programs.first.end(0);
  await new Promise<void>((resolve) => bench.balancer.stop(resolve));
  assert.equal(bench.services, null);
  assert.equal(bench.clock.timerCount, 0);
});

test('the sorry server serves below the quorum, and inhibited servers keep their clients', async () => {
  const bench = new Bench();
  await bench.apply(`quorum 3
    hysteresis 1
    inhibit_on_failure
    sorry_server 10.0.0.9 80
    quorum_up "/quorum-up.sh"
    quorum_down "/quorum-down.sh"
    real_server 10.0.0.2 80 {\n weight 3\n ${TCP}\n }
    real_server 10.0.0.3 80 {\n ${TCP}\n }`);
  assert.deepEqual(bench.programs.running, ['/quorum-up.sh']);
  bench.programs.first.end(0);
  bench.dead.add('10.0.0.2');
  await bench.pass(6000);
  await bench.pass(2000);
  assert.equal(bench.pool, '10.0.0.2*0 10.0.0.3*0 10.0.0.9*1');
  assert.deepEqual(bench.programs.running, ['/quorum-down.sh']);
  assert.equal(bench.mails.at(-1), '[ka1.example.org] Virtualserver [10.0.0.1]:tcp:80 - DOWN');
  assert.match(bench.log.at(-2)!, /^Lost quorum 3-1=2 > 1 for VS /);
  bench.dead.clear();
  await bench.pass(6000);
  assert.equal(bench.pool, '10.0.0.2*3 10.0.0.3*1');
});

test('misc_dynamic sets the weight, which returns to that of the configuration', async () => {
  const bench = new Bench();
  await bench.apply(`real_server 10.0.0.2 80 {
      weight 5
      MISC_CHECK {\n misc_path "/load.sh"\n misc_dynamic\n }
    }`);
  for (const [status, pool] of [
    [9, '10.0.0.2*7'],
    [2, '10.0.0.2*0'],
    [0, '10.0.0.2*5'],
    [255, '10.0.0.2*253'],
    [1, ''],
    [0, '10.0.0.2*5'],
  ] as const) {
    bench.programs.first.end(status);
    await bench.pass(0);
    assert.equal(bench.pool, pool, `exit status ${status}`);
    await bench.pass(6000);
  }
  const weights = bench.log.flatMap((line) => /weight from (\d+ to \d+)/.exec(line)?.[1] ?? []);
  assert.deepEqual(weights, ['5 to 7', '7 to 0', '0 to 5', '5 to 253', '253 to 5']);
});

test('a reload keeps results, and a server that joins must be good first', async () => {
  const bench = new Bench();
  const [two, three] = ['10.0.0.2', '10.0.0.3'].map(
    (ip) => `real_server ${ip} 80 {\n WEIGHT\n ${TCP}\n }`,
  );
  await bench.apply(two!);
  bench.dead.add('10.0.0.2');
  await bench.pass(6000);
  await bench.pass(2000);
  assert.equal(bench.pool, '');
  bench.dead.add('10.0.0.3');
  const other = 'virtual_server 10.0.0.1 81 {\n protocol TCP\n real_server 10.0.0.4\n }';
  await bench.apply(`${two} ${three}`.replaceAll('WEIGHT', 'weight 4'), other);
  assert.equal(bench.pool, '');
  assert.equal(bench.services?.length, 2);
  bench.dead.clear();
  await bench.pass(6000);
  assert.equal(bench.pool, '10.0.0.2*4 10.0.0.3*4');
  const { config } = await loadText('');
  bench.balancer.apply(config);
  await bench.pass(0);
  assert.deepEqual(bench.services, []);
  assert.equal(bench.clock.timerCount, 0);
});

test('servers with alpha wait for their first result, others for a second at most', async () => {
  const bench = new Bench();
  const misc = 'MISC_CHECK {\n misc_path "/slow.sh"\n';
  await bench.apply(`real_server 10.0.0.2 80 {\n ${misc} }\n }
    real_server 10.0.0.3 80 {\n ${misc} alpha\n }\n }`);
  bench.balancer.setHeld(new Set(['10.0.0.1']));
  await bench.pass(0);
  assert.equal(bench.services, null);
  await bench.pass(1000);
  assert.equal(bench.pool, '10.0.0.2*1');
  for (const _ of bench.programs.running) bench.programs.first.end(0);
  await bench.pass(0);
  assert.equal(bench.pool, '10.0.0.2*1 10.0.0.3*1');
});

test('a machine behind an address that another one holds does not divide its connections', async () => {
  const bench = new Bench();
  const instance = `vrrp_instance VI_1 {
    interface eth0
    virtual_router_id 1
    virtual_ipaddress {\n 10.0.0.1\n }
  }`;
  // 10.0.0.7 is this machine.
  await bench.apply('lb_kind DR\n real_server 10.0.0.7 80\n real_server 10.0.0.2 80', instance);
  assert.deepEqual(bench.services, []);
  bench.balancer.setHeld(new Set(['10.0.0.1']));
  await bench.pass(0);
  assert.equal(bench.pool, '10.0.0.7*1 10.0.0.2*1');
});

test('scripts of servers run once, side by side, and at reloads as under keepalived', async () => {
  const bench = new Bench();
  const started: string[] = [];
  bench.programs.onStart = ({ text }) => started.push(text);
  const quorum = 'quorum_up /up\n quorum_down /down\n';
  const real = (n: number, more = ''): string =>
    `real_server 10.0.0.${n} 80 {\n notify_up /up${n}\n notify_down /down${n}\n TCP_CHECK {\n${more}\n}\n}\n`;
  bench.dead.add('10.0.0.2');
  await bench.apply(quorum + real(2, 'alpha'));
  assert.deepEqual(started.splice(0), ['/down2'], 'there was no quorum to lose');
  bench.programs.first.end(1);
  assert.deepEqual(bench.balancer.problems, ['/down2 has failed: exited with status 1']);
  await bench.pass(6000);
  bench.dead.clear();
  await bench.pass(6000);
  assert.deepEqual(started.splice(0), ['/up2', '/up']);
  await bench.apply(quorum + real(2, 'alpha') + real(3));
  await bench.apply(quorum + real(3));
  assert.deepEqual(started.splice(0), ['/down2']);
  bench.balancer.apply((await loadText('')).config);
  assert.deepEqual(started, ['/down3', '/down']);
});
