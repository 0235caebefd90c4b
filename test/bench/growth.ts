/**
 * How cost grows with the number of znodes: Okapi and Apache ZooKeeper in turn.
 *
 *   npm run bench -- growth --nodes 1000000,10000000 --rounds 2 --dir /var/tmp
 *
 * An ensemble of one server is filled, killed and started. In each round, it is changed until it
 * saves its tree, stopped and started; an empty member joins it; and it is killed and started after
 * a quarter of its znodes have changed. CPU times are printed beside the times, because they also
 * count on a busy machine.
 *
 * --servers okapi    measures one kind only
 * --save-seconds N   how long Okapi is watched at most while it saves its tree
 * --max-seconds N    leaves out a further round that would probably end later than this
 * --logs DIR         keeps the logs of the servers
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { median } from '../../cli/bench/figures.ts';
import { connect } from '../../client/io/connect.ts';
import { until } from '../support/until.ts';
import { changeInBulk, changeNodes, fillTree } from './at-size/fill.ts';
import { type Joiner, layOutIn, startAt } from './at-size/joining.ts';
import { cpuMs, processMemory } from './at-size/process-facts.ts';
import { type Row, table } from './at-size/report.ts';
import {
  apache,
  apacheHeapMb,
  type BenchServer,
  lastNodeOf,
  OKAPI,
  type ServerKind,
} from './at-size/servers.ts';
import { snapshotSpans } from './at-size/snapshot-spans.ts';
import { Probe } from './long-steps/probe.ts';
import { record } from './samples.ts';

/** The default of `snapCount`: within so many transactions, both servers save their tree. */
const CHANGES = 100_000;
const SAVE_TIMEOUT_MS = 600_000;
/** After a start, until memory is read. */
const SETTLE_MS = 1000;
const PROBE_NODE = '/probe';

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1000000,10000000' },
    rounds: { type: 'string', default: '2' },
    dir: { type: 'string', default: tmpdir() },
    servers: { type: 'string', default: 'okapi,apache' },
    'save-seconds': { type: 'string', default: '10' },
    'max-seconds': { type: 'string', default: 'Infinity' },
    logs: { type: 'string' },
  },
});

type Note = (what: string, unit: string, value: number) => void;

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** Notes the longest waits of a client that reads and of one that writes, while `work` runs. */
async function withProbes<T>(
  port: number,
  [phase, note]: readonly [string, Note],
  work: () => Promise<T>,
): Promise<T> {
  const probes = { read: await Probe.start(port), write: await Probe.start(port, PROBE_NODE) };
  await Promise.all(Object.values(probes).map((probe) => probe.longestMs()));
  const result = await work();
  for (const [request, probe] of Object.entries(probes)) {
    note(`${phase}, longest ${request}`, 'ms', await probe.longestMs());
    await probe.stop();
  }
  return result;
}

async function fill(server: BenchServer, nodes: number, note: Note): Promise<void> {
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.create(PROBE_NODE, Buffer.of(0));
  await client.close();
  await withProbes(server.port, ['fill', note], async () => {
    const [startMs, startCpuMs] = [performance.now(), cpuMs(server.pid)];
    await fillTree(server.port, nodes);
    note('fill', 's', (performance.now() - startMs) / 1000);
    note('fill, CPU', 's', (cpuMs(server.pid) - startCpuMs) / 1000);
  });
}

/** Changes so many znodes that the server saves its tree, and waits for that. */
async function save(server: BenchServer, nodes: number, note: Note): Promise<void> {
  const { kind } = server;
  const wait = (isSo: () => boolean): Promise<void> =>
    until(isSo, () => `${kind.name} does not save its tree:\n${server.log}`, SAVE_TIMEOUT_MS);
  await withProbes(server.port, ['save', note], async () => {
    // Apache's server skips its turn while it writes a snapshot that began earlier.
    await wait(() => !isSaving(server.log));
    const fromMs = Date.now();
    await changeNodes(server.port, { nodes, count: CHANGES, generation: 1 });
    const savedAs = kind === OKAPI ? 'checkpoint' : 'snapshot';
    const isSaved = (): boolean =>
      snapshotSpans(server.log).some((it) => it.kind === savedAs && it.startMs >= fromMs);
    // Okapi may first have to complete a snapshot, which it spreads over minutes.
    const endMs = kind === OKAPI ? fromMs + 1000 * Number(values['save-seconds']) : Infinity;
    await wait(() => isSaved() || Date.now() > endMs);
  });
}

/** Whether Apache's server has begun a snapshot and not ended it. Okapi logs only the end. */
function isSaving(log: string): boolean {
  return log.lastIndexOf('Snapshotting: ') > log.lastIndexOf('Snapshot taken in');
}

