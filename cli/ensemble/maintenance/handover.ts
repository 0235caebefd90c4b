import type { Arguments } from '../../command/arguments.ts';
import type { Command } from '../../command/command.ts';
import { type Context, openTargetPorts } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { NEEDS_AUTHORIZATION, SERVER_OPTIONS } from '../../connect/client-options.ts';
import { runOnLeader } from '../../connect/server-command.ts';

export const handover: Command = {
  text: {
    name: 'handover',
    description:
      'Makes another member of an ensemble the leader. Clients stay connected, and their ' +
      'requests wait during the change, usually for less than 100 ms. Clients of observers ' +
      'behind observerMasterPort connect again. If an Apache server votes, an election ' +
      'decides who leads instead, all clients connect again, and --to is refused.\n\n' +
      `${NEEDS_AUTHORIZATION}\n\n` +
      'A leader that is stopped hands over by itself, if all voters are Okapi servers.',
    operands: [],
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'to',
        value: 'id',
        isCount: true,
        describe: 'the next leader, as in server.ID; default any voter',
      },
    ],
    examples: [
      ['handover --server zk1 --token-file token', 'let any other server lead'],
      ['handover --server zk1 --token-file token --to 2', 'let server.2 lead'],
    ],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const ports = await openTargetPorts(args, context);
  const to = args.count('to');
  const command = to === null ? 'handover' : `handover?to=${to}`;
  const { leader_id: leader, ms } = await runOnLeader(ports, command);
  if (args.flag('json')) ports.out.json({ leader, ms });
  else ports.out.line(`Server ${leader} leads after ${ms} ms.`);
  return Exit.FINE;
}
