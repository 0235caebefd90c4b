/**
 * `okapi backup --every 5` from three servers to SeaweedFS, all on this machine.
 *
 *   npm run bench -- backup --nodes 1000000 --rate 2000 --rounds 11 --seconds 60
 *
 * The job runs beside the writes for `--seconds`. Then both take turns, `--rounds` times.
 * The lag is the age of the oldest acknowledged write that the bucket cannot restore. It needs
 * Linux, and `weed` of conda-forge's seaweedfs. It takes about six minutes and 4 GB of disk.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { BACKUP_PATH } from '../../backup/network/messages.ts';
import { NetworkServer } from '../../backup/network/network-server.ts';
import type { BackupManifest } from '../../backup/store/manifest.ts';
import { openBucket } from '../../cli/files/io/open-bucket.ts';
import { connect } from '../../client/index.ts';
import { Ensemble } from '../support/ensemble.ts';
import { ObjectStore } from '../support/object-store.ts';
import { okapiOutput } from '../support/run-okapi.ts';
import { makeTokenFile, manifestIn, reachOf, startJob, toBigInt } from '../support/s3-backup.ts';
import { makeFolder } from '../support/temp-dir.ts';
import { spread } from './all/markdown.ts';
import { fillTree } from './at-size/fill.ts';
import { cpuMs } from './at-size/process-facts.ts';
import { BACKUP_FIGURES, type BackupFigure } from './backup/figures.ts';
import { PacedWriter } from './backup/paced-writer.ts';
import { record } from './samples.ts';

const BACKUP = 's3://bucket/prod';
const EVERY_SECONDS = 5;
const POLL_MS = 250;
const PHASE_LIMIT_MS = 300_000;

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1000000' },
    rate: { type: 'string', default: '2000' },
    rounds: { type: 'string', default: '11' },
    seconds: { type: 'string', default: '60' },
  },
});
const [nodes, windowMs] = [Number(values.nodes), 1000 * Number(values.seconds)];
process.on('SIGINT', () => process.exit(1));

const token = makeTokenFile();
const okapi = { kind: 'okapi' } as const;
const config = { 'http.tokenFile': token, 'admin.snapshot.enabled': 'true' };
const ensemble = await Ensemble.make({ 1: okapi, 2: okapi, 3: okapi }, { config });
await ensemble.startAll();
const leader = await ensemble.leader();
const [store] = await Promise.all([
  ObjectStore.start('SeaweedFS'),
  fillTree(leader.ports.client, nodes),
]);
const bucket = await openBucket(BACKUP);
const client = await connect({ servers: leader.address, sessionTimeoutMs: PHASE_LIMIT_MS });
const writer = new PacedWriter(client, { nodes, rate: Number(values.rate) });
const source = ['--server', ensemble.connectString, '--token-file', token];
const job = startJob(['backup', ...source, BACKUP, '--every', `${EVERY_SECONDS}`]);

row('Measure', 'Result');
row('---', '---');
await timed('first', untilCurrent);
await untilCurrent();
await measureSteadyState();
await measureCost();
await measureRestore('busy restore');
await measureSnapshot();
const peakKb = /^VmHWM:\s*(\d+)/m.exec(readFileSync(`/proc/${job.pid}/status`, 'utf8'))![1];
report('memory', (Number(peakKb) * 1024) / 1e6);
writer.stop();
await client.sync('/');
await Promise.all([client.close(), job.end()]);
await ensemble.remove();
await measureRestore('idle restore');
await store.stop();

async function measureSteadyState(): Promise<void> {
  const start = { ms: performance.now(), job: cpuMs(job.pid), count: writer.writes.length };
  const lagMs = await longestLagUntil(() => performance.now() - start.ms >= windowMs);
  const elapsedMs = performance.now() - start.ms;
  row('Writes per second', ((1000 * (writer.writes.length - start.count)) / elapsedMs).toFixed(0));
  report('lag', lagMs / 1000);
  report('cores', (cpuMs(job.pid) - start.job) / elapsedMs);
}

/**
 * Lets the writer and the job take turns. Side by side, they compete for the cores, which changes
 * the servers' batches by more than the job costs. Idle work during its turn counts for the job.
 */