/** Starts an empty member, and ends it when it serves. */
async function catchUp(leader: BenchServer, joiner: Joiner, note: Note): Promise<void> {
  const member = await withProbes(leader.port, ['catch-up', note], async () => {
    const leaderCpuMs = cpuMs(leader.pid);
    const started = await startAt(leader.kind, joiner);
    note('catch-up', 's', started.firstReadMs / 1000);
    note('catch-up, CPU of the member', 's', cpuMs(started.pid) / 1000);
    note('catch-up, CPU of the leader', 's', (cpuMs(leader.pid) - leaderCpuMs) / 1000);
    note('catch-up, memory of the member', 'MB', processMemory(started.pid).anonBytes / 1e6);
    return started;
  });
  await member.kill('SIGKILL');
  keepLog(member);
  rmSync(path.dirname(joiner.layout.dataDir), { recursive: true });
}

async function measureServer(kind: ServerKind, nodes: number, note: Note): Promise<void> {
  const home = mkdtempSync(path.join(directory, 'ensemble-'));
  const [layout, probe] = [await layOutIn(home, 1), lastNodeOf(nodes)];
  let leader = await startAt(kind, { layout, others: [], probe: '/zookeeper' });
  const restart = async (what: string, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> => {
    const stopMs = performance.now();
    await leader.kill(signal);
    if (signal === 'SIGTERM') note('stop', 's', (performance.now() - stopMs) / 1000);
    keepLog(leader);
    leader = await startAt(kind, { layout, others: [], probe });
    note(what, 's', leader.firstReadMs / 1000);
    note(`${what}, CPU`, 's', cpuMs(leader.pid) / 1000);
  };
  await fill(leader, nodes, note);
  await restart('start after the fill', 'SIGKILL');
  for (let round = 1; round <= Number(values.rounds); round++) {
    const beginSeconds = process.uptime();
    await save(leader, nodes, note);
    await restart('start', 'SIGTERM');
    await delay(SETTLE_MS);
    note('memory', 'MB', processMemory(leader.pid).anonBytes / 1e6);
    await catchUp(leader, { layout: await layOutIn(home, 2), others: [layout], probe }, note);
    await changeInBulk(leader.port, { nodes, count: nodes / 4, generation: round });
    await restart('start after updates', 'SIGKILL');
    if (2 * process.uptime() - beginSeconds > Number(values['max-seconds'])) break;
  }
  await leader.kill('SIGKILL');
  keepLog(leader);
  rmSync(home, { recursive: true });
}

function keepLog({ kind, pid, log }: BenchServer): void {
  if (values.logs === undefined) return;
  mkdirSync(values.logs, { recursive: true });
  writeFileSync(path.join(values.logs, `${kind === OKAPI ? 'okapi' : 'apache'}-${pid}.log`), log);
}

function kindsFor(nodes: number): readonly ServerKind[] {
  const names = values.servers.split(',');
  return names.map((name) => {
    if (name === 'okapi') return OKAPI;
    if (name !== 'apache') throw new Error('--servers must be a list of okapi, apache');
    const other = apache(apacheHeapMb(nodes), 'quorum.QuorumPeerMain');
    if ('missing' in other) throw new Error(`Apache ZooKeeper cannot be started: ${other.missing}`);
    return other;
  });
}

async function measure(nodes: number): Promise<readonly Row[]> {
  const rows = new Map<string, Row & { okapi: number[]; other: number[] }>();
  for (const kind of kindsFor(nodes)) {
    await measureServer(kind, nodes, (what, unit, value) => {
      const row = rows.get(what) ?? { what, unit, okapi: [], other: [], atMost: null };
      rows.set(what, row);
      row[kind === OKAPI ? 'okapi' : 'other'].push(value);
      record([kind.name, what], value);
      say(`${kind.name}, ${nodes} znodes: ${what}: ${value.toFixed(1)} ${unit}`);
    });
  }
  return [...rows.values()];
}

const directory = mkdtempSync(path.join(values.dir, 'okapi-growth-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const sizes = values.nodes.split(',').map(Number);
const results: (readonly Row[])[] = [];
for (const nodes of sizes) results.push(await measure(nodes));
for (const [i, rows] of results.entries()) {
  say(table(`${sizes[i]} znodes`, ['Okapi', 'Apache ZooKeeper'], rows));
}
if (sizes.length > 1 && values.servers.includes('okapi')) {
  const [first, last] = [results[0]!, results.at(-1)!];
  say(`Okapi's cost with ${sizes.at(-1)! / sizes[0]!} times as many znodes`);
  for (const [i, { what, okapi }] of last.entries()) {
    say(`  ${what.padEnd(32)} × ${(median(okapi) / median(first[i]!.okapi)).toFixed(1)}`);
  }
}
