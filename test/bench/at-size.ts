/**
 * Memory and time at size, Apache ZooKeeper beside Okapi: the same tree, the same requests, in
 * turn.
 *
 *   npm run bench -- size --nodes 1000000 --rounds 5 --heap 1000 --parts starts,bytes,restarts,load --dir /tmp
 *
 * `--alone` measures Okapi only. Apache's server gets `--heap` MB (1000 is what its own zkServer.sh
 * gives it) and the garbage collector that the JVM chooses. Both are read from warm page caches.
 * Times are those of a machine that has other work, too: the medians and their quotients count. The
 * directories are removed in the end. It takes about 15 minutes; nothing in it is unbounded.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import type { Bench } from './at-size/bench-options.ts';
import { measureCheckpointBytes } from './at-size/checkpoint-bytes.ts';
import { measureLoad } from './at-size/load-part.ts';
import { apache, OKAPI } from './at-size/servers.ts';
import { measureRestarts, measureStarts, prepareTrees } from './at-size/starts.ts';

const PARTS: Readonly<Record<string, (bench: Bench) => Promise<string>>> = {
  starts: measureStarts,
  bytes: measureCheckpointBytes,
  restarts: measureRestarts,
  load: measureLoad,
};

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '5' },
    heap: { type: 'string', default: '1000' },
    parts: { type: 'string', default: Object.keys(PARTS).join(',') },
    dir: { type: 'string', default: tmpdir() },
    alone: { type: 'boolean', default: false },
  },
});

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

const parts = values.parts.split(',').map((name) => {
  const measure = PARTS[name];
  if (measure !== undefined) return measure;
  throw new Error(`there is no part ${name}; there are ${Object.keys(PARTS).join(', ')}`);
});
const other = values.alone ? { missing: '--alone' } : apache(Number(values.heap));
if ('missing' in other) say(`skipped: Apache ZooKeeper, for ${other.missing}`);
const directory = mkdtempSync(path.join(values.dir, 'okapi-at-size-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const bench: Bench = {
  nodes: Number(values.nodes),
  rounds: Number(values.rounds),
  kinds: 'missing' in other ? [OKAPI] : [OKAPI, other],
  directory,
  say,
};
say(`Node ${process.version}; Apache ZooKeeper with -Xmx${values.heap}m`);
await prepareTrees(bench);
const tables: string[] = [];
for (const measure of parts) {
  tables.push(await measure(bench));
  say(tables.at(-1) ?? '');
}
say(`All together:\n${tables.join('')}`);
