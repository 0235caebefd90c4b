import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IpvsTable } from '../../../../../vip/balancer/ipvs/ipvs-table.ts';
import type { PoolServer, Service } from '../../../../../vip/balancer/service.ts';
import type { ToolResult } from '../../../../../vip/kernel/command-shell.ts';
import { IpvsRecorder } from '../../../../support/ipvs-recorder.ts';

function service(change: Partial<Service>, ...pool: readonly PoolServer[]): Service {
  return {
    ip: '172.25.254.100',
    port: 80,
    protocol: 'TCP',
    scheduler: 'wrr',
    forwarding: 'DR',
    persistenceSeconds: 50,
    pool,
    ...change,
  };
}

const ONE: PoolServer = { ip: '172.25.254.110', port: 80, weight: 1, forwarding: 'DR' };
const TWO: PoolServer = { ip: '172.25.254.120', port: 80, weight: 2, forwarding: 'DR' };
const SIX = service(
  { ip: 'fd00::1', protocol: 'UDP', scheduler: 'sh', persistenceSeconds: null },
  { ip: 'fd00::2', port: 53, weight: 1, forwarding: 'NAT' },
);
const WEB = '-t 172.25.254.100:80';

test('ipvsadm receives only what differs', async () => {
  const recorder = new IpvsRecorder();
  const table = new IpvsTable(recorder.run);
  const steps: readonly (readonly [readonly Service[], readonly string[]])[] = [
    [
      [service({}, ONE, TWO), SIX],
      [
        `-A ${WEB} -s wrr -p 50`,
        `-a ${WEB} -r 172.25.254.110:80 -g -w 1`,
        `-a ${WEB} -r 172.25.254.120:80 -g -w 2`,
        '-A -u [fd00::1]:80 -s sh',
        '-a -u [fd00::1]:80 -r [fd00::2]:53 -m -w 1',
      ],
    ],
    [
      [service({}, { ...ONE, weight: 0 }), SIX],
      [`-e ${WEB} -r 172.25.254.110:80 -g -w 0`, `-d ${WEB} -r 172.25.254.120:80`],
    ],
    [
      [service({ scheduler: 'rr', persistenceSeconds: null }, { ...ONE, weight: 0 })],
      ['-D -u [fd00::1]:80', `-E ${WEB} -s rr`],
    ],
  ];
  for (const [services, lines] of steps) {
    assert.deepEqual(await table.sync(services), { problem: null, isRepaired: false });
    assert.deepEqual(recorder.lines, lines);
    recorder.lines = [];
    assert.deepEqual(await table.sync(services), { problem: null, isRepaired: false });
    assert.deepEqual(recorder.lines, []);
  }
});

test('the table of IPVS is repaired, and virtual servers of others stay', async () => {
  const recorder = new IpvsRecorder();
  const table = new IpvsTable(recorder.run);
  const services = [service({}, ONE, TWO)];
  await table.sync(services);
  await recorder.run(['-R'], '-A -t 10.0.0.1:443 -s rr\n');
  recorder.lines = [];
  assert.deepEqual(await table.sync(services), { problem: null, isRepaired: false });
  assert.deepEqual(recorder.lines, []);
  await recorder.run(['-R'], `-e ${WEB} -r 172.25.254.110:80 -m -w 667\n`);
  recorder.lines = [];
  assert.deepEqual(await table.sync(services), { problem: null, isRepaired: true });
  assert.deepEqual(recorder.lines, [`-e ${WEB} -r 172.25.254.110:80 -g -w 1`]);
  await table.clear();
  const left = await recorder.run(['-Sn']);
  assert.equal(left?.output, '-A -t 10.0.0.1:443 -s rr\n');
});

test('a failure of ipvsadm is a problem until it is solved', async () => {
  const recorder = new IpvsRecorder();
  let result: ToolResult | null = null;
  const table = new IpvsTable((args, input) => {
    return args[0] === '-R' && result !== null
      ? Promise.resolve(result)
      : recorder.run(args, input);
  });
  result = { status: 1, output: '', error: 'Memory allocation problem\n' };
  const services = [service({}, ONE)];
  const failed = await table.sync(services);
  assert.equal(failed.problem, 'ipvsadm has failed: Memory allocation problem');
  result = null;
  assert.deepEqual(await table.sync(services), { problem: null, isRepaired: false });
  assert.equal(recorder.lines.length, 2);
});
