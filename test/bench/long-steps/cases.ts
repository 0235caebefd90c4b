import { setTimeout as delay } from 'node:timers/promises';
import type { Int64 } from 'jute-ts';
import {
  writeCreateRequest,
  writeDeleteRequest,
  writeGetChildren2Request,
  writeMultiHeader,
  writeSetDataRequest,
  writeSetWatches,
} from '../../../protocol/generated/proto.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { encodeRequest, type KeeperRequest } from '../../support/keeper-requests.ts';
import { WireSession } from '../../support/wire-client.ts';
import { RequestEncoder } from '../at-size/tree.ts';
import { openMany } from './many-connections.ts';

/** Longest session timeout of the server that is measured. */
export const SESSION_TIMEOUT_MS = 15_000;

/** What a client does that can delay the others. */
export type Case = {
  readonly name: string;
  /** Further lines of the server's zoo.cfg. */
  readonly config?: Readonly<Record<string, string>>;
  /** Prepares the step on a server, unmeasured, and returns it. */
  readonly prepare: (port: number) => Promise<() => Promise<void>>;
};

type OpType = typeof OpCode.create | typeof OpCode.setData | typeof OpCode.delete;

const OPEN_ACL = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];
const EPHEMERAL = 1;
const DATA: Buffer = Buffer.alloc(10, 'x');
/** As many as a request of the default `jute.maxbuffer` can contain, and more. */
const MULTI_OPS = [15_000, 50_000] as const;
const EPHEMERALS = 100_000;
const CONNECTIONS = 10_000;
const WATCHES = 5000;
const CHILDREN = 40_000;
const LIST_READS = 100;
/** Creates in each multi that prepares a step. */
const BATCH = 1000;
/** Time after a step in which its consequences are measured. */
const SETTLE_MS = 300;

const encoder = new RequestEncoder();

export const CASES: readonly Case[] = [
  { name: 'nothing', prepare: async () => () => delay(1000) },
  ...MULTI_OPS.flatMap((count) => [
    multi(`${count} create`, OpCode.create, { count, before: [] }),
    multi(`${count} setData`, OpCode.setData, { count, before: [OpCode.create] }),
    multi(`${count} delete`, OpCode.delete, { count, before: [OpCode.create] }),
  ]),
  {
    name: `end of a session with ${EPHEMERALS} ephemeral nodes`,
    prepare: async (port) => {
      const connection = await WireSession.open({ port });
      const top = await createTop(connection);
      await createChildren(connection, top, EPHEMERALS, EPHEMERAL);
      return async () => {
        await connection.request(encoder.frame(1, OpCode.closeSession));
      };
    },
  },
  {
    name: `${CONNECTIONS} connections cut at once`,
    prepare: (port) => openMany(port, CONNECTIONS),
  },
  {
    name: `${CONNECTIONS} connections reset at once`,
    prepare: (port) => openMany(port, CONNECTIONS, 'reply'),
  },
  {
    name: `event for ${CONNECTIONS} watchers`,
    prepare: async (port) => {
      const connection = await WireSession.open({ port });
      const cut = await openMany(port, CONNECTIONS, 'watch');
      return async () => {
        await expectOk(connection.request(multiOf(OpCode.setData, ['/'])));
        await delay(SETTLE_MS);
        connection.disconnect();
        await cut();
      };
    },
  },
  {
    name: `${CONNECTIONS} sessions expire after that`,
    prepare: async (port) => {
      const cut = await openMany(port, CONNECTIONS);
      await cut();
      await delay(3000);
      return () => delay(1.3 * SESSION_TIMEOUT_MS);
    },
  },
  {
    name: `${CONNECTIONS} silent clients are disconnected`,
    prepare: async (port) => {
      const cut = await openMany(port, CONNECTIONS);
      return async () => {
        await delay(2 * SESSION_TIMEOUT_MS);
        await cut();
      };
    },
  },
  setWatches('restored', { hi: 0x7fff_ffff, lo: 0 }),
  setWatches('that were missed', { hi: 0, lo: 0 }),
  setWatches('from each of 300 clients', { hi: 0x7fff_ffff, lo: 0 }, 300),
  {
    name: `list of ${CHILDREN} children read ${LIST_READS} times`,
    prepare: async (port) => {
      const connection = await WireSession.open({ port });
      const top = await createTop(connection);
      await createChildren(connection, top, CHILDREN, 0);
      const frame = encoder.frame(1, OpCode.getChildren2, (writer) => {
        writeGetChildren2Request(writer, { path: top, watch: false });
      });
      return async () => {
        await Promise.all(Array.from({ length: LIST_READS }, () => connection.request(frame)));
        connection.disconnect();
      };
    },
  },
  ofClickHouse('list with Stats and data', 500_000, (path) => ({
    kind: 'listWithStatAndData',
    path,
    watch: false,
    filter: 'all',
    withStat: true,
    withData: true,
  })),
  ofClickHouse('getChildren2', 1_000_000, (path) => ({ kind: 'getChildren2', path, watch: false })),
  ofClickHouse('recursive list', 1_000_000, (path) => ({ kind: 'listRecursive', path, limit: -1 })),
  ofClickHouse('multiRead', 65_409, (top, count) => ({
    kind: 'multiRead',
    ops: pathsBelow(top, 0, count).map((path) => ({ kind: 'getData', path, watch: false })),
  })),
  ...[10_000, 49_999].map((count) =>
    ofClickHouse('recursive remove', count, (path) => ({
      kind: 'removeRecursive',
      path,
      limit: -1,
    })),
  ),
];

