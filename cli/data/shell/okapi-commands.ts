import type { OkapiClient } from '../../../client/okapi-client.ts';
import { abortable } from '../../../client/recipes/waiting.ts';
import type { WatchListener } from '../../../client/watch.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { WatcherType } from '../../../protocol/watch-event.ts';
import type { AnyArguments, Command } from '../../command/command.ts';
import { type Context, NO_TARGET, type SystemContext, type Target } from '../../command/context.ts';
import { CommandError, InvocationError } from '../../command/exit.ts';
import { runCommand } from '../../command/run-command.ts';
import type { Output } from '../../output/output.ts';
import type { ShellSession } from './shell-session.ts';

export type OkapiCommandPorts = {
  /** Returns a context for one command; `close` closes the sessions that it has opened. */
  newContext(): SystemContext;
  /** What the command line of the shell names. */
  readonly target: Target;
  /** Whether standard input has the lines of the shell, and so no data for a command. */
  readonly ownsInput: boolean;
};

const SUBSCRIPTIONS: readonly string[] = ['onState', 'onWatch', 'onConnectFailure'];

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
      const loan = lendClient(await abortable(target.connect(), signal));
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
    pause: (ms) => (stopsItself ? base.pause(ms) : abortable(base.pause(ms), signal)),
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
    http: (method, path, server = session.servers) => target.http(method, path, server),
  };
}

/** The client of a shell, for the time of one command. */
type Loan = {
  readonly client: OkapiClient;
  /** Fails the pending and all later requests of the command with `reason`. */
  revoke(reason: Error): void;
  /** Removes the watches and listeners that the command has added. */
  end(): void;
};

/**
 * Lends a client to a command that is written for a process of its own, whose end stops its
 * requests and watches. `close` of the lent client does nothing.
 */
export function lendClient(owner: OkapiClient): Loan {
  const cleanups: (() => void)[] = [];
  const pending = new Set<(reason: Error) => void>();
  let revoked: Error | null = null;

  const request = (method: (...args: unknown[]) => unknown, args: unknown[]): unknown => {
    if (revoked !== null) return Promise.reject(revoked);
    const [path, second] = args;
    const listener = typeof second === 'function' ? second : (second as { watch?: unknown })?.watch;
    if (typeof path === 'string' && typeof listener === 'function') {
      const options = { listener: listener as WatchListener, local: true };
      // This fails if the watch has fired or was removed.
      cleanups.push(() => void owner.removeWatches(path, WatcherType.Any, options).catch(() => {}));
    }
    return new Promise((resolve, reject) => {
      pending.add(reject);
      void Promise.resolve(method.apply(owner, args))
        .then(resolve, reject)
        .then(() => pending.delete(reject));
    });
  };

  const client: OkapiClient = new Proxy(owner, {
    get(_, name: string) {
      const member = Reflect.get(owner, name) as unknown;
      if (typeof member !== 'function') return member;
      const method = member as (...args: unknown[]) => unknown;
      if (name === 'close') return async () => {};
      if (name === 'transaction') return method.bind(client);
      if (!SUBSCRIPTIONS.includes(name)) return (...args: unknown[]) => request(method, args);
      return (listener: unknown) => {
        const stop = method.call(owner, listener) as () => void;
        cleanups.push(stop);
        return stop;
      };
    },
  });
  return {
    client,
    revoke: (reason) => {
      revoked = reason;
      for (const reject of pending) reject(reason);
      pending.clear();
    },
    end: () => {
      for (const cleanup of cleanups.splice(0)) cleanup();
    },
  };
}
