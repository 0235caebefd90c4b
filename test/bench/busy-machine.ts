/**
 * Availability on a machine that is short of CPU: three servers of Okapi, then three of Apache
 * ZooKeeper, each beside the same number of busy loops.
 *
 *   npm run bench -- busy --loops 40 --seconds 35 --rounds 3
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { fillTree } from './at-size/fill.ts';
import { type Row, table } from './at-size/report.ts';
import { apache, lastNodeOf, OKAPI, type ServerKind } from './at-size/servers.ts';
import { BenchEnsemble } from './failover/bench-ensemble.ts';
import { firstWrite } from './failover/first-write.ts';
import { SteadyWriters } from './failover/steady-writers.ts';

const NODES = 1000;
const FIGURES = {
  pause: ['longest time without a write', 'ms'],
  elections: ['elections meanwhile', 'count'],
  restart: ['restart of a follower', 'ms'],
  failover: ['SIGKILL of the leader to the next write', 'ms'],
} as const;
type Figures = Record<keyof typeof FIGURES, number>;

const { values } = parseArgs({
  options: {
    loops: { type: 'string', default: '40' },
    seconds: { type: 'string', default: '35' },
    rounds: { type: 'string', default: '3' },
    dir: { type: 'string', default: tmpdir() },
    alone: { type: 'boolean', default: false },
  },
});

/** Starts busy loops, which end with this process at the latest. Returns what ends them. */
function startLoops(count: number): () => void {
  const loop = `while kill -0 ${process.pid}; do :; done`;
  const loops = Array.from({ length: count }, () => spawn('sh', ['-c', loop], { stdio: 'ignore' }));
  return () => {
    for (const each of loops) each.kill('SIGKILL');
  };
}

async function measure(kind: ServerKind): Promise<Figures> {
  const ensemble = await BenchEnsemble.start(kind, mkdtempSync(path.join(directory, 'ensemble-')));
  await fillTree(ensemble.ports[0]!, NODES);
  const firstEpoch = await ensemble.epoch();
  const writers = await SteadyWriters.start(ensemble.ports);
  const endLoops = startLoops(Number(values.loops));
  try {
    await delay(1000 * Number(values.seconds));
    const pause = writers.interruption.ensembleMs;
    await writers.stop();
    const elections = (await ensemble.epoch()) - firstEpoch;
    const { others } = await ensemble.whenWhole();
    const startMs = performance.now();
    await ensemble.restart(others[0]!);
    const restart = performance.now() - startMs;
    const { survivors, lostMs } = await ensemble.loseLeader('kill');
    const failover = (await firstWrite(survivors, lastNodeOf(NODES))) - lostMs;
    return { pause, elections, restart, failover };
  } finally {
    endLoops();
    await ensemble.endAll();
  }
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

const other = values.alone ? { missing: '--alone' } : apache(1000, 'quorum.QuorumPeerMain');
if ('missing' in other) say(`skipped: Apache ZooKeeper, for ${other.missing}`);
const directory = mkdtempSync(path.join(values.dir, 'okapi-busy-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const results: Record<ServerKind['name'], Figures[]> = { Okapi: [], 'Apache ZooKeeper': [] };
for (let round = 1; round <= Number(values.rounds); round++) {
  for (const kind of 'missing' in other ? [OKAPI] : [OKAPI, other]) {
    const figures = await measure(kind);
    results[kind.name].push(figures);
    const texts = Object.entries(figures).map(([name, value]) => `${name} ${Math.round(value)}`);
    say(`${kind.name}, round ${round}: ${texts.join(', ')}`);
  }
}
const rows = Object.entries(FIGURES).map(([name, [what, unit]]): Row => {
  const of = (kind: ServerKind['name']): number[] =>
    results[kind].map((figures) => figures[name as keyof Figures]);
  return { what, unit, okapi: of('Okapi'), other: of('Apache ZooKeeper'), atMost: 1 };
});
say(table(`Beside ${values.loops} busy loops`, ['Okapi', 'Apache ZooKeeper'], rows));
