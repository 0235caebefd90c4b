import { isFinal, type OkapiClient } from '../../../../client/okapi-client.ts';
import { Wakeup } from '../../../../client/recipes/waiting.ts';
import type { WatchEvent, WatchEventType } from '../../../../client/watch.ts';
import { isZkError } from '../../../../client/zk-error.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { WatcherType } from '../../../../protocol/watch-event.ts';
import { IN_FLIGHT } from '../../../../subtree/write/multis.ts';
import { type Arguments, type Declaration, defineCommand } from '../../../command/command.ts';
import type { Context } from '../../../command/context.ts';
import { CommandError, Exit } from '../../../command/exit.ts';
import { PATH_OPERAND } from '../../../command/znode-operands.ts';
import { resolvePath } from '../../../command/znode-path.ts';
import { CLIENT_OPTIONS } from '../../../connect/client-options.ts';
import { dataJson, dataText, hexText, lineText } from '../../../output/value-text.ts';
import { connectPatiently, isConnectionError, runUntil, timeoutOption } from './lasting-session.ts';

const TEXT = {
  name: 'watch',
  description:
    'Prints a line for each change to a znode until Ctrl-C: created, changed, deleted, or ' +
    'children if a child was created or deleted. The znode need not exist. Apache ZooKeeper must ' +
    'be 3.6 or later.\n\n' +
    'Servers do not report ACL changes, or changes to znodes that you cannot read. A "gap" line ' +
    'shows when the connection was down, and events may be missing.',
  operands: { path: PATH_OPERAND },
  options: {
    recursive: { short: 'rR', describe: 'also watch all descendants' },
    data: {
      short: 'd',
      describe: 'print the data, which is read after the event and may be newer',
    },
    count: { short: 'n', value: 'number', isCount: true, describe: 'exit after this many events' },
    timeout: { short: 't', value: 'duration', describe: 'exit after this time, as in 30s or 5m' },
    ...CLIENT_OPTIONS,
  },
  examples: [
    ['watch /app/config --data', 'each change, with the data'],
    ['watch -r /app --json', 'a subtree, in machine-readable form'],
  ],
  endsProcess: true,
} as const satisfies Declaration;

const EVENT_NAMES: Partial<Record<WatchEventType, string>> = {
  NodeCreated: 'created',
  NodeDataChanged: 'changed',
  NodeDeleted: 'deleted',
  NodeChildrenChanged: 'children',
};

/** Events that wait for a slow reader of the output. Further ones become a gap. */
const MAX_QUEUED_COUNT = 100_000;

type Gap = { readonly kind: 'gap'; readonly sinceMs: number; ms: number; readonly reason: string };
type Item =
  Gap | (WatchEvent & { readonly kind: 'event'; readonly name: string; readonly ms: number });

type Args = Arguments<typeof TEXT>;

export const watch = defineCommand(TEXT, async (args, context) => {
  const path = resolvePath(args.path, context);
  const timeoutMs = timeoutOption(args);
  const target = await context.openTarget(args);
  let client: OkapiClient | null = await target.connect();
  const isMissing = (await client.exists(path)) === null;
  const watcher = new Watcher(path, args, context, isMissing ? ', which does not exist yet' : '');
  await runUntil({ stop: context.stopSignal(), timeoutMs }, async (signal) => {
    while (client !== null && !(await watcher.follow(client, signal))) {
      client = await connectPatiently(target, signal);
    }
  });
  return Exit.FINE;
});

class Watcher {
  readonly #path: string;
  readonly #args: Args;
  readonly #context: Context;
  readonly #wakeup = new Wakeup();
  readonly #queue: Item[] = [];
  /** What follows the path in the line that announces the watch; null once that is printed. */
  #remark: string | null;
  #leftCount: number;
  /** Since when events can be lost; null while the watch is set. */
  #lostMs: number | null = null;

  constructor(path: string, args: Args, context: Context, remark: string) {
    this.#path = path;
    this.#args = args;
    this.#context = context;
    this.#remark = remark;
    this.#leftCount = args.count ?? Number.POSITIVE_INFINITY;
  }

