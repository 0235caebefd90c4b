/** The servers and the login of the second operand of `cp`, `mv` and `diff`. */
import { endpointToString, parseConnectString } from '../../../client/connect-string.ts';
import type { Options, Values } from '../../command/command.ts';
import {
  type Context,
  DEFAULT_SERVER,
  type Target,
  type TargetArguments,
  type TargetOptions,
} from '../../command/context.ts';
import { InvocationError } from '../../command/exit.ts';
import { lineText } from '../../output/value-text.ts';

const LOGIN_NAMES = ['auth', 'auth-file', 'keytab'] as const;

/** Options that {@link openSecondTarget} reads. */
export const SECOND_TARGET_OPTIONS = {
  'to-server': { value: 'host:port', describe: 'like --server, for the second operand' },
  'same-login': { describe: 'also send your credentials to the other ensemble' },
  'to-auth': { value: 'scheme:user', describe: 'like --auth, for the second operand' },
  'to-auth-file': { value: 'file', describe: 'like --auth-file, for the second operand' },
  'to-keytab': { value: 'file', describe: 'like --keytab, for the second operand' },
  'to-client-configuration': {
    value: 'file',
    describe: 'like --client-configuration, for the second operand',
  },
} as const satisfies Options;

export type SecondTargetArguments = TargetArguments & Values<typeof SECOND_TARGET_OPTIONS>;

/** Whether an option gives the second operand its own servers or login. */
export function hasSecondTarget(args: SecondTargetArguments): boolean {
  return (['server', 'client-configuration', ...LOGIN_NAMES] as const).some(
    (it) => args[`to-${it}`] !== null,
  );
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
  args: SecondTargetArguments,
  context: Context,
): Promise<Target> {
  const hasConfiguration = args['to-client-configuration'] !== null;
  const hasLogin = hasConfiguration || LOGIN_NAMES.some((it) => args[`to-${it}`] !== null);
  if (hasLogin && args['same-login']) {
    throw new InvocationError(
      '--same-login and a login by --to-… exclude each other; remove one of them',
    );
  }
  const named = servers ?? args['to-server'];
  const known = serversOf(source.connectString ?? DEFAULT_SERVER);
  const isKnown = named === null || serversOf(named).every((it) => known.includes(it));
  const isInherited = !hasLogin && (isKnown || args['same-login']);
  if (!isInherited && !hasLogin && (source.auth ?? args.keytab) !== null) {
    context.out.error(
      `connecting to ${lineText(named!)} without a login; --same-login or --to-auth logs in there`,
    );
  }
  const login = (name: (typeof LOGIN_NAMES)[number]) =>
    args[isInherited ? name : (`to-${name}` as const)];
  const given = {
    server: args['to-server'] ?? args.server,
    'client-configuration': args['to-client-configuration'] ?? args['client-configuration'],
    auth: login('auth'),
    'auth-file': login('auth-file'),
    keytab: login('keytab'),
    systemProperties: args.systemProperties,
  };
  if (isInherited) return context.openTarget(given, serversOption(servers));
  return context.openTarget(given, {
    ...serversOption(servers),
    ignoredAuth: hasConfiguration ? ['variable'] : ['variable', 'configuration'],
  });
}

function serversOf(connectString: string): string[] {
  return parseConnectString(connectString).endpoints.map(endpointToString);
}
