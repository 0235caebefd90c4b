/**
 * A server that answers the requests of a copy as ClickHouse Keeper does by its source. It has no
 * watches and checks no ACLs. Where Keeper differs from ZooKeeper, a comment says so.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { JuteReader, JuteWriter } from 'jute-ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { type ACL, type Stat, writeStat } from '../../protocol/generated/data.ts';
import * as proto from '../../protocol/generated/proto.ts';
import { INT64_ZERO, int64FromNumber } from '../../protocol/int64.ts';
import { writeMultiEnd, writeMultiResultHeader } from '../../protocol/multi-codec.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { nameOf, parentPath } from '../../protocol/path.ts';
import { Permission } from '../../protocol/permission.ts';

export type KeeperNode = {
  /** Never null. */
  readonly data: Buffer;
  /** Empty if it is open. */
  readonly acl: readonly ACL[];
  readonly zxid: number;
  readonly version: number;
  readonly cversion: number;
  readonly numChildren: number;
  /** The number of the next sequential child, which no Stat shows. */
  readonly sequence: number;
};

const EMPTY: KeeperNode = {
  data: Buffer.alloc(0),
  acl: [],
  zxid: 0,
  version: 0,
  cversion: 0,
  numChildren: 0,
  sequence: 0,
};

/** An ErrorCode, or what writes the reply. */
type Result = number | ((writer: JuteWriter) => void);

export class MockKeeper {
  /** `/keeper` counts as a child of `/`, but its own children do not count. */
  nodes: Map<string, KeeperNode> = new Map([
    ['/', { ...EMPTY, numChildren: 1 }],
    ['/keeper', EMPTY],
    ['/keeper/feature_flags', { ...EMPTY, data: Buffer.from([0xff, 0x72]) }],
  ]);
  /** The types of the requests at which it has closed a connection. */
  readonly unknownTypes: number[] = [];
  readonly #server: Server = createServer((socket) => this.#serve(socket));
  readonly #sockets = new Set<Socket>();
  #zxid = 0;

