/** `npm run k8s`; see USAGE and docs/internals/testing.md. */
import { cp } from 'node:fs/promises';
import { makeFolder } from '../../support/temp-dir.ts';
import { isRunning } from './cluster/start-cluster.ts';
import { CLUSTERS, untilAborted, withCluster } from './cluster/with-cluster.ts';
import { type Invocation, readInvocation, USAGE } from './command-line.ts';
import { checkPrerequisites } from './host/prerequisites.ts';
import { loadImage } from './images/image.ts';
import { okapiImage, oldSources } from './images/okapi-image.ts';
import type { Version } from './stage/release.ts';
import { runScenario } from './stage/run-scenario.ts';

const KEPT = `${CLUSTERS}/kept`;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

async function main(invocation: Invocation, signal: AbortSignal): Promise<void> {
  const { mode } = invocation;
  if (mode === 'help') return print(USAGE);
  checkPrerequisites();
  if (mode === 'kept' || mode === 'load') {
    if (!isRunning(KEPT)) throw new Error('no cluster is kept; run npm run k8s -- --keep');
    return workOn(KEPT, invocation, signal);
  }
  if (mode === 'keep' && isRunning(KEPT)) {
    throw new Error(`a cluster is kept already; use --kept, or end it by kill $(cat ${KEPT}/pid)`);
  }
  const cluster = mode === 'keep' ? KEPT : `${CLUSTERS}/${process.pid}`;
  print('starting the cluster');
  await withCluster(cluster, signal, (signal) =>
    workOn(cluster, invocation, signal).finally(() => print('removing the cluster')),
  );
  print('The cluster is removed, and the settings of the machine are as before.');
}

async function workOn(cluster: string, invocation: Invocation, signal: AbortSignal): Promise<void> {
  const { mode, scenarios, settings } = invocation;
  const load = async ({ clone, tag }: { clone: string; tag: string }): Promise<Version> => {
    print(`building okapi:${tag}`);
    // A copy, so that the clone can be edited during the run.
    const chart = makeFolder('chart');
    await cp(`${clone}/deploy/helm`, chart, { recursive: true, dereference: true });
    await loadImage(await okapiImage(clone, signal), { name: `okapi:${tag}`, cluster });
    return { chart, tag };
  };
  const current = await load(invocation);
  if (mode === 'load') return;
  const loadRelease = async (commit: string): Promise<Version> =>
    load({ clone: await oldSources(commit, signal), tag: commit });
  if (mode === 'keep') {
    print(`The cluster runs until Ctrl-C, or kill ${process.pid}. For kubectl and helm:`);
    print(`  export PATH=${cluster}/bin:$PATH`);
    return untilAborted(signal);
  }
  const options = { cluster, current, loadRelease, settings, print };
  const failed: string[] = [];
  for (const scenario of scenarios) {
    if (!(await runScenario(scenario, options, signal))) failed.push(scenario.name);
  }
  print(`${scenarios.length - failed.length} of ${scenarios.length} scenarios passed`);
  if (failed.length === 0) return;
  print(`FAILED ${failed.join(' ')}`);
  process.exitCode = 1;
}

let invocation: Invocation;
try {
  invocation = readInvocation();
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n${USAGE}\n`);
  process.exit(2);
}
const interruption = new AbortController();
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  process.on(name, () => interruption.abort(new Error('interrupted')));
}
// As after `| head`, or when the terminal is closed.
process.stdout.on('error', (error) => interruption.abort(error));
try {
  await main(invocation, interruption.signal);
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n`);
  process.exitCode = interruption.signal.aborted ? 130 : 1;
}
