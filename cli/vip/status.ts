import { endpoint } from '../../vip/balancer/ipvs/ipvs-rules.ts';
import { serverName, tunnelText } from '../../vip/balancer/service.ts';
import type { MachineReport } from '../../vip/report/machine-report.ts';
import { type MachineStatus, readVipStatus, type VipStatus } from '../../vip/report/vip-status.ts';
import { type Declaration, defineCommand, JSON_OPTION } from '../command/command.ts';
import { fittedTable } from '../output/fitted-table.ts';
import type { WallClock } from '../output/output.ts';
import { openSite, SITE_OPTIONS, titleOf } from './site.ts';

const EXIT = { allHeld: 0, notHeld: 1 } as const;

/** Tells who holds each address. */
const TEXT = {
  name: 'vip status',
  description:
    'Prints which machine holds each virtual IP, since when and why; the state, priority and ' +
    'problems of every machine; and the virtual and real servers, as the holder sees them. It ' +
    'works on any machine that has the configuration.\n\n' +
    'The exit code is 0 if every address is held, and 1 if one is not.',
  options: { ...SITE_OPTIONS, ...JSON_OPTION },
  examples: [['vip status', 'the addresses of this machine’s ensemble']],
} as const satisfies Declaration;

export const vipStatus = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openVip(args);
  const { out, time } = ports;
  const { client, site } = await openSite(args, ports);
  const nowMs = time.nowMs();
  const found = await readVipStatus(client, { site, nowMs });
  // The nodes of addresses that were removed from all configurations remain.
  const all = found.filter((it) => it.machines.length > 0 || isHeld(it, nowMs));
  for (const [at, status] of all.entries()) {
    if (args.json) out.json(status);
    else out.line([...(at === 0 ? [] : ['']), ...statusText(status, nowMs, time)].join('\n'));
  }
  if (all.length === 0 && !args.json) out.line('no machine has held an address yet');
  return all.every((status) => isHeld(status, nowMs)) ? EXIT.allHeld : EXIT.notHeld;
});

/** Returns whether there is a holder whose lease has not ended. */
function isHeld({ untilMs }: VipStatus, nowMs: number): boolean {
  return untilMs !== null && nowMs < untilMs + CLOCK_DIFFERENCE_MS;
}

/** Allowance for the clocks of this machine and the leader. */
const CLOCK_DIFFERENCE_MS = 5000;

function statusText(status: VipStatus, nowMs: number, time: WallClock): readonly string[] {
  const holder = status.machines.find((it) => it.machine === status.holder && !it.isSilent);
  return [
    titleOf(status),
    `  ${holderText(status, nowMs, time)}`,
    ...fittedTable(
      status.machines.flatMap((machine) => machineRows(machine, machine === holder, time)),
      { indent: '    ' },
    ),
    ...(holder === undefined ? [] : virtualServersText(holder)),
  ];
}

function holderText(status: VipStatus, nowMs: number, time: WallClock): string {
  const { holder, lastHolder, sinceMs, untilMs, epoch } = status;
  if (holder === null || sinceMs === null || untilMs === null) {
    return `held by nobody${lastHolder === '' ? '' : `; the last holder was ${lastHolder}`}`;
  }
  if (!isHeld(status, nowMs)) {
    return `held by nobody: the lease of ${holder} ended at ${time.format(untilMs)}`;
  }
  return (
    `held by ${holder} since ${time.format(sinceMs)}, epoch ${epoch}; ` +
    `lease until ${time.format(untilMs)}`
  );
}

function machineRows(
  machine: MachineStatus,
  isHolder: boolean,
  time: WallClock,
): readonly (readonly string[])[] {
  const { machine: name, changes, priority, problems, isSilent, reportedMs } = machine;
  const state = changes[0]?.state ?? 'starting';
  const servers = isHolder ? [] : downServers(machine);
  const problemRows = [...problems, ...servers].map((problem) => ['', '', '', problem]);
  if (isSilent) {
    return [[name, 'silent', '', `since ${time.format(reportedMs)}, was ${state}`], ...problemRows];
  }
  return [[name, state, `priority ${priority}`, changes[0]?.why ?? ''], ...problemRows];
}

/** Returns the lines about the virtual servers of the machine that holds their addresses. */
function virtualServersText({
  virtualServers,
}: Pick<MachineReport, 'virtualServers'>): readonly string[] {
  return virtualServers.flatMap((service) => {
    const { protocol, scheduler, forwarding, persistenceSeconds, servers } = service;
    const name =
      service.fwmark === undefined
        ? `${protocol} ${endpoint(service)}`
        : serverName(service, service);
    const words = [name, scheduler, forwarding, ...tunnelText(service.tunnel)];
    if (persistenceSeconds !== null) words.push('persistent', `${persistenceSeconds}`);
    const rows = servers.map((it) => [endpoint(it), `weight ${it.weight}`, it.state, it.why]);
    return [`  ${words.join(' ')}`, ...fittedTable(rows, { indent: '    ' })];
  });
}

/** Returns a line for each real server that a machine cannot use. */
function downServers({ virtualServers }: Pick<MachineReport, 'virtualServers'>): readonly string[] {
  return virtualServers.flatMap((service) =>
    service.servers
      .filter(({ state }) => state === 'down')
      .map((server) => `${serverName(server, service)}: ${server.why}`),
  );
}