  /** Prints the events of one session. Resolves with false if another session has to follow. */
  async follow(client: OkapiClient, signal: AbortSignal): Promise<boolean> {
    const { out, time } = this.#context;
    let isSet = false;
    const stopListening = client.onState((state, reason) => {
      // After a reconnect, only a reply shows that the server has the watch again.
      isSet = false;
      if (state !== 'connected' && this.#lostMs === null && !signal.aborted) {
        // However the connection ends, it may have been silent since the last reply.
        const nowMs = time.nowMs();
        this.#lostMs = nowMs - Math.ceil(client.clock.monotonicMs() - client.lastContactMs());
        out.error(`the connection is lost (${reason ?? state}); reconnecting`);
      }
      this.#wakeup.notify();
    });
    signal.addEventListener('abort', this.#wakeup.notify);
    try {
      while (!signal.aborted) {
        if (!isSet && client.state === 'connected') {
          isSet = (await this.#setWatch(client)) && client.state === 'connected';
          continue;
        }
        while (this.#queue.length > 0 && this.#leftCount > 0 && !signal.aborted) {
          await this.#print(this.#queue.splice(0, IN_FLIGHT), client);
        }
        if (this.#leftCount === 0) return true;
        if (client.state === 'authFailed') {
          throw new CommandError(
            `cannot watch any longer: a server has rejected the login: ${client.lastFailure}`,
          );
        }
        if (isFinal(client.state)) return false;
        await this.#wakeup.wait();
      }
      return true;
    } finally {
      stopListening();
      // The session of a shell outlives the command.
      const options = { listener: this.#onEvent, local: true };
      client.removeWatches(this.#path, WatcherType.Any, options).catch(() => null);
    }
  }

  async #setWatch(client: OkapiClient): Promise<boolean> {
    try {
      await client.addWatch(this.#path, this.#onEvent, { recursive: this.#args.recursive });
    } catch (error) {
      if (isConnectionError(error)) return false;
      if (!isZkError(error, ErrorCode.UNIMPLEMENTED)) throw error;
      throw new CommandError(
        'cannot watch: this needs Apache ZooKeeper 3.6 or later; use okapi wait',
      );
    }
    this.#closeGap();
    if (this.#remark !== null)
      this.#context.out.error(`watching ${lineText(this.#path)}${this.#remark}`);
    this.#remark = null;
    return true;
  }

  #closeGap(): void {
    if (this.#lostMs === null) return;
    const ms = this.#context.time.nowMs();
    this.#queue.push({ kind: 'gap', sinceMs: this.#lostMs, ms, reason: 'the connection was lost' });
    this.#lostMs = null;
  }

  readonly #onEvent = (event: WatchEvent): void => {
    const name = EVENT_NAMES[event.type];
    if (name === undefined) return;
    const ms = this.#context.time.nowMs();
    const last = this.#queue.at(-1);
    if (this.#queue.length < MAX_QUEUED_COUNT)
      this.#queue.push({ ...event, kind: 'event', name, ms });
    else if (last?.kind === 'gap') last.ms = ms;
    else this.#queue.push({ kind: 'gap', sinceMs: ms, ms, reason: 'the output was too slow' });
    this.#wakeup.notify();
  };

  async #print(items: readonly Item[], client: OkapiClient): Promise<void> {
    const { out, time } = this.#context;
    const isJson = this.#args.json;
    const reads = await Promise.all(items.map((item) => this.#readData(item, client)));
    for (const [index, item] of items.entries()) {
      if (this.#leftCount === 0) break;
      const at = time.formatLocal(item.ms);
      if (item.kind === 'gap') {
        const { sinceMs, ms, reason } = item;
        if (isJson)
          out.json({ time: time.format(ms), event: 'gap', since: time.format(sinceMs), reason });
        else
          out.line(
            `${at}  gap       events since ${time.formatLocal(sinceMs)} may be missing: ${reason}`,
          );
        continue;
      }
      this.#leftCount--;
      const { name, path, ms } = item;
      const read = reads[index] ?? null;
      if (isJson) {
        const zxid = item.zxid.hi < 0 ? null : hexText(item.zxid);
        out.json({
          time: time.format(ms),
          event: name,
          path,
          zxid,
          ...(read && dataJson(read.data)),
        });
      } else
        out.line(
          `${at}  ${name.padEnd(8)}  ${lineText(path)}${read ? `  ${dataText(read.data)}` : ''}`,
        );
    }
    out.flush();
    await out.drained();
  }

  /** Resolves with null if no data is wanted, or if it can no longer be read. */
  async #readData(item: Item, client: OkapiClient): Promise<{ data: Uint8Array | null } | null> {
    if (!this.#args.data || item.kind === 'gap') return null;
    if (item.name !== 'created' && item.name !== 'changed') return null;
    return await client.getData(item.path).catch(() => null);
  }
}
