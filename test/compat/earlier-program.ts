/**
 * A program that compiles and runs with the client of release 0.5.0. Do not adapt it: if it fails,
 * so do the programs of users.
 */
import assert from 'node:assert/strict';
import {
  type ClientOptions,
  type ConnectOptions,
  CreateMode,
  connect,
  type Int64,
  int64ToHex,
  int64ToNumber,
  isEphemeralNode,
  type NodeStat,
  type WatchEvent,
} from '../../client/index.ts';
import type { LockSide } from '../../client/recipes/index.ts';

/** Does not compile if a listener can get another type of event. */
const EVENT_LETTERS: Readonly<Record<WatchEvent['type'], string>> = {
  NodeCreated: 'c',
  NodeDeleted: 'd',
  NodeDataChanged: 's',
  NodeChildrenChanged: 'k',
  DataWatchRemoved: 'r',
  ChildWatchRemoved: 'r',
  PersistentWatchRemoved: 'r',
};

/** Does not compile if the type gets a further method. */
export const TAKEN_LOCK: LockSide = {
  acquire: () => Promise.reject(new Error('the lock is taken')),
  tryAcquire: async () => null,
};

const firstServer = ({ servers }: ClientOptions | ConnectOptions): string => servers.split(',')[0]!;

export async function runProgram(servers: string): Promise<void> {
  const client = await connect({ servers: firstServer({ servers }), retry: false });
  const event = new Promise<WatchEvent>((watch) => void client.exists('/old', { watch }));
  const { stat } = await client.createWithStat('/old', Buffer.from('a'), {
    mode: CreateMode.EPHEMERAL,
  });
  assert.equal(EVENT_LETTERS[(await event).type], 'c');

  const literal: Int64 = { hi: stat.czxid.hi, lo: stat.czxid.lo };
  const copy: NodeStat = { ...stat, czxid: literal, mzxid: { ...stat.mzxid } };
  assert.deepStrictEqual(stat, copy);
  assert.deepStrictEqual(structuredClone(stat), stat);
  assert.deepStrictEqual(client.lastZxidSeen, literal);
  assert.deepStrictEqual(stat.ephemeralOwner, client.session?.id);
  assert.deepStrictEqual(Object.keys(stat.czxid), ['hi', 'lo']);
  assert.equal(int64ToHex(literal), int64ToNumber(stat.czxid).toString(16));

  const stored: NodeStat = JSON.parse(JSON.stringify(stat));
  assert.equal(int64ToHex(stored.czxid), int64ToHex(literal));
  assert(isEphemeralNode(stored));

  const first = await connect({ servers, reconnectMinMs: 60_000, reconnectMaxMs: 60_000 });
  const saved = JSON.parse(JSON.stringify(first.session));
  const resume = { ...saved, password: Buffer.from(saved.password) };
  const second = await connect({ servers, resume });
  assert.deepStrictEqual(second.session?.id, first.session?.id);
  await Promise.all([first.close(), second.close(), client.close()]);
}
