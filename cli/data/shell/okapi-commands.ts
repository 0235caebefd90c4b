import { isZkError } from '../../../client/zk-error.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { AnyArguments, Command } from '../../command/command.ts';
import { type Context, NO_TARGET, type Target } from '../../command/context.ts';
import { CommandError, InvocationError } from '../../command/exit.ts';
import { runCommand } from '../../command/run-command.ts';
import type { Output } from '../../output/output.ts';
import { type Loan, lendClient } from './lend-client.ts';
import type { ShellSession } from './shell-session.ts';

export type OkapiCommandPorts = {
  /** Returns a context for one command; `close` closes the sessions that it has opened. */
  newContext(): Context & { close(): Promise<void> };
  /** What the command line of the shell names. */
  readonly target: Target;
  /** Whether standard input has the lines of the shell, and so no data for a command. */
  readonly ownsInput: boolean;
};

/** Options with which a command leaves the session of the shell, for one of its own. */
const TARGET_OPTIONS = Object.keys(NO_TARGET) as (keyof typeof NO_TARGET)[];

/**
 * Runs a command of `okapi` in the session of a shell, and resolves with its exit code.
 *
 * @param place `signal` stops a command that has asked for `stopSignal`. Every other command ends
 *   because its requests fail with the reason of the signal.
 */
export async function runInSession(
  { command, args }: { readonly command: Command; readonly args: AnyArguments },
  place: {
    readonly session: ShellSession;
    readonly workingDirectory: string;
    readonly signal: AbortSignal;
  },
  ports: OkapiCommandPorts,
): Promise<number> {
  const { session, workingDirectory, signal } = place;
  if (ports.ownsInput && args.operands.includes('-')) throw inputIsTaken();
  const base = ports.newContext();
  const loans: Loan[] = [];
  let stopsItself = false;
  const revoke = (): void => {
    if (!stopsItself) for (const loan of loans) loan.revoke(signal.reason);
  };
  signal.addEventListener('abort', revoke);
  const lent = (target: Target): Target => ({
    ...target,
    connect: async () => {
      const loan = lendClient(await untilAborted(target.connect(), signal));
      loans.push(loan);
      return loan.client;
    },
  });
  const context: Context = {
    ...base,
    workingDirectory,
    stopSignal: () => {
      stopsItself = true;
      return signal;
    },
    pause: (ms) => (stopsItself ? base.pause(ms) : untilAborted(base.pause(ms), signal)),
    // Commands that read files or the API wait for their output, and not for the session.
    out: stoppable(base.out, () => stopsItself || signal.throwIfAborted()),
    readInput: () => (ports.ownsInput ? Promise.reject(inputIsTaken()) : base.readInput()),
    openTarget: async (given, options = {}) => {
      if (options.servers === undefined && TARGET_OPTIONS.every((it) => given[it] === null)) {
        return lent(sessionTarget(session, ports.target));
      }
      // Other credentials alone must not lead to the default server.
      return lent(
        await base.openTarget({ ...given, server: given.server ?? session.servers }, options),
      );
    },
  };
  try {
    return await runCommand(command, args, context);
  } finally {
    signal.removeEventListener('abort', revoke);
    for (const loan of loans) loan.end();
    base.progress.end();
    await base.close();
  }
}

/** Settles as `work` does, or rejects with the reason of the signal. */
export function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort, { once: true });
    void work.then(resolve, reject).then(() => signal.removeEventListener('abort', abort));
  });
}

/** Resolves with the connected client of a session. @throws CommandError; ZkError */
export function connectedClient(session: ShellSession): ReturnType<Target['connect']> {
  return session.connected(null).catch((error: unknown) => {
    if (!isZkError(error, ErrorCode.CONNECTIONLOSS)) throw error;
    const reason = session.client.lastFailure ?? session.servers;
    throw new CommandError(`cannot connect to ${reason}; try again, or connect to other servers`, {
      code: 'UNREACHABLE',
    });
  });
}

function inputIsTaken(): Error {
  return new InvocationError(
    'cannot read data from standard input: it has the commands of the shell; run this command outside',
  );
}

/** Returns an output whose `drained` calls `check`, which can throw. */
function stoppable(out: Output, check: () => unknown): Output {
  return {
    line: (text) => out.line(text),
    json: (value) => out.json(value),
    bytes: (data) => out.bytes(data),
    error: (text) => out.error(text),
    flush: () => out.flush(),
    drained: async () => {
      await out.drained();
      check();
    },
  };
}

/** Returns `target` with the session of a shell in the place of new ones. */
export function sessionTarget(session: ShellSession, target: Target): Target {
  return {
    ...target,
    connectString: session.servers,
    addedAuth: session.addedAuth,
    connect: () => {
      // A long command, such as `watch`, connects again after an expiry.
      if (session.client.state === 'expired') session.renew();
      return connectedClient(session);
    },
    openApi: async (client) => target.openApi(client ?? (await connectedClient(session))),
    http: (method, path, server = session.servers, ...rest) =>
      target.http(method, path, server, ...rest),
  };
}
