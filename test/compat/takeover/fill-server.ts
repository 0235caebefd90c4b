/**
 * Fills a server with znodes of all kinds, while other nodes are changed and deleted, and sessions
 * are opened and closed.
 */
import { CreateMode } from '../../../protocol/create-mode.ts';
import { Random } from '../../support/random.ts';
import { LONG_SESSION, WireSession } from '../../support/wire-client.ts';
import { Churn, type ChurnOptions } from './churn.ts';
import { ALL_FEATURES, type Features, folders, nodes } from './node-kinds.ts';
import {
  type Address,
  create,
  forEachInFlight,
  type NodeToCreate,
  openAsSuper,
} from './requests.ts';

export type FillOptions = {
  /** Approximate number of znodes. */
  readonly nodeCount: number;
  /** Total number of writes that change nodes meanwhile. */
  readonly churnWrites: number;
  /** Default: everything. */
  readonly features?: Features;
  /** Default: common ones. */
  readonly churnAcls?: ChurnOptions['acls'];
  readonly seed: number;
};

export type Filled = {
  /** Open sessions that own ephemerals. */
  readonly owners: readonly WireSession[];
  readonly churns: readonly Churn[];
};

const WRITERS = 4;
const WRITER_IN_FLIGHT = 150;
const OWNERS = 10;
const CHURNS = 4;
const PASSING_SESSIONS = 40;
/** One in so many znodes is an ephemeral of a session that stays open. */
const EPHEMERAL_OF = 10;

export async function fillServer(address: Address, options: FillOptions): Promise<Filled> {
  const { nodeCount, churnWrites, features = ALL_FEATURES, seed } = options;
  const random = new Random(seed);
  const superuser = await openAsSuper(address);
  await createAll(superuser, folders(nodeCount, features), 1);
  await createQuotas(superuser);
  const { create2 } = features;
  const churnOptions = { acls: options.churnAcls ?? 'common', create2 } as const;
  const churns = await inTurn(CHURNS, (i) =>
    Churn.begin(address, `/churn-${i}`, random.fork(), churnOptions),
  );
  const owners = await inTurn(OWNERS, (i) => openOwner(address, i));
  const all = nodes(nodeCount - nodeCount / EPHEMERAL_OF, features, random.fork());
  await Promise.all([
    ...Array.from({ length: WRITERS }, () => createBySession(address, all)),
    ...owners.map((owner, i) =>
      createEphemerals(owner, { owner: i, count: nodeCount / EPHEMERAL_OF / OWNERS, create2 }),
    ),
    ...churns.map((churn) => churn.run(churnWrites / CHURNS)),
    passBy(address),
  ]);
  await superuser.close();
  return { owners, churns };
}

function openOwner(address: Address, i: number): Promise<WireSession> {
  return WireSession.open(address, { timeoutMs: LONG_SESSION.timeoutMs - i * 20_000 });
}

async function createBySession(address: Address, all: Iterable<NodeToCreate>): Promise<void> {
  const session = await WireSession.open(address, LONG_SESSION);
  await createAll(session, all, WRITER_IN_FLIGHT);
  // This end of a session has nothing to delete.
  await session.close();
}

function createAll(
  session: WireSession,
  all: Iterable<NodeToCreate>,
  inFlight: number,
): Promise<void> {
  return forEachInFlight(all, inFlight, async (node) => {
    await session.get(create(node));
  });
}

/** Creates quotas as `zkCli setquota` does, before there are nodes below the paths. */
async function createQuotas(session: WireSession): Promise<void> {
  const limits = Buffer.from('count=10000000,bytes=-1');
  const statistics = Buffer.from('count=1,bytes=0');
  const root = '/zookeeper/quota';
  const parents = ['/quota', '/data', ...Array.from({ length: 9 }, (_, i) => `/quota/q${i}`)];
  for (const parent of parents) {
    if (parent === '/quota') {
      await session.get(create({ path: `${root}/quota`, data: null }));
      continue;
    }
    await session.get(create({ path: `${root}${parent}`, data: null }));
    await session.get(create({ path: `${root}${parent}/zookeeper_limits`, data: limits }));
    await session.get(create({ path: `${root}${parent}/zookeeper_stats`, data: statistics }));
  }
}

async function createEphemerals(
  session: WireSession,
  { owner, count, create2 }: { owner: number; count: number; create2: boolean },
): Promise<void> {
  const ephemerals = Array.from({ length: count }, (_, i): NodeToCreate => {
    const folder = i % 3 === 0 ? `/quota/q${i % 9}` : '/ephemeral';
    const withStat = create2 && i % 2 === 0;
    const data = i % 4 === 0 ? null : Buffer.from(`of ${owner}`);
    return i % 5 === 0
      ? { path: `${folder}/s-`, data, withStat, mode: CreateMode.EPHEMERAL_SEQUENTIAL }
      : { path: `${folder}/é${owner}-${i}`, data, withStat, mode: CreateMode.EPHEMERAL };
  });
  await createAll(session, ephemerals, 50);
}

/** Opens sessions, creates ephemerals, and closes the sessions. */
async function passBy(address: Address): Promise<void> {
  for (let i = 0; i < PASSING_SESSIONS; i++) {
    const session = await WireSession.open(address, LONG_SESSION);
    const paths = Array.from({ length: 30 }, (_, n) => `/ephemeral/passing-${i}-${n}`);
    const own = paths.map((path) => ({ path, data: null, mode: CreateMode.EPHEMERAL }));
    await createAll(session, own, own.length);
    await session.close();
  }
}

async function inTurn<T>(count: number, make: (i: number) => Promise<T>): Promise<T[]> {
  const made: T[] = [];
  for (let i = 0; i < count; i++) made.push(await make(i));
  return made;
}
