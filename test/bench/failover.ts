/**
 * The time from a fault to the first acknowledged write of a new session, Apache ZooKeeper beside
 * Okapi, three servers each on this machine, in turn.
 *
 *   npm run bench -- failover --nodes 1000,1000000 --rounds 7 --heap 2000 --dir /tmp
 *   npm run bench -- failover --fault cut --sync-limit 12
 *
 * --fault kill        SIGKILL of the leader; the default
 * --fault freeze      SIGSTOP of the leader
 * --fault slow-disk   SIGKILL of the leader, while each sync takes --sync-ms (500); needs gcc
 * --fault cut         all packets between the members are lost for --cut-ms (3000); needs nft
 * --sync-limit TICKS  syncLimit of both ensembles (5)
 *
 * Trees of a million znodes take minutes to fill; `--alone` measures Okapi only. The directories
 * are removed in the end.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { compileFailingFiles } from '../system/fault/failing-files.ts';
import { fillTree } from './at-size/fill.ts';
import { apache, lastNodeOf, OKAPI, type ServerKind } from './at-size/servers.ts';
import { BenchEnsemble } from './failover/bench-ensemble.ts';
import { Comparison } from './failover/comparison.ts';
import { cutOfAllLinks, type Fault, lostLeader, slowDisks } from './failover/faults.ts';
import { enterOwnNetwork } from './own-network.ts';

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1000' },
    rounds: { type: 'string', default: '7' },
    heap: { type: 'string', default: '1000' },
    dir: { type: 'string', default: tmpdir() },
    fault: { type: 'string', default: 'kill' },
    'sync-ms': { type: 'string', default: '500' },
    'cut-ms': { type: 'string', default: '3000' },
    'sync-limit': { type: 'string', default: '5' },
    alone: { type: 'boolean', default: false },
  },
});

if (values.fault === 'cut') enterOwnNetwork('failover');

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

async function startFilled(kind: ServerKind, nodes: number): Promise<BenchEnsemble> {
  const home = mkdtempSync(path.join(directory, 'ensemble-'));
  const ensemble = await BenchEnsemble.start(kind, home, { syncLimit: values['sync-limit'] });
  const startMs = performance.now();
  await fillTree(ensemble.ports[0]!, nodes);
  say(`${kind.name}: ${nodes} nodes after ${Math.round((performance.now() - startMs) / 1000)} s`);
  return ensemble;
}

async function measure(fault: Fault, nodes: number): Promise<void> {
  const comparison = new Comparison();
  const ensembles: BenchEnsemble[] = [];
  for (const kind of kinds) ensembles.push(await startFilled({ ...kind, env }, nodes));
  for (let round = 1; round <= Number(values.rounds); round++) {
    for (const ensemble of ensembles) {
      comparison.add(ensemble.kind, await fault.measure(ensemble, lastNodeOf(nodes)));
    }
  }
  await Promise.all(ensembles.map((ensemble) => ensemble.endAll()));
  comparison.print(`${fault.title}; ${nodes} znodes`);
}

const other = values.alone
  ? { missing: '--alone' }
  : apache(Number(values.heap), 'quorum.QuorumPeerMain');
if ('missing' in other) say(`skipped: Apache ZooKeeper, for ${other.missing}`);
const kinds = 'missing' in other ? [OKAPI] : [OKAPI, other];
const directory = mkdtempSync(path.join(values.dir, 'okapi-failover-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const preload = values.fault === 'slow-disk' ? compileFailingFiles(directory, 'slow') : {};
if (preload === null) throw new Error('cannot slow the disk: gcc is missing; install it');
const env = { ...preload, SLOW_FILE: path.join(directory, 'slow') };
const faults: Readonly<Record<string, Fault>> = {
  kill: lostLeader('kill', 0.1),
  freeze: lostLeader('freeze', 0.2),
  'slow-disk': slowDisks(env.SLOW_FILE, Number(values['sync-ms'])),
  cut: cutOfAllLinks(Number(values['cut-ms'])),
};
const fault = faults[values.fault];
if (fault === undefined)
  throw new Error(`--fault must be one of ${Object.keys(faults).join(', ')}`);
for (const nodes of values.nodes.split(',')) await measure(fault, Number(nodes));
