/**
 * Resident memory after a history of sizes and deletes, and after a restart on the same data.
 *
 *   npm run bench -- churn --dir /var/tmp
 *
 * --histories LIST     some of jobs, mixed, emptied, many; see churn/histories.ts
 * --apache LIST        the histories that Apache's server gets too; default: jobs,mixed
 * --scale N            multiplies the amount of data
 * --settle-seconds N   time from the last write until memory is read; default: 60
 * --threads N          socket threads of Okapi; default: 0
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { connect } from '../../client/io/connect.ts';
import { processMemory } from './at-size/process-facts.ts';
import { apache, apacheHeapMb, BenchServer, OKAPI, type ServerKind } from './at-size/servers.ts';
import { APACHE_HISTORIES, HISTORIES } from './churn/histories.ts';
import { Probe } from './long-steps/probe.ts';
import { record } from './samples.ts';

/** From a restart until memory is read, so that the garbage of the start is gone. */
const RESTART_SETTLE_MS = 7000;

const { values } = parseArgs({
  options: {
    dir: { type: 'string', default: tmpdir() },
    histories: { type: 'string', default: Object.keys(HISTORIES).join() },
    apache: { type: 'string', default: APACHE_HISTORIES.join() },
    scale: { type: 'string', default: '1' },
    'settle-seconds': { type: 'string', default: '60' },
    threads: { type: 'string', default: '0' },
  },
});

async function measure(kind: ServerKind, history: string, home: string): Promise<void> {
  const note = (what: string, unit: string, value: number): void => {
    record([kind.name, history, what], value);
    process.stdout.write(`${kind.name}, ${history}: ${what}: ${value.toFixed(1)} ${unit}\n`);
  };
  const settleMs = 1000 * Number(values['settle-seconds']);
  const config = kind === OKAPI ? { socketThreads: values.threads } : {};
  const server = await BenchServer.start(kind, home, config);
  const probe = await Probe.start(server.port);
  const client = await connect(`127.0.0.1:${server.port}`);
  const startMs = performance.now();
  await HISTORIES[history]!(client, Number(values.scale));
  note('writes', 's', (performance.now() - startMs) / 1000);
  await client.close();
  await probe.longestMs();
  await delay(settleMs);
  note('settled', 'MB', processMemory(server.pid).anonBytes / 1e6);
  note('longest read', 'ms', await probe.longestMs());
  await probe.stop();
  await server.stop();
  if (kind === OKAPI) {
    const restarted = await BenchServer.start(kind, home, config);
    await delay(Math.min(settleMs, RESTART_SETTLE_MS));
    note('restarted', 'MB', processMemory(restarted.pid).anonBytes / 1e6);
    await restarted.kill('SIGKILL');
  }
  rmSync(home, { recursive: true });
}

const histories = values.histories.split(',');
if (!histories.every((name) => Object.hasOwn(HISTORIES, name))) {
  throw new Error(`--histories must be a list of ${Object.keys(HISTORIES).join(', ')}`);
}
const directory = mkdtempSync(path.join(values.dir, 'okapi-churn-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
for (const history of histories) {
  const home = path.join(directory, history);
  await measure(OKAPI, history, home);
  if (!values.apache.split(',').includes(history)) continue;
  const other = apache(apacheHeapMb(0));
  if ('missing' in other) throw new Error(`Apache ZooKeeper cannot be started: ${other.missing}`);
  await measure(other, history, home);
}
