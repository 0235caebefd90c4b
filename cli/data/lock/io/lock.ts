import { constants, hostname } from 'node:os';
import type { OkapiClient } from '../../../../client/okapi-client.ts';
import {
  FINISH,
  type Grant,
  type Held,
  LockLostError,
} from '../../../../client/recipes/locks/held.ts';
import { HolderLease } from '../../../../client/recipes/locks/holder-lease.ts';
import { Lock } from '../../../../client/recipes/locks/lock.ts';
import { MAX_LOCK_DELAY_MS } from '../../../../client/recipes/locks/lock-delay.ts';
import { ReadWriteLock } from '../../../../client/recipes/locks/read-write-lock.ts';
import { PATH } from '../../../../client/recipes/recipe-checks.ts';
import { repeat } from '../../../../client/recipes/requests.ts';
import { abortable, Wakeup } from '../../../../client/recipes/waiting.ts';
import { parseDuration } from '../../../../lib/text/moment.ts';
import { childPath } from '../../../../lib/text/znode-path.ts';
import { nearestAcl } from '../../../../subtree/write/inherited-acl.ts';
import {
  type Arguments,
  type CommandText,
  type Declaration,
  defineCommand,
  type Options,
  optionOf,
} from '../../../command/command.ts';
import type { Context } from '../../../command/context.ts';
import { InvocationError } from '../../../command/exit.ts';
import { PATH_OPERAND } from '../../../command/znode-operands.ts';
import { resolvePath } from '../../../command/znode-path.ts';
import { SESSION_OPTIONS } from '../../../connect/client-options.ts';
import { ClientTree } from '../../../connect/client-tree.ts';
import { lineText } from '../../../output/value-text.ts';
import { ACL_FORM, parseAcl } from '../../node/acl-operand.ts';
import { timeoutOption } from '../../write/io/lasting-session.ts';
import { causeOfLoss, ENDING_SIGNALS, GuardedProgram } from './guarded-program.ts';

/** 1 is the default of flock(1), 75 is EX_TEMPFAIL, and 126 and 127 are those of shells. */
const LockExit = { NOT_ACQUIRED: 1, LOST: 75, NOT_EXECUTABLE: 126, NOT_FOUND: 127 } as const;
/** Time from SIGTERM to SIGKILL, in session timeouts. A healthy lease has 3/8 or more left. */
const GRACE = 1 / 8;
/** Without a connection, the command leaves the release to the session's expiry after this time. */
const RELEASE_WAIT_MS = 5000;
const CLOSE_WAIT_MS = 2000;
const MOST_NAMED_PROCESSES = 5;
const LIBRARIES = ['curator', 'kazoo'] as const;

const OPTIONS = {
  nonblock: {
    short: 'n',
    conflicts: 'timeout',
    describe: 'fail instead of waiting if the lock is held',
  },
  timeout: {
    short: 'w',
    value: 'duration',
    describe:
      'fail if the lock is not acquired within this time after connecting, as in 10, 0.5 or 5m',
  },
  'conflict-exit-code': {
    short: 'E',
    value: 'number',
    isCount: true,
    describe: 'exit code for these two failures; default 1. With 0, nothing is printed',
  },
  shared: { describe: 'take a shared (read) lock' },
  exclusive: { short: 'x', conflicts: 'shared', describe: 'take an exclusive lock (default)' },
  close: {
    short: 'o',
    describe: 'release the lock when the command exits, even if it leaves a daemon running',
  },
  'compatible-with': {
    value: 'library',
    choices: LIBRARIES,
    describe: 'share the lock with this library (by default curator), by using its znode names',
  },
  'lock-delay': {
    value: 'duration',
    describe:
      'if the lock is lost rather than released, keep others from acquiring it for this long',
  },
  'session-timeout': {
    value: 'duration',
    describe: 'how long the lock stays held after this machine fails; default 30s',
  },
  acl: {
    value: 'acl',
    describe: `the ACL of the znodes that it creates, instead of their parent’s, ${ACL_FORM}`,
  },
  ...SESSION_OPTIONS,
} as const satisfies Options;

