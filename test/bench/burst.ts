/**
 * A burst of large writes that arrives faster than the leader can pass it on, Apache ZooKeeper
 * beside Okapi. Each round has three new servers, in a network namespace; it needs `tc`.
 *
 *   npm run bench -- burst --rounds 3
 *   npm run bench -- burst --alone --case follower-100 --writes 1000 --data-bytes 200000
 *
 * --case leader-1,follower-30  the member that receives the burst, and the number of clients
 * --writes 300                 of all clients together
 * --data-bytes 900000          of each write
 * --megabits 200               bandwidth of the leader to its followers, in each direction
 * --config K=V                 a line of zoo.cfg; can be repeated
 * --alone                      measures Okapi only
 * --logs                       prints the logs of the servers
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { limitLinks } from '../support/loopback-links.ts';
import { processMemory } from './at-size/process-facts.ts';
import { apache, apacheHeapMb, OKAPI, type ServerKind } from './at-size/servers.ts';
import { withBystanders } from './burst/bystanders.ts';
import { BURST_CASES } from './burst/cases.ts';
import { createZnode, sendBurst } from './burst/send-burst.ts';
import { BenchEnsemble } from './failover/bench-ensemble.ts';
import { Comparison, type Figure } from './failover/comparison.ts';
import { enterOwnNetwork } from './own-network.ts';

const PATH = '/burst';
const WARM_UP_MS = 2000;
const MEMORY_INTERVAL_MS = 50;

const { values } = parseArgs({
  options: {
    case: { type: 'string', default: Object.keys(BURST_CASES).join() },
    writes: { type: 'string', default: '300' },
    'data-bytes': { type: 'string', default: '900000' },
    megabits: { type: 'string', default: '200' },
    rounds: { type: 'string', default: '1' },
    config: { type: 'string', multiple: true, default: [] },
    dir: { type: 'string', default: tmpdir() },
    alone: { type: 'boolean', default: false },
    logs: { type: 'boolean', default: false },
  },
});
const cases = values.case.split(',');
if (!cases.every((name) => /^(leader|follower)-[1-9]\d*$/.test(name))) {
  throw new Error('--case must be like leader-1,follower-30');
}
enterOwnNetwork('burst');

async function measure(ensemble: BenchEnsemble, name: string): Promise<readonly Figure[]> {
  const [role, clientCount] = name.split('-');
  const { leader, others } = await ensemble.whenWhole();
  const { port } = (role === 'leader' ? leader : others[0]!).server;
  await createZnode(port, PATH);
  await withBystanders(ensemble.ports, () => delay(WARM_UP_MS));
  const epoch = await ensemble.epoch();
  let peakBytes = 0;
  const sampler = setInterval(() => {
    const all = [leader, ...others].map(({ server }) => processMemory(server.pid).anonBytes);
    peakBytes = Math.max(peakBytes, ...all);
  }, MEMORY_INTERVAL_MS);
  const [burst, seen] = await withBystanders(ensemble.ports, async () => {
    const startMs = performance.now();
    const failedCount = await sendBurst({
      ports: new Array(Number(clientCount)).fill(port),
      writeCount: Number(values.writes),
      dataBytes: Number(values['data-bytes']),
      path: PATH,
    });
    return { failedCount, ms: performance.now() - startMs };
  });
  clearInterval(sampler);
  return [
    { what: 'duration', unit: 's', value: burst.ms / 1000 },
    { what: 'failed writes', unit: 'count', value: burst.failedCount },
    { what: 'failed bystanders', unit: 'count', value: seen.failedCount },
    { what: 'elections', unit: 'count', value: (await ensemble.epoch()) - epoch },
    { what: 'peak memory', unit: 'MB', value: peakBytes / 1e6 },
    { what: 'longest small write', unit: 'ms', value: seen.longestWriteMs },
    { what: 'longest read', unit: 'ms', value: seen.longestReadMs },
  ];
}

async function runRound(kind: ServerKind, name: string): Promise<readonly Figure[]> {
  const home = mkdtempSync(path.join(directory, 'ensemble-'));
  const config = Object.fromEntries(values.config.map((line) => line.split(/=(.*)/)));
  const ensemble = await BenchEnsemble.start(kind, home, config);
  const endLimit = limitLinks(ensemble.peerPorts, Number(values.megabits));
  try {
    return await measure(ensemble, name);
  } finally {
    if (values.logs) process.stdout.write(ensemble.log);
    endLimit();
    await ensemble.endAll();
    rmSync(home, { recursive: true });
  }
}

const other = values.alone
  ? { missing: '--alone' }
  : apache(apacheHeapMb(0), 'quorum.QuorumPeerMain');
if ('missing' in other) process.stdout.write(`skipped: Apache ZooKeeper, for ${other.missing}\n`);
const kinds = 'missing' in other ? [OKAPI] : [OKAPI, other];
const directory = mkdtempSync(path.join(values.dir, 'okapi-burst-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
for (const name of cases) {
  const comparison = new Comparison();
  for (let round = 1; round <= Number(values.rounds); round++) {
    for (const kind of kinds) comparison.add(kind, await runRound(kind, name), [name]);
  }
  const { writes, 'data-bytes': dataBytes, megabits } = values;
  comparison.print(`${name}: ${writes} writes of ${dataBytes} B over ${megabits} Mbit/s`);
}
