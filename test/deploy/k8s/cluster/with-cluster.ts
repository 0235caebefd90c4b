import { mkdirSync, readdirSync } from 'node:fs';
import { HOME } from '../host/folders.ts';
import { assertMachineUnchanged, readMachineState } from '../host/machine-state.ts';
import { pauseImage } from '../images/base-images.ts';
import { loadImage } from '../images/image.ts';
import { PAUSE_IMAGE } from '../node/addresses.ts';
import { isAbandoned, removeCluster, startCluster } from './start-cluster.ts';

/** Each cluster has a folder here. */
export const CLUSTERS: string = `${HOME}/clusters`;

/**
 * Starts a cluster, does some work, and removes the cluster. Rejects if the machine has changed.
 * The signal of the work is aborted with the given one, and when the cluster ends.
 */
export async function withCluster(
  folder: string,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  mkdirSync(CLUSTERS, { recursive: true });
  // A run that was killed by SIGKILL leaves its folder and an empty cgroup.
  for (const other of readdirSync(CLUSTERS).map((name) => `${CLUSTERS}/${name}`)) {
    if (isAbandoned(other)) await removeCluster(other);
  }
  const pause = await pauseImage(signal);
  const before = await readMachineState();
  const cluster = startCluster(folder);
  const failure = new AbortController();
  void cluster.ended.then((text) => failure.abort(new Error(`the cluster has ended: ${text}`)));
  try {
    await Promise.race([cluster.ready, untilAborted(signal)]);
    await assertMachineUnchanged(before);
    await loadImage(pause, { name: PAUSE_IMAGE, cluster: folder });
    await work(AbortSignal.any([signal, failure.signal]));
    await assertMachineUnchanged(before);
  } finally {
    await cluster.stop();
    await assertMachineUnchanged(before);
  }
}

/** Rejects with the reason of a signal. */
export function untilAborted(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    signal.throwIfAborted();
    signal.addEventListener('abort', () => reject(signal.reason));
  });
}
