import type { ZkError } from '../../../../client/zk-error.ts';
import { ErrorCode, errorCodeName } from '../../../../protocol/error-code.ts';

/** A command of zkCli has failed. The message is zkCli's; a script continues with its next line. */
export class ZkCliError extends Error {
  override readonly name: string = 'ZkCliError';
  readonly exitCode: number;
  /** The error code of the request that has failed, if one has. */
  readonly code: number | undefined;
  /** The message without the name of a Java exception, which only scripts need. */
  readonly reason: string;

  constructor(
    reason: string,
    { exitCode = 1, code, cause, javaPrefix = '' }: ZkCliErrorOptions = {},
  ) {
    super(javaPrefix + reason, { cause });
    this.exitCode = exitCode;
    this.code = code;
    this.reason = reason;
  }
}

type ZkCliErrorOptions = {
  readonly exitCode?: number;
  readonly code?: number;
  readonly cause?: ZkError;
  readonly javaPrefix?: string;
};

/** An exception of Apache Commons CLI. */
export class OptionError extends ZkCliError {
  constructor(kind: string, reason: string) {
    super(reason, { javaPrefix: `org.apache.commons.cli.${kind}Exception: ` });
  }
}

/** An exception that zkCli does not catch. It ends a script, whose later lines must not run. */
export class ZkCliCrash extends ZkCliError {
  constructor(exception: string) {
    super(exception, { javaPrefix: 'Exception in thread "main" ' });
  }
}

type Failure = Pick<ZkError, 'code' | 'path'>;

/** Messages that the path follows. */
const PATH_MESSAGES: ReadonlyMap<number, string> = new Map([
  [ErrorCode.NONODE, 'Node does not exist: '],
  [ErrorCode.NOCHILDRENFOREPHEMERALS, 'Ephemerals cannot have children: '],
  [ErrorCode.NODEEXISTS, 'Node already exists: '],
  [ErrorCode.NOTEMPTY, 'Node not empty: '],
  [ErrorCode.NOTREADONLY, 'Not a read-only call: '],
  [ErrorCode.INVALIDACL, 'Acl is not valid : '],
  [ErrorCode.NOAUTH, 'Insufficient permission : '],
  [ErrorCode.BADARGUMENTS, 'Arguments are not valid : '],
  [ErrorCode.BADVERSION, 'version No is not valid : '],
  [ErrorCode.QUOTAEXCEEDED, 'Quota has exceeded : '],
]);

const MESSAGES: ReadonlyMap<number, string> = new Map([
  [
    ErrorCode.RECONFIGINPROGRESS,
    'Another reconfiguration is in progress -- concurrent reconfigs not supported (yet)',
  ],
  [
    ErrorCode.NEWCONFIGNOQUORUM,
    'No quorum of new config is connected and up-to-date with the leader of last commmitted config - try invoking reconfiguration after new servers are connected and synced',
  ],
]);

/** Names of the codes in `KeeperException`. */
const CODE_NAMES: ReadonlyMap<number, string> = new Map([
  [ErrorCode.SYSTEMERROR, 'SystemError'],
  [ErrorCode.RUNTIMEINCONSISTENCY, 'RuntimeInconsistency'],
  [ErrorCode.DATAINCONSISTENCY, 'DataInconsistency'],
  [ErrorCode.CONNECTIONLOSS, 'ConnectionLoss'],
  [ErrorCode.MARSHALLINGERROR, 'MarshallingError'],
  [ErrorCode.UNIMPLEMENTED, 'Unimplemented'],
  [ErrorCode.OPERATIONTIMEOUT, 'OperationTimeout'],
  [ErrorCode.BADARGUMENTS, 'BadArguments'],
  [ErrorCode.APIERROR, 'APIError'],
  [ErrorCode.NONODE, 'NoNode'],
  [ErrorCode.NOAUTH, 'NoAuth'],
  [ErrorCode.BADVERSION, 'BadVersion'],
  [ErrorCode.INVALIDACL, 'InvalidACL'],
  [ErrorCode.AUTHFAILED, 'AuthFailed'],
  [ErrorCode.SESSIONEXPIRED, 'Session expired'],
  [ErrorCode.SESSIONMOVED, 'Session moved'],
  [ErrorCode.NOTREADONLY, 'Not a read-only call'],
  [ErrorCode.EPHEMERALONLOCALSESSION, 'Ephemeral node on local session'],
  [ErrorCode.NOWATCHER, 'No such watcher'],
  [ErrorCode.RECONFIGDISABLED, 'Reconfig is disabled'],
  [ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH, 'Session closed because client failed to authenticate'],
  [ErrorCode.THROTTLEDOP, 'Op throttled due to high load'],
]);

/** Returns what zkCli prints if a request fails. */
export function failureText(failure: Failure): string {
  const start = PATH_MESSAGES.get(failure.code);
  if (start !== undefined) return start + (failure.path ?? '');
  return MESSAGES.get(failure.code) ?? keeperText(failure);
}

/** Returns the message of Apache's `KeeperException`. */
export function keeperText({ code, path }: Failure): string {
  const name = CODE_NAMES.get(code) ?? `Unknown error ${errorCodeName(code)}`;
  return `KeeperErrorCode = ${name}${path ? ` for ${path}` : ''}`;
}