const TEXT = {
  name: 'lock',
  usage: ['lock <path> [options] -- <command> [arguments…]'],
  description:
    'Acquires a distributed lock, runs a command, and releases the lock when the command and its ' +
    'descendants have exited, like flock. The command receives standard input, the terminal, ' +
    'signals sent to this process, and two environment variables: OKAPI_FENCING_TOKEN, a number ' +
    'that increases with each holder, and OKAPI_LOCK_SEQUENCER, this holder’s znode.\n\n' +
    'If the servers stop confirming the session, the command and its descendants receive SIGTERM ' +
    'and then SIGKILL, before the session can expire. If the machine is suspended, or an ' +
    'operator deletes the znode or ends the session, only the fencing token protects against a ' +
    'second holder.\n\n' +
    'The exit code is the command’s, or 128 plus the number of the signal that terminated it; 1 ' +
    'if the lock was not acquired; 75 if it was lost; 126 if the command cannot be run; and 127 ' +
    'if it is not found.',
  operands: {
    path: { ...PATH_OPERAND, describe: 'lock path, such as /locks/report; created if missing' },
    command: { describe: 'the program and its arguments', isRepeated: true },
  },
  options: OPTIONS,
  separateOperands,
  examples: [
    ['lock /locks/migrate -- ./migrate.sh --all', 'one machine at a time'],
    ['lock -n -E 0 /locks/report -- make report', 'in a crontab: skip if already running'],
    ['lock --shared -w 1m /locks/data -- ./read.sh', 'many readers, but no writer'],
  ],
  endsProcess: true,
} as const satisfies Declaration;

/** Puts `--` before the command if it is missing, so that the command keeps its options. */
function separateOperands(line: readonly string[], text: CommandText): readonly string[] {
  let hasPath = false;
  for (let at = 0; at < line.length && line[at] !== '--'; at++) {
    const arg = line[at]!;
    if (arg.startsWith('-')) {
      if (arg === '-D' || optionOf(arg, text)?.value !== undefined) at++;
    } else if (hasPath) return [...line.slice(0, at), '--', ...line.slice(at)];
    else hasPath = true;
  }
  return line;
}

type Args = Arguments<typeof TEXT>;

export const lock = defineCommand(TEXT, async (args, context) => {
  const path = lockPath(args, context);
  const command = args.command;
  if (command[0] === '') throw new InvocationError('the command is empty; name a program after --');
  const timeoutMs = args.nonblock ? 0 : timeoutOption(args);
  const conflictCode = args['conflict-exit-code'] ?? LockExit.NOT_ACQUIRED;
  if (conflictCode > 255) {
    throw new InvocationError(`--conflict-exit-code ${conflictCode}: expected 0 to 255`);
  }
  const stated = args.acl === null ? null : parseAcl(args.acl);
  const lockDelayMs = durationOption(args, 'lock-delay', 0);
  const sessionTimeoutMs = durationOption(args, 'session-timeout', 1);
  const session = { reopenSession: timeoutMs !== 0, ...(sessionTimeoutMs && { sessionTimeoutMs }) };
  const client = await (await context.openTarget(args, { sessionOptions: session })).connect();
  const report = (text: string): void => context.out.error(`okapi lock: ${text}`);

  const notAcquired = (): number => {
    const when = timeoutMs ? `within ${args.timeout}` : 'at once';
    // cron would send a mail for a conflict that the user has declared a success.
    if (conflictCode !== 0) {
      report(`cannot acquire ${lineText(path)} ${when}; okapi blame shows who holds it`);
    }
    return conflictCode;
  };

  // The reason is the exit code for a signal, or 'timeout'.
  const giveUp = new AbortController();
  const { signal } = giveUp;
  for (const name of ENDING_SIGNALS) {
    process.on(name, () => giveUp.abort(128 + constants.signals[name]));
  }
  const compatibleWith = args['compatible-with'] ?? undefined;
  let held: Held | null = null;
  let program: GuardedProgram | null = null;
  try {
    const timer = timeoutMs ? setTimeout(() => giveUp.abort('timeout'), timeoutMs) : undefined;
    const inherit = () => nearestAcl(ClientTree.of(client), childPath(path, 'lock-'));
    const acl = stated ?? (await repeat(client, inherit, signal));
    const options = { data: `${hostname()} ${process.pid}`, lockDelayMs, compatibleWith, acl };
    const side = args.shared
      ? new ReadWriteLock(client, path, options).read
      : new Lock(client, path, options);
    held = await (timeoutMs === 0 ? side.tryAcquire({ signal }) : side.acquire({ signal }));
    clearTimeout(timer);
    if (held === null) return notAcquired();
    const lease = HolderLease.of(client);
    const graceMs = lease.timeoutMs * GRACE;
    program = new GuardedProgram();
    await abortable(program.whenReady(), signal);
    await awaitLease(lease, 2 * graceMs, [signal, held.signal]);
    const end = await program.run({
      command,
      variables: {
        OKAPI_FENCING_TOKEN: String(held.fencingToken),
        OKAPI_LOCK_SEQUENCER: held.sequencer,
      },
      lease: { signal: held.signal, remainingMs: () => lease.remainingMs },
      graceMs,
      awaitsDescendants: !args.close,
      onWaiting: (processes, failure) => report(waitingText(path, processes, failure)),
      onLost: (reason) => report(`${lineText(path)} is lost: ${reason}; ending the command`),
    });
    if (end.kind === 'exited') {
      program.close();
      const loss = await release(held, client, report);
      held = null;
      if (loss === null) return end.code;
      report(
        `${lineText(path)} was lost: ${causeOfLoss(loss)}; check the work of the command, which has exited with ${end.code}`,
      );
      return LockExit.LOST;
    }
    if (end.kind === 'unsupervised') {
      report(`the command was ended, because it cannot be supervised: ${end.error.message}`);
    }
    if (end.kind !== 'notStarted') {
      // A release would cancel the lock-delay. The end of the session removes the znode.
      held = null;
      return LockExit.LOST;
    }
    const isMissing = end.error.code === 'ENOENT';
    const why = isMissing
      ? 'not found; check the name and PATH'
      : `${end.error.code}; check that it is an executable file`;
    report(`cannot run ${lineText(command[0]!)}: ${why}`);
    return isMissing ? LockExit.NOT_FOUND : LockExit.NOT_EXECUTABLE;
  } catch (error) {
    if (!signal.aborted || error !== signal.reason) throw error;
    return typeof error === 'number' ? error : notAcquired();
  } finally {
    program?.close();
    if (held !== null) await release(held, client, report);
    await client.close({ signal: AbortSignal.timeout(CLOSE_WAIT_MS) });
  }
});

