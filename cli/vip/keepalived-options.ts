import { isGiven } from '../command/arguments.ts';
import type { AnyArguments, Options } from '../command/command.ts';
import { InvocationError } from '../command/exit.ts';
import { DEFAULT_FILE } from './site.ts';

type KeepalivedOption = {
  readonly long: string;
  /** Its letter; the long name if it has none. */
  readonly name: string;
  /** Name of its value; in brackets if that is optional, and must then be attached. */
  readonly value: string | null;
  /** `missing` is accepted with a line in the log. `refused` cannot be ignored without harm. */
  readonly kind: 'works' | 'needless' | 'missing' | 'refused';
  /** The cause and the remedy. Empty for an option that works, which `vipText` declares. */
  readonly text: string;
};

const ONE_PROCESS = 'it runs as a single process';
const NO_SNMP = 'there is no SNMP agent; use @okapi metrics';
const NO_LOG_FILE = 'it writes no log file; use standard output or -S';
const FOR_DEBUGGING = 'it serves the internals of keepalived; remove it';

/** The options of keepalived but for --help, also those that depend on how it was built. */
const OPTIONS: readonly KeepalivedOption[] = [
  ...rows('works', {
    'f use-file=file': '',
    'i config-id=id': '',
    't config-test=[file]': '',
    'S log-facility=facility': '',
    'p pid=file': '',
    'l log-console': '',
    'P vrrp': '',
    'C check': '',
  }),
  ...rows('needless', {
    'n dont-fork': 'it always runs in the foreground',
    'D log-detail': 'the log is always detailed',
    'd dump-conf': 'see okapi vip lint',
    'R dont-respawn': 'it has no child process to respawn',
    'B no_bfd': 'it never runs BFD',
    'G no-syslog': 'it logs to syslog only with -S',
    'X release-vips': 'it always releases its addresses when it stops',
    all: ONE_PROCESS,
  }),
  ...rows('missing', {
    'x snmp': NO_SNMP,
    'A snmp-agent-socket=socket': NO_SNMP,
    'r vrrp_pid=file': `${ONE_PROCESS}; use the pid file of -p`,
    'c checkers_pid=file': `${ONE_PROCESS}; use the pid file of -p`,
    'b bfd_pid=file': `${ONE_PROCESS}; use the pid file of -p`,
    'a address-monitoring': 'it does not log other addresses; use ip monitor address',
    'm core-dump': 'it does not enable core dumps; set LimitCORE in the systemd unit',
  }),
  ...rows('refused', {
    's namespace=name':
      'everything runs in the namespace of the process; start it with ip netns exec',
    'u umask=mask': 'it keeps the umask of the process; set UMask in the systemd unit',
    'V dont-release-vrrp': 'an address is held only under the lease of a running agent; remove it',
    'I dont-release-ipvs':
      'a stop always removes the virtual servers; remove it, and reload with SIGHUP',
    'e all-config':
      'a missing included file is only a warning; remove it, and check with okapi vip lint',
    'g log-file=[file]': NO_LOG_FILE,
    'flush-log-file': NO_LOG_FILE,
    'M core-dump-pattern=[pattern]': 'it does not change kernel.core_pattern; set that with sysctl',
    'T genhash': 'there is no such tool; get the digest with curl -s URL | md5sum',
    'v version': 'this is not keepalived; run okapi --version',
    'signum=name':
      'its signals are fixed; use TERM for STOP, HUP for RELOAD, USR1 for DATA and USR2 for STATS',
    'ignore-sigint': FOR_DEBUGGING,
    'config-fd=number': FOR_DEBUGGING,
    'no-mem-check': FOR_DEBUGGING,
    'L mem-check-log': FOR_DEBUGGING,
    'O openssl-mem-check': FOR_DEBUGGING,
    'perf=[when]': FOR_DEBUGGING,
    'debug=[flags]': FOR_DEBUGGING,
  }),
];

/** @param texts by `[letter ]long[=value]` */
function rows(
  kind: KeepalivedOption['kind'],
  texts: Readonly<Record<string, string>>,
): KeepalivedOption[] {
  return Object.entries(texts).map(([syntax, text]) => {
    const [, letter, long = '', value = null] = /^(?:(\w) )?([^=]+)(?:=(.+))?$/.exec(syntax)!;
    return { long, name: letter ?? long, value, kind, text };
  });
}

