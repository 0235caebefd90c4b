import { parseConnectString } from '../../../../client/connect-string.ts';
import { type Arguments, type Declaration, defineCommand } from '../../../command/command.ts';
import { type Context, DEFAULT_SERVER, openTargetPorts } from '../../../command/context.ts';
import { CommandError, Exit } from '../../../command/exit.ts';
import { SERVER_OPTIONS } from '../../../connect/client-options.ts';
import { localServers, tokenOfAny } from '../../../connect/login/io/local-token.ts';
import { runAction } from '../../../connect/server-command.ts';

const TEXT = {
  name: 'token',
  description:
    'Prints the admin token of the server that runs on this machine, for curl, the console, or ' +
    'commands on other machines. Run it as the server’s user or as root.\n\n' +
    'With --rotate, the leader replaces the generated token on all members, and logins with the ' +
    'old one end. The command exits with 1 if a member may still accept the old token.',
  options: { rotate: { describe: 'replace the token instead of printing it' }, ...SERVER_OPTIONS },
  examples: [
    ['token', 'print the token'],
    ['token -s localhost:2182', 'choose among several servers on this machine'],
    ['token --rotate', 'replace a token that has leaked'],
  ],
} as const satisfies Declaration;

export const token = defineCommand(TEXT, async (args, context) => {
  if (args.rotate) return await rotate(args, context);
  const found = await findToken((await context.openTarget(args)).connectString);
  if (args.json) context.out.json({ token: found });
  else context.out.line(found);
  return Exit.FINE;
});

async function rotate(args: Arguments<typeof TEXT>, context: Context): Promise<Exit> {
  const ports = await openTargetPorts(args, context);
  const { pending, local } = await runAction(ports, 'rotate_token', {});
  if (args.json) context.out.json({ pending, local });
  if (pending.length > 0) {
    throw new CommandError(
      `the token is replaced, but these servers have not stored the new one, and may still accept the old one: ${pending.join(', ')}; they get it when they are connected to the leader and can write to their dataDir`,
    );
  }
  if (local) {
    throw new CommandError(
      'only the token of this member is replaced: no leader has shared one with it; run the command on each other member, too',
    );
  }
  if (!args.json) context.out.line('The token is replaced; okapi token prints the new one.');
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
  const forServers = servers === null ? '' : ` for ${servers}`;
  throw new CommandError(
    found.find((it) => it.denial !== null)?.denial ??
      `cannot find the admin token: no server on this machine offers one${forServers}; name a running member by its own address, or read admin.token in its dataDir; if that file is gone, restart the member`,
  );
}
