/**
 * `okapi vip` beside keepalived with many instances of one address each: the time until the first
 * machine has all addresses, its CPU time at rest with all its processes, and the time until the
 * second machine has them after the first one's cable is disconnected.
 *
 *   npm run bench -- vip-instances --counts 1,32,1000 --family 4 --rest 20
 *
 * Needs root, keepalived, nftables and arping. All machines are network namespaces.
 */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { fittedTable } from '../../cli/output/fitted-table.ts';
import { AddressNetwork, type Surroundings } from '../system/fault/vip/address-network.ts';
import { instanceText, LoggedProgram } from '../system/fault/vip/logged-program.ts';
import { VipPrograms } from '../system/fault/vip/vip-programs.ts';

/** Both programs announce their addresses again in this time. */
const SETTLE_MS = 11_000;
/** An interface has 255 router ids. */
const PER_LINK = 250;

const { values } = parseArgs({
  options: {
    counts: { type: 'string', default: '1,32,1000' },
    family: { type: 'string', default: '4' },
    programs: { type: 'string', default: 'okapi vip,keepalived' },
    // Seconds for which the CPU time is measured.
    rest: { type: 'string', default: '20' },
  },
});

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** Returns the processes of a machine. */
function pidsOf(network: AddressNetwork, machine: string): readonly string[] {
  const { stdout } = spawnSync('ip', ['netns', 'pids', network.namespaceOf(machine)]);
  return `${stdout}`.match(/\d+/g) ?? [];
}

function cpuMsOf(pids: readonly string[]): number {
  const threads = pids.flatMap((pid) =>
    readdirSync(`/proc/${pid}/task`).map((it) => `/proc/${pid}/task/${it}`),
  );
  const nanos = threads.map((it) => Number.parseInt(readFileSync(`${it}/schedstat`, 'latin1'), 10));
  return nanos.reduce((sum, it) => sum + it, 0) / 1e6;
}

async function measure(program: string, count: number, it: Surroundings): Promise<string[] | null> {
  const network = AddressNetwork.make(it, ['a', 'b'], 'instances');
  if (network === null) return null;
  const programs = new VipPrograms(it, network);
  if (program !== 'keepalived') await programs.startServer();
  const linkCount = Math.ceil(count / PER_LINK);
  const ip = (namespace: string, line: string): string =>
    network.run(namespace, 'ip', ...line.split(' '));
  for (let link = 0; link < linkCount; link++) {
    ip('hub', `link add hub${link} up type bridge mcast_snooping 0`);
    for (const [at, machine] of ['a', 'b'].entries()) {
      const peer = `peer name vlan${link} netns ${network.namespaceOf(machine)}`;
      ip('hub', `link add ${machine}${link} up master hub${link} type veth ${peer}`);
      ip(machine, `link set vlan${link} up`);
      ip(machine, `address add 10.${link}.1.${at + 1}/16 dev vlan${link}`);
      ip(machine, `address add fd00:${link}::1:${at + 1}/64 dev vlan${link} nodad`);
    }
  }
  const start = (machine: string, priority: number): LoggedProgram => {
    const instances = Array.from({ length: count }, (_, number) => {
      const [link, id] = [Math.floor(number / PER_LINK), (number % PER_LINK) + 1];
      const address = values.family === '6' ? `fd00:${link}::${id}/64` : `10.${link}.0.${id}/16`;
      const lines = `interface vlan${link}\nvirtual_router_id ${id}\npriority ${priority}`;
      return instanceText(`VI_${number}`, [address], lines);
    });
    const file = programs.pathOf(`${machine}.conf`);
    writeFileSync(file, `@okapi ensemble ${programs.server}\n${instances.join('')}`);
    const command =
      program === 'keepalived'
        ? programs.keepalivedCommand(machine)
        : programs.vipCommand(machine, file);
    it.after(() => spawnSync('kill', ['-9', ...pidsOf(network, machine)]));
    return new LoggedProgram(it, network.commandOn(machine, ...command));
  };
  const secondsUntil = async (agent: LoggedProgram, sign: RegExp): Promise<string> => {
    const startMs = performance.now();
    for (let seen = 0; seen < count; seen++) await agent.until(sign);
    return `${((performance.now() - startMs) / 1000).toFixed(1)} s`;
  };
  const up = await secondsUntil(start('a', 150), /Entering MASTER/);
  const backup = start('b', 100);
  await secondsUntil(backup, /Entering BACKUP/);
  await sleep(SETTLE_MS);
  const machines = ['a', 'b'].map((machine) => pidsOf(network, machine));
  const before = machines.map(cpuMsOf);
  const restMs = Number(values.rest) * 1000;
  await sleep(restMs);
  const cpu = machines.map(
    (pids, at) => `${((100 * (cpuMsOf(pids) - before[at]!)) / restMs).toFixed(1)} %`,
  );
  const early = backup.lines.filter((line) => line.includes('Entering MASTER')).length;
  if (early > 0) return [up, ...cpu, `${early} had moved before`];
  const failover = secondsUntil(backup, /Entering MASTER/);
  network.setCable('a', 'down');
  for (let link = 0; link < linkCount; link++) ip('hub', `link set a${link} down`);
  return [up, ...cpu, await failover];
}

const rows = [['program', 'instances', 'all up', 'CPU, holder', 'CPU, backup', 'failover']];
for (const count of values.counts.split(',')) {
  for (const program of values.programs.split(',')) {
    const ends: (() => unknown)[] = [];
    const skip = (reason: string): void => say(`skipped: ${reason}`);
    try {
      if (program === 'keepalived' && spawnSync(program, ['-v']).error !== undefined) {
        skip('keepalived is not installed');
        continue;
      }
      const after = (end: () => unknown): void => void ends.unshift(end);
      const figures = await measure(program, Number(count), { after, skip, diagnostic: () => {} });
      if (figures !== null) rows.push([program, count, ...figures]);
    } finally {
      for (const end of ends) await end();
    }
  }
}
say(fittedTable(rows).join('\n'));
