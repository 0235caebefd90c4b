import { JuteWriter } from 'jute-ts';
import type { Timer } from '../../../lib/clock.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { Permission } from '../../../protocol/permission.ts';
import { SocketThreads } from '../../../server/io/threads/socket-threads.ts';
import { ThreadReaders } from '../../../server/io/threads/thread-readers.ts';
import type { Transport, TransportHandler } from '../../../server/ports.ts';
import { createGarbagePolicy } from '../../../storage/io/garbage-collector.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { SimClock } from '../clock.ts';
import { ConstantCompaction } from '../constant-compaction.ts';
import { InProcessServer } from '../in-process-server.ts';
import type { EventLoop } from './event-loop.ts';
import { count, fingerprint, type History, type NodeState } from './history.ts';
import { FIRST_BUCKETS, GUARDED, OPEN, type Profile } from './profile.ts';
import { THREAD_COUNT } from './scheduler.ts';

/** Starts a complete server with socket threads, on a simulated disk, and observes it. */
export async function startMainThread(
  loop: EventLoop,
  profile: Profile,
  history: History,
): Promise<void> {
  const readers = new ObservedReaders(loop, history);
  const server = await InProcessServer.start({
    config: {
      enforceAuth: { enabled: profile.requiresAuth, schemes: ['digest'] },
    },
    clock: new LoopClock(loop),
    seed: profile.hashSeed,
    readers,
  });
  const { disk, log, peer } = server;
  loop.sources.push({
    get isReady() {
      return disk.pendingCount > 0;
    },
    handle: () => disk.step(),
  });
  noteTrees(server, loop, profile, history);
  const parts = {
    log,
    readers,
    accept: (transport: Transport) => noteXids(transport, peer.accept(transport), history),
    garbage: createGarbagePolicy(),
    maxRequestBytes: 0xf_ffff,
    onHttp: null,
    onHandshakeFailed: () => {},
    onHandshakeExceeded: () => {},
  };
  loop.setImmediate(async () => {
    const threads = await SocketThreads.start(THREAD_COUNT - 1, parts);
    await threads.createAcceptor({ backlog: null, keepAlive: false, tls: null }).open(null, 2181);
    if (profile.withdrawsTree) readers.withdrawAtTimes();
    if (profile.setsDeadlines) readers.renewAtTimes();
    compactAtTimes(server.recovery.database.tree, loop, profile, history);
  });
}

function compactAtTimes(tree: DataTree, loop: EventLoop, profile: Profile, history: History): void {
  const compaction = new ConstantCompaction(profile.hashSeed, 1);
  const step = (): void => {
    const { scheduler } = loop;
    const before = scheduler.stepCount;
    if (compaction.afterEvent(tree)) count(history.counts, 'compaction passes');
    // A large tree takes many steps of the scheduler, which must not be most of the run.
    loop.setTimer(profile.compactionPauseUs + 4 * (scheduler.stepCount - before), step);
  };
  loop.setTimer(profile.compactionPauseUs, step);
}

/** The clock of a server whose timers are those of the simulated event loop. */
class LoopClock extends SimClock {
  readonly #loop: EventLoop;

  constructor(loop: EventLoop) {
    super();
    this.#loop = loop;
  }

  override monotonicMs(): number {
    return this.#loop.scheduler.nowUs / 1000;
  }

  override wallMs(): number {
    return super.wallMs() + Math.floor(this.monotonicMs());
  }

  override setTimer(delayMs: number, fire: () => void): Timer {
    const timer = this.#loop.setTimer(1000 * delayMs, fire);
    return { cancel: () => this.#loop.clearTimer(timer) };
  }

  override afterTurn(run: () => void): void {
    this.#loop.setImmediate(run);
  }
}

/** Withdraws the tree and sets deadlines, as a member of an ensemble does. */
class ObservedReaders extends ThreadReaders {
  readonly #loop: EventLoop;
  readonly #history: History;
  #startAgain: (() => void) | null = null;

  constructor(loop: EventLoop, history: History) {
    super();
    this.#loop = loop;
    this.#history = history;
  }

  override start(...args: Parameters<ThreadReaders['start']>): void {
    this.#startAgain = () => super.start(...args);
    this.#startAgain();
  }

