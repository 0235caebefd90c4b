import { writeRestore } from '../../../backup/restore/write-restore.ts';
import type { Volume } from '../ensemble/sim-member.ts';
import { SIM_GZIP } from '../sim-gzip.ts';
import { Cluster } from './cluster.ts';
import { UNOBSERVED, Writer } from './writer.ts';

/** Runs an ensemble with static server lines. The next pods will have `declaredSize`. */
export async function beginStatic(cluster: Cluster, size: number): Promise<void> {
  cluster.set.template = size;
  await cluster.resize(size);
  cluster.set.template = 'declared';
}

/** Runs a standalone server, which gets writes until a pod with `declaredSize` replaces it. */
export async function beginStandalone(cluster: Cluster): Promise<void> {
  const { world, ensemble, set, checkers } = cluster;
  const first = ensemble.member(1);
  const writer: Writer = new Writer({
    world,
    network: ensemble.network,
    observer: UNOBSERVED,
    address: '10.0.1.2',
    prefix: '/standalone-',
    servers: () => [set.templateOf(first) === 1 ? first.name : 'no-endpoint'],
  });
  set.template = 1;
  set.scale(1);
  writer.start();
  await cluster.until('writes', () => writer.records.length > 2);
  checkers.proposals.inheritedEpoch = writer.client.lastZxid.hi;
  cluster.inherited = {
    paths: writer.records,
    get zxid() {
      return writer.client.lastZxid;
    },
  };
  set.template = 'declared';
}

/** Restores the tree of another ensemble to the volume of the first server. */
export async function beginRestored(cluster: Cluster): Promise<void> {
  const source = new Cluster({ seed: cluster.world.random.next(), prefix: '/restored-' });
  await source.resize(1);
  await source.resize(2);
  const { database } = source.leader!.peer!.replica;
  const { disk, config } = cluster.ensemble.member(1);
  const highestEpoch = database.lastProcessedZxid.hi;
  const history = { kind: 'new', highestEpoch, newestMs: null } as const;
  const options = { ...config, myid: 1, request: 'backup', originalMyid: null, history };
  await disk.run(writeRestore(database, options, { disk, gzip: SIM_GZIP }));
  const zxid = database.lastProcessedZxid;
  cluster.checkers.proposals.inheritedEpoch = zxid.hi;
  cluster.inherited = { paths: source.writer.records, zxid };
}

/** Returns the volumes of another ensemble with the same addresses, in the order of the ids. */
export async function foreignVolumes(options: {
  readonly seed: number;
  readonly size: number;
  readonly isStatic: boolean;
}): Promise<readonly Volume[]> {
  const other = new Cluster({ seed: options.seed, prefix: '/foreign-' });
  if (options.isStatic) other.set.template = options.size;
  await other.resize(options.size);
  // Its epoch may be ahead of the one that it meets.
  for (let count = other.world.random.pick([0, 0, 4]); count > 0; count--) {
    other.set.delete(other.leader!);
    await other.settle();
  }
  return other.set.declared.map((member) => member.copyVolume());
}
