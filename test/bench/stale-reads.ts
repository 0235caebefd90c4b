/**
 * Measures how often a read misses a write that has just been acknowledged by another member, in
 * ensembles of Okapi and of Apache ZooKeeper, in alternating rounds. Each member has its own zone.
 * An application reaches the member of its zone directly, and the others across the delay. It sends
 * the read as soon as it has the reply to the write. As a control, it first waits for a `sync`; if
 * such a read of Okapi is stale, the exit code is 1.
 *
 *   npm run bench -- stale --dir /var/tmp
 *   npm run bench -- stale --main ../earlier/dist/cli/main.js --config socketThreads=2
 *
 * --round-trip-ms N   added between zones; 1. Needs root, nft and gcc, unless it is 0
 * --rounds N          5
 * --seconds N         of a round, and of the warm-up, for each ensemble; 6
 * --main FILE         compares with another build of Okapi instead; can be repeated
 * --config K=V        a line of zoo.cfg for all builds of Okapi; can be repeated
 * --dir DIR           where the servers have their data, on a disk; the temporary directory
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { ErrorCode } from '../../protocol/error-code.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { requestOf } from '../support/frames.ts';
import { freePort } from '../support/free-port.ts';
import { FAR_HOST } from '../support/loopback-links.ts';
import { WireSession } from '../support/wire-client.ts';
import { markdownTable, spread } from './all/markdown.ts';
import { apache, OKAPI, type ServerKind } from './at-size/servers.ts';
import { dataOf, RequestEncoder } from './at-size/tree.ts';
import { BenchEnsemble } from './failover/bench-ensemble.ts';
import { enterOwnNetwork } from './own-network.ts';
import { record } from './samples.ts';
import { delayLinks } from './throughput/delayed-links.ts';

type Tally = { stale: number; reads: number };

const HEAP_MB = 1000;
/** Applications in the warm-up, each with its own znode. A round has one. */
const WARM_UP_APPLICATIONS = 32;
/** In a reply to getData: after the header, and the length of the data. */
const DATA_OFFSET = 20;
/** Writer and reader are indexes of the leader, a follower and the other follower. */
const PAIRS = [
  { pair: 'follower to leader', writer: 1, reader: 0 },
  { pair: 'follower to follower', writer: 1, reader: 2 },
  { pair: 'leader to follower', writer: 0, reader: 1 },
];
const CASES = (['without sync', 'with sync'] as const).flatMap((read) =>
  PAIRS.flatMap((pair) =>
    (['near writer', 'near reader'] as const).map((place) => ({ ...pair, place, read })),
  ),
);

