import { rm, writeFile } from 'node:fs/promises';
import { HOME } from '../host/folders.ts';
import { Namespace, PATIENCE_SECONDS } from './namespace.ts';
import { keepPodLogs } from './pod-logs.ts';
import { Stage, type StageOptions } from './stage.ts';
import { setUpTls } from './tls.ts';

export type Scenario = {
  readonly name: string;
  readonly hasTls?: boolean;
  /** See `ReleaseOptions`. */
  readonly isRendered?: boolean;
  readonly play: (stage: Stage) => Promise<void>;
};

export type RunOptions = StageOptions & {
  /** The folder of the cluster. */
  readonly cluster: string;
  /** Further arguments of `helm --set`. */
  readonly settings: readonly string[];
};

/** So that several ensembles fit on a node with two processors. */
const SMALL_REQUESTS = ['resources.requests.cpu=50m', 'resources.requests.memory=128Mi'];

/** Plays a scenario in a new namespace, prints what has failed, and returns whether it passed. */
export async function runScenario(
  scenario: Scenario,
  options: RunOptions,
  signal: AbortSignal,
): Promise<boolean> {
  const place = { name: `test-${scenario.name}-${process.pid}`, cluster: options.cluster };
  const namespace = new Namespace(place, signal);
  const logs = `${HOME}/logs/${place.name}`;
  options.print(scenario.name);
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await namespace.create({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: place.name, labels },
  });
  const stopLogs = keepPodLogs(namespace, logs);
  let failures: readonly string[] = [];
  try {
    const tls = scenario.hasTls ? await setUpTls(namespace) : [];
    const settings = [...SMALL_REQUESTS, ...tls, ...options.settings];
    const stage = new Stage(
      namespace,
      { settings, isRendered: scenario.isRendered ?? false },
      options,
    );
    const errors = await scenario.play(stage).then(
      () => [],
      (error: Error) => [error.message],
    );
    signal.throwIfAborted();
    failures = [...stage.slowSteps, ...errors];
    if (failures.length === 0) return true;
    for (const failure of failures) options.print(`  FAILED ${failure}`);
    await writeFile(
      `${logs}/objects.txt`,
      await namespace.kubectl(['get', 'all,pvc,events', '-o', 'wide']),
    );
    options.print(`  The logs of the pods are in ${logs}`);
    return false;
  } finally {
    stopLogs();
    if (failures.length === 0) await rm(logs, { recursive: true });
    // Also after Ctrl-C, since the cluster may be kept.
    await new Namespace(place, AbortSignal.timeout(PATIENCE_SECONDS * 1000))
      .kubectl(['delete', 'namespace', place.name, '--wait=false'])
      .catch((error: Error) => options.print(`  ${error.message}`));
  }
}
