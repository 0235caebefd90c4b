/**
 * Compaction during work that takes several turns: long lists, large multis, recursive removes and
 * the ends of large sessions. The trees of the other simulations are too small for these.
 */
import { createHash, type Hash } from 'node:crypto';
import { OpCode } from '../../../protocol/op-code.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { encodeRequest, type KeeperRequest } from '../../support/keeper-requests.ts';
import { Random } from '../../support/random.ts';
import { WITH_KEY } from '../../unit/server/keeper-fixture.ts';
import { Violation } from '../checkers/violation.ts';
import { ConstantCompaction } from '../constant-compaction.ts';
import { InProcessServer } from '../in-process-server.ts';
import type { NetworkClient } from '../network-client.ts';

const FOLDERS = ['/a', '/b', '/c'];
const CLIENT_COUNT = 4;
const ACTION_COUNT = 20;
/** Enough for each budget of a turn, and together for several chunks and segments of the index. */
const MULTI_CREATES = 3000;
const FIRST_MULTIS = 4;
/** About a pass over the largest trees. */
const MAX_STEPS_PER_TURN = 40;
const NO_LIMIT = 1_000_000;

export type CompactionCounts = {
  passes: number;
  /** Steps after which the table of znodes or the path index was smaller. */
  packedChunks: number;
  freedSegments: number;
};

/**
 * Runs a seed without compaction and with it. The clients must receive the same bytes.
 *
 * @throws Violation
 */
export async function runCompactionSeed(seed: number): Promise<CompactionCounts> {
  const expected = await outputOf(seed, () => {});
  const counts = { passes: 0, packedChunks: 0, freedSegments: 0 };
  const compaction = new ConstantCompaction(seed, 1);
  const random = new Random(-seed);
  const compact = (tree: DataTree): void => {
    for (let left = random.between(1, MAX_STEPS_PER_TURN); left > 0; left--) {
      const before = tree.memory;
      const isComplete = compaction.afterEvent(tree);
      if (tree.memory.recordBytes < before.recordBytes) counts.packedChunks++;
      if (tree.memory.indexBytes < before.indexBytes) counts.freedSegments++;
      if (!isComplete) continue;
      counts.passes++;
      return;
    }
  };
  const found = await outputOf(seed, compact).catch((error) => {
    throw new Violation('CompactionIsInvisible', `seed ${seed}: ${error}`, error);
  });
  if (found === expected) return counts;
  throw new Violation('CompactionIsInvisible', `seed ${seed}: the clients receive other bytes`);
}

/** Returns a hash of all that the clients of a seed receive. */
async function outputOf(seed: number, betweenTurns: (tree: DataTree) => void): Promise<string> {
  const server = await InProcessServer.start({ seed, config: WITH_KEY, compacts: false });
  const random = new Random(seed);
  const clients = new Clients(server, random.fork());
  const turn = (): boolean => {
    betweenTurns(server.peer.replica.database.tree);
    return server.turn();
  };
  clients.fillAll();
  server.settle();
  for (let count = 0; count < ACTION_COUNT; count++) {
    clients.act();
    // Writes then stay pending.
    server.isDiskHeld = random.chance(25);
    for (let left = random.pick([1, 3, 30]); left > 0 && turn(); left--);
  }
  server.isDiskHeld = false;
  while (turn());
  clients.closeAll();
  while (turn());
  clients.removeAll();
  while (turn());
  if (server.fatals.length > 0) throw server.fatals[0]!.error;
  return clients.received.digest('hex');
}

/** They do not wait for replies, and many of their requests fail. */
class Clients {
  readonly received: Hash = createHash('sha1');
  readonly #server: InProcessServer;
  readonly #random: Random;
  readonly #clients: NetworkClient[];
  /** Znodes that a client has tried to create. */
  readonly #paths: string[] = [...FOLDERS];

  constructor(server: InProcessServer, random: Random) {
    this.#server = server;
    this.#random = random;
    this.#clients = Array.from({ length: CLIENT_COUNT }, () => this.#connect());
  }

  fillAll(): void {
    for (const [at, folder] of FOLDERS.entries()) {
      const requests = this.#drawFill(folder, { multiCount: FIRST_MULTIS, isEphemeral: at === 0 });
      this.#clients[at]!.sendTogether(requests.map(encodeRequest));
    }
  }

  act(): void {
    const random = this.#random;
    const at = random.below(CLIENT_COUNT);
    const client = this.#clients[at]!;
    if (random.chance(10)) {
      client.send({ op: OpCode.closeSession });
      this.#clients[at] = this.#connect();
      return;
    }
    const path = random.pick(FOLDERS);
    const requests = random.weighted<() => KeeperRequest[]>([
      [2, () => this.#drawFill(path, { multiCount: 1, isEphemeral: random.chance(50) })],
      [3, () => Array.from({ length: 50 }, () => this.#drawChange())],
      [3, () => [listOf(path)]],
      [1, () => [{ kind: 'listRecursive', path, limit: NO_LIMIT }]],
      [1, () => [removalOf(path)]],
    ])();
    client.sendTogether(requests.map(encodeRequest));
  }

  closeAll(): void {
    for (const client of this.#clients) client.send({ op: OpCode.closeSession });
  }

  /** Lists each folder first, so that its content is compared. */
  removeAll(): void {
    const requests = FOLDERS.flatMap((path) => [listOf(path), removalOf(path)]);
    this.#connect().sendTogether(requests.map(encodeRequest));
  }

  #connect(): NetworkClient {
    const client = this.#server.client();
    client.connection.receiveAtOnce((bytes) => this.received.update(bytes));
    client.sendHandshake();
    return client;
  }

  #drawFill(
    folder: string,
    { multiCount, isEphemeral }: { readonly multiCount: number; readonly isEphemeral: boolean },
  ): KeeperRequest[] {
    const random = this.#random;
    const flags = isEphemeral ? 1 : 0;
    const create = () => {
      const path = `${folder}/${this.#paths.length}`;
      this.#paths.push(path);
      return { kind: 'create', path, data: path.repeat(random.below(8)), flags } as const;
    };
    const multi = () =>
      ({ kind: 'multi', ops: Array.from({ length: MULTI_CREATES }, create) }) as const;
    return [
      { kind: 'createIfNotExists', path: folder, data: '' },
      ...Array.from({ length: multiCount }, multi),
    ];
  }

  #drawChange(): KeeperRequest {
    const random = this.#random;
    const path = random.pick(this.#paths);
    return random.chance(50)
      ? { kind: 'delete', path, version: -1 }
      : { kind: 'setData', path, data: path.repeat(random.below(100)), version: -1 };
  }
}

function removalOf(path: string): KeeperRequest {
  return { kind: 'removeRecursive', path, limit: NO_LIMIT };
}

function listOf(path: string): KeeperRequest {
  const parts = { withStat: true, withData: true };
  return { kind: 'listWithStatAndData', path, watch: true, filter: 'all', ...parts };
}
