/** Mistakes that are injected into the recipes from outside, by replacing methods. */
import {
  CreateMode,
  type CreateOptions,
  ErrorCode,
  isZkError,
  type MultiOp,
  type OkapiClient,
  OPEN_ACL_UNSAFE,
} from '../../../client/index.ts';
import { TreeReader } from '../../../client/recipes/cache/tree-reader.ts';
import { Barrier, Counter, type Held, Lock, Queue } from '../../../client/recipes/index.ts';
import { HolderLease } from '../../../client/recipes/locks/holder-lease.ts';
import { ReleasedItems } from '../../../client/recipes/queue/queue.ts';
import type { RecipesProfile } from './recipes-profile.ts';

export type Sabotage = {
  /** Properties that the mistake may violate. */
  readonly properties: readonly string[];
  /** Settings that make the conditions for the mistake frequent. */
  readonly profile: Pick<RecipesProfile, 'recipe' | 'clientFaults'> & Partial<RecipesProfile>;
  /** The search begins with this seed. */
  readonly firstSeed?: number;
  /** Changes a class. Returns a function that restores it. */
  readonly inClass?: () => () => void;
  /** Changes what the requests of the recipes do on one client. */
  readonly inClient?: (client: OkapiClient) => void;
};

/** A leader rounds an expiry up to a tick, which hides a late abort in a session of two ticks. */
const LONG_SESSIONS = { sessionTimeoutMs: 2000, clientFaultMs: 200 };

const TWO_HOLDERS = ['AbortBeforeLoss', 'MutualExclusion'];

