import { parseConnectString } from '../../../../client/connect-string.ts';
import type { Arguments } from '../../../command/arguments.ts';
import type { Command } from '../../../command/command.ts';
import { type Context, DEFAULT_SERVER } from '../../../command/context.ts';
import { CommandError, Exit } from '../../../command/exit.ts';
import { CLIENT_OPTIONS } from '../../../connect/client-options.ts';
import { localServers, tokenOfAny } from '../../../connect/login/io/local-token.ts';

export const token: Command = {
  text: {
    name: 'token',
    description:
      'Prints the admin token of the server that runs on this machine, for curl, the console, or ' +
      'commands on other machines. Run it as the server’s user or as root. Commands on this ' +
      'machine find the token themselves.',
    operands: [],
    options: CLIENT_OPTIONS,
    examples: [
      ['token', 'print the token'],
      ['token -s localhost:2182', 'choose among several servers on this machine'],
    ],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const found = await findToken((await context.openTarget(args)).connectString);
  if (args.flag('json')) context.out.json({ token: found });
  else context.out.line(found);
  return Exit.FINE;
}

/** Without a named server, one on another port than the default counts, too. */
async function findToken(servers: string | null): Promise<string> {
  const named = await tokenOfAny(parseConnectString(servers ?? DEFAULT_SERVER).endpoints);
  const isDecided = servers !== null || named.token !== null || named.denial !== null;
  const found = isDecided ? [named] : await localServers();
  const [first, ...others] = new Set(found.flatMap((it) => it.token ?? []));
  if (first !== undefined && others.length === 0) return first;
  if (first !== undefined) {
    throw new CommandError(
      'cannot choose a token: several servers run on this machine; name one with --server',
    );
  }
  const missing = servers === null ? 'no server' : `no member of the ensemble of ${servers}`;
  throw new CommandError(
    found.find((it) => it.denial !== null)?.denial ??
      `cannot find the admin token: ${missing} answers on this machine; run the command where one does, or read admin.token in its dataDir`,
  );
}
