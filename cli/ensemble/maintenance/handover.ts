import type { Arguments } from '../../command/arguments.ts';
import type { Command } from '../../command/command.ts';
import { type Context, openTargetPorts } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { NEEDS_AUTHORIZATION, SERVER_OPTIONS } from '../../connect/client-options.ts';
import { runAction } from '../../connect/server-command.ts';

export const handover: Command = {
  text: {
    name: 'handover',
    description:
      'Transfers leadership to another ensemble member. Clients stay connected, and their ' +
      'requests are delayed during the transfer, usually by less than 100 ms. Clients of ' +
      'observers behind observerMasterPort reconnect. If any voter is an Apache server, a leader ' +
      'election is held instead, clients may have to reconnect, and --to is rejected.\n\n' +
      `${NEEDS_AUTHORIZATION}\n\n` +
      'During a graceful shutdown, a leader transfers leadership automatically if all voters are ' +
      'Okapi servers.',
    operands: [],
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'to',
        value: 'id',
        isCount: true,
        describe: 'ID of the new leader, from its server.ID line; default: any voter',
      },
    ],
    examples: [
      ['handover --server zk1', 'transfer leadership to any other voter'],
      ['handover --server zk1 --to 2', 'make server.2 the leader'],
    ],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const ports = await openTargetPorts(args, context);
  const to = args.count('to') ?? undefined;
  const { leader_id: leader, ms } = await runAction(ports, 'handover', { to });
  if (args.flag('json')) ports.out.json({ leader, ms });
  else ports.out.line(`Server ${leader} leads after ${ms} ms.`);
  return Exit.FINE;
}