function waitingText(path: string, processes: readonly string[], failure: Error | null): string {
  if (failure !== null) {
    return `holding ${lineText(path)}, because it is unknown whether the command has left processes running: ${failure.message}; fix that, or end this process with SIGKILL`;
  }
  const named = processes.slice(0, MOST_NAMED_PROCESSES).map((it) => lineText(it));
  const more =
    processes.length > named.length ? ` and ${processes.length - named.length} more` : '';
  const which = named.join(', ') || 'processes that this user cannot see';
  return `holding ${lineText(path)} for what the command has left running: ${which}${more}; to start a daemon, use --close`;
}

/** Waits until the lease has `leastMs` left, or the lock is lost. A new holder can have less. */
async function awaitLease(
  lease: HolderLease,
  leastMs: number,
  [stop, lost]: readonly [AbortSignal, AbortSignal],
): Promise<void> {
  const renewed = new Wakeup();
  const stopListening = lease.retain(renewed.notify);
  try {
    while (lease.remainingMs < leastMs) await renewed.wait(stop, lost);
  } catch (error) {
    if (error !== lost.reason) throw error;
  } finally {
    stopListening();
  }
}

/** Resolves with a loss that the reply proves. Other failures do not change the exit code. */
async function release(
  held: Held,
  client: OkapiClient,
  report: (text: string) => void,
): Promise<LockLostError | null> {
  try {
    await abortable((held as Grant)[FINISH](), AbortSignal.timeout(RELEASE_WAIT_MS));
  } catch (error) {
    if (error instanceof LockLostError) return error;
    const why = client.state === 'connected' ? (error as Error).message : 'there is no connection';
    report(`cannot release the lock: ${why}; it ends with the session`);
  }
  return null;
}

function lockPath(args: Args, context: Context): string {
  const path = resolvePath(args.path, context);
  try {
    PATH(path, 'the lock');
    return path;
  } catch (error) {
    throw new InvocationError((error as TypeError).message);
  }
}

/** Returns an option in ms, up to a day. A number alone means seconds. */
function durationOption(
  args: Args,
  name: 'lock-delay' | 'session-timeout',
  minSeconds: number,
): number | undefined {
  const text = args[name];
  if (text === null) return undefined;
  const ms = parseDuration(/^[\d.]+$/.test(text) ? `${text}s` : text);
  if (ms !== null && ms >= minSeconds * 1000 && ms <= MAX_LOCK_DELAY_MS) return ms;
  throw new InvocationError(`--${name} ${text}: expected ${minSeconds}s to 1d, as in 10s or 1m`);
}
