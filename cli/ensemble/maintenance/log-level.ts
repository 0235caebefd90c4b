import { addressText } from '../../../survey/address.ts';
import type { Arguments } from '../../command/arguments.ts';
import type { Command } from '../../command/command.ts';
import { type Context, openTargetPorts } from '../../command/context.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { SERVER_OPTIONS } from '../../connect/client-options.ts';
import { addressedServer } from '../../connect/server-command.ts';

export const logLevel: Command = {
  text: {
    name: 'log-level',
    description:
      'Prints the level of a server’s log, or changes it until the next start. A change needs ' +
      '--token-file with the file that the server’s http.tokenFile names, or --auth with the super ' +
      'user. On the machine of the server, the signal SIGUSR2 switches between debug and the level ' +
      'of the start.',
    operands: [
      {
        name: 'level',
        describe: 'trace, debug, info, warn, error, fatal or silent',
        required: false,
      },
    ],
    options: SERVER_OPTIONS,
    examples: [
      ['log-level', 'print the level of the server on this machine'],
      ['log-level debug --server zk1:2181 --auth digest:super', 'log more'],
    ],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const ports = await openTargetPorts(args, context, { isOneServer: true });
  const server = addressText(await addressedServer(ports));
  const level = args.optionalOperand(0);
  const { status, text } = await (level === null
    ? ports.http('GET', '/log-level', server)
    : ports.http('POST', `/log-level?level=${encodeURIComponent(level)}`, server));
  if (status !== 200) throw new CommandError(text.trim());
  ports.out.line(args.flag('json') ? JSON.stringify({ level: text.trim() }) : text.trim());
  return Exit.FINE;
}
