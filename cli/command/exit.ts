/** Exit codes of all commands. `status`, `bench`, `restore` and `server` have further ones. */
export const Exit = {
  FINE: 0,
  /** The command has failed, or the examined data is damaged, different or unreadable. */
  FOUND_PROBLEM: 1,
  /** The command line or the configuration is invalid. */
  INVALID_INVOCATION: 2,
} as const;
export type Exit = (typeof Exit)[keyof typeof Exit];

/** Failures that callers tell apart. They never search the message. */
export type FailureCode =
  /** No server has accepted a session. */
  | 'UNREACHABLE'
  | 'LOGIN_REJECTED'
  /** The server does not serve the past. */
  | 'NO_HISTORY'
  | 'NO_CONFIG_FILE';

class Failure extends Error {
  declare readonly code?: FailureCode;

  constructor(message: string, options: ErrorOptions & { readonly code?: FailureCode } = {}) {
    super(message, options);
    if (options.code !== undefined) this.code = options.code;
  }
}

/** The command line is invalid; the message has the reason and the correct form. Exit code 2. */
export class InvocationError extends Failure {
  override readonly name: string = 'InvocationError';
}

/** A command has failed; the message has the place, the reason, and what to do. Exit code 1. */
export class CommandError extends Failure {
  override readonly name: string = 'CommandError';
}

/** Returns whether `error` is a CommandError or an InvocationError with this code. */
export function hasFailed(error: unknown, code: FailureCode): error is Error {
  return error instanceof Failure && error.code === code;
}
