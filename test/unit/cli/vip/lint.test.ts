import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { VipPorts } from '../../../../cli/command/vip-ports.ts';
import { SYSTEM_TIME } from '../../../../cli/output/io/system-time.ts';
import { nameMachines } from '../../../../cli/vip/lint.ts';
import { SimClock } from '../../../sim/clock.ts';
import { memoryFiles } from '../../../support/config-files.ts';
import { KeptOutput, parseOkapi, runVipTool } from '../../../support/tool-run.ts';

const MACHINE: VipPorts['machine'] = {
  addresses: async () => [],
  interfaces: async () => ['eth0'],
  sysctl: async () => null,
  file: async () => null,
  realPath: async () => null,
  hasUser: async () => true,
};

function instance(priority: string, more = ''): string {
  return `vrrp_instance VI_1 {
  interface eth0
  virtual_router_id 1
  ${priority}
  virtual_ipaddress {
    10.0.0.1
  }
  ${more}
}
`;
}

async function lint(line: string, texts: Readonly<Record<string, string>>) {
  const command = await parseOkapi(['vip', 'lint', ...line.split(' ').filter((it) => it)]);
  const out = new KeptOutput();
  const exitCode = await runVipTool(command, {
    files: memoryFiles(texts),
    machine: MACHINE,
    tryFence: async () => null,
    hostName: 'ka1.example.org',
    program: ['/node', '/okapi'],
    out,
    environmentVariable: () => undefined,
    askPassword: async () => null,
    time: SYSTEM_TIME,
    clock: new SimClock(),
    connect: () => Promise.reject(new Error('lint needs no ensemble')),
  });
  return { exitCode, lines: out.lines };
}

test('vip lint prints a mistake with its place, what happens, and the remedy', async () => {
  const { exitCode, lines } = await lint('--ensemble zk1 a.conf b.conf', {
    'a.conf': instance('priority 300'),
    'b.conf': instance('priority 80'),
  });
  assert.equal(exitCode, 1);
  assert.deepEqual(lines, [
    'a.conf:4: warning: priority 300 is out of range',
    '    okapi vip   254 counts',
    '    keepalived  takes the default',
    '    remedy      write a number from 1 to 255',
    '',
    '10.0.0.1',
    '  in normal times  a',
    '  if a fails       b',
    '  if b fails       a',
    '',
    'okapi vip would run: 1 mistake',
  ]);
});

test('vip lint exits with 0, 1 or 2', async () => {
  const good = instance('priority 100');
  const cases: readonly (readonly [line: string, text: string, exitCode: number])[] = [
    ['--ensemble zk1 x.conf', good, 0],
    ['-f x.conf', `@okapi ensemble zk1:2181\n${good}`, 0],
    ['x.conf', good, 1],
    ['--ensemble zk1 x.conf', instance('prioritty 100'), 1],
    ['--ensemble zk1 x.conf', `${good}vrrp_script x {`, 2],
    ['--ensemble zk1 missing.conf', good, 2],
    ['', good, 2],
  ];
  for (const [line, text, exitCode] of cases) {
    const result = await lint(line, { 'x.conf': text });
    assert.equal(result.exitCode, exitCode, `${line}: ${result.lines.join('\n')}`);
  }
});

test('vip lint reads one file as each machine that its lines name', async () => {
  const text = instance('@ka1 priority 100\n  @^ka1 priority 90');
  const { lines } = await lint('--ensemble zk1 x.conf', { 'x.conf': text });
  assert.deepEqual(lines.slice(1, 5), [
    '10.0.0.1',
    '  in normal times           ka1',
    '  if ka1 fails              another machine',
    '  if another machine fails  ka1',
  ]);
  const alone = await lint('--ensemble zk1 -i ka7 x.conf', { 'x.conf': text });
  assert.match(alone.lines.join('\n'), /unless another machine has a priority above 90/);
});

test('vip lint --json prints an object for each diagnostic and service', async () => {
  const { lines } = await lint('--json --ensemble zk1 x.conf', {
    'x.conf': instance('priority x'),
  });
  const objects = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
  assert.deepEqual(objects[0], {
    file: 'x.conf',
    line: 4,
    severity: 'warning',
    what: 'priority x has no valid number',
    instead: '100 counts',
    keepalived: null,
    remedy: 'write a number from 1 to 255',
  });
  assert.deepEqual(objects[1]!['addresses'], ['10.0.0.1']);
  assert.deepEqual(objects[2], { total: true, starts: true, remarks: 1 });
});

test('nameMachines returns short names that differ', () => {
  assert.deepEqual(nameMachines(['a/ka1.conf', 'ka2.conf']), ['ka1', 'ka2']);
  assert.deepEqual(nameMachines(['ka1/keepalived.conf', 'ka2/keepalived.conf']), ['ka1', 'ka2']);
  assert.deepEqual(nameMachines(['a/x.conf', 'b/x.conf']), ['a/x.conf', 'b/x.conf']);
});
