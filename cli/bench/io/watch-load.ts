import { performance } from 'node:perf_hooks';
import * as operations from '../../../client/operations.ts';
import { setFrameXid } from '../../../client/request.ts';
import { CommandError } from '../../command/exit.ts';
import { KEYS, numberName } from '../bench-paths.ts';
import type { Sample } from '../figures.ts';
import { Measurement } from '../measurement.ts';
import { WatchRounds } from '../watch-rounds.ts';
import { callAt } from './call-at.ts';
import type { LoadConnection } from './load-connection.ts';
import { DRAIN_MS, type LoadContext, withConnections } from './load-context.ts';
import { untilSettled } from './until-settled.ts';
import { measureUsage } from './usage-meter.ts';

/** A notification and a reply with the data fit into it. */
const BUFFER_BYTES = 1024;
/** Time for the first watches. */
const FIRST_MS = 10_000;

/** Notifies watchers of one znode again and again. An operation is a notification. */
export function runWatchLoad(
  watcherCount: number,
  root: string,
  context: LoadContext,
): Promise<Sample> {
  const size = { count: watcherCount + 1, bufferBytes: BUFFER_BYTES };
  return withConnections(context, size, async ([changer, ...watchers]) => {
    const frames = framesOf(`${root}/${KEYS}/${numberName(0)}`);
    const load = { changer: changer!, watchers, ...frames };
    await watchFirst(load, context.signal);
    const nowMs = performance.now();
    const measurement = new Measurement(context.windowAt(nowMs));
    const { rate } = context;
    const pace = rate === null ? null : { startMs: nowMs, gapMs: (1000 * watcherCount) / rate };
    const rounds = new WatchRounds(watcherCount, measurement, pace);
    const { window } = measurement;
    const usage = await measureUsage(window, context.process, () =>
      drive(load, rounds, { endMs: window.endMs, signal: context.signal }),
    );
    rounds.abandon(performance.now());
    return { ...measurement.result(true), ...usage };
  });
}

type WatchLoad = {
  readonly changer: LoadConnection;
  readonly watchers: readonly LoadConnection[];
  /** Request that reads the znode and sets a watch. */
  readonly watch: Buffer;
  /** Request that changes the znode. */
  readonly change: Buffer;
};

/** Sets the first watch of every watcher, which is not measured. */
async function watchFirst({ watchers, watch }: WatchLoad, signal: AbortSignal): Promise<void> {
  let missingCount = watchers.length;
  const limitMs = performance.now() + FIRST_MS;
  const isDone = await untilSettled({ signal, limitMs }, ({ resolve, reject }) => {
    for (const watcher of watchers) {
      watcher.attach({
        onFrame: () => {
          missingCount -= 1;
          if (missingCount === 0) resolve();
        },
        afterFrames: () => {},
        onLost: (reason) => reject(new CommandError(reason)),
      });
      watcher.send(watch);
    }
  });
  if (!isDone) throw new CommandError(`the server did not set all watches in ${FIRST_MS / 1000} s`);
}

/** Changes the znode whenever all watches are set, until the end of the measurement. */
async function drive(
  { changer, watchers, watch, change }: WatchLoad,
  rounds: WatchRounds,
  { endMs, signal }: { readonly endMs: number; readonly signal: AbortSignal },
): Promise<void> {
  let cancel = (): void => {};
  try {
    await untilSettled({ signal, limitMs: endMs + DRAIN_MS }, ({ resolve, reject }) => {
      const onLost = (reason: string): void => reject(new CommandError(reason));
      const changeWhenReady = (nowMs: number): void => {
        const { failure } = rounds;
        if (failure !== null)
          reject(new CommandError(`the server replied ${failure} to a request`));
        if (!rounds.isReady) return;
        cancel();
        const dueMs = rounds.nextChangeMs(nowMs);
        if (dueMs >= endMs) resolve();
        else {
          cancel = callAt(dueMs, () => {
            rounds.change(performance.now());
            changer.send(change);
          });
        }
      };
      const afterFrames = changeWhenReady;
      changer.attach({ onFrame: (head, at) => rounds.onChanged(head, at), afterFrames, onLost });
      for (const watcher of watchers) {
        const onFrame = (head: Buffer, at: number, nowMs: number): void => {
          if (rounds.onWatcherFrame(head, at, nowMs)) watcher.send(watch);
        };
        watcher.attach({ onFrame, afterFrames, onLost });
      }
      changeWhenReady(performance.now());
    });
  } finally {
    cancel();
  }
}

function framesOf(key: string): { readonly watch: Buffer; readonly change: Buffer } {
  const path = { client: key, server: key };
  const registration = {
    path: key,
    listener: () => {},
    kind: 'data',
    kindIfMissing: null,
  } as const;
  const watch = operations.getData(path, registration).frame;
  const change = operations.setData(path, { data: Buffer.alloc(100, 'y'), version: -1 }).frame;
  for (const frame of [watch, change]) setFrameXid(frame, 1);
  return { watch, change };
}