export const SABOTAGES: Readonly<Record<string, Sabotage>> = {
  'a lock aborts its signal only when the client learns of the expiry': {
    firstSeed: 5,
    properties: TWO_HOLDERS,
    profile: { recipe: 'lock', clientFaults: ['client isolated'], ...LONG_SESSIONS },
    inClass: () => replace(HolderLease.prototype, 'hasExpired', { get: () => false }),
  },
  'a lease counts from the reply to its renewal': {
    properties: TWO_HOLDERS,
    profile: {
      recipe: 'lock',
      clientFaults: ['replies delayed'],
      ...LONG_SESSIONS,
      processCount: 1,
    },
    inClient: (client) => {
      // The lease uses this time only after the reply.
      const late = { valueOf: () => client.clock.monotonicMs() };
      client.lastContactMs = () => late as number;
    },
  },
  'a lease is renewed by reads, which a server answers without its leader': {
    firstSeed: 2,
    properties: TWO_HOLDERS,
    profile: {
      recipe: 'election',
      clientFaults: ['client isolated with its server'],
      answersWithoutLease: true,
      sessionTimeoutMs: 800,
    },
    inClient: (client) => {
      const read = (): Promise<never[]> => client.exists('/').then(() => []);
      client.sync = async () => void (await read());
      client.confirmSession = async () => void (await read());
    },
  },
  'a create is repeated after a lost reply, without a search for its znode': {
    properties: ['Progress', 'NoOrphans'],
    profile: { recipe: 'lock', clientFaults: ['reply lost'], clientFaultMs: 150 },
    inClient: (client) => {
      const create = client.createWithStat.bind(client);
      client.createWithStat = (...args) =>
        create(...args).catch((error) => {
          if (isZkError(error, ErrorCode.CONNECTIONLOSS)) return create(...args);
          throw error;
        });
    },
  },
  'the token is the sequence number': {
    properties: ['TokensGrow'],
    profile: { recipe: 'lock', clientFaults: [], processCount: 1 },
    inClass: () =>
      changeHeld((held) => ({ ...held, fencingToken: Number(held.sequencer.slice(-10)) })),
  },
  'a lock is always lost': {
    properties: ['Stability'],
    profile: { recipe: 'lock', clientFaults: [] },
    inClass: () => changeHeld((held) => ({ ...held, signal: AbortSignal.abort() })),
  },
  '`run` succeeds after a loss': {
    properties: ['LossReported'],
    profile: { recipe: 'lock', clientFaults: ['client isolated'] },
    inClass: () =>
      replace(Lock.prototype, 'run', {
        async value(this: Lock, ...[work, options]: Parameters<Lock['run']>) {
          const held = await this.acquire(options);
          const result = await work({ ...held, token: held.fencingToken });
          await held.release();
          return result;
        },
      }),
  },
  'a fence checks only the parent of the holder': {
    properties: ['Fencing'],
    profile: { recipe: 'lock', clientFaults: [] },
    inClient: (client) =>
      changeMultis(client, (ops) =>
        ops.map((op) => (op.kind === 'check' ? { ...op, path: parentOf(op.path) } : op)),
      ),
  },
  'a holder does not announce its lock-delay': {
    properties: ['LockDelay'],
    profile: { recipe: 'lock with delay', clientFaults: ['client killed'] },
    inClient: (client) =>
      changeMultis(client, (ops) => ops.filter(({ path }) => !path.includes('/delay-'))),
  },
  'a queue deletes an item before its acknowledgement': {
    properties: ['NoItemLost'],
    profile: { recipe: 'queue', clientFaults: [] },
    inClass: () => {
      const { take } = Queue.prototype;
      return replace(Queue.prototype, 'take', {
        async value(this: Queue, ...args: Parameters<Queue['take']>) {
          const item = await take.apply(this, args);
          await item.ack();
          return item;
        },
      });
    },
  },
  'a counter repeats an addition without a receipt': {
    properties: ['ExactlyOnce'],
    profile: { recipe: 'counter', clientFaults: ['reply lost'] },
    inClient: (client) =>
      changeMultis(client, (ops) =>
        ops.map((op) => (op.path.includes('/receipt-') ? { kind: 'check', path: '/' } : op)),
      ),
  },
  'a lock makes containers of its ancestors': {
    properties: ['StateLasts'],
    profile: { recipe: 'lock', clientFaults: [], chroot: '/tenant' },
    inClient: (client) => changeCreates(client, { parents: { container: true } }),
  },
  'ancestors are open to everybody': {
    properties: ['AclApplied'],
    profile: { recipe: 'queue', clientFaults: [], hasAcl: true },
    inClient: (client) => changeCreates(client, { parents: { acl: OPEN_ACL_UNSAFE } }),
  },
  'a counter takes a container for a persistent znode': {
    properties: ['StateLasts'],
    profile: {
      recipe: 'counter',
      neighbour: { recipe: 'lock', place: 'at' },
      clientFaults: [],
      processCount: 1,
    },
    inClient: (client) => {
      // As if the lock were always the first.
      changeCreates(client, { mode: CreateMode.CONTAINER });
      client.getLifetimes = async () => [{ kind: 'persistent' }];
    },
  },
  'a counter starts again in silence': {
    properties: ['ResetReported'],
    profile: { recipe: 'counter', clientFaults: [], hasOperator: true },
    inClass: () => {
      const { add } = Counter.prototype;
      return replace(Counter.prototype, 'add', {
        value(this: Counter, ...args: Parameters<Counter['add']>) {
          this.forget();
          return add.apply(this, args);
        },
      });
    },
  },
  'a holder does not watch its own znode': {
    properties: ['LossNoticed'],
    profile: { recipe: 'lock', clientFaults: [], hasOperator: true, processCount: 1 },
    inClient: (client) => {
      const getChildren = client.getChildren.bind(client);
      // A znode's own contender is the first to watch it.
      const watched = new Set<string>();
      client.getChildren = (path, options) => {
        const isHolder = options?.watch !== undefined && !watched.has(path);
        if (isHolder) watched.add(path);
        return getChildren(path, isHolder ? {} : options);
      };
    },
  },
  'a delay ends by a clock that is ahead of the leader’s': {
    properties: ['NeverEarly'],
    profile: { recipe: 'queue', clientFaults: [] },
    inClient: (client) => {
      const create = client.createWithStat.bind(client);
      client.createWithStat = async (...args) => {
        const { path, stat } = await create(...args);
        return { path, stat: { ...stat, ctimeMs: stat.ctimeMs + 500 } };
      };
    },
  },
  'a consumer takes the least urgent item': {
    properties: ['UrgentFirst'],
    profile: { recipe: 'queue', clientFaults: [], processCount: 2 },
    inClass: () =>
      replace(ReleasedItems.prototype, 'pick', { value: (free: readonly string[]) => free.at(-1) }),
  },
  'a kept znode is not watched': {
    properties: ['EqualsTree'],
    profile: { recipe: 'ephemeral node', clientFaults: [], hasOperator: true },
    inClient: (client) => {
      const exists = client.exists.bind(client);
      client.exists = (path) => exists(path);
    },
  },
  'a barrier is passed when a wait is aborted': {
    properties: ['BarrierHolds'],
    profile: { recipe: 'barrier', clientFaults: [] },
    inClass: () => {
      const { wait } = Barrier.prototype;
      return replace(Barrier.prototype, 'wait', {
        value(this: Barrier, ...args: Parameters<Barrier['wait']>) {
          return wait.apply(this, args).catch(() => {});
        },
      });
    },
  },
  'a cache does not read the tree again after a reconnect': {
    properties: ['EqualsTree'],
    profile: { recipe: 'tree cache', clientFaults: ['client isolated'] },
    inClass: () => {
      const { readAll } = TreeReader.prototype;
      const filled = new WeakSet<TreeReader>();
      return replace(TreeReader.prototype, 'readAll', {
        async value(this: TreeReader, ...args: Parameters<TreeReader['readAll']>) {
          if (!filled.has(this)) await readAll.apply(this, args);
          filled.add(this);
        },
      });
    },
  },
};

/** Replaces a property. Returns a function that restores it. */
function replace<T extends object>(target: T, key: keyof T, by: PropertyDescriptor): () => void {
  const original = Object.getOwnPropertyDescriptor(target, key);
  if (original === undefined) throw new Error(`there is no ${String(key)} to replace`);
  Object.defineProperty(target, key, by);
  return () => Object.defineProperty(target, key, original);
}

function changeHeld(change: (held: Held) => Held): () => void {
  const { acquire } = Lock.prototype;
  return replace(Lock.prototype, 'acquire', {
    value(this: Lock, ...args: Parameters<Lock['acquire']>) {
      return acquire.apply(this, args).then(change);
    },
  });
}

function changeMultis(client: OkapiClient, change: (ops: readonly MultiOp[]) => MultiOp[]): void {
  const multi = client.multi.bind(client);
  client.multi = (ops, options) => multi(change(ops), options);
}

function changeCreates(client: OkapiClient, changes: CreateOptions): void {
  const create = client.create.bind(client);
  client.create = (path, data, options) => create(path, data, { ...options, ...changes });
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/';
}
