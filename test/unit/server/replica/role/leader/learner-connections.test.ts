import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../../../../election/membership/server-id.ts';
import {
  LearnerHandler,
  type LearnerMaster,
} from '../../../../../../election/zab/learner-handler.ts';
import type { LearnerHost } from '../../../../../../election/zab/learner-stream.ts';
import type { QuorumLink } from '../../../../../../election/zab/quorum-link.ts';
import { SideProtocols } from '../../../../../../election/zab/side-protocols.ts';
import { INT64_ZERO } from '../../../../../../protocol/int64.ts';
import { PacketType } from '../../../../../../protocol/packet-type.ts';
import { encodeInt } from '../../../../../../protocol/quorum-bodies.ts';
import { ServerMetrics } from '../../../../../../server/metrics/server-metrics.ts';
import { LearnerConnections } from '../../../../../../server/replica/role/leader/learner-connections.ts';
import { Database } from '../../../../../../storage/database.ts';
import { SnapshotLoader } from '../../../../../../storage/snapshot/snapshot-loader.ts';
import { SimClock } from '../../../../../sim/clock.ts';
import { encoded } from '../../../../../support/encode-txn.ts';
import {
  describeDatabase,
  newDatabase,
  TREE_OPTIONS,
} from '../../../../storage/snapshot-fixtures.ts';
import * as make from '../../../../storage/tree-txns.ts';
import { NotedLog } from '../../../../storage/txn-log-fixtures.ts';

const NODES = 100;
const DATA = Buffer.alloc(10_000, 1);

const nothing = (): void => {};
const MASTER: LearnerMaster = {
  side: new SideProtocols(),
  onLearnerInfo: nothing,
  onEpochAck: nothing,
  onNewLeaderAck: nothing,
  onAck: nothing,
  onRequest: nothing,
  onPingAnswered: nothing,
  wake: nothing,
  refuse: nothing,
};

/** A learner that receives a snapshot of 100 nodes of 10 kB over a link that is full at first. */
class Scene implements LearnerHost, QuorumLink {
  readonly database: Database = newDatabase();
  readonly clock: SimClock = new SimClock();
  readonly metrics: ServerMetrics = new ServerMetrics();
  readonly connections: LearnerConnections;
  readonly learner: LearnerHandler = new LearnerHandler(MASTER);
  readonly refusals: string[] = [];
  readonly sent: Buffer[] = [];
  isFull = true;
  isSnapshotSent = false;
  isClosed = false;
  #zxid = 0;

  constructor(maxSnapshotBytes: number) {
    for (let i = 0; i < NODES; i++) this.#apply(make.create(`/n${i}`, { data: DATA }));
    const { database, clock } = this;
    const replica = {
      database,
      findLogged: async () => null,
      readLogged: async function* () {},
    };
    this.connections = new LearnerConnections({
      host: this,
      epochs: { ids: new Map() },
      progress: { unlessStalled: (work) => work() },
      replica: { ...replica, garbage: undefined },
      clock,
      log: new NotedLog(),
      metrics: this.metrics,
      memory: { bufferLimit: () => maxSnapshotBytes },
    });
    this.connections.accept(this, '127.0.0.1:40000');
    this.connections.beginSnapshot(this.learner);
    this.learner.queue.push('snapshot');
    this.connections.wake(this.learner);
  }

  /** Changes each node separately. The leader sends each change to its learners. */
  changeAll(): void {
    for (let i = 0; i < NODES && !this.isClosed; i++) {
      this.#apply(make.setData(`/n${i}`, Buffer.alloc(10)));
      this.connections.wake(this.learner);
    }
  }

  #apply(txn: Parameters<typeof make.txn>[1]): void {
    this.database.apply(encoded(make.txn(++this.#zxid, txn)));
  }

  // -- LearnerHost --------------------------------------------------------------------------------

  connect(): LearnerHandler {
    return this.learner;
  }

  refuse(learner: LearnerHandler, why: string): void {
    this.refusals.push(why);
    this.connections.close(learner);
  }

  onSnapshotSent(): void {
    this.isSnapshotSent = true;
  }

  onPacket(): void {}
  onLogExamined(): void {}
  disconnected(): void {}

  // -- QuorumLink ---------------------------------------------------------------------------------

  send(bytes: Buffer): void {
    this.sent.push(bytes);
  }

  close(): void {
    this.isClosed = true;
  }

  pause(): void {}
  resume(): void {}
}

test('a learner receives the snapshot as of its zxid when the tree changes meanwhile', () => {
  const scene = new Scene(2 * NODES * DATA.length);
  const expected = describeDatabase(scene.database);
  const zxid = scene.database.lastProcessedZxid;
  scene.changeAll();
  scene.isFull = false;
  scene.connections.wake(scene.learner);
  while (scene.clock.endTurn());
  equal(scene.isSnapshotSent, true);
  const copy = new Database(TREE_OPTIONS);
  const load = { file: 'the snapshot', zxid, form: 'body', logsFollow: false } as const;
  const loader = new SnapshotLoader(copy, load);
  // The signature follows the snapshot.
  loader.push(Buffer.concat(scene.sent.slice(0, -1)));
  loader.end();
  deepEqual(describeDatabase(copy), expected);
  deepEqual(scene.refusals, []);
});

test('the leader disconnects a learner that does not read its snapshot before it uses too much memory', () => {
  const scene = new Scene((NODES / 2) * DATA.length);
  scene.changeAll();
  equal(scene.refusals.length, 1);
  match(scene.refusals[0]!, /5\d{5} bytes of its snapshot are queued$/);
  equal(scene.isClosed, true);
});

test('learner_handler_qp_size counts every packet, whether it waits or not', () => {
  const scene = new Scene(2 * NODES * DATA.length);
  const { connections, learner } = scene;
  scene.isFull = false;
  connections.wake(learner);
  while (scene.clock.endTurn());
  learner.admit(toServerId(2));
  learner.inform(1, { hasZnodes: true, epochIds: new Map() });
  learner.onPacket({
    type: PacketType.ACKEPOCH,
    zxid: INT64_ZERO,
    data: encodeInt(0),
    authinfo: null,
  });
  learner.queue.clear();
  learner.synchronize();
  const send = (): void => {
    learner.queue.push(Buffer.alloc(20));
    connections.wake(learner);
  };
  for (let i = 0; i < 200; i++) send();
  scene.isFull = true;
  for (let i = 0; i < 2; i++) send();
  const lengths = scene.metrics.learner_handler_qp_size.get('2');
  deepEqual([lengths.count, lengths.sum], [202, 3]);
});
