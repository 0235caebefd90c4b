/**
 * Cost and latency far below saturation: 200 sessions read and write random znodes of 200 B at a
 * fixed rate. Okapi and Apache ZooKeeper take turns. Nothing else may write to the device.
 *
 *   npm run bench -- everyday --dir /var/tmp
 *   npm run bench -- everyday --members 3
 *
 * --members 3       ensembles with TLS and ACLs; also restarts a killed leader
 * --threads A,B     an Okapi for each of these values of socketThreads; 0,2, or 0 for ensembles
 * --main FILE       compares with another build of Okapi instead, with the first of these values
 * --alone           measures only this build of Okapi
 * --nodes N         500000
 * --rate N          requests a second; 6000
 * --rounds N        3
 * --seconds N       of a round; 35, in which the writes exceed the default snapCount
 * --warm-up N       seconds after which a server that has not levelled off fails the run; 300
 * --idle-seconds N  of a round without clients; 8
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { markdownTable, spread } from './all/markdown.ts';
import { fillTree } from './at-size/fill.ts';
import { deviceWrittenBytes } from './at-size/process-facts.ts';
import { apache, apacheHeapMb, OKAPI, type ServerKind } from './at-size/servers.ts';
import { type Deployment, startSecureEnsemble, startStandalone } from './everyday/deployment.ts';
import { EVERYDAY_FIGURES, type Figure, okapiWith } from './everyday/figures.ts';
import { DATA_BYTES, measureIdle, measureLoad, warmUp } from './everyday/rounds.ts';
import { record } from './samples.ts';

type Contestant = Deployment & { readonly name: string; readonly samples: Map<string, number[]> };

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '1' },
    threads: { type: 'string' },
    main: { type: 'string' },
    alone: { type: 'boolean', default: false },
    nodes: { type: 'string', default: '500000' },
    rate: { type: 'string', default: '6000' },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '35' },
    'warm-up': { type: 'string', default: '300' },
    'idle-seconds': { type: 'string', default: '8' },
    dir: { type: 'string', default: tmpdir() },
  },
});
if (values.members !== '1' && values.members !== '3') throw new Error('--members must be 1 or 3');
const isEnsemble = values.members === '3';
const threadCounts = (values.threads ?? (isEnsemble ? '0' : '0,2')).split(',');
const [nodes, rounds, idleSeconds] = [
  Number(values.nodes),
  Number(values.rounds),
  Number(values['idle-seconds']),
];
// Refuses a directory without a device before the time is spent.
deviceWrittenBytes(values.dir);
const directory = mkdtempSync(path.join(values.dir, 'okapi-everyday-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const options = { nodes, directory, rate: Number(values.rate), seconds: Number(values.seconds) };

const contestants: Contestant[] = [];
for (const socketThreads of threadCounts)
  await start(okapiWith(socketThreads), OKAPI, { socketThreads });
if (!values.alone) await startOther();
await measureRestarts('empty restart');
for (const it of contestants) {
  await fillTree(it.servers()[0]!.port, nodes, {
    dataBytes: DATA_BYTES,
    ...(it.acl && { acl: it.acl }),
  });
}
await warmUp(contestants, { ...options, maxSeconds: Number(values['warm-up']) });
for (let round = 0; round < rounds; round++) {
  for (const it of contestants) add(it, await measureLoad(it, options));
}
await delay(1000 * idleSeconds);
for (let round = 0; round < rounds; round++) {
  await Promise.all(
    contestants.map(async (it) => add(it, { idle: await measureIdle(it, idleSeconds) })),
  );
}
await measureRestarts('restart');
await Promise.all(contestants.flatMap((it) => it.servers()).map((it) => it.kill('SIGKILL')));
const rows = Object.entries(EVERYDAY_FIGURES)
  .filter(([figure]) => contestants[0]!.samples.has(figure))
  .map(([figure, { label, unit }]) => [
    label,
    ...contestants.map(({ samples }) => spread(samples.get(figure)!, unit)),
  ]);
process.stdout.write(`\n${markdownTable([['', ...contestants.map((it) => it.name)], ...rows])}\n`);

async function start(
  name: string,
  kind: ServerKind,
  config: Readonly<Record<string, string>>,
): Promise<void> {
  const home = path.join(directory, `${contestants.length}`);
  const deployment = await (isEnsemble ? startSecureEnsemble : startStandalone)(kind, home, config);
  contestants.push({ ...deployment, name, samples: new Map() });
}

function startOther(): Promise<void> {
  if (values.main !== undefined) {
    const main = path.resolve(values.main);
    const args = (home: string): string[] => [main, 'server', path.join(home, 'zoo.cfg')];
    return start(values.main, { ...OKAPI, args }, { socketThreads: threadCounts[0]! });
  }
  const kind = apache(apacheHeapMb(2 * nodes), isEnsemble ? 'quorum.QuorumPeerMain' : undefined);
  if ('missing' in kind) throw new Error(`Apache ZooKeeper cannot be started: ${kind.missing}`);
  return start(kind.name, kind, {});
}

async function measureRestarts(figure: Figure): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    for (const it of contestants) {
      if (it.ensemble === undefined) continue;
      const { lostMs, restart } = await it.ensemble.loseLeader('kill');
      await restart();
      add(it, { [figure]: (performance.now() - lostMs) / 1000 });
      await it.ensemble.whenWhole();
    }
  }
}

function add({ name, samples }: Contestant, figures: Partial<Record<Figure, number>>): void {
  const texts = Object.entries(figures).map(([figure, value]) => {
    samples.set(figure, [...(samples.get(figure) ?? []), value]);
    record([name, figure], value);
    return `${figure} ${value.toFixed(2)} ${EVERYDAY_FIGURES[figure as Figure].unit}`;
  });
  process.stdout.write(`${name}: ${texts.join(', ')}\n`);
}
