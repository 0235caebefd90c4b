// The entry of `okapi/recipes`.

export { Barrier, type BarrierOptions } from './barrier/barrier.ts';
export { DoubleBarrier, type DoubleBarrierOptions } from './barrier/double-barrier.ts';
export { TreeCache, type TreeCacheOptions } from './cache/tree-cache.ts';
export type { CachedNode, TreeChange, TreeEvent } from './cache/tree-event.ts';
export { Counter, type CounterFormat, type CounterOptions, CounterResetError } from './counter.ts';
export type { InstanceChanges, InstanceOptions } from './discovery/instance-options.ts';
export type { ServiceInstance } from './discovery/service-record.ts';
export type { ServiceRegistration } from './discovery/service-registration.ts';
export { ServiceRegistry, type ServiceRegistryOptions } from './discovery/service-registry.ts';
export type { ServiceWatch } from './discovery/service-watch.ts';
export { EphemeralNode, type EphemeralNodeOptions } from './ephemeral-node.ts';
export {
  Election,
  type ElectionOptions,
  type LeaderChanges,
  type Leadership,
} from './locks/election.ts';
export { fenceOf, type Held, LockLostError, type LossCause } from './locks/held.ts';
export type { Contender } from './locks/line.ts';
export { Lock, type LockOptions } from './locks/lock.ts';
export { type MultiHeld, type MultiHolding, MultiLock } from './locks/multi-lock.ts';
export { type LockSide, ReadWriteLock, type RunnableLockSide } from './locks/read-write-lock.ts';
export type { Holding, LockedWork } from './locks/run.ts';
export { Semaphore, type SemaphoreOptions } from './locks/semaphore.ts';
export { TokenResetError } from './locks/token-floor.ts';
export type { ContenderOptions } from './locks/wait-queue.ts';
export { type PutOptions, Queue, QueueFullError, type QueueOptions } from './queue/queue.ts';
export { ClaimLostError, type QueueItem, type ReleaseOptions } from './queue/queue-item.ts';
export type { WaitOptions } from './waiting.ts';
export { OutcomeUnknownError } from './write-once.ts';
