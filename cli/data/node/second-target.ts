/** The servers and the login of the second operand of `cp`, `mv` and `diff`. */
import { endpointToString, parseConnectString } from '../../../client/connect-string.ts';
import { Arguments } from '../../command/arguments.ts';
import type { CommandOption } from '../../command/command.ts';
import {
  type Context,
  DEFAULT_SERVER,
  type Target,
  type TargetOptions,
} from '../../command/context.ts';
import { InvocationError } from '../../command/exit.ts';
import { lineText } from '../../output/value-text.ts';

const LOGIN_NAMES = ['auth', 'auth-file', 'keytab'] as const;

/** Options that {@link openSecondTarget} reads. */
export const SECOND_TARGET_OPTIONS: readonly CommandOption[] = [
  { name: 'to-server', value: 'host:port', describe: 'like --server, for the second operand' },
  { name: 'same-login', value: null, describe: 'also send your credentials to the other ensemble' },
  { name: 'to-auth', value: 'scheme:user', describe: 'like --auth, for the second operand' },
  { name: 'to-auth-file', value: 'file', describe: 'like --auth-file, for the second operand' },
  { name: 'to-keytab', value: 'file', describe: 'like --keytab, for the second operand' },
  {
    name: 'to-client-configuration',
    value: 'file',
    describe: 'like --client-configuration, for the second operand',
  },
];

/** Whether an option gives the second operand its own servers or login. */
export function hasSecondTarget(args: Arguments): boolean {
  return SECOND_TARGET_OPTIONS.some(({ name }) => args.text(name) !== null);
}

/** Returns the options of a target for the servers of an operand; null if it names none. */
export function serversOption(servers: string | null): TargetOptions {
  return servers === null ? {} : { servers };
}

/**
 * Opens the target of the second operand. A login of its own replaces the whole login of `source`.
 * The scheme digest sends the password, so other servers get that login only with `--same-login`.
 */
export function openSecondTarget(
  servers: string | null,
  source: Target,
  args: Arguments,
  context: Context,
): Promise<Target> {
  const hasConfiguration = args.text('to-client-configuration') !== null;
  const hasLogin = hasConfiguration || LOGIN_NAMES.some((it) => args.text(`to-${it}`) !== null);
  if (hasLogin && args.flag('same-login')) {
    throw new InvocationError(
      '--same-login and a login by --to-… exclude each other; remove one of them',
    );
  }
  const named = servers ?? args.text('to-server');
  const known = serversOf(source.connectString ?? DEFAULT_SERVER);
  const isKnown = named === null || serversOf(named).every((it) => known.includes(it));
  const isInherited = !hasLogin && (isKnown || args.flag('same-login'));
  if (!isInherited && !hasLogin && (source.auth ?? args.text('keytab')) !== null) {
    context.out.error(
      `connecting to ${lineText(named!)} without a login; --same-login or --to-auth logs in there`,
    );
  }
  const values = Object.fromEntries([
    ...['server', 'client-configuration'].map((it) => [it, args.text(`to-${it}`) ?? args.text(it)]),
    ...LOGIN_NAMES.map((it) => [it, args.text(isInherited ? it : `to-${it}`)]),
  ]);
  const given = new Arguments([], new Map(), args.systemProperties).withOptions(values);
  if (isInherited) return context.openTarget(given, serversOption(servers));
  return context.openTarget(given, {
    ...serversOption(servers),
    ignoredAuth: hasConfiguration ? ['variable'] : ['variable', 'configuration'],
  });
}

function serversOf(connectString: string): string[] {
  return parseConnectString(connectString).endpoints.map(endpointToString);
}
