import { addressText } from '../../../health/address.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { openTargetPorts } from '../../command/context.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { NEEDS_AUTHORIZATION, SERVER_OPTIONS } from '../../connect/client-options.ts';
import { addressedServer } from '../../connect/server-command.ts';

const TEXT = {
  name: 'log-level',
  description:
    'Prints a server’s log level, or changes it until the next restart. ' +
    `${NEEDS_AUTHORIZATION.replace('It', 'A change')} On the server’s machine, SIGUSR2 toggles ` +
    'between debug and the startup level.',
  operands: {
    level: { describe: 'trace, debug, info, warn, error, fatal or silent', required: false },
  },
  options: SERVER_OPTIONS,
  examples: [
    ['log-level', 'print the local server’s log level'],
    ['log-level debug --server zk1:2181 --auth digest:super', 'enable debug logging'],
  ],
} as const satisfies Declaration;

export const logLevel = defineCommand(TEXT, async (args, context) => {
  const ports = await openTargetPorts(args, context, { isOneServer: true });
  const server = addressText(await addressedServer(ports));
  const level = args.level;
  const { status, text } = await (level === null
    ? ports.http('GET', '/log-level', server)
    : ports.http('POST', `/log-level?level=${encodeURIComponent(level)}`, server));
  if (status !== 200) throw new CommandError(text.trim());
  ports.out.line(args.json ? JSON.stringify({ level: text.trim() }) : text.trim());
  return Exit.FINE;
});
