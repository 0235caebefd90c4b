import type { CommandText, Declaration, Options } from '../../command/command.ts';
import { SESSION_OPTIONS } from '../../connect/client-options.ts';

const OPTIONS = {
  ...SESSION_OPTIONS,
  timeout: { value: 'ms', isCount: true, describe: 'session timeout; default 30000' },
  'read-only': {
    short: 'r',
    describe: 'accept a server that has lost its quorum, and serves only reads',
  },
  waitforconnection: {
    describe: 'wait up to the session timeout for a connection before the first command',
  },
} as const satisfies Options;

export const SHELL_TEXT = {
  name: 'shell',
  description:
    'On a terminal, opens an interactive shell for Okapi’s data commands and those of zkCli.\n\n' +
    'Given a command, or commands on standard input, it behaves like zkCli.sh 3.10. Options go ' +
    'before the command, and also accept a single dash, as in -server.',
  operands: {
    command: {
      describe: 'one command with its arguments, as in ls /',
      required: false,
      isRepeated: true,
    },
  },
  options: OPTIONS,
  separateOperands,
  examples: [
    ['shell -s zk1:2181', 'open an interactive shell'],
    ['shell -server zk1:2181 ls /', 'run one command, as zkCli.sh does'],
    ['shell -server zk1:2181 < script.txt', 'run a zkCli.sh script'],
  ],
  endsProcess: true,
} as const satisfies Declaration;

/** Puts `--` before the command, and keeps the last of repeated options, as zkCli does. */
function separateOperands(line: readonly string[], { options }: CommandText): readonly string[] {
  const given = new Map<string, readonly string[]>();
  let at = 0;
  for (; line[at]?.startsWith('-') === true && line[at] !== '--'; at++) {
    const word = line[at]!;
    const [, name = '', assigned] = /^--?([^=]*)(=.*)?$/s.exec(word)!;
    const option = options.find((it) => it.name === name || it.short === name);
    const takesNext = assigned === undefined && (option?.value !== undefined || word === '-D');
    const value = takesNext ? line.slice(++at, at + 1) : [];
    const long = option === undefined ? word : `--${option.name}${assigned ?? ''}`;
    given.set(option?.name ?? String(at), [long, ...value]);
  }
  const command = line.slice(line[at] === '--' ? at + 1 : at);
  return [...[...given.values()].flat(), ...(command.length > 0 ? ['--', ...command] : [])];
}
