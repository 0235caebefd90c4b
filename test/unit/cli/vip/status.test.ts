import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SYSTEM_TIME } from '../../../../cli/output/io/system-time.ts';
import { ErrorCode, type OkapiClient, ZkError } from '../../../../client/index.ts';
import type { ServiceReport } from '../../../../vip/balancer/service.ts';
import { leasePath } from '../../../../vip/lease/lease-paths.ts';
import { encodeRecord, newRecord } from '../../../../vip/lease/lease-record.ts';
import { decodeRequest } from '../../../../vip/lease/move-request.ts';
import {
  encodeReport,
  type MachineReport,
  reportPath,
} from '../../../../vip/report/machine-report.ts';
import { missingAddresses } from '../../../../vip/report/missing-addresses.ts';
import { readVipStatus } from '../../../../vip/report/vip-status.ts';
import { SimClock } from '../../../sim/clock.ts';
import { loadText, memoryFiles } from '../../../support/config-files.ts';
import { KeptOutput, parseOkapi, runVipTool } from '../../../support/tool-run.ts';

const NOW_MS = Date.UTC(2026, 11, 23, 12);
const MINUTE_MS = 60_000;

type Node = { readonly data: Uint8Array; readonly mtimeMs: number };

/** The nodes of an ensemble, as far as these commands use them. */
class Nodes {
  readonly #nodes = new Map<string, Node>();
  readonly #watches = new Set<() => void>();
  /** Called with each request to move addresses. */
  onRequest: (request: ReturnType<typeof decodeRequest>) => void = () => {};