  static async start(): Promise<MockKeeper> {
    const keeper = new MockKeeper();
    await once(keeper.#server.listen(0, '127.0.0.1'), 'listening');
    return keeper;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async stop(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#server.close(), 'close');
  }

  /** Creates a znode below an existing one. */
  add(path: string, fields: Partial<KeeperNode> = {}): void {
    this.nodes.set(path, { ...EMPTY, zxid: ++this.#zxid, ...fields });
    this.#countInParent(path, 1);
  }

  #serve(socket: Socket): void {
    let unread = Buffer.alloc(0);
    let hasSession = false;
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk: Buffer) => {
      unread = Buffer.concat([unread, chunk]);
      // An unknown four-letter word, such as the beginning of an HTTP request.
      if (!hasSession && unread[0] !== 0) return void socket.end();
      while (socket.writable && unread.length >= 4 && unread.length >= 4 + unread.readInt32BE(0)) {
        const end = 4 + unread.readInt32BE(0);
        const reader = new JuteReader().reset(unread.subarray(4, end));
        unread = unread.subarray(end);
        const writer = new JuteWriter().reset(Buffer.allocUnsafe(1 << 18), 4);
        if (!hasSession) this.#connect(writer);
        else if (!this.#answer(reader, writer)) return void socket.end();
        hasSession = true;
        writer.buffer.writeInt32BE(writer.offset - 4);
        socket.write(writer.buffer.subarray(0, writer.offset));
      }
    });
  }

  /** Each connection gets a new session. The reply lacks `readOnly`. */
  #connect(w: JuteWriter): void {
    w.writeInt(0);
    w.writeInt(30_000);
    w.writeLong(int64FromNumber(++this.#zxid));
    w.writeBuffer(Buffer.alloc(16));
  }

  /** Returns false to close the connection without a reply, as also at closeSession. */
  #answer(r: JuteReader, w: JuteWriter): boolean {
    const { xid, type } = proto.readRequestHeader(r);
    const result = type === OpCode.closeSession ? null : this.#execute(type, r);
    if (result === null) return false;
    const err = typeof result === 'number' ? result : ErrorCode.OK;
    proto.writeReplyHeader(w, { xid, zxid: int64FromNumber(this.#zxid), err });
    if (typeof result !== 'number') result(w);
    return true;
  }

  #execute(type: number, r: JuteReader): Result | null {
    if (type === OpCode.ping || type === OpCode.auth) return ErrorCode.OK;
    if (type === OpCode.multi || type === OpCode.multiRead) return this.#multi(type, r);
    const known: readonly number[] = [
      OpCode.create,
      OpCode.delete,
      OpCode.setData,
      OpCode.check,
      OpCode.sync,
      OpCode.exists,
      OpCode.getData,
      OpCode.getACL,
      OpCode.getChildren2,
    ];
    if (!known.includes(type)) {
      this.unknownTypes.push(type);
      return null;
    }
    const path = r.readString()!;
    const node = this.nodes.get(path);
    if (type === OpCode.sync) return (w) => w.writeString(path);
    if (type === OpCode.create) return this.#create(path, r);
    if (type === OpCode.delete || type === OpCode.setData || type === OpCode.check)
      return this.#change(type, path, r);
    if (type !== OpCode.getACL) r.readBool();
    if (node === undefined) return ErrorCode.NONODE;
    const stat = statOf(node);
    if (type === OpCode.exists) return (w) => writeStat(w, stat);
    if (type === OpCode.getACL) return (w) => proto.writeGetACLResponse(w, { acl: node.acl, stat });
    if (type === OpCode.getData)
      return (w) => proto.writeGetDataResponse(w, { data: node.data, stat });
    const children = [...this.nodes.keys()].filter((it) => it !== '/' && parentPath(it) === path);
    return (w) => proto.writeGetChildren2Response(w, { children: children.map(nameOf), stat });
  }

  #create(path: string, r: JuteReader): Result {
    const data = Buffer.from(r.readBuffer() ?? []);
    const acl = Array.from({ length: r.readInt() }, () => ({
      perms: r.readInt(),
      id: { scheme: r.readString(), id: r.readString() },
    })).filter(({ perms, id }) => id.scheme !== 'world' || perms !== Permission.ALL);
    r.readInt();
    if (!this.nodes.has(parentPath(path))) return ErrorCode.NONODE;
    if (isBelow(path, '/keeper')) return ErrorCode.BADARGUMENTS;
    if (this.nodes.has(path)) return ErrorCode.NODEEXISTS;
    this.add(path, { data, acl });
    return (w) => w.writeString(path);
  }

  #change(type: number, path: string, r: JuteReader): Result {
    const data = type === OpCode.setData ? Buffer.from(r.readBuffer() ?? []) : null;
    const version = r.readInt();
    const node = this.nodes.get(path);
    if (node === undefined) return ErrorCode.NONODE;
    if (version !== -1 && version !== node.version) return ErrorCode.BADVERSION;
    if (type === OpCode.check) return () => {};
    // A change of a child counts, too.
    this.#countInParent(path, data === null ? -1 : 0);
    if (data === null) {
      this.nodes.delete(path);
      return () => {};
    }
    const changed = { ...node, data, version: node.version + 1 };
    this.nodes.set(path, changed);
    return (w) => writeStat(w, statOf(changed));
  }

  #countInParent(path: string, children: -1 | 0 | 1): void {
    const parent = this.nodes.get(parentPath(path))!;
    this.nodes.set(parentPath(path), {
      ...parent,
      cversion: parent.cversion + 1,
      numChildren: parent.numChildren + children,
      sequence: parent.sequence + Math.max(children, 0),
    });
  }

  #multi(kind: number, r: JuteReader): Result | null {
    const before = new Map(this.nodes);
    const results: (readonly [type: number, result: Result])[] = [];
    for (let it = proto.readMultiHeader(r); !it.done; it = proto.readMultiHeader(r)) {
      const result = this.#execute(it.type, r);
      if (result === null) return null;
      results.push([it.type, result]);
    }
    const failed =
      kind === OpCode.multi ? results.findIndex(([, it]) => typeof it === 'number') : -1;
    if (failed >= 0) this.nodes = before;
    return (w) => {
      for (const [at, [type, result]] of results.entries()) {
        const code = typeof result === 'number' ? result : ErrorCode.OK;
        if (failed >= 0) {
          const err = at > failed ? ErrorCode.RUNTIMEINCONSISTENCY : code;
          writeMultiResultHeader(w, OpCode.error, err);
          w.writeInt(err);
        } else {
          // A failed read keeps its type, and has no body.
          writeMultiResultHeader(w, type, code);
          if (typeof result !== 'number') result(w);
        }
      }
      writeMultiEnd(w);
    };
  }
}

function statOf({ data, zxid, version, cversion, numChildren }: KeeperNode): Stat {
  const [czxid, zero] = [int64FromNumber(zxid), INT64_ZERO];
  return {
    ...{ czxid, mzxid: czxid, pzxid: czxid, ctime: zero, mtime: zero, ephemeralOwner: zero },
    ...{ version, cversion, aversion: 0, dataLength: data.length, numChildren },
  };
}
