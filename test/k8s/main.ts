/** `npm run k8s`; see USAGE and docs/testing.md. */
import path from 'node:path';
import { parseArgs } from 'node:util';
import { isRunning } from './cluster/start-cluster.ts';
import { CLUSTERS, untilAborted, withCluster } from './cluster/with-cluster.ts';
import { CLONE } from './host/folders.ts';
import { checkPrerequisites } from './host/prerequisites.ts';
import { loadImage } from './images/image.ts';
import { OLD_RELEASE, okapiImage, oldSources } from './images/okapi-image.ts';

const KEPT = `${CLUSTERS}/kept`;
const USAGE = `usage: npm run k8s -- [options]
  --keep       starts a cluster with the images, and keeps it until Ctrl-C
  --load TAG   builds the image okapi:TAG, and loads it into the kept cluster
  --clone DIR  takes the image from this clone; default: the current one`;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

async function load(
  { clone, tag, cluster }: { clone: string; tag: string; cluster: string },
  signal: AbortSignal,
): Promise<void> {
  print(`building okapi:${tag}`);
  await loadImage(await okapiImage(clone, signal), { name: `okapi:${tag}`, cluster });
}

async function keep(clone: string, signal: AbortSignal): Promise<void> {
  await load({ clone, tag: 'dev', cluster: KEPT }, signal);
  await load({ clone: await oldSources(signal), tag: OLD_RELEASE, cluster: KEPT }, signal);
  print(`The cluster runs until Ctrl-C, or kill ${process.pid}. For kubectl and helm:`);
  print(`  export PATH=${KEPT}/bin:$PATH`);
  await untilAborted(signal);
}

async function main(signal: AbortSignal): Promise<void> {
  const { values } = parseArgs({
    options: { keep: { type: 'boolean' }, load: { type: 'string' }, clone: { type: 'string' } },
  });
  const clone = path.resolve(process.env['INIT_CWD'] ?? '.', values.clone ?? CLONE);
  checkPrerequisites();
  if (values.keep) {
    if (isRunning(KEPT))
      throw new Error(`a cluster is kept already; its process is in ${KEPT}/pid`);
    return withCluster(KEPT, signal, (signal) => keep(clone, signal));
  }
  if (values.load === undefined) return print(USAGE);
  if (!isRunning(KEPT)) throw new Error('no cluster is kept; run npm run k8s -- --keep');
  await load({ clone, tag: values.load, cluster: KEPT }, signal);
}

const interruption = new AbortController();
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  process.on(name, () => interruption.abort(new Error('interrupted')));
}
try {
  await main(interruption.signal);
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n`);
  process.exitCode = interruption.signal.aborted ? 130 : 1;
}
