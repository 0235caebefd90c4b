/**
 * Batches of znodes whose sizes drift. A few znodes of each batch survive, and pin the memory of
 * the others unless the server compacts it. The next sweep through the sizes deletes them.
 */
import { ErrorCode, type MultiOp, type OkapiClient } from '../../../../client/index.ts';
import { checkValue, type ValueRule, valueAt, valueRule } from '../checks/value.ts';
import { actors, insist, pause, read, repeat, type Stage } from '../stage.ts';

type Drift = {
  readonly parent: string;
  /** Sizes fall, so that the survivors have most of their bytes before memory is judged. */
  readonly fromBytes: number;
  readonly toBytes: number;
  readonly batchesPerSweep: number;
  /** Limits of a batch at the full load. */
  readonly maxBytes: number;
  readonly maxCount: number;
  readonly survivorCount: number;
  /** Least time between two batches. */
  readonly restMs: number;
};

const DRIFTS: readonly Drift[] = [
  // Every size class, and blocks with a buffer of their own, within a few minutes.
  {
    parent: '/soak-drift-fast',
    fromBytes: 160 << 10,
    toBytes: 8,
    batchesPerSweep: 120,
    maxBytes: 256 << 10,
    maxCount: 50,
    survivorCount: 1,
    restMs: 0,
  },
  // For an hour, each batch pins the slabs of a further class.
  {
    parent: '/soak-drift-slow',
    fromBytes: 120 << 10,
    toBytes: 1 << 10,
    batchesPerSweep: 56,
    maxBytes: 16 << 20,
    maxCount: 16_000,
    survivorCount: 16,
    restMs: 60_000,
  },
  // The table of znodes and the path index grow, and are then sparse.
  {
    parent: '/soak-drift-tiny',
    fromBytes: 200,
    toBytes: 1,
    batchesPerSweep: 12,
    maxBytes: 8 << 20,
    maxCount: 40_000,
    survivorCount: 16,
    restMs: 90_000,
  },
];

const GROUP_BYTES = 500_000;
const GROUP_COUNT = 1000;

export function drifts(stage: Stage): Promise<void> {
  return actors(DRIFTS.length, (index) => runDrift(stage, DRIFTS[index]!));
}

async function runDrift(stage: Stage, drift: Drift): Promise<void> {
  const { random, tally, load, stopping } = stage;
  const client = stage.openClient();
  const verify = async (znodes: readonly ValueRule[]): Promise<void> => {
    for (const group of groupsOf(znodes)) {
      await Promise.all(group.map((znode) => verifyValue(client, znode)));
      tally.replies += group.length;
    }
  };
  await insist(client, () => client.create(drift.parent), ErrorCode.NODEEXISTS);
  /** By the position of their batch in a sweep. */
  const survivors: ValueRule[][] = [];
  let batchCount = 0;
  await repeat(stage, 100, async () => {
    const position = batchCount % drift.batchesPerSweep;
    const batch = drawBatch(stage, drift, batchCount++);
    await create(client, batch);
    const spacing = Math.ceil(batch.length / Math.ceil(drift.survivorCount * load));
    const doomed = [...batch.filter((_, at) => at % spacing !== 0), ...(survivors[position] ?? [])];
    survivors[position] = batch.filter((_, at) => at % spacing === 0);
    await verify([...doomed, ...random.pick(survivors)]);
    await remove(client, doomed);
    tally.rounds += 1;
    await pause(drift.restMs, stopping);
  });
  await verify(survivors.flat());
}

function drawBatch({ random, load }: Stage, drift: Drift, number: number): ValueRule[] {
  const { parent, fromBytes, toBytes, batchesPerSweep, maxBytes, maxCount } = drift;
  const position = number % batchesPerSweep;
  const bytesAt = (at: number): number =>
    Math.round(fromBytes * (toBytes / fromBytes) ** (at / batchesPerSweep));
  const [most, least] = [bytesAt(position), bytesAt(position + 1)];
  const length = Math.ceil(load * Math.min(maxCount, maxBytes / most));
  return Array.from({ length }, (_, at) => {
    const bytes = random.between(least, most);
    return valueRule(`${parent}/${number}-${at}`, bytes, bytes);
  });
}

async function create(client: OkapiClient, znodes: readonly ValueRule[]): Promise<void> {
  for (const group of groupsOf(znodes)) {
    const ops = group.map(
      (it): MultiOp => ({ kind: 'create', path: it.path, data: valueAt(it, 0) }),
    );
    await insist(client, () => client.multi(ops), ErrorCode.NODEEXISTS);
  }
}

async function remove(client: OkapiClient, znodes: readonly ValueRule[]): Promise<void> {
  for (const group of groupsOf(znodes)) {
    const ops = group.map(({ path }): MultiOp => ({ kind: 'delete', path, version: 0 }));
    await insist(client, () => client.multi(ops), ErrorCode.NONODE);
  }
}

async function verifyValue(client: OkapiClient, znode: ValueRule): Promise<void> {
  checkValue(znode, 0, (await read(client, () => client.getData(znode.path))).data);
}

/** Divides znodes into groups that fit into a multi. */
function* groupsOf(znodes: readonly ValueRule[]): Generator<ValueRule[]> {
  let group: ValueRule[] = [];
  let bytes = 0;
  for (const znode of znodes) {
    group.push(znode);
    bytes += znode.maxBytes;
    if (bytes < GROUP_BYTES && group.length < GROUP_COUNT) continue;
    yield group;
    [group, bytes] = [[], 0];
  }
  if (group.length > 0) yield group;
}
