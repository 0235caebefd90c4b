import { Election, Lock, ReadWriteLock, Semaphore } from '../../../../client/recipes/index.ts';
import { drawName } from '../../../support/shapes.ts';
import type { EnsembleRun } from '../../ensemble/ensemble-run.ts';
import type { Recipe, RecipesProfile } from '../recipes-profile.ts';
import { BarrierWorkload, DoubleBarrierWorkload } from './barrier-workloads.ts';
import { CacheWorkload } from './cache-workload.ts';
import { CounterWorkload } from './counter-workload.ts';
import { elect, take } from './lock-forms.ts';
import { type LockKind, LockWorkload } from './lock-workload.ts';
import { MultiLockWorkload } from './multi-lock-workload.ts';
import { QueueWorkload } from './queue-workload.ts';
import { RegistryWorkload } from './registry-workload.ts';
import type { Workload } from './workload.ts';

/** @param path of the recipe, below which it needs at most three further names */
type MakeWorkload = (run: EnsembleRun, path: string, profile: RecipesProfile) => Workload;

const PERMITS = 2;
const LOCK_DELAY_MS = 700;

/** The workload of each recipe. */
export const WORKLOADS: Readonly<Record<Recipe, MakeWorkload>> = {
  lock: locking({
    use: (it, path, as) => take(it, new Lock(it.client, path, { container: true }), as.exclusive),
  }),
  'lock with delay': locking({
    use: (it, path, as) =>
      take(it, new Lock(it.client, path, { lockDelayMs: LOCK_DELAY_MS }), as.exclusive),
    lockDelayMs: LOCK_DELAY_MS,
  }),
  'read-write lock': locking({
    use: (it, path, as) => {
      const { read, write } = new ReadWriteLock(it.client, path);
      return it.random.chance(60) ? take(it, read, as.shared) : take(it, write, as.exclusive);
    },
  }),
  semaphore: locking({
    use: (it, path, as) => take(it, new Semaphore(it.client, path, PERMITS), as.shared),
    limit: PERMITS,
  }),
  election: locking({
    use: (it, path, as) =>
      elect(it, new Election(it.client, path, { data: it.name }), as.exclusive),
  }),
  'multi-lock': ({ checkers }, path) => new MultiLockWorkload(checkers.tree, path),
  queue: ({ checkers }, path) => new QueueWorkload(checkers.tree, path),
  counter: ({ checkers }, path) => new CounterWorkload(checkers.tree, path),
  barrier: ({ checkers }, path) => new BarrierWorkload(checkers.tree, path),
  'double barrier': ({ checkers }, path, { processCount }) =>
    new DoubleBarrierWorkload(checkers.tree, path, processCount),
  'tree cache': ({ checkers, world }, path) => new CacheWorkload(checkers.tree, path, world.random),
  'service registry': ({ checkers, world }, path) =>
    new RegistryWorkload(checkers.tree, path, drawName(world.random)),
};

function locking(kind: LockKind): MakeWorkload {
  return ({ world, checkers }, path) => new LockWorkload(world, checkers.tree, path, kind);
}
