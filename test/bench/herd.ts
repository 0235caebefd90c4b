/**
 * Thundering herds and other loads that strain the memory of a server, Apache ZooKeeper beside
 * Okapi, in turn. Each round has three new, warmed-up servers with a cgroup limit of 1 GiB each, in
 * a network namespace; it needs root.
 *
 *   npm run bench -- herd --rounds 3
 *   npm run bench -- herd --alone --shape read,list --config socketThreads=2
 *
 * --shape NAME,...  read, list, failover, expiry, write, join, silent; by default all
 * --scale 0.1       factor of the numbers of clients or znodes (1)
 * --rounds 3        (1)
 * --config K=V      a line of zoo.cfg; can be repeated
 * --tls             the clients use TLS
 * --alone           measures Okapi only
 * --profile DIR     writes CPU profiles of Okapi's members there
 * --logs            prints the logs of the servers
 */
import path from 'node:path';
import { parseArgs } from 'node:util';
import { MemoryCgroup } from '../system/fault/memory-cgroup.ts';
import { apache } from './at-size/servers.ts';
import { Comparison, type Figure } from './failover/comparison.ts';
import { type Outcome, okapiOfImage, runShape } from './herd/run-shape.ts';
import { SHAPES, type Shape, type ShapeName } from './herd/shapes.ts';
import { warmUp } from './herd/warm-up.ts';
import { enterOwnNetwork } from './own-network.ts';

/** Half of the limit, which leaves room for the JVM's other memory. */
const APACHE_HEAP_MB = 512;

const { values } = parseArgs({
  options: {
    shape: { type: 'string', default: Object.keys(SHAPES).join() },
    scale: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '1' },
    config: { type: 'string', multiple: true, default: [] },
    tls: { type: 'boolean', default: false },
    alone: { type: 'boolean', default: false },
    profile: { type: 'string' },
    logs: { type: 'boolean', default: false },
  },
});
const names = values.shape.split(',');
if (!names.every((name): name is ShapeName => Object.hasOwn(SHAPES, name))) {
  throw new Error(`--shape must be among ${Object.keys(SHAPES).join(', ')}`);
}
const scale = Number(values.scale);
if (!(scale > 0)) throw new Error('--scale must be a positive number, such as 0.1');
if (MemoryCgroup.skip) throw new Error(`cannot run this benchmark: ${MemoryCgroup.skip}`);
enterOwnNetwork('herd');

function figuresOf(shape: Shape, outcome: Outcome): Figure[] {
  const { durationAtMost: atMost } = shape;
  const duration = { what: 'duration', unit: 's', value: outcome.durationMs / 1000 };
  return [
    // A failed round has no duration that could be compared.
    ...(outcome.failure === null ? [{ ...duration, ...(atMost && { atMost }) }] : []),
    { what: 'added memory', unit: 'MB', value: outcome.addedBytes / 1e6 },
    { what: 'CPU time of the members', unit: 's', value: outcome.cpuMs / 1000 },
    { what: 'failed rounds', unit: 'count', value: Number(outcome.failure !== null) },
    { what: 'OOM kills', unit: 'count', value: outcome.oomKillCount },
    { what: 'elections', unit: 'count', value: outcome.electionCount },
    { what: 'failed bystanders', unit: 'count', value: outcome.failedBystanderCount },
    { what: 'longest wait of a bystander', unit: 'ms', value: outcome.longestBystanderWaitMs },
    { what: 'disconnects of the load', unit: 'count', value: outcome.disconnectCount },
    ...outcome.figures,
  ];
}

const { profile } = values;
const okapi = okapiOfImage(
  profile ? ['--cpu-prof', `--cpu-prof-dir=${path.resolve(profile)}`] : [],
);
const other = values.alone
  ? { missing: '--alone' }
  : apache(APACHE_HEAP_MB, 'quorum.QuorumPeerMain');
if ('missing' in other) process.stdout.write(`skipped: Apache ZooKeeper, for ${other.missing}\n`);
const kinds = 'missing' in other ? [okapi] : [okapi, other];
const config = Object.fromEntries(values.config.map((line) => line.split(/=(.*)/)));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
for (const name of names) {
  const shape = SHAPES[name];
  const comparison = new Comparison();
  for (let round = 1; round <= Number(values.rounds); round++) {
    for (const kind of kinds) {
      const outcome = await runShape(shape, {
        kind,
        config,
        scale,
        hasTls: values.tls,
        before: warmUp,
        // Node.js writes a profile only at a clean exit.
        ...(profile && { after: (ensemble) => ensemble.endAll() }),
      });
      if (values.logs) process.stdout.write(outcome.log);
      if (outcome.failure)
        process.stdout.write(`${kind.name} failed: ${outcome.failure.message}\n`);
      comparison.add(kind, figuresOf(shape, outcome), [name]);
    }
  }
  comparison.print(`${name}: ${shape.title}${scale === 1 ? '' : `, scaled by ${scale}`}`);
}
