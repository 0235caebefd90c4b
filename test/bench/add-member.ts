/**
 * How long it takes to add a server without data to an ensemble: from the start of its process
 * until it has a vote, Apache ZooKeeper beside Okapi, on this machine, in turn.
 *
 *   npm run bench:members -- --nodes 1000000 --rounds 3 --heap 2000 --dir /tmp
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { connect } from '../../client/io/connect.ts';
import { fillTree } from './at-size/fill.ts';
import { newPlace, type Place, startAt } from './at-size/joining.ts';
import { table } from './at-size/report.ts';
import { apache, type BenchServer, lastNodeOf, OKAPI, type ServerKind } from './at-size/servers.ts';

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '3' },
    heap: { type: 'string', default: '2000' },
    dir: { type: 'string', default: tmpdir() },
    alone: { type: 'boolean', default: false },
  },
});
const nodes = Number(values.nodes);

/** An ensemble of one server, to which another one is added. */
class GrowingEnsemble {
  readonly kind: ServerKind;
  readonly #home: string;
  readonly #place: Place;
  readonly #first: BenchServer;

  private constructor(kind: ServerKind, home: string, place: Place, first: BenchServer) {
    this.kind = kind;
    this.#home = home;
    this.#place = place;
    this.#first = first;
  }

  static async start(kind: ServerKind, home: string): Promise<GrowingEnsemble> {
    const place = await newPlace(1);
    const first = await startAt(kind, { home, place, others: [], probe: '/zookeeper' });
    await fillTree(first.port, nodes);
    return new GrowingEnsemble(kind, home, place, first);
  }

  /** Adds a server, and removes it again. Returns the time until it had a vote, in ms. */
  async addMember(): Promise<number> {
    const place = await newPlace(2);
    const client = await connect(`127.0.0.1:${this.#first.port}`);
    const startMs = performance.now();
    const probe = lastNodeOf(nodes);
    const facts = { home: this.#home, place, others: [this.#place], probe };
    const added = await startAt(this.kind, facts);
    await client.reconfig({ joining: `server.2=${place.line}` });
    const ms = performance.now() - startMs;
    await client.reconfig({ leaving: '2' });
    await client.close();
    await added.stop();
    rmSync(path.join(this.#home, '2'), { recursive: true });
    return ms;
  }

  stop(): Promise<void> {
    return this.#first.stop();
  }
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

const other = values.alone
  ? { missing: '--alone' }
  : apache(Number(values.heap), 'quorum.QuorumPeerMain');
if ('missing' in other) say(`skipped: Apache ZooKeeper, for ${other.missing}`);
const directory = mkdtempSync(path.join(values.dir, 'okapi-members-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
const ensembles: GrowingEnsemble[] = [];
for (const kind of 'missing' in other ? [OKAPI] : [OKAPI, other]) {
  ensembles.push(await GrowingEnsemble.start(kind, mkdtempSync(path.join(directory, 'ensemble-'))));
  say(`${kind.name} has ${nodes} znodes`);
}
const times: Record<ServerKind['name'], number[]> = { Okapi: [], 'Apache ZooKeeper': [] };
for (let round = 1; round <= Number(values.rounds); round++) {
  for (const ensemble of ensembles) {
    const ms = await ensemble.addMember();
    times[ensemble.kind.name].push(ms);
    say(`${ensemble.kind.name}, round ${round}: ${Math.round(ms)} ms`);
  }
}
await Promise.all(ensembles.map((ensemble) => ensemble.stop()));
const row = {
  what: `${nodes} znodes`,
  unit: 'ms',
  atMost: null,
  okapi: times.Okapi,
  other: times['Apache ZooKeeper'],
};
say(table('From the start of a new server to its vote', ['Okapi', 'Apache ZooKeeper'], [row]));
