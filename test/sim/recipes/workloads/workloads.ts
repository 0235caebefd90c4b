import { Election, Lock, ReadWriteLock, Semaphore } from '../../../../client/recipes/index.ts';
import { drawName } from '../../../support/shapes.ts';
import type { World } from '../../ensemble/world.ts';
import type { ProgramTree } from '../program-tree.ts';
import type { Recipe, RecipesProfile } from '../recipes-profile.ts';
import { BarrierWorkload, DoubleBarrierWorkload } from './barrier-workloads.ts';
import { CacheWorkload } from './cache-workload.ts';
import { CounterWorkload } from './counter-workload.ts';
import { EphemeralWorkload } from './ephemeral-workload.ts';
import { elect, take } from './lock-forms.ts';
import { type LockKind, LockWorkload } from './lock-workload.ts';
import { MultiLockWorkload } from './multi-lock-workload.ts';
import { QueueWorkload } from './queue-workload.ts';
import { RegistryWorkload } from './registry-workload.ts';
import type { Workload } from './workload.ts';

/** @param path of the recipe, below which it needs at most three further names */
type MakeWorkload = (
  setting: { readonly world: World; readonly tree: ProgramTree },
  path: string,
  profile: RecipesProfile,
) => Workload;

const PERMITS = 2;
const LOCK_DELAY_MS = 700;

/** The workload of each recipe. */
export const WORKLOADS: Readonly<Record<Recipe, MakeWorkload>> = {
  lock: locking({
    use: (it, path, as) => take(it, new Lock(it.client, path, it.options), as.exclusive),
  }),
  'lock with delay': locking({
    use: (it, path, as) =>
      take(
        it,
        new Lock(it.client, path, { ...it.options, lockDelayMs: LOCK_DELAY_MS }),
        as.exclusive,
      ),
    lockDelayMs: LOCK_DELAY_MS,
  }),
  'read-write lock': locking({
    use: (it, path, as) => {
      const { read, write } = new ReadWriteLock(it.client, path, it.options);
      return it.random.chance(60) ? take(it, read, as.shared) : take(it, write, as.exclusive);
    },
  }),
  semaphore: locking({
    use: (it, path, as) => take(it, new Semaphore(it.client, path, PERMITS, it.options), as.shared),
    limit: PERMITS,
  }),
  election: locking({
    use: (it, path, as) =>
      elect(it, new Election(it.client, path, { ...it.options, data: it.name }), as.exclusive),
  }),
  'multi-lock': ({ tree }, path) => new MultiLockWorkload(tree, path),
  'ephemeral node': ({ tree }, path) => new EphemeralWorkload(tree, path),
  queue: ({ tree }, path) => new QueueWorkload(tree, path),
  counter: ({ tree }, path) => new CounterWorkload(tree, path),
  barrier: ({ tree }, path) => new BarrierWorkload(tree, path),
  'double barrier': ({ tree }, path, { processCount }) =>
    new DoubleBarrierWorkload(tree, path, processCount),
  'tree cache': ({ tree, world }, path) => new CacheWorkload(tree, path, world.random),
  'service registry': ({ tree, world }, path) =>
    new RegistryWorkload(tree, path, drawName(world.random)),
};

function locking(kind: LockKind): MakeWorkload {
  return ({ world, tree }, path) => new LockWorkload(world, tree, path, kind);
}
