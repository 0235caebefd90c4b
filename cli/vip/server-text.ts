import { endpoint } from '../../vip/balancer/ipvs/ipvs-rules.ts';
import { serverName, tunnelText } from '../../vip/balancer/service.ts';
import type { MachineReport } from '../../vip/report/machine-report.ts';
import { fittedTable } from '../output/fitted-table.ts';

/** Returns the lines about the virtual servers of the machine that holds their addresses. */
export function virtualServersText({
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
export function downServers({
  virtualServers,
}: Pick<MachineReport, 'virtualServers'>): readonly string[] {
  return virtualServers.flatMap((service) =>
    service.servers
      .filter(({ state }) => state === 'down')
      .map((server) => `${serverName(server, service)}: ${server.why}`),
  );
}
