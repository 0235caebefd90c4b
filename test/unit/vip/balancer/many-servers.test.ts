/** The work of the balancer with many virtual servers, counted in virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IpvsTable } from '../../../../vip/balancer/ipvs/ipvs-table.ts';
import type { KernelTable } from '../../../../vip/balancer/kernel-table.ts';
import { NftTable } from '../../../../vip/balancer/nft/nft-table.ts';
import { TICK_MS } from '../../../../vip/balancer/pacer.ts';
import { MAX_WHY } from '../../../../vip/balancer/service.ts';
import { diagnosticText } from '../../../../vip/config/diagnostics.ts';
import { encodeReport } from '../../../../vip/report/machine-report.ts';
import { loadText } from '../../../support/config-files.ts';
import { IpvsRecorder } from '../../../support/ipvs-recorder.ts';
import { Bench } from './bench.ts';

const TCP = 'TCP_CHECK {\n }';

function realIp(service: number, index: number): string {
  return `10.${1 + (service >> 8)}.${service & 255}.${index + 1}`;
}

function farm(count: number, { lines = '', real = TCP, size = 10 } = {}): string {
  return Array.from({ length: count }, (_, at) => {
    const servers = Array.from({ length: size }, (_, index) => {
      return `real_server ${realIp(at, index)} 80 {\n ${real}\n }\n`;
    });
    const head = `virtual_server 10.0.0.1 ${1000 + at} {\n protocol UDP\n lb_algo rr`;
    return `${head}\n ${lines}\n ${servers.join('')} }\n`;
  }).join('');
}

/** A table, with each command that reaches a program and its input. */
type Recorded = { readonly table: KernelTable; readonly commands: string[] };

function recordedIpvs(): Recorded {
  const [recorder, commands] = [new IpvsRecorder(), [] as string[]];
  const table = new IpvsTable((args, input = '') => {
    commands.push(`${args.join(' ')} ${input}`);
    return recorder.run(args, input);
  });
  return { table, commands };
}

function recordedNft(): Recorded {
  const commands: string[] = [];
  const refuse = '\tchain refuse {\n\t\treject\n\t}\n';
  const table = new NftTable(
    {
      nft: {
        run: (line, onReply) => {
          commands.push(line);
          queueMicrotask(() => onReply(line.startsWith('list chain ') ? refuse : ''));
        },
      },
      localAddresses: () => [],
      conntrack: async (args, input) => {
        commands.push(`${args.join(' ')} ${input}`);
        return { status: 0, output: '', error: '' };
      },
    },
    { why: 'this is a test', hasConntrack: true },
  );
  return { table, commands };
}

async function apply(bench: Bench, text: string): Promise<void> {
  bench.balancer.apply((await loadText(text)).config);
  await bench.pass(2000);
}

for (const [name, record, lines] of [
  ['IPVS', recordedIpvs, ''],
  ['nftables, NAT', recordedNft, ''],
  ['nftables, DR', recordedNft, 'lb_kind DR\n persistence_timeout 50'],
] as const) {
  test(`${name}: commands, reports and timers are batched over 200 virtual servers`, async () => {
    const { table, commands } = record();
    const bench = new Bench(table);
    const { counts } = bench;
    await apply(bench, farm(200, { lines }));
    assert.equal(counts.attempts, 2000);
    assert.ok(commands.length <= 4, `${commands.length} commands at the start`);
    assert.ok(commands.join().split('add set').length <= 4, 'the sets are shared');

    commands.length = 0;
    Object.assign(counts, { timers: 0, attempts: 0, reports: 0 });
    await bench.pass(60_000);
    assert.equal(counts.attempts, 2000);
    assert.equal(counts.reports, 0);
    assert.equal(commands.length, 12, 'one inspection in 5 s');
    assert.ok(!commands.some((it) => it.startsWith('list table')));
    assert.ok(counts.timers < 100, `${counts.timers} timers`);

    commands.length = 0;
    for (let at = 0; at < 1000; at++) bench.dead.add(realIp(at % 200, Math.floor(at / 200)));
    await bench.pass(61_000);
    const servers = bench.balancer.reports.flatMap((it) => it.servers);
    assert.equal(servers.filter(({ state }) => state === 'down').length, 1000);
    assert.ok(counts.reports <= 4, `${counts.reports} reports`);
    assert.ok(commands.length <= 12 + 4 * 4, `${commands.length} commands`);
  });

  test(`${name}: a reload leaves the checks and rules of other virtual servers alone`, async () => {
    const { table, commands } = record();
    const bench = new Bench(table);
    bench.dead.add(realIp(7, 0));
    await apply(bench, farm(200, { lines }));
    const before = { reports: bench.balancer.reports, attempts: bench.counts.attempts };
    commands.length = 0;
    bench.log.length = 0;
    // All lines of the file move.
    await apply(bench, `\n\n${farm(201, { lines })}`);
    assert.deepEqual(bench.balancer.reports.slice(0, 200), before.reports);
    assert.equal(bench.counts.attempts - before.attempts, 10);
    const touched = commands.join('\n').matchAll(/(?:okapi-servers udp-10.0.0.1-|10.0.0.1:)(\d+)/g);
    assert.deepEqual([...new Set([...touched].map(([, port]) => port))], ['1200']);
    assert.deepEqual(
      bench.log.filter((it) => !/1200|10\.1\.200\./.test(it)),
      [],
    );
  });
}