/** The options of keepalived that `okapi vip` accepts without effect, by their letter. */
export const IGNORED_OPTIONS: Options = Object.fromEntries(
  OPTIONS.filter(({ kind }) => kind === 'needless' || kind === 'missing').map(
    ({ name, value, text }) => [name, { ...(value && { value }), describe: `no effect: ${text}` }],
  ),
);

/**
 * Returns the arguments with one letter for each option, as in `-n -S 6` for `-nS6`.
 *
 * @throws InvocationError for an option of keepalived that can be neither followed nor ignored
 */
export function expandKeepalivedOptions(args: readonly string[]): readonly string[] {
  const expanded = args.flatMap(expand);
  for (const arg of expanded) {
    const option = OPTIONS.find((it) => flagOf(it) === arg.split('=')[0]);
    if (option?.kind === 'refused') {
      throw new InvocationError(`${titleOf(option)} is not supported: ${option.text}`);
    }
    if (option?.name === 't' && arg !== '-t') {
      throw new InvocationError(
        `${titleOf(option)} takes no file here: it prints its findings; redirect the output`,
      );
    }
  }
  return expanded;
}

/** Returns a line for each given option that asks for something which the agent does not do. */
export function missingOptionLines(args: AnyArguments): readonly string[] {
  return OPTIONS.filter(({ kind }) => kind === 'missing')
    .filter(({ name }) => isGiven(args[name]))
    .map((option) => `${titleOf(option)} has no effect: ${option.text}`);
}

function expand(arg: string): readonly string[] {
  const [, long, value] = /^--([\w-]+)(?:=(.*))?$/s.exec(arg) ?? [];
  if (long === undefined) return /^-[a-z][^=]/i.test(arg) ? expandLetters(arg.slice(1)) : [arg];
  // As in getopt_long, the beginning of only one name stands for that name.
  const begun = OPTIONS.filter((it) => it.long.startsWith(long));
  const option = begun.length === 1 ? begun[0] : begun.find((it) => it.long === long);
  return option === undefined ? [arg] : withValue(option, value);
}

function expandLetters(letters: string): readonly string[] {
  if (letters === '') return [];
  const [first, rest] = [letters[0], letters.slice(1)];
  const option = OPTIONS.find(({ name }) => name === first);
  // deviates: keepalived reads `-tf` as a test that logs to the file `f`.
  const isGroup = first === 't' && /^[lPCnDdRBG]*([fipS]|$)/.test(rest);
  if (option?.value && !isGroup) return withValue(option, rest || undefined);
  return [`-${first}`, ...expandLetters(rest)];
}

function withValue(option: KeepalivedOption, value: string | undefined): readonly string[] {
  if (value === undefined) return [flagOf(option)];
  return option.value?.startsWith('[') ? [`${flagOf(option)}=${value}`] : [flagOf(option), value];
}

function flagOf({ name }: KeepalivedOption): string {
  return name.length === 1 ? `-${name}` : `--${name}`;
}

function titleOf({ name, long }: KeepalivedOption): string {
  return `keepalived’s option --${long}${name === long ? '' : ` (-${name})`}`;
}

/**
 * Returns the options of a running keepalived that decide what it serves, and that an agent with
 * the arguments `agent` would lack, as in `-f /etc/ka.conf`.
 */
export function findLostOptions(lines: {
  readonly keepalived: readonly string[];
  readonly agent: readonly string[];
}): readonly string[] {
  const decisive = (args: readonly string[]): readonly string[] =>
    args.flatMap(expand).flatMap((arg, at, all) => {
      if (/^-[PC]$/.test(arg)) return [arg];
      return /^-[fis]$/.test(arg) ? [`${arg} ${all[at + 1]}`] : [];
    });
  const kept = decisive(lines.agent);
  // A file that is named for the agent is a decision, not a loss.
  const hasFile = kept.some((option) => option.startsWith('-f '));
  return decisive(lines.keepalived).filter((option) =>
    option.startsWith('-f ') ? !hasFile && option !== `-f ${DEFAULT_FILE}` : !kept.includes(option),
  );
}
