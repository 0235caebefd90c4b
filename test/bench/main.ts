/** `npm run bench -- NAME [options]`. The file of each benchmark begins with its options. */

import { readFileSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { inRepository, moduleUrl } from '../support/repository.ts';

const BENCHMARKS: readonly (readonly [name: string, file: string, measures: string])[] = [
  ['all', 'all', 'all tables of docs/reference/performance.md, which it writes there'],
  ['throughput', 'throughput', 'requests per second, latency and CPU time'],
  ['everyday', 'everyday', 'CPU time, latency and device writes at a fixed, moderate rate'],
  ['stale', 'stale-reads', 'stale reads through another member, with members in three zones'],
  ['start', 'start', 'time from the start of an empty server to the first read'],
  ['idle', 'idle-sessions', 'memory of an idle session'],
  ['growth', 'growth', 'start, memory, catch-up and pauses, by number of znodes'],
  ['churn', 'churn', 'memory after changes of size and deletes, and after a restart'],
  ['size', 'at-size', 'restarts, checkpoints and open-loop latency of a large tree'],
  ['failover', 'failover', 'time from the failure of a leader to the next write'],
  ['handover', 'handover', 'pauses in a planned leader change and a rolling restart'],
  ['repair', 'repair', 'repair of a damaged member, beside the catch-up of an empty one'],
  ['burst', 'burst', 'large writes over a slow link, and the waits of other clients'],
  ['herd', 'herd', 'thundering herds and a reconnect storm, in 1 GiB; needs root'],
  ['busy', 'busy-machine', 'pauses and elections on a machine that is short of CPU'],
  ['steps', 'long-steps', "a client's longest wait behind another's large request"],
  ['clickhouse', 'clickhouse', 'a KeeperMap, with and without clickhouse.enabled'],
  ['undo', 'undo-copy', 'copy, delete and undo of a large subtree under load'],
  ['backup', 'backup', 'lag, memory and cost of a backup to S3, and the time of a restore'],
  ['recipes', 'recipes', 'locks and caches, beside Curator and kazoo'],
  ['client', 'client-scale', 'requests, watches and recipes at ten times their usual size'],
  ['commands', 'commands', 'whole processes of okapi and of zkCli'],
  ['tenfold', 'tenfold', 'undo, copy and import of unusual trees, at two sizes'],
  ['vip', 'vip', 'failover of a virtual address, beside keepalived; needs root'],
  ['balancer', 'virtual-servers', 'many virtual servers, beside keepalived; needs root'],
  ['vip-instances', 'vip-instances', 'start, CPU time and failover of many instances; needs root'],
  ['tree', 'tree-bench', 'memory and time for each znode, without a server'],
  ['watches', 'watch-memory', 'memory of a watch'],
];

// The benchmark reads the remaining arguments.
const [wanted] = process.argv.splice(2, 1);
const file = BENCHMARKS.find(([name]) => name === wanted)?.[1];
if (file === undefined) {
  const rows = BENCHMARKS.map(([name, , measures]) => `  ${name.padEnd(12)}${measures}\n`);
  if (wanted !== undefined && wanted !== '--help') {
    process.stderr.write(`there is no benchmark ${wanted}\n`);
    process.exitCode = 2;
  }
  process.stdout.write(`usage: npm run bench -- NAME [--help | options]\n${rows.join('')}`);
} else if (process.argv[2] === '--help') {
  const [comment = ''] = readFileSync(inRepository(`test/bench/${file}.ts`), 'utf8').split(' */');
  process.stdout.write(comment.replace(/^(\/\*\*\s| \* ?)/gm, ''));
} else {
  // Benchmarks of memory collect garbage before they measure.
  setFlagsFromString('--expose-gc');
  globalThis.gc = runInNewContext('gc');
  await import(moduleUrl(`test/bench/${file}`).href);
}
