import { type Declaration, defineCommand } from '../../command/command.ts';
import { openTargetPorts } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { NEEDS_AUTHORIZATION, SERVER_OPTIONS } from '../../connect/client-options.ts';
import { runAction } from '../../connect/server-command.ts';

const TEXT = {
  name: 'handover',
  description:
    'Transfers leadership to another ensemble member. Requests are delayed, usually by less than ' +
    '100 ms. Clients stay connected, except those of observers behind observerMasterPort. If any ' +
    'voter is an Apache server, a leader election is held instead, clients may have to ' +
    'reconnect, and --to is rejected.\n\n' +
    `${NEEDS_AUTHORIZATION}\n\n` +
    'A graceful shutdown does this automatically if all voters are Okapi servers.',
  options: {
    ...SERVER_OPTIONS,
    to: {
      value: 'id',
      isCount: true,
      describe: 'ID of the new leader, from its server.ID line; default: any voter',
    },
  },
  examples: [
    ['handover --server zk1', 'transfer leadership to any other voter'],
    ['handover --server zk1 --to 2', 'make server.2 the leader'],
  ],
} as const satisfies Declaration;

export const handover = defineCommand(TEXT, async (args, context) => {
  const ports = await openTargetPorts(args, context);
  const to = args.to ?? undefined;
  const { leader_id: leader, ms } = await runAction(ports, 'handover', { to });
  if (args.json) ports.out.json({ leader, ms });
  else ports.out.line(`Server ${leader} leads after ${ms} ms.`);
  return Exit.FINE;
});