  set(path: string, data: Uint8Array, mtimeMs: number = NOW_MS): void {
    this.#nodes.set(path, { data, mtimeMs });
    for (const watch of this.#watches) watch();
    this.#watches.clear();
  }

  hold(name: string, epoch: number, mtimeMs: number = NOW_MS): void {
    const sinceMs = NOW_MS - 5 * MINUTE_MS;
    const record = { ...newRecord(3000), holder: `boot-of-${name}`, name, epoch, sinceMs };
    for (const ip of ['10.0.0.1', 'fd00::1']) {
      this.set(leasePath('', ip), encodeRecord(record), mtimeMs);
    }
  }

  report(machine: string, change: Partial<MachineReport>, mtimeMs: number = NOW_MS): void {
    const report: MachineReport = {
      machine,
      unit: 'VI_1',
      addresses: ['10.0.0.1', 'fd00::1'],
      priority: 100,
      problems: [],
      virtualServers: [],
      changes: [],
      ...change,
    };
    this.set(reportPath('', report), encodeReport(report), mtimeMs);
  }

  get client(): OkapiClient {
    const client: Pick<OkapiClient, 'getChildren' | 'getData' | 'multi'> = {
      getChildren: async (path) => {
        const inside = [...this.#nodes.keys()].filter((it) => it.startsWith(`${path}/`));
        return [...new Set(inside.map((it) => it.slice(path.length + 1).split('/')[0]!))];
      },
      getData: async (path, { watch } = {}) => {
        const node = this.#nodes.get(path);
        if (node === undefined) {
          throw new ZkError({ code: ErrorCode.NONODE, path, operation: 'getData' });
        }
        if (watch !== undefined) this.#watches.add(watch as () => void);
        return { data: Buffer.from(node.data), stat: { mtimeMs: node.mtimeMs } as never };
      },
      multi: async (ops) => {
        const [op] = ops;
        if (op?.kind === 'setData') this.onRequest(decodeRequest(Buffer.from(op.data ?? '')));
        return [];
      },
    };
    return client as OkapiClient;
  }
}

const CONFIG = `@okapi ensemble zk1:2181
vrrp_instance VI_1 {
  interface eth0
  virtual_router_id 1
  authentication {
    auth_type PASS
    auth_pass secret
  }
}`;

async function run(nodes: Nodes, line: string, text: string = CONFIG, clock = new SimClock()) {
  const command = await parseOkapi(['vip', ...line.split(' '), '-f', 'ka.conf']);
  const out = new KeptOutput();
  const connections: unknown[] = [];
  const exitCode = await runVipTool(command, {
    files: memoryFiles({ 'ka.conf': text }),
    machine: undefined as never,
    tryFence: async () => null,
    hostName: 'ka1',
    program: ['/node', '/okapi'],
    out,
    environmentVariable: () => undefined,
    askPassword: async () => null,
    time: { ...SYSTEM_TIME, nowMs: () => NOW_MS },
    clock,
    connect: async (servers, passwords) => {
      connections.push([servers, ...passwords]);
      return nodes.client;
    },
  });
  return { exitCode, lines: out.lines, connections };
}

function change(atMs: number, state: 'master' | 'backup', why: string) {
  return { atMs, state, epoch: 4, previous: 'ka2', why };
}

function twoMachines(): Nodes {
  const nodes = new Nodes();
  nodes.hold('ka1', 4);
  const since = NOW_MS - 5 * MINUTE_MS;
  nodes.report('ka1', { changes: [change(since, 'master', 'the lease of ka2 has ended')] });
  const problems = ['chk: exit status 1'];
  const changes = [change(since - 1000, 'backup', 'start')];
  nodes.report('ka2', { priority: 80, problems, changes });
  return nodes;
}

test('vip status tells who holds the addresses, and what is wrong elsewhere', async () => {
  const { exitCode, lines, connections } = await run(twoMachines(), 'status');
  assert.deepEqual(connections, [['zk1:2181', 'secret']]);
  assert.deepEqual(lines, [
    'VI_1 (10.0.0.1, fd00::1)',
    '  held by ka1 since 2026-12-23T11:55:00.000Z, epoch 4; lease until 2026-12-23T12:00:03.000Z',
    '    ka1  master  priority 100  the lease of ka2 has ended',
    '    ka2  backup  priority 80   start',
    '                               chk: exit status 1',
  ]);
  assert.equal(exitCode, 0);
});

test('vip status names the addresses that a machine lacks', async () => {
  const nodes = twoMachines();
  nodes.report('ka2', { addresses: ['10.0.0.1'] });
  const { lines } = await run(nodes, 'status');
  assert.equal(lines[0], 'VI_1 (10.0.0.1, fd00::1)');
  assert.match(lines.at(-1)!, /its configuration lacks fd00::1, which another machine has$/);
});

test('missingAddresses names what this machine or another one lacks', async () => {
  const nodes = twoMachines();
  nodes.report('ka2', { addresses: ['10.0.0.1', '10.0.0.2'] });
  const status = await readVipStatus(nodes.client, { site: '', nowMs: NOW_MS });
  const { config } = await loadText(`vrrp_instance VI_1 {
    interface eth0
    virtual_ipaddress {
      10.0.0.1
      fd00::1
    }
  }`);
  assert.deepEqual(missingAddresses({ config, self: 'ka1' }, status), [
    '(VI_1) this configuration lacks 10.0.0.2, which ka2 has',
    '(VI_1) the configuration of ka2 lacks fd00::1',
  ]);
});

test('vip status shows the real servers of the holder, and what others cannot reach', async () => {
  const nodes = new Nodes();
  nodes.hold('ka1', 4);
  const server = { ip: '10.0.0.2', port: 80, weight: 2, state: 'up', why: '' } as const;
  const down = {
    ...server,
    port: 81,
    weight: 0,
    state: 'down',
    why: 'connection refused',
  } as const;
  const service: ServiceReport = {
    ...{ ip: 'fd00::1', port: 80, protocol: 'TCP', scheduler: 'wrr', forwarding: 'NAT' },
    persistenceSeconds: 50,
    servers: [server, down],
  };
  const changes = [change(0, 'backup', 'start')];
  for (const name of ['ka1', 'ka2']) nodes.report(name, { changes, virtualServers: [service] });
  assert.deepEqual((await run(nodes, 'status')).lines.slice(2), [
    '    ka1  backup  priority 100  start',
    '    ka2  backup  priority 100  start',
    '                               [10.0.0.2]:tcp:81: connection refused',
    '  TCP [fd00::1]:80 wrr NAT persistent 50',
    '    10.0.0.2:80  weight 2  up',
    '    10.0.0.2:81  weight 0  down  connection refused',
  ]);
});

test('vip status exits with 1 when a lease has ended, and names silent machines', async () => {
  const nodes = twoMachines();
  nodes.hold('ka1', 4, NOW_MS - MINUTE_MS);
  nodes.report('ka1', { changes: [change(0, 'master', '')] }, NOW_MS - 3 * MINUTE_MS);
  const { exitCode, lines } = await run(nodes, 'status');
  assert.equal(exitCode, 1);
  assert.equal(lines[1], '  held by nobody: the lease of ka1 ended at 2026-12-23T11:59:03.000Z');
  assert.match(lines[2]!, /^ {4}ka1 {2}silent .* since 2026-12-23T11:57:00.000Z, was master$/);
});

test('vip status --json prints an object for the addresses that move together', async () => {
  const { lines } = await run(twoMachines(), 'status --json');
  assert.equal(lines.length, 1);
  const { holder, untilMs, machines } = JSON.parse(lines[0]!);
  assert.deepEqual([holder, untilMs, machines.length], ['ka1', NOW_MS + 3000, 2]);
});

test('vip history lists the changes of all machines, oldest first', async () => {
  assert.deepEqual((await run(twoMachines(), 'history')).lines, [
    '2026-12-23T11:54:59.000Z  ka2  VI_1  backup  start',
    '2026-12-23T11:55:00.000Z  ka1  VI_1  master  the lease of ka2 has ended',
  ]);
});

test('vip move waits until another machine holds the addresses', async () => {
  for (const [line, to] of [
    ['move VI_1', null],
    ['move fd00::1 --to ka2', 'ka2'],
  ] as const) {
    const nodes = twoMachines();
    nodes.onRequest = (request) => {
      assert.deepEqual(request, { kind: 'move', to });
      setImmediate(() => nodes.hold('ka2', 5));
    };
    assert.deepEqual((await run(nodes, line)).lines, ['ka2 holds VI_1 (10.0.0.1, fd00::1)']);
  }
});

test('vip move tells why nobody takes the addresses', async () => {
  const [nodes, clock] = [twoMachines(), new SimClock()];
  nodes.onRequest = () => {
    setImmediate(() => {
      clock.pass(10_000);
      clock.fireTimers();
    });
  };
  await assert.rejects(run(nodes, 'move VI_1', CONFIG, clock), {
    message:
      'ka1 keeps the addresses, because nobody has taken them within 10 s: ' +
      'ka2 is backup, chk: exit status 1',
  });
});

test('vip move explains what it cannot do', async () => {
  const nodes = twoMachines();
  await assert.rejects(run(nodes, 'move VI_2'), /VI_2 is unknown; there are VI_1 \(10\.0\.0\.1, /);
  await assert.rejects(run(nodes, 'move VI_1 --to ka3'), /--to takes one of ka1, ka2/);
  assert.deepEqual((await run(nodes, 'move VI_1 --to ka1')).lines, [
    'ka1 holds VI_1 (10.0.0.1, fd00::1) already',
  ]);
  await assert.rejects(run(nodes, 'status', ''), /ka\.conf has no line @okapi ensemble/);
});
