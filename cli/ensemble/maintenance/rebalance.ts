import { toCountText } from '../../../lib/text/quantities.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { openTargetPorts } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { NEEDS_AUTHORIZATION, SERVER_OPTIONS } from '../../connect/client-options.ts';
import { runAction } from '../../connect/server-command.ts';
import { fittedTable } from '../../output/fitted-table.ts';

const TEXT = {
  name: 'rebalance',
  description:
    'Distributes clients evenly across the ensemble members, for example after restarts. Members ' +
    'with more clients than average close some connections within 5 s, each when it has no ' +
    'pending request. Imbalances of up to 10% are left alone. With rebalanceClients=true in ' +
    'zoo.cfg, the leader does this whenever a member starts. Only Okapi members take part, and ' +
    'the leader must be one.\n\n' +
    `${NEEDS_AUTHORIZATION}`,
  options: SERVER_OPTIONS,
  examples: [['rebalance --server zk1', 'distribute the clients evenly']],
} as const satisfies Declaration;

export const rebalance = defineCommand(TEXT, async (args, context) => {
  const ports = await openTargetPorts(args, context);
  const { servers, target, moving } = await runAction(ports, 'rebalance', {});
  if (args.json) {
    ports.out.json({ servers, target, moving });
    return Exit.FINE;
  }
  const rows = servers.map(({ id, clients }) => [`${id}`, toCountText(clients)]);
  for (const line of fittedTable([['id', 'clients'], ...rows], { right: [0, 1] })) {
    ports.out.line(line);
  }
  ports.out.line('');
  ports.out.line(
    moving === 0
      ? 'The clients are evenly distributed.'
      : `${toCountText(moving)} clients move to other servers.`,
  );
  return Exit.FINE;
});
