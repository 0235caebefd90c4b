/**
 * How long an ensemble is without a leader: from SIGKILL or SIGSTOP of the one to the first write
 * that the others acknowledge, Apache ZooKeeper beside Okapi, three servers each on this machine,
 * in turn.
 *
 *   npm run bench -- failover --nodes 1000,1000000 --rounds 7 --heap 2000 --dir /tmp
 *   npm run bench -- failover --fault freeze
 *
 * Trees of a million znodes take minutes to fill; `--alone` measures Okapi only. The directories
 * are removed in the end.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { fillTree } from './at-size/fill.ts';
import { type Row, table } from './at-size/report.ts';
import { apache, lastNodeOf, OKAPI, type ServerKind } from './at-size/servers.ts';
import { BenchEnsemble, type LeaderFault } from './failover/bench-ensemble.ts';
import { firstWrite } from './failover/first-write.ts';
import { record } from './samples.ts';

/** Okapi's median by Apache's. */
const TARGETS: Readonly<Record<LeaderFault, number>> = { kill: 0.1, freeze: 0.2 };
const SIGNALS: Readonly<Record<LeaderFault, string>> = { kill: 'SIGKILL', freeze: 'SIGSTOP' };

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1000' },
    rounds: { type: 'string', default: '7' },
    heap: { type: 'string', default: '1000' },
    dir: { type: 'string', default: tmpdir() },
    fault: { type: 'string', default: 'kill' },
    alone: { type: 'boolean', default: false },
  },
});

const fault: LeaderFault = values.fault === 'freeze' ? 'freeze' : 'kill';

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

async function startFilled(kind: ServerKind, nodes: number): Promise<BenchEnsemble> {
  const ensemble = await BenchEnsemble.start(kind, mkdtempSync(path.join(directory, 'ensemble-')));
  const startMs = performance.now();
  await fillTree(ensemble.ports[0]!, nodes);
  say(`${kind.name}: ${nodes} nodes after ${Math.round((performance.now() - startMs) / 1000)} s`);
  return ensemble;
}

async function measure(nodes: number, rounds: number): Promise<Row> {
  const times: Record<ServerKind['name'], number[]> = { Okapi: [], 'Apache ZooKeeper': [] };
  const ensembles: BenchEnsemble[] = [];
  for (const kind of kinds) ensembles.push(await startFilled(kind, nodes));
  for (let round = 1; round <= rounds; round++) {
    for (const ensemble of ensembles) {
      const { survivors, restart, lostMs } = await ensemble.loseLeader(fault);
      const ms = (await firstWrite(survivors, lastNodeOf(nodes))) - lostMs;
      times[ensemble.kind.name].push(ms);
      record([ensemble.kind.name], ms);
      say(`${ensemble.kind.name}, round ${round}: ${Math.round(ms)} ms`);
      await restart();
    }
  }
  await Promise.all(ensembles.map((ensemble) => ensemble.stop()));
  const what = `${nodes} znodes`;
  const { Okapi: okapi, 'Apache ZooKeeper': other } = times;
  return { what, unit: 'ms', okapi, other, atMost: TARGETS[fault] };
}

const other = values.alone
  ? { missing: '--alone' }
  : apache(Number(values.heap), 'quorum.QuorumPeerMain');
if ('missing' in other) say(`skipped: Apache ZooKeeper, for ${other.missing}`);
const kinds = 'missing' in other ? [OKAPI] : [OKAPI, other];
const directory = mkdtempSync(path.join(values.dir, 'okapi-failover-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const rows: Row[] = [];
for (const nodes of values.nodes.split(',')) {
  rows.push(await measure(Number(nodes), Number(values.rounds)));
}
const title = `From ${SIGNALS[fault]} of the leader to the first write that the others acknowledge`;
say(table(title, ['Okapi', 'Apache ZooKeeper'], rows));
