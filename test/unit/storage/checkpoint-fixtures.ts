import assert from 'node:assert/strict';
import { JuteWriter } from 'jute-ts';
import { int64Key } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { NodeRecordWriter } from '../../../storage/checkpoint/checkpoint-codec.ts';
import {
  CheckpointWriter,
  type StoredCheckpoint,
} from '../../../storage/checkpoint/checkpoint-writer.ts';
import type { Database } from '../../../storage/database.ts';
import type { CheckpointStore } from '../../../storage/ports.ts';
import type { DataTree, DataTreeOptions } from '../../../storage/tree/data-tree.ts';
import type { Txn } from '../../../storage/txn/txn-codec.ts';
import type { SimCheckpointStore } from '../../sim/checkpoint-store.ts';
import type { Random } from '../../support/random.ts';
import { randomTxn, SESSIONS } from './random-txns.ts';
import * as make from './tree-txns.ts';

export const TREE: DataTreeOptions = {
  digestEnabled: true,
  extendedTypesEnabled: true,
  emulate353TtlNodes: false,
};

/** Returns all paths, parents first. */
export function pathsOf(tree: DataTree, top = '/'): string[] {
  const below = tree.children(tree.find(top));
  const prefix = top === '/' ? '' : top;
  return [top, ...below.flatMap((name) => pathsOf(tree, `${prefix}/${name}`))];
}

/**
 * Returns everything that clients and the next checkpoint can see of a database, as plain values.
 */
export function describeDatabase(database: Database): object {
  const { tree, sessions } = database;
  const writer = new JuteWriter();
  const output = Buffer.alloc(1 << 20);
  const nodes = pathsOf(tree).map((path) => {
    const node = tree.find(path);
    tree.writeDataAndStat(node, writer.reset(output));
    return {
      path,
      id: tree.nodeId(node),
      answer: Buffer.from(output.subarray(0, writer.offset)).toString('latin1'),
      children: tree.children(node),
      childrenBytes: tree.childrenBytes(node),
      acl: tree.acl(node),
      stat: tree.statPersisted(node),
      digest: tree.nodeDigest(node),
      contentCrc: tree.contentCrc(node),
      quota: tree.quotaPrefix(path),
    };
  });
  return {
    zxid: database.lastProcessedZxid,
    nodes,
    digest: tree.digest,
    nodeCount: tree.nodeCount,
    aclCount: tree.aclCount,
    ephemeralCount: tree.ephemeralCount,
    ephemerals: [...tree.ephemeralOwners()]
      .filter(({ paths }) => paths.length > 0)
      .map(({ session, paths }) => ({ session: int64Key(session), paths: paths.sort() }))
      .sort((a, b) => (a.session < b.session ? -1 : 1)),
    containers: [...tree.containerPaths()].sort(),
    ttls: [...tree.ttlPaths()].sort(),
    sessions: [...sessions.values()].sort((a, b) => a.id.lo - b.id.lo),
  };
}

/** Returns a random txn of an open session. Some txns open or close a session. */
export function randomDatabaseTxn(
  random: Random,
  zxid: number,
  database: Database,
  maxValueBytes?: number,
): Txn {
  const paths = pathsOf(database.tree).filter((path) => !path.startsWith('/zookeeper'));
  const kind = random.fraction();
  const open = SESSIONS.filter((session) => database.sessions.has(int64Key(session)));
  const closed = SESSIONS.filter((session) => !open.includes(session));
  if (open.length === 0 || (kind < 0.06 && closed.length > 0)) {
    const body = { timeOut: 4000 + random.below(4) * 1000 };
    return make.txn(zxid, { type: OpCode.createSession, body }, random.pick(closed));
  }
  if (kind < 0.1) return make.txn(zxid, make.closeSession(null), random.pick(open));
  return randomTxn(random, zxid, paths, open, maxValueBytes);
}

/** Writes a checkpoint immediately. */
export async function checkpointNow(
  database: Database,
  store: CheckpointStore,
  stored: StoredCheckpoint,
): Promise<StoredCheckpoint> {
  const options = { digestEnabled: TREE.digestEnabled, records: new NodeRecordWriter() };
  const writer = new CheckpointWriter(database, store, stored, options);
  while (!writer.step(100));
  const commit = writer.commit();
  (store as Partial<SimCheckpointStore>).step?.();
  return commit;
}

/** Returns the txns that set quotas on these paths, with the nodes that the quotas need. */
export function quotaTxns(path: string, firstZxid: number): Txn[] {
  const data = Buffer.from('count=10,bytes=100');
  const nodes = path.split('/').slice(1);
  const parents = nodes.map((_, end) => `/zookeeper/quota/${nodes.slice(0, end + 1).join('/')}`);
  const ops = parents.map((parent) => make.create(parent));
  ops.push(make.create(`/zookeeper/quota${path}/zookeeper_limits`, { data }));
  ops.push(make.create(`/zookeeper/quota${path}/zookeeper_stats`, { data }));
  assert(ops.length > 2);
  return ops.map((op, i) => make.txn(firstZxid + i, op));
}
