import { BackupError } from '../../backup/backup-error.ts';
import { ConnectStringError } from '../../client/connect-string.ts';
import { TokenRangeError } from '../../client/recipes/locks/token-range-error.ts';
import { isZkError, ZkError } from '../../client/zk-error.ts';
import { ConfigError } from '../../config/config-error.ts';
import { ACL_COMMAND_REMEDY } from '../../lib/text/acl-remedy.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { RecoveryError } from '../../storage/recovery-error.ts';
import { SnapshotError } from '../../storage/snapshot/snapshot-error.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import type { ApiChangeDetails } from '../../subtree/api/tree-types.ts';
import { ExportError } from '../../subtree/transfer/export-lines.ts';
import { OutputClosedError } from '../output/output.ts';
import type { AnyArguments, Command } from './command.ts';
import type { Context, Target } from './context.ts';
import { CommandError, Exit, InvocationError } from './exit.ts';
import { explainSystemError } from './system-error.ts';

/** Errors of the command line or of a configuration. */
const INVALID = [InvocationError, ConnectStringError, ConfigError];
/** Errors whose message is written for the user. */
const EXPLAINED = [
  ...INVALID,
  CommandError,
  ExportError,
  ZkError,
  TokenRangeError,
  BackupError,
  RecoveryError,
  SnapshotError,
];

/** What the user of a command can do about an error of the server, by its code. */
const REMEDIES: ReadonlyMap<number, string> = new Map([
  [ErrorCode.INVALIDACL, 'check its schemes and ids, and log in if it has the entry auth'],
  [ErrorCode.MARSHALLINGERROR, 'a request can have at most 1 MiB; shorten or split the data'],
  [ErrorCode.QUOTAEXCEEDED, 'delete znodes, or raise it with okapi quota'],
  [ErrorCode.NOAUTH, ACL_COMMAND_REMEDY],
  [
    ErrorCode.AUTHFAILED,
    'check the scheme, user and password, or the ensemble name; the log of the server has the cause',
  ],
  [
    ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH,
    'log in with --auth, --keytab, or a certificate in --client-configuration',
  ],
]);

/** Runs a command, and resolves with its exit code. Prints errors, and never rejects. */
export async function runCommand(
  command: Command,
  args: AnyArguments,
  context: Context,
): Promise<number> {
  const targets: Target[] = [];
  const openTarget: Context['openTarget'] = async (...given) => {
    const target = await context.openTarget(...given);
    targets.push(target);
    return target;
  };
  try {
    return await command.run(args, { ...context, openTarget });
  } catch (error) {
    context.progress.end();
    if (error instanceof OutputClosedError) return Exit.FINE;
    context.out.error(`okapi ${command.text.name}: ${explain(error)}`);
    if (isRefusal(error)) {
      context.out.error(await (await import('./explain-refusal.ts')).explainRefusal(targets));
    }
    return INVALID.some((it) => error instanceof it) ? Exit.INVALID_INVOCATION : Exit.FOUND_PROBLEM;
  }
}

/** Returns whether an error is SYSTEMERROR, or was caused by it. */
function isRefusal(error: unknown): boolean {
  const { code, cause } = (error ?? {}) as { code?: unknown; cause?: unknown };
  return code === ErrorCode.SYSTEMERROR || (cause !== undefined && isRefusal(cause));
}

function explain(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { message, stack } = error;
  const remedy = isZkError(error) ? REMEDIES.get(error.code) : undefined;
  if (remedy !== undefined) return `${message}; ${remedy}`;
  if (error instanceof ApiError) return explainProblem(error);
  if (error instanceof ConfigError) return `the configuration is invalid:\n${message}`;
  if (EXPLAINED.some((it) => error instanceof it)) return message;
  // Any other error is a bug, and its report needs the stack.
  return explainSystemError(error) ?? `unexpected error; please report it: ${stack}`;
}

/** Gives the errors of `inheritedAcl` the remedies of a command. */
function explainProblem({ message, problem }: ApiError): string {
  if (problem.code === 'ACL_REQUIRED') return `${message} with --acl, as in --acl auth`;
  const { error, path }: ApiChangeDetails = problem.details ?? {};
  if (error !== 'NOAUTH' || path === undefined) return message;
  return explain(new ZkError({ code: ErrorCode.NOAUTH, path, operation: 'create' }));
}