test('checks that are spread over the time share one timer', async () => {
  const bench = new Bench();
  const servers = farm(200).replace(
    /TCP_CHECK \{/g,
    (it, at) => `${it}\n delay_loop 1.${at % 997}`,
  );
  await apply(bench, servers);
  Object.assign(bench.counts, { timers: 0, attempts: 0 });
  await bench.pass(10_000);
  assert.ok(bench.counts.attempts > 10_000);
  assert.ok(bench.counts.timers <= 10_200 / TICK_MS + 1, `${bench.counts.timers} timers`);
  assert.equal(bench.clock.timerCount, 1);
});

test('scripts of many servers start a few at a time, and all of them do', async () => {
  const bench = new Bench();
  const starts = new Map<number, number>();
  bench.programs.onStart = () => {
    const nowMs = bench.clock.monotonicMs();
    starts.set(nowMs, (starts.get(nowMs) ?? 0) + 1);
  };
  for (let at = 0; at < 500; at++) bench.dead.add(realIp(at % 50, Math.floor(at / 50)));
  const real = `notify_down /down\n ${TCP}\n MISC_CHECK {\n misc_path /check\n }`;
  await apply(bench, farm(50, { real }));
  await bench.pass(5000);
  assert.equal(bench.programs.running.length, 1000);
  assert.equal(Math.max(...starts.values()), 5);
});

test('the largest configuration has a report that fits into a znode', async () => {
  const bench = new Bench();
  const real = `MISC_CHECK {\n misc_path /check\n }`;
  const long = 'fd00:1111:2222:3333:4444:5555:';
  const text = farm(1000, { real, size: 5 }).replace(/10\.(\d+)\.(\d+)\./g, `${long}$1$2:100`);
  await apply(bench, text);
  await bench.pass(25_000);
  const reports = bench.balancer.reports.map((it) => {
    return {
      ...it,
      servers: it.servers.map((server) => ({ ...server, why: 'x'.repeat(MAX_WHY) })),
    };
  });
  assert.equal(reports.flatMap(({ servers }) => servers).length, 5000);
  const rest = { machine: '', unit: '', addresses: [], priority: 0, problems: [], changes: [] };
  assert.ok(encodeReport({ ...rest, virtualServers: reports }).length < 950_000);
});

test('a configuration above the limits is refused at the block that exceeds them', async () => {
  const group = 'virtual_server_group all {\n 10.0.1.0-255 80\n }\n';
  for (const [text, expected] of [
    [farm(1000, { real: '', size: 5 }), null],
    [farm(1001, { real: '', size: 1 }), /:8001: .* limit of 1000 virtual servers: .*fwmark/],
    [farm(501, { real: '' }), /limit of 5000 real servers/],
    [group + farm(1, { size: 20 }).replace('10.0.0.1 1000', 'group all'), /:4: .*5000 real/],
  ] as const) {
    const { canStart, diagnostics } = await loadText(text);
    assert.equal(canStart, expected === null);
    const errors = diagnostics.filter(({ severity }) => severity === 'error');
    if (expected !== null) assert.match(errors.map(diagnosticText).join('\n'), expected);
  }
});