  withdrawAtTimes(): void {
    this.#later(() => {
      this.stop();
      const { scheduler } = this.#loop;
      const withdrawal = { fromUs: scheduler.nowUs, toUs: Number.POSITIVE_INFINITY };
      this.#history.withdrawals.push(withdrawal);
      this.#later(() => {
        withdrawal.toUs = scheduler.nowUs;
        this.#startAgain?.();
        this.withdrawAtTimes();
      });
    });
  }

  /** Sets a deadline, which may be earlier than the last one, and may pass before the next. */
  renewAtTimes(): void {
    const { scheduler, random } = this.#loop;
    const fromUs = scheduler.nowUs;
    const untilUs = fromUs + random.below(random.pick([1000, 10_000]));
    const deadline = { fromUs, toUs: Number.POSITIVE_INFINITY, untilUs };
    this.#history.deadlines.push(deadline);
    this.readUntil(untilUs / 1000);
    deadline.toUs = scheduler.nowUs;
    this.#later(() => this.renewAtTimes());
  }

  #later(run: () => void): void {
    this.#loop.setTimer(this.#loop.random.between(500, 8000), run);
  }
}

/** Notes the requests that reach the main thread. Socket threads have answered the others. */
function noteXids(
  { remotePort }: Transport,
  handler: TransportHandler | undefined,
  history: History,
): TransportHandler | undefined {
  if (handler === undefined) return undefined;
  const xids = new Set<number>();
  history.mainXids.set(remotePort, xids);
  const onData = handler.onData.bind(handler);
  let bytes = Buffer.alloc(0);
  handler.onData = (chunk) => {
    bytes = Buffer.concat([bytes, chunk]);
    while (bytes.length >= 8 && bytes.length >= 4 + bytes.readUInt32BE(0)) {
      xids.add(bytes.readInt32BE(4));
      bytes = bytes.subarray(4 + bytes.readUInt32BE(0));
    }
    onData(chunk);
  };
  return handler;
}

/** Notes the nodes of the workload after each transaction, while no other thread runs. */
function noteTrees(
  { recovery: { database } }: InProcessServer,
  { scheduler }: EventLoop,
  profile: Profile,
  history: History,
): void {
  const apply = database.apply.bind(database);
  const { tree } = database;
  /** States by Stat, which changes with everything else. */
  const known = new Map<string, NodeState>();
  database.apply = (txn) => {
    const nodeCount = tree.nodeCount;
    const result = apply(txn);
    if (tree.nodeCount > Math.max(nodeCount, FIRST_BUCKETS)) count(history.counts, 'index grows');
    scheduler.ignoresSteps = true;
    const nodes = new Map<string, NodeState>();
    for (const path of [OPEN, GUARDED, ...profile.leaves]) {
      const node = tree.find(path);
      if (node < 0) continue;
      const key = path + encode((writer) => tree.writeStat(node, writer));
      if (!known.has(key)) known.set(key, stateOf(tree, node));
      nodes.set(path, known.get(key)!);
    }
    history.trees.set(txn.header.zxid.lo, nodes);
    scheduler.ignoresSteps = false;
    return result;
  };
}

function stateOf(tree: DataTree, node: number): NodeState {
  const entries = tree.acl(node).filter(({ perms }) => (perms & Permission.READ) !== 0);
  return {
    mzxid: tree.mzxid(node).lo,
    readers: entries.map(({ id }) => `${id.scheme}:${id.id}`),
    bodies: {
      [OpCode.exists]: encode((writer) => tree.writeStat(node, writer)),
      [OpCode.getData]: encode((writer) => tree.writeDataAndStat(node, writer)),
      [OpCode.getChildren]: encode((writer) => tree.writeChildren(node, writer)),
      [OpCode.getChildren2]: encode((writer) => {
        tree.writeChildren(node, writer);
        tree.writeStat(node, writer);
      }),
    },
  };
}

const SCRATCH = Buffer.alloc(1 << 18);

function encode(write: (writer: JuteWriter) => void): string {
  const writer = new JuteWriter().reset(SCRATCH);
  write(writer);
  return fingerprint(SCRATCH.subarray(0, writer.offset));
}
