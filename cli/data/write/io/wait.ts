import type { NodeStat } from '../../../../client/node-stat.ts';
import { isFinal, type OkapiClient } from '../../../../client/okapi-client.ts';
import { Wakeup } from '../../../../client/recipes/waiting.ts';
import type { WatchEvent } from '../../../../client/watch.ts';
import { isZkError } from '../../../../client/zk-error.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { int64ToHex } from '../../../../protocol/int64.ts';
import { type Declaration, defineCommand } from '../../../command/command.ts';
import { CommandError, Exit, InvocationError } from '../../../command/exit.ts';
import { PATH_OPERAND } from '../../../command/znode-operands.ts';
import { resolvePath } from '../../../command/znode-path.ts';
import { CLIENT_OPTIONS } from '../../../connect/client-options.ts';
import { lineText } from '../../../output/value-text.ts';
import { connectPatiently, isConnectionError, runUntil, timeoutOption } from './lasting-session.ts';

const TEXT = {
  name: 'wait',
  description:
    'Waits until a znode exists, is deleted or changes, even across server restarts. The exit ' +
    'code is 0 if the condition is met, and 1 on timeout. With --timeout, it also waits for a ' +
    'server that is not running yet.',
  operands: { path: PATH_OPERAND },
  options: {
    exists: { describe: 'until the znode exists (default)' },
    gone: { describe: 'until it does not exist' },
    changed: { describe: 'until its data is set, or it is created or deleted' },
    timeout: {
      short: 't',
      value: 'duration',
      describe: 'fail after this time, as in 30s or 5m; 0 checks once',
    },
    ...CLIENT_OPTIONS,
  },
  examples: [
    ['wait /app/ready --timeout 1m', 'in a script, before a program starts'],
    ['wait /app/leader --gone', 'until the holder releases it'],
  ],
  endsProcess: true,
} as const satisfies Declaration;

const UNMET = {
  exists: 'does not exist',
  gone: 'still exists',
  changed: 'has not changed',
} as const;
type Condition = keyof typeof UNMET;

export const wait = defineCommand(TEXT, async (args, context) => {
  const path = resolvePath(args.path, context);
  const [condition = 'exists', other] = (Object.keys(UNMET) as Condition[]).filter(
    (it) => args[it],
  );
  if (other !== undefined) {
    throw new InvocationError(
      `--${condition} and --${other} exclude each other; remove one of them`,
    );
  }
  const timeoutMs = timeoutOption(args);
  const target = await context.openTarget(args);
  const waiter = new Waiter(path, condition);
  let end: string;
  if (timeoutMs === 0) end = (await waiter.isMet(await target.connect())) ? 'done' : 'timeout';
  else {
    end = await runUntil({ stop: context.stopSignal(), timeoutMs }, async (signal) => {
      const reconnect = () =>
        connectPatiently(target, signal, (reason) => {
          waiter.state = reason;
        });
      let client = timeoutMs === null ? await target.connect() : await reconnect();
      while (client !== null && !(await waiter.follow(client, signal))) client = await reconnect();
    });
  }
  if (end === 'stopped') throw new CommandError(`interrupted: ${waiter.state}`);
  if (end === 'timeout') throw new CommandError(`timeout after ${args.timeout}: ${waiter.state}`);
  if (args.json) context.out.json({ path, condition });
  return Exit.FINE;
});

class Waiter {
  /** Why the wait goes on. */
  state = 'no server has answered';
  readonly #path: string;
  readonly #condition: Condition;
  readonly #wakeup = new Wakeup();
  /** Identifies the data that the first look has found. */
  #first: string | null = null;
  /** Whether an event has met the condition, which can be over before the next look. */
  #wasMet = false;

  constructor(path: string, condition: Condition) {
    this.#path = path;
    this.#condition = condition;
  }

  /** Resolves with true when the condition is met, and false at the end of session or signal. */
  async follow(client: OkapiClient, signal: AbortSignal): Promise<boolean> {
    const stopListening = client.onState(this.#wakeup.notify);
    signal.addEventListener('abort', this.#wakeup.notify);
    try {
      while (!signal.aborted && !isFinal(client.state)) {
        try {
          if (this.#wasMet || (await this.isMet(client))) return true;
          await this.#wakeup.wait();
        } catch (error) {
          if (!isConnectionError(error)) throw error;
        }
        if (client.state !== 'connected') this.state = 'the connection to the server is lost';
      }
      return this.#wasMet;
    } finally {
      stopListening();
    }
  }

  /** Looks at the znode, and watches it. */
  async isMet(client: OkapiClient): Promise<boolean> {
    let stat: NodeStat | null;
    try {
      stat = await client.exists(this.#path, { watch: this.#onEvent });
    } catch (error) {
      if (this.#condition === 'exists' && isZkError(error, ErrorCode.NOAUTH)) return true;
      throw error;
    }
    this.state = `${lineText(this.#path)} ${UNMET[this.#condition]}`;
    if (this.#condition !== 'changed') return (stat !== null) === (this.#condition === 'exists');
    const found = stat === null ? 'missing' : int64ToHex(stat.mzxid);
    this.#first ??= found;
    return found !== this.#first;
  }

  readonly #onEvent = ({ type }: WatchEvent): void => {
    const wanted = { exists: 'NodeCreated', gone: 'NodeDeleted', changed: 'Node' }[this.#condition];
    this.#wasMet ||= type.startsWith(wanted);
    this.#wakeup.notify();
  };
}