const { values } = parseArgs({
  options: {
    'round-trip-ms': { type: 'string', default: '1' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '6' },
    main: { type: 'string', multiple: true, default: [] },
    config: { type: 'string', multiple: true, default: [] },
    dir: { type: 'string', default: tmpdir() },
  },
});
const roundTripMs = Number(values['round-trip-ms']);
const [roundCount, roundMs] = [Number(values.rounds), 1000 * Number(values.seconds)];
if (!(roundTripMs >= 0 && roundCount >= 1 && roundMs > 0)) {
  throw new Error('--rounds and --seconds need a positive number, and --round-trip-ms that or 0');
}
const config = Object.fromEntries(
  values.config.map((line) => {
    const [, key, value] = /^([^=]+)=(.*)$/.exec(line) ?? [];
    if (key !== undefined && value !== undefined) return [key, value];
    throw new Error(`${line} is no line of zoo.cfg; write it as in socketThreads=2`);
  }),
);
const entrants = [{ name: OKAPI.name, kind: OKAPI }, ...others()];
enterOwnNetwork('stale');
const directory = mkdtempSync(path.join(values.dir, 'okapi-bench-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));

const quorumPorts = await Promise.all(Array.from({ length: 3 * entrants.length }, freePort));
if (roundTripMs > 0) {
  const measuredMs = await delayLinks(quorumPorts, { roundTripMs, directory });
  record(['round trip'], measuredMs);
  say(`A round trip between zones takes ${measuredMs.toFixed(2)} ms.`);
}
const encoder = new RequestEncoder();
const nodes = Array.from({ length: WARM_UP_APPLICATIONS }, (_, i) => `/stale-${i}`);
let writeCount = 0;

const contestants = [];
for (const [i, { name, kind }] of entrants.entries()) {
  const [home, settings] = [path.join(directory, `${i}`), kind.name === OKAPI.name ? config : {}];
  const ensemble = await BenchEnsemble.start(kind, home, settings, [], quorumPorts.splice(0, 3));
  const session = await WireSession.open({
    port: (await ensemble.whenWhole()).leader.ports.client,
  });
  const steps = nodes.map((it) => ({ type: OpCode.create, path: it, data: dataOf(0, 0) }) as const);
  assert.equal(await session.request(encoder.multi(1, steps)), ErrorCode.OK);
  await session.close();
  await runRound(ensemble, nodes);
  contestants.push({ name, ensemble, rounds: [] as Tally[][] });
}
for (let round = 0; round < roundCount; round++) {
  for (const { ensemble, rounds } of contestants)
    rounds.push(await runRound(ensemble, [nodes[0]!]));
}

const rows = [['Stale reads', 'Application', 'Read', ...contestants.map(({ name }) => name)]];
for (const [i, { pair, place, read }] of CASES.entries()) {
  const cells = contestants.map(({ name, ensemble, rounds }) => {
    const tallies = rounds.map((round) => round[i]!);
    const percents = tallies.map(({ stale, reads }) => (100 * stale) / reads);
    for (const percent of percents) record([name, pair, place, read], percent);
    const sum = (key: keyof Tally): number => tallies.reduce((total, it) => total + it[key], 0);
    if (read === 'with sync' && ensemble.kind.name === OKAPI.name && sum('stale') > 0) {
      process.stderr.write(`${name} has answered a stale read after a sync: ${pair}, ${place}\n`);
      process.exitCode = 1;
    }
    return `${spread(percents, '%')}, ${sum('stale')} of ${sum('reads')}`;
  });
  rows.push([pair, place, read, ...cells]);
}
say(`\n${markdownTable(rows)}`);
await Promise.all(contestants.map(({ ensemble }) => ensemble.endAll('SIGKILL')));

/** Runs the cases in turn on each of `paths`, until the time is up. Returns their tallies. */
async function runRound(ensemble: BenchEnsemble, paths: readonly string[]): Promise<Tally[]> {
  const { leader, others: followers } = await ensemble.whenWhole();
  const open = (host: string): Promise<WireSession[]> =>
    Promise.all(
      [leader, ...followers].map(({ ports }) => WireSession.open({ host, port: ports.client })),
    );
  const near = await open('127.0.0.1');
  const far = await open(roundTripMs > 0 ? FAR_HOST : '127.0.0.1');
  const tallies = CASES.map((): Tally => ({ stale: 0, reads: 0 }));
  const endMs = performance.now() + roundMs;
  const runApplication = async (node: string): Promise<void> => {
    do {
      for (const [i, { writer, reader, place, read }] of CASES.entries()) {
        const [writers, readers] = place === 'near writer' ? [near, far] : [far, near];
        const isStale = await probe(writers[writer]!, readers[reader]!, node, read === 'with sync');
        tallies[i]!.reads++;
        if (isStale) tallies[i]!.stale++;
      }
    } while (performance.now() < endMs);
  };
  await Promise.all(paths.map(runApplication));
  await Promise.all([...near, ...far].map((session) => session.close()));
  return tallies;
}

/** Writes new data and reads it. Resolves with whether the read has returned older data. */
async function probe(
  writer: WireSession,
  reader: WireSession,
  node: string,
  syncs: boolean,
): Promise<boolean> {
  const data = dataOf(0, ++writeCount);
  // Encoded in advance, so that nothing delays the read.
  const read = encoder.getData(1, node);
  assert.equal(await writer.request(encoder.setData(1, node, data)), ErrorCode.OK);
  if (syncs) assert.equal(await reader.request(requestOf(OpCode.sync, node)), ErrorCode.OK);
  return new Promise((resolve, reject) => {
    const onReply = (err: number, frame: Buffer): void => {
      if (err !== ErrorCode.OK) reject(new Error(`a read of ${node} has failed with ${err}`));
      else resolve(!data.equals(frame.subarray(DATA_OFFSET, DATA_OFFSET + data.length)));
    };
    reader.send(read, onReply, reject);
  });
}

function others(): readonly { readonly name: string; readonly kind: ServerKind }[] {
  if (values.main.length > 0) {
    return values.main.map((name) => {
      const args = (home: string): string[] => [path.resolve(name), 'server', `${home}/zoo.cfg`];
      return { name, kind: { ...OKAPI, args } };
    });
  }
  const kind = apache(HEAP_MB, 'quorum.QuorumPeerMain');
  if ('missing' in kind) throw new Error(`Apache ZooKeeper cannot be started: ${kind.missing}`);
  return [{ name: kind.name, kind }];
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
