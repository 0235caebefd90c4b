import { shellWord } from '../../../lib/text/shell-word.ts';
import type { ShellSyntax } from '../../output/shell-syntax.ts';
import type { TemporaryLayout } from './temporary-layout.ts';

/** What the text says besides the layout. */
export type TemporaryFacts = {
  readonly shell: ShellSyntax;
  /** The words that run Okapi; null if the command `okapi` does. */
  readonly program: readonly string[] | null;
  /** Role and process of each member, in the order of the layout. */
  readonly members: readonly { readonly role: string; readonly pid: number }[];
  /** The port that was wanted for the first member; null if any was. */
  readonly firstPort: number | null;
  /** Variables of the environment that take precedence over the client configuration. */
  readonly overriding: readonly string[];
  /** Logs a browser in to the console of the first member; null without a console. */
  readonly consoleLink: string | null;
};

/** Returns what a person needs when a temporary ensemble serves. */
export function welcomeLines(layout: TemporaryLayout, facts: TemporaryFacts): readonly string[] {
  const { members, spare, directory, clientConfiguration, connectString } = layout;
  const { shell, program, firstPort, overriding } = facts;
  const isMoved = firstPort !== null && !members[0]!.address.endsWith(`:${firstPort}`);
  const wanted =
    members.length === 1
      ? `Port ${firstPort}`
      : `One of the ports ${firstPort} to ${Number(firstPort) + members.length - 1}`;
  const leader = facts.members.find(({ role }) => role === 'leader');
  const tries: (readonly [command: string, what: string] | false)[] = [
    ['okapi status', spare === null ? 'whether it serves' : 'who leads, and who follows'],
    ['okapi create /hello world', 'write a znode'],
    ['okapi rm /hello', 'delete it'],
    ['okapi history /hello', 'who did that?'],
    ['okapi undo /hello', 'have it back'],
    ['okapi top', 'rates, and the busiest paths and clients'],
    ['okapi console', 'all this in a browser, as the super user'],
    members.length > 2 &&
      leader !== undefined && [shell.kill(leader.pid), 'kill the leader; the others elect one'],
    members.length > 1 && ['okapi handover', 'let another member lead'],
  ];
  return [
    `A temporary ${spare === null ? 'server' : 'ensemble'} serves clients at ${connectString}`,
    ...(isMoved ? [`${wanted} is in use, so free ports were chosen.`] : []),
    ...(facts.consoleLink === null ? [] : [`The console is at ${facts.consoleLink}`]),
    '',
    ...members.map(({ id, address }, index) => {
      const { role, pid } = facts.members[index]!;
      return `  server ${id}  ${address}  ${role.padEnd(8)}  process ${pid}`;
    }),
    '',
    `Paste this into another ${shell.window}, to be the super user of these servers:`,
    '',
    `  ${shell.set('OKAPI_CLIENT_CONFIGURATION', clientConfiguration)}`,
    ...(overriding.length === 0 ? [] : [`  ${shell.unset(overriding)}`]),
    ...(program === null ? [] : [`  ${shell.defineOkapi(program)}`]),
    '',
    'Then try:',
    '',
    ...tries.flatMap((it) => (it === false ? [] : `  ${it[0].padEnd(27)}# ${it[1]}`)),
    ...(spare === null
      ? []
      : [
          `  ${shell.startServer(spare.configFile)}`,
          `  okapi member add ${shellWord(spare.line)}`,
          `  okapi member remove ${spare.id}`,
        ]),
    '',
    `Data and logs are in ${directory}. Ctrl-C removes everything.`,
    '',
  ];
}
