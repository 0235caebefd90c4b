/**
 * The repair of a damaged member beside the catch-up of an empty one, in turn, under writes.
 *
 *   npm run bench -- repair --nodes 1000000 --rate 2000 --rounds 3 --dir /tmp
 *
 * Both are timed from the start of the process until it answers a read of the last znode. The
 * damage is a flipped byte near the end of the log, which the start reads last.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { connect } from '../../client/io/connect.ts';
import { flipByte, newestFile } from '../support/damage.ts';
import { fillTree } from './at-size/fill.ts';
import { table } from './at-size/report.ts';
import { lastNodeOf, OKAPI } from './at-size/servers.ts';
import { PacedWriter } from './backup/paced-writer.ts';
import { BenchEnsemble, type BenchMember } from './failover/bench-ensemble.ts';
import { record } from './samples.ts';

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1000000' },
    rate: { type: 'string', default: '2000' },
    rounds: { type: 'string', default: '3' },
    dir: { type: 'string', default: tmpdir() },
  },
});
const [nodes, rate] = [Number(values.nodes), Number(values.rate)];

/** Time for which the member logs writes before it is killed. */
const RUN_MS = 3000;
const CLIENTS_PER_MEMBER = 5;
/** Distance of the flipped byte from the last write: some dozens of entries. */
const FROM_END_BYTES = 10_000;
const TARGET_RATIO = 1.2;

type Case = 'empty' | 'repair';

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

function damageLog(folder: string): void {
  const file = newestFile(folder, 'log');
  const bytes = readFileSync(file);
  flipByte(file, bytes.lastIndexOf('/size/', bytes.lastIndexOf('/size/') - FROM_END_BYTES));
}

/** Kills the member, changes its files, and resolves with the time until it serves again. */
async function measure(member: BenchMember, name: Case): Promise<number> {
  // A graceful stop leaves a checkpoint, as a member has after some time.
  if (name === 'repair') await ensemble.restart(member);
  await delay(RUN_MS);
  await member.kill();
  const folder = path.join(member.dataDir, 'version-2');
  if (name === 'repair') damageLog(folder);
  else rmSync(folder, { recursive: true });
  await member.start(ensemble.configOf(member.sid), lastNodeOf(nodes));
  const { log, firstReadMs } = member.server;
  if (log.includes('the checksum of the entry is') !== (name === 'repair')) {
    throw new Error(`the case '${name}' has not happened:\n${log}`);
  }
  return firstReadMs;
}

const directory = mkdtempSync(path.join(values.dir, 'okapi-repair-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const ensemble = await BenchEnsemble.start(OKAPI, directory, { stopTimeoutMs: '60000' });
const { leader, others } = await ensemble.whenWhole();
const [member, follower] = [others[0]!, others[1]!];
await fillTree(leader.server.port, nodes);

let disconnectCount = 0;
const clients = await Promise.all(
  [leader, follower].flatMap(({ server }) =>
    Array.from({ length: CLIENTS_PER_MEMBER }, () => connect(`127.0.0.1:${server.port}`)),
  ),
);
for (const client of clients) {
  client.onState((state) => {
    if (state === 'disconnected') disconnectCount += 1;
  });
}
const writers = [clients[0]!, clients.at(-1)!].map(
  (client) => new PacedWriter(client, { nodes, rate: rate / 2, mayDisconnect: true }),
);

const times: Record<Case, number[]> = { empty: [], repair: [] };
for (let round = 1; round <= Number(values.rounds); round++) {
  for (const name of ['empty', 'repair'] as const) {
    const before = disconnectCount;
    const ms = await measure(member, name);
    const disconnects = disconnectCount - before;
    times[name].push(ms);
    record([name, 'time'], ms);
    record([name, 'disconnects'], disconnects);
    const load = loadavg()[0]!.toFixed(2);
    say(`round ${round}, ${name}: ${Math.round(ms)} ms, ${disconnects} disconnects, load ${load}`);
  }
}
for (const writer of writers) writer.stop();
const row = { what: 'start to first read', unit: 'ms', okapi: times.repair, other: times.empty };
say(table(`${nodes} znodes`, ['repair', 'empty member'], [{ ...row, atMost: TARGET_RATIO }]));
say(`disconnects of the ${clients.length} clients of the other members: ${disconnectCount}`);
await ensemble.endAll('SIGKILL');
process.exit(0);
