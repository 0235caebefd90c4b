import { readVipStatus } from '../../vip/report/vip-status.ts';
import { type Declaration, defineCommand, JSON_OPTION } from '../command/command.ts';
import { fittedTable } from '../output/fitted-table.ts';
import { openSite, SITE_OPTIONS } from './site.ts';

/** Lists the last changes of all machines. */
const TEXT = {
  name: 'vip history',
  description:
    'Lists recent state changes on all machines, oldest first: time, machine, instance or ' +
    'group, new state and reason. Each machine keeps the last 50 changes per instance. Times ' +
    'come from each machine’s own clock.',
  options: { ...SITE_OPTIONS, ...JSON_OPTION },
  examples: [['vip history', 'why the addresses have moved']],
} as const satisfies Declaration;

export const vipHistory = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openVip(args);
  const { out, time } = ports;
  const { client, site } = await openSite(args, ports);
  const all = await readVipStatus(client, { site, nowMs: time.nowMs() });
  const changes = all
    .flatMap(({ machines }) => machines)
    .flatMap(({ machine, unit, changes: own }) => own.map((it) => ({ machine, unit, ...it })))
    .sort((a, b) => a.atMs - b.atMs);
  if (args.json) {
    for (const change of changes) out.json(change);
  } else {
    const rows = changes.map(({ atMs, machine, unit, state, why }) => {
      return [time.format(atMs), machine, unit, state, why];
    });
    if (rows.length > 0) out.line(fittedTable(rows).join('\n'));
  }
  return 0;
});
