import { hashPath } from '../../../storage/tree/memory/path-hash.ts';
import { Random } from '../../support/random.ts';
import {
  drawChildCount,
  drawName,
  drawNames,
  drawPath,
  MAX_DEPTH,
  MAX_NAME_BYTES,
} from '../../support/shapes.ts';

/** Ancestor of the nodes with the open ACL, which clients watch, and of those with other ACLs. */
export const OPEN = '/o';
export const GUARDED = '/g';
/** Number of buckets of a new path index. The first ones are split first. */
export const FIRST_BUCKETS = 1024;

/** Each child of a listing takes steps, and a long listing is left to the main thread anyway. */
const MAX_SIBLINGS = 12;
/** With the longest of these names, a read is too long for a thread with the smallest ring. */
const MAX_SHORT_NAME_BYTES = 120;
/** Length of a record `READS` without the path of its request. */
const READS_RECORD_BYTES = 33;

/** What a seed decides before its run. Each thread computes the same. */
export type Profile = {
  readonly hashSeed: number;
  readonly ringBytes: number;
  /** First position of the rings, shortly before an int32 overflows. */
  readonly ringPosition: number;
  readonly maxDataBytes: number;
  readonly clientsPerThread: number;
  /** Number of groups of requests that each client sends. */
  readonly burstCount: number;
  readonly writePercent: number;
  /** A parent at or below `OPEN`, and one at or below `GUARDED`. Clients list them. */
  readonly parents: readonly [open: string, guarded: string];
  /** Children of these, which clients change. They are in two buckets of the path index. */
  readonly changed: readonly string[];
  /** Further children of the open parent, which stay as they are. */
  readonly siblings: readonly string[];
  /**
   * If clients are caches, which send reads and listings together: a short path, which a multi
   * exchanges with a child of the open parent. The tree then uses the same slot for it.
   */
  readonly exchanged: string | null;
  /** The nodes below `OPEN` and `GUARDED` whose states the history has. */
  readonly leaves: readonly string[];
  /** Whether a client creates so many other nodes that these buckets are split. */
  readonly fillsIndex: boolean;
  /** Whether the main thread withdraws the tree at times. */
  readonly withdrawsTree: boolean;
  /** Whether the main thread sets deadlines, as for the leases of sessions. */
  readonly setsDeadlines: boolean;
  readonly requiresAuth: boolean;
  /** Time between two steps of compaction. Threads cannot read during a step. */
  readonly compactionPauseUs: number;
};

export function drawProfile(seed: number): Profile {
  const random = new Random(seed);
  // Long values fill the window of a connection, and get memory of their own in the tree.
  const [leastRingBytes, maxDataBytes] = random.weighted<readonly [number, number]>([
    [4, [512, 60]],
    [3, [512, 400]],
    [2, [4096, 1500]],
    [1, [1 << 16, 150_000]],
    [1, [1 << 19, 150_000]],
  ]);
  const guardedCount = random.pick([0, 1, 3]);
  // Long paths cost steps and need larger rings, so about half of the runs have short ones.
  const isShort = leastRingBytes === 512 && random.chance(80);
  const parents = isShort
    ? ([OPEN, GUARDED] as const)
    : ([drawParent(random, OPEN), drawParent(random, GUARDED)] as const);
  // A number of up to five digits follows each name.
  const nextName = (): string =>
    drawName(random, isShort ? MAX_SHORT_NAME_BYTES : MAX_NAME_BYTES - 5);
  const changed = [
    ...collidingPaths(nextName, parents[0], guardedCount === 3 ? 1 : random.between(1, 3), seed),
    ...collidingPaths(nextName, parents[1], guardedCount, seed),
  ];
  const siblings = drawNames(random, drawChildCount(random, MAX_SIBLINGS))
    .map((name) => `${parents[0]}/${name}`)
    .filter((path) => !changed.includes(path));
  const exchanged = random.chance(30) ? `${OPEN}/-` : null;
  // A record has at most a quarter of its ring, and a thread answers only reads that fit into one.
  const recordBytes =
    READS_RECORD_BYTES +
    Math.max(...[...parents, ...changed].map((path) => Buffer.byteLength(path)));
  const fittingBytes = 2 ** Math.ceil(Math.log2(4 * recordBytes));
  const ringBytes = isShort ? leastRingBytes : Math.max(leastRingBytes, fittingBytes);
  return {
    hashSeed: seed,
    ringBytes,
    ringPosition: (random.pick([0, 2 ** 31]) - 4 * random.below(ringBytes)) | 0,
    maxDataBytes,
    clientsPerThread: random.between(1, 3),
    burstCount: 24,
    writePercent: random.pick([10, 25, 50]),
    parents,
    changed,
    siblings,
    exchanged,
    leaves: [...parents, ...changed, ...(exchanged === null ? [] : [exchanged])],
    fillsIndex: random.chance(4),
    withdrawsTree: random.chance(30),
    setsDeadlines: random.chance(30),
    requiresAuth: random.chance(15),
    compactionPauseUs: random.pick([200, 1000, 4000]),
  };
}

function drawParent(random: Random, top: string): string {
  return random.chance(20) ? top : top + drawPath(random, MAX_DEPTH - 2);
}

function collidingPaths(
  nextName: () => string,
  parent: string,
  count: number,
  hashSeed: number,
): string[] {
  const paths: string[] = [];
  let name = nextName();
  for (let i = 0; paths.length < count; i++) {
    const path = Buffer.from(`${parent}/${name}${i}`);
    const bucket = hashPath(path, 0, path.length, hashSeed) & (FIRST_BUCKETS - 1);
    if (bucket >= 2) continue;
    paths.push(path.toString());
    name = nextName();
  }
  return paths;
}