/** A request of ClickHouse Keeper for a node with this many children. */
function ofClickHouse(
  name: string,
  count: number,
  requestOf: (top: string, count: number) => KeeperRequest,
): Case {
  return {
    name: `ClickHouse: ${name} of ${count} znodes`,
    config: { 'clickhouse.enabled': 'true' },
    prepare: async (port) => {
      const connection = await WireSession.open({ port });
      const top = await createTop(connection);
      await createChildren(connection, top, count, 0);
      const { op, write } = encodeRequest(requestOf(top, count));
      const frame = encoder.frame(1, op, write);
      await delay(SETTLE_MS);
      return async () => {
        await expectOk(connection.request(frame));
        connection.disconnect();
      };
    },
  };
}

/** A multi of one type, after multis of `before` on the same nodes. */
function multi(
  name: string,
  type: OpType,
  { count, before }: { readonly count: number; readonly before: readonly OpType[] },
): Case {
  return {
    name: `multi of ${name}`,
    prepare: async (port) => {
      const connection = await WireSession.open({ port });
      const top = await createTop(connection);
      const paths = pathsBelow(top, 0, count);
      for (const earlier of before) await expectOk(connection.request(multiOf(earlier, paths)));
      await delay(SETTLE_MS);
      const frame = multiOf(type, paths);
      return async () => {
        await expectOk(connection.request(frame));
        connection.disconnect();
      };
    },
  };
}

function setWatches(name: string, relativeZxid: Int64, clientCount: number = 1): Case {
  return {
    name: `setWatches with ${WATCHES} watches ${name}`,
    prepare: async (port) => {
      const connection = await WireSession.open({ port });
      const top = await createTop(connection);
      const dataWatches = await createChildren(connection, top, WATCHES, 0);
      const frame = encoder.frame(1, OpCode.setWatches, (writer) => {
        writeSetWatches(writer, { relativeZxid, dataWatches, existWatches: [], childWatches: [] });
      });
      connection.disconnect();
      const opening = Array.from({ length: clientCount }, () => WireSession.open({ port }));
      const clients = await Promise.all(opening);
      return async () => {
        await Promise.all(clients.map((client) => expectOk(client.request(frame))));
        for (const client of clients) client.disconnect();
        await delay(SETTLE_MS);
      };
    },
  };
}

/** Creates a node of its own for a step, and returns its path. */
async function createTop(connection: WireSession): Promise<string> {
  const path = `/steps-${Math.random().toString(36).slice(2, 8)}`;
  await expectOk(connection.request(multiOf(OpCode.create, [path])));
  return path;
}

/** Creates children in small multis, and returns their paths. */
async function createChildren(
  connection: WireSession,
  top: string,
  count: number,
  flags: number,
): Promise<string[]> {
  const all: string[] = [];
  for (let first = 0; first < count; first += BATCH) {
    const paths = pathsBelow(top, first, Math.min(BATCH, count - first));
    all.push(...paths);
    await expectOk(connection.request(multiOf(OpCode.create, paths, flags)));
  }
  return all;
}

function pathsBelow(top: string, first: number, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${top}/n${String(first + i).padStart(6, '0')}`);
}

function multiOf(type: OpType, paths: readonly string[], flags = 0): Buffer {
  return encoder.frame(1, OpCode.multi, (writer) => {
    for (const path of paths) {
      writeMultiHeader(writer, { type, done: false, err: -1 });
      if (type === OpCode.create) {
        writeCreateRequest(writer, { path, data: DATA, acl: OPEN_ACL, flags });
      } else if (type === OpCode.setData) {
        writeSetDataRequest(writer, { path, data: DATA, version: -1 });
      } else writeDeleteRequest(writer, { path, version: -1 });
    }
    writeMultiHeader(writer, { type: -1, done: true, err: -1 });
  });
}

async function expectOk(reply: Promise<number>): Promise<void> {
  const err = await reply;
  if (err !== 0) throw new Error(`the server has replied with error ${err}`);
}