async function measureCost(): Promise<void> {
  const serversMs = () => ensemble.running.reduce((sum, it) => sum + cpuMs(it.server.pid), 0);
  const percentages: number[] = [];
  const total = { writesMs: 0, jobMs: 0 };
  for (let round = 0; round < Number(values.rounds); round += 1) {
    await untilCurrent();
    await job.kill('SIGSTOP');
    const startMs = serversMs();
    await delay(1000 * EVERY_SECONDS);
    writer.isPaused = true;
    await client.sync('/');
    const writesMs = serversMs() - startMs;
    await job.kill('SIGCONT');
    await longestLagUntil((it) => reachOf(it) >= toBigInt(client.lastZxidSeen));
    // The report to the server follows the manifest.
    await delay(POLL_MS);
    const jobMs = serversMs() - startMs - writesMs;
    writer.isPaused = false;
    percentages.push((100 * jobMs) / writesMs);
    total.writesMs += writesMs;
    total.jobMs += jobMs;
  }
  report('cost', ...percentages);
  report('total cost', (100 * total.jobMs) / total.writesMs);
}

/** Lets the member from which the job reads write a snapshot. */
async function measureSnapshot(): Promise<void> {
  const before = await manifestIn(bucket);
  const headers = { authorization: `Bearer ${readFileSync(token, 'utf8')}` };
  const member = new NetworkServer(before.dataDir, async ({ action, query }) => {
    const url = `http://${before.dataDir}${BACKUP_PATH}${action}?${new URLSearchParams(query)}`;
    const reply = await fetch(url, { method: 'POST', headers });
    return { status: reply.status, body: Buffer.from(await reply.arrayBuffer()) };
  });
  const [lagMs] = await Promise.all([
    longestLagUntil(({ files }) =>
      files.some((it) => it.kind === 'snapshot' && toBigInt(it.firstZxid) >= reachOf(before)),
    ),
    member.open().then((files) => files.takeSnapshot(client.lastZxidSeen)),
  ]);
  const longestMs = Math.max(lagMs, await untilCurrent());
  report('snapshot lag', longestMs / 1000);
}

function measureRestore(name: BackupFigure): Promise<void> {
  return timed(name, async () => {
    const line = ['restore', BACKUP, makeFolder('restored'), '--json'];
    const { verified, znodes } = JSON.parse(await okapiOutput(line));
    assert(verified && znodes > nodes);
  });
}

function untilCurrent(): Promise<number> {
  const zxid = toBigInt(client.lastZxidSeen);
  return longestLagUntil(
    (it) => reachOf(it) > zxid && reachOf(it) >= (writer.writes[0]?.zxid ?? Infinity),
  );
}

/** An upper bound: each state of the bucket counts until the next one is seen. */
async function longestLagUntil(isDone: (manifest: BackupManifest) => boolean): Promise<number> {
  const endMs = performance.now() + windowMs + PHASE_LIMIT_MS;
  let longestMs = 0;
  for (let manifest = await manifestIn(bucket); !isDone(manifest);) {
    assert(!job.ended && performance.now() < endMs, `the job does not keep up: ${job.log}`);
    const reach = reachOf(manifest);
    await delay(POLL_MS);
    manifest = await manifestIn(bucket);
    longestMs = Math.max(longestMs, writer.lagMs(reach));
  }
  return longestMs;
}

async function timed(name: BackupFigure, work: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now();
  await work();
  report(name, (performance.now() - startMs) / 1000);
}

function report(figure: BackupFigure, ...samples: readonly number[]): void {
  const [label, unit] = BACKUP_FIGURES[figure];
  for (const sample of samples) record([figure], sample);
  row(label, spread(samples, unit));
}

function row(name: string, value: string): void {
  process.stdout.write(`| ${name} | ${value} |\n`);
}
