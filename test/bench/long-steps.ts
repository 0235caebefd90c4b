/**
 * How long one client delays the others: the server has one main thread, so a client that reads a
 * small node waits for each long step that another client causes. Reports the longest wait for each
 * round, and the longest time for which the server's main thread was busy without a break. The
 * latter is without waits for a processor, so it also counts on a busy machine.
 *
 *   npm run bench -- steps --only multi --rounds 3 --dir /tmp
 *
 * `--brief` measures only the cases of docs/reference/performance.md. `--profile DIR` stores CPU
 * profiles of the servers; OKAPI_MAIN selects the main file of another version.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { BenchServer, type ServerKind, WATCHED_OKAPI } from './at-size/servers.ts';
import { CASES, type Case, SESSION_TIMEOUT_MS } from './long-steps/cases.ts';
import { Probe } from './long-steps/probe.ts';
import { PUBLISHED_STEPS } from './long-steps/published.ts';
import { record } from './samples.ts';

const CONFIG = {
  // For multis with 50,000 operations.
  'jute.maxbuffer': String(16 << 20),
  maxSessionTimeout: String(SESSION_TIMEOUT_MS),
};

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    rounds: { type: 'string', default: '3' },
    dir: { type: 'string', default: tmpdir() },
    brief: { type: 'boolean', default: false },
    profile: { type: 'string' },
  },
});

function kind(): ServerKind {
  if (values.profile === undefined) return WATCHED_OKAPI;
  const profile = ['--cpu-prof', '--cpu-prof-interval=500', `--cpu-prof-dir=${values.profile}`];
  return { ...WATCHED_OKAPI, args: (home) => [...profile, ...WATCHED_OKAPI.args(home)] };
}

/** Returns the longest busy time in the lines of `pause-monitor.ts` since `fromMs`, in ms. */
function longestBusyMs(log: string, fromMs: number): number {
  const spans = [...log.matchAll(/^{"msg":"pause".*$/gm)].map(([line]) => JSON.parse(line));
  return Math.max(0, ...spans.filter((s) => Date.parse(s.time) > fromMs).map((s) => s.ownMs));
}

/** Longer than the span of a line of `pause-monitor.ts`. */
const SPAN_MS = 300;

async function measure({ name, config, prepare }: Case, rounds: number): Promise<void> {
  const server = await BenchServer.start(kind(), mkdtempSync(path.join(directory, 'server-')), {
    ...CONFIG,
    ...config,
  });
  const probe = await Probe.start(server.port);
  const found: string[] = [];
  for (let round = 0; round < rounds; round++) {
    const step = await prepare(server.port);
    await delay(SPAN_MS);
    await probe.longestMs();
    const fromMs = Date.now();
    await step();
    const waitMs = await probe.longestMs();
    await delay(SPAN_MS);
    const busyMs = longestBusyMs(server.log, fromMs);
    record([name], waitMs);
    found.push(`${Math.round(waitMs)} (${Math.round(busyMs)})`);
  }
  await probe.stop();
  await server.stop();
  process.stdout.write(`${name.padEnd(52)} ${found.join(', ')}\n`);
}

process.stdout.write('longest wait of another client in ms (longest busy time of the server)\n');
const directory = mkdtempSync(path.join(values.dir, 'okapi-steps-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
for (const measured of CASES.filter(({ name }) => name.includes(values.only))) {
  if (values.brief && !(measured.name in PUBLISHED_STEPS)) continue;
  await measure(measured, Number(values.rounds));
}
