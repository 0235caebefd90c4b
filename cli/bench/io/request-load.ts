import { performance } from 'node:perf_hooks';
import { CommandError } from '../../command/exit.ts';
import type { LoadGroup } from '../cases.ts';
import type { Sample } from '../figures.ts';
import { InsertSource } from '../insert-source.ts';
import { Lane } from '../lane.ts';
import { Measurement, type Pace } from '../measurement.ts';
import { createSource, type RequestSource, type SourceOptions } from '../request-source.ts';
import { callAt } from './call-at.ts';
import type { LoadConnection, LoadHandler } from './load-connection.ts';
import { DRAIN_MS, type LoadContext, withConnections } from './load-context.ts';
import { untilSettled } from './until-settled.ts';
import { measureUsage, type Usage } from './usage-meter.ts';

/** Most bytes that are read at once; a long reply arrives in several parts. */
const BUFFER_BYTES = 64 * 1024;

/**
 * Runs all groups of a case at the same time, and resolves with a sample of each.
 *
 * @param beside runs another load at the same time; its sample is the first
 */
export function runRequestLoad(
  groups: readonly LoadGroup[],
  sources: SourceOptions,
  context: LoadContext,
  beside?: () => Promise<Sample>,
): Promise<readonly Sample[]> {
  const count = groups.reduce((sum, group) => sum + group.connectionCount, 0);
  return withConnections(context, { count, bufferBytes: BUFFER_BYTES }, async (connections) => {
    const loads = [beside?.() ?? [], runGroups(groups, connections, sources, context)];
    // If one load fails, the other must end before the next case begins.
    await Promise.allSettled(loads);
    return (await Promise.all(loads)).flat();
  });
}

async function runGroups(
  groups: readonly LoadGroup[],
  connections: readonly LoadConnection[],
  sources: SourceOptions,
  context: LoadContext,
): Promise<readonly Sample[]> {
  const unused = [...connections];
  const startMs = performance.now();
  const running = groups.map((group, i) => {
    const own = unused.splice(0, group.connectionCount);
    // Only the first group has a pace; the others show what their clients notice of it.
    const rate = i === 0 ? context.rate : null;
    return new RunningGroup(group, own, {
      sources: sourcesOf(group, sources),
      measurement: new Measurement(context.windowAt(startMs)),
      startMs,
      rate,
    });
  });
  const window = context.windowAt(startMs);
  const usage = await measureUsage(window, context.process, () =>
    drive(running, { signal: context.signal, limitMs: window.endMs + DRAIN_MS }),
  );
  const endMs = performance.now();
  return running.map((group, i) => ({
    ...group.finish(endMs),
    ...usage,
    // The server's time for all groups says little about the others.
    serverCpuShare: i === 0 ? usage.serverCpuShare : null,
    threadUsage: i === 0 ? usage.threadUsage : null,
  }));
}

/** Returns the source of each connection. */
function sourcesOf(
  { operation, connectionCount: length }: LoadGroup,
  options: SourceOptions,
): RequestSource[] {
  return operation === 'insert'
    ? Array.from({ length }, (_, connection) => new InsertSource(connection, options))
    : new Array<RequestSource>(length).fill(createSource(operation, options));
}

/** Sends requests until all groups are finished, or the server takes too long. */
async function drive(
  groups: readonly RunningGroup[],
  limit: { readonly signal: AbortSignal; readonly limitMs: number },
): Promise<void> {
  const unfinished = new Set(groups.flatMap(({ lanes }) => lanes));
  try {
    await untilSettled(limit, ({ resolve, reject }) => {
      for (const lane of [...unfinished]) {
        lane.start({
          onFinished: () => {
            unfinished.delete(lane);
            if (unfinished.size === 0) resolve();
          },
          onFailed: (reason) => reject(new CommandError(reason)),
        });
      }
      for (const group of groups) group.sendDue();
    });
  } finally {
    for (const group of groups) group.stop();
  }
}

type GroupOptions = {
  readonly sources: readonly RequestSource[];
  readonly measurement: Measurement;
  readonly startMs: number;
  /** Operations per second; null if each reply causes the next request. */
  readonly rate: number | null;
};

/** The connections of a group, whose requests are due in turn if it has a pace. */
class RunningGroup {
  readonly lanes: readonly DrivenLane[];
  readonly #measurement: Measurement;
  readonly #pace: Pace | null;
  #dueCount = 0;
  #cancel = (): void => {};

  constructor(
    { depth }: LoadGroup,
    connections: readonly LoadConnection[],
    { sources, measurement, startMs, rate }: GroupOptions,
  ) {
    const gapMs = rate === null ? null : (1000 * sources[0]!.operationsPerRequest) / rate;
    this.#measurement = measurement;
    this.#pace = gapMs === null ? null : { startMs, gapMs };
    this.lanes = connections.map((connection, i) => {
      const pace =
        gapMs === null ? null : { startMs: startMs + i * gapMs, gapMs: gapMs * connections.length };
      return new DrivenLane(
        new Lane({ source: sources[i]!, measurement, depth, pace }),
        connection,
      );
    });
  }

  /** Sends what is due, now and later. Does nothing without a pace. */
  sendDue(): void {
    if (this.#pace === null) return;
    const { startMs, gapMs } = this.#pace;
    const nowMs = performance.now();
    for (; startMs + this.#dueCount * gapMs <= nowMs; this.#dueCount++) {
      this.lanes[this.#dueCount % this.lanes.length]!.send(nowMs);
    }
    const nextMs = startMs + this.#dueCount * gapMs;
    if (nextMs < this.#measurement.window.endMs) {
      this.#cancel = callAt(nextMs, () => this.sendDue());
    }
  }

  stop(): void {
    this.#cancel();
  }

  /** Gives up what has no reply, and returns the results. */
  finish(nowMs: number): Omit<Sample, keyof Usage> {
    for (const { lane } of this.lanes) lane.abandon(nowMs);
    const isExhausted = this.lanes.some(({ lane }) => lane.isExhausted);
    return this.#measurement.result(!isExhausted);
  }
}

type LaneEvents = {
  readonly onFinished: () => void;
  readonly onFailed: (reason: string) => void;
};

/** A lane with its connection. */
class DrivenLane implements LoadHandler {
  readonly lane: Lane;
  readonly #connection: LoadConnection;
  #events: LaneEvents | null = null;

  constructor(lane: Lane, connection: LoadConnection) {
    this.lane = lane;
    this.#connection = connection;
  }

  start(events: LaneEvents): void {
    this.#events = events;
    this.#connection.attach(this);
    this.send(performance.now());
  }

  /** Sends what may be sent now. */
  send(nowMs: number): void {
    const bytes = this.lane.take(nowMs);
    if (bytes !== null) this.#connection.send(bytes);
    else if (this.lane.isFinished(nowMs)) this.#events?.onFinished();
  }

  onFrame(head: Buffer, at: number, nowMs: number): void {
    this.lane.onReply(head, at, nowMs);
  }

  afterFrames(nowMs: number): void {
    const { failure } = this.lane;
    if (failure === null) this.send(nowMs);
    else this.#events?.onFailed(`the server replied ${failure} to a request`);
  }

  onLost(reason: string): void {
    this.#events?.onFailed(reason);
  }
}
