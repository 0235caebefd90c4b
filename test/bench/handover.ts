/**
 * What clients notice when the leader is changed on purpose, and when all members are restarted one
 * by one: Apache ZooKeeper beside Okapi, three servers each on this machine, in turn. Three clients
 * write without an end.
 *
 *   npm run bench -- handover --rounds 5 --heap 1000 --dir /tmp
 *
 * Apache ZooKeeper has no hand-over: there, its leader is restarted. `--alone` measures Okapi only.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { type Row, table } from './at-size/report.ts';
import { apache, OKAPI, type ServerKind } from './at-size/servers.ts';
import { BenchEnsemble } from './failover/bench-ensemble.ts';
import { type Interruption, SteadyWriters } from './failover/steady-writers.ts';
import { record } from './samples.ts';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    heap: { type: 'string', default: '1000' },
    dir: { type: 'string', default: tmpdir() },
    alone: { type: 'boolean', default: false },
  },
});

const TOKEN = 'bench';
/** Time before and after a change, in which clients connect again, in ms. */
const REST_MS = 1500;

type Change = (ensemble: BenchEnsemble) => Promise<void>;

async function handOver(ensemble: BenchEnsemble): Promise<void> {
  const { leader } = await ensemble.whenWhole();
  const url = `http://127.0.0.1:${leader.server.port}/commands/handover`;
  const headers = { authorization: `Bearer ${TOKEN}` };
  const reply = await fetch(url, { method: 'POST', headers });
  if (!reply.ok) throw new Error(`the hand-over failed: ${await reply.text()}`);
}

async function restartLeader(ensemble: BenchEnsemble): Promise<void> {
  await ensemble.restart((await ensemble.whenWhole()).leader);
}

async function restartAll(ensemble: BenchEnsemble): Promise<void> {
  const { leader, others } = await ensemble.whenWhole();
  for (const member of [...others, leader]) {
    await ensemble.restart(member);
    await ensemble.whenWhole();
  }
}

const CHANGES: readonly { readonly what: string; readonly by: (kind: ServerKind) => Change }[] = [
  {
    what: 'another leader',
    by: ({ name }) => (name === 'Okapi' ? handOver : restartLeader),
  },
  { what: 'restart of the leader', by: () => restartLeader },
  { what: 'restart of all three', by: () => restartAll },
];

const FIGURES: readonly (readonly [string, string, (it: Interruption) => number])[] = [
  ['longest time without a write', 'ms', ({ ensembleMs }) => ensembleMs],
  ['the same for one client', 'ms', ({ clientMs }) => clientMs],
  ['failed writes', 'count', ({ failedCount }) => failedCount],
];

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

async function measure(ensemble: BenchEnsemble, change: Change): Promise<Interruption> {
  await ensemble.whenWhole();
  const writers = await SteadyWriters.start(ensemble.ports);
  try {
    await delay(REST_MS);
    writers.reset();
    await change(ensemble);
    await delay(REST_MS);
    return writers.interruption;
  } finally {
    await writers.stop();
  }
}

const other = values.alone
  ? { missing: '--alone' }
  : apache(Number(values.heap), 'quorum.QuorumPeerMain');
if ('missing' in other) say(`skipped: Apache ZooKeeper, for ${other.missing}`);
const kinds = 'missing' in other ? [OKAPI] : [OKAPI, other];
const directory = mkdtempSync(path.join(values.dir, 'okapi-handover-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const tokenFile = path.join(directory, 'token');
writeFileSync(tokenFile, TOKEN);
const ensembles: BenchEnsemble[] = [];
for (const kind of kinds) {
  const home = mkdtempSync(path.join(directory, 'ensemble-'));
  const settings = kind.name === 'Okapi' ? { 'http.tokenFile': tokenFile } : {};
  ensembles.push(await BenchEnsemble.start(kind, home, settings));
}
const found = new Map<string, Interruption[]>();
for (let round = 1; round <= Number(values.rounds); round++) {
  for (const { what, by } of CHANGES) {
    for (const ensemble of ensembles) {
      const { name } = ensemble.kind;
      const interruption = await measure(ensemble, by(ensemble.kind));
      const { ensembleMs, clientMs, failedCount } = interruption;
      record([name, what], ensembleMs);
      const key = `${name} ${what}`;
      found.set(key, [...(found.get(key) ?? []), interruption]);
      say(
        `${name}, round ${round}, ${what}: ${Math.round(ensembleMs)} ms, one client ${Math.round(clientMs)} ms, ${failedCount} failed`,
      );
    }
  }
}
await Promise.all(ensembles.map((ensemble) => ensemble.endAll()));
for (const { what } of CHANGES) {
  const rows = FIGURES.map(([figure, unit, of]): Row => {
    const valuesOf = (name: string): number[] => (found.get(`${name} ${what}`) ?? []).map(of);
    const [okapi, others] = [valuesOf('Okapi'), valuesOf('Apache ZooKeeper')];
    return { what: figure, unit, okapi, other: others, atMost: null };
  });
  say(table(what, ['Okapi', 'Apache ZooKeeper'], rows));
}
process.exit(0);
