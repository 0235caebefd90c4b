import { BackupError } from '../../backup/backup-error.ts';
import { ConnectStringError } from '../../client/connect-string.ts';
import { TokenRangeError } from '../../client/recipes/locks/token-range-error.ts';
import { isZkError, ZkError } from '../../client/zk-error.ts';
import { ConfigError } from '../../config/config-error.ts';
import { ACL_COMMAND_REMEDY, LOCKED_OUT } from '../../lib/text/acl-remedy.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { RecoveryError } from '../../storage/recovery-error.ts';
import { SnapshotError } from '../../storage/snapshot/snapshot-error.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import type { ApiChangeDetails } from '../../subtree/api/tree-types.ts';
import { ExportError } from '../../subtree/transfer/export-lines.ts';
import { OutputClosedError } from '../output/output.ts';
import type { AnyArguments, Command } from './command.ts';
import { type Context, NO_TARGET, type Target, type TargetArguments } from './context.ts';
import { CommandError, Exit, InvocationError } from './exit.ts';
import type { Refusal } from './explain-refusal.ts';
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
    context.out.error(`okapi ${command.text.name}: ${explain(error, targets)}`);
    const refusal = refusalIn(error);
    if (refusal !== null) {
      const { explainRefusal } = await import('./explain-refusal.ts');
      const reopen = (servers: string): Promise<Target> =>
        context.openTarget({ ...NO_TARGET, ...args } as TargetArguments, { servers });
      context.out.error(await explainRefusal(refusal, targets, reopen));
    }
    return INVALID.some((it) => error instanceof it) ? Exit.INVALID_INVOCATION : Exit.FOUND_PROBLEM;
  }
}

/** Returns the error or its cause, if only the servers can tell why they have refused a request. */
export function refusalIn(error: unknown): Refusal | null {
  const { code, path, cause } = (error ?? {}) as Partial<Refusal> & { cause?: unknown };
  const isRefusal = code === ErrorCode.SYSTEMERROR || code === ErrorCode.QUOTAEXCEEDED;
  if (isRefusal && path !== undefined) return error as Refusal;
  return cause === undefined ? null : refusalIn(cause);
}

/** Returns what the user of a command can do about an error of the server. */
function remedyOf({ code }: ZkError, targets: readonly Target[]): string | null {
  const hasLogin = targets.length > 0 && targets.every((it) => it.auth ?? it.addedAuth?.length);
  switch (code) {
    case ErrorCode.INVALIDACL:
      return `check its schemes and ids${hasLogin ? '' : ', and log in if it has the entry auth'}`;
    case ErrorCode.NOAUTH:
      return hasLogin
        ? `check the user and the password, or see why with okapi auth explain; ${LOCKED_OUT}`
        : ACL_COMMAND_REMEDY;
    case ErrorCode.AUTHFAILED:
      return 'check the scheme, user and password, or the ensemble name; the log of the server has the cause';
    case ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH:
      return hasLogin
        ? 'it does not accept this kind of login; its log names the schemes that it requires'
        : 'log in with --auth, --keytab, or a certificate in --client-configuration';
    default:
      return null;
  }
}

function explain(error: unknown, targets: readonly Target[]): string {
  if (!(error instanceof Error)) return String(error);
  const { message, stack } = error;
  const remedy = isZkError(error) ? remedyOf(error, targets) : null;
  if (remedy !== null) return `${message}; ${remedy}`;
  if (error instanceof ApiError) return explainProblem(error, targets);
  if (error instanceof ConfigError) return `the configuration is invalid:\n${message}`;
  if (EXPLAINED.some((it) => error instanceof it)) return message;
  // Any other error is a bug, and its report needs the stack.
  return explainSystemError(error) ?? `unexpected error; please report it: ${stack}`;
}

/** Gives the errors of `inheritedAcl` the remedies of a command. */
function explainProblem({ message, problem }: ApiError, targets: readonly Target[]): string {
  if (problem.code === 'ACL_REQUIRED') return `${message} with --acl, as in --acl auth`;
  const { error, path }: ApiChangeDetails = problem.details ?? {};
  if (error !== 'NOAUTH' || path === undefined) return message;
  return explain(new ZkError({ code: ErrorCode.NOAUTH, path, operation: 'create' }), targets);
}
