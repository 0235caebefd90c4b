import { JuteReader, JuteWriter } from 'jute-ts';
import type { Config } from '../../../config/config-type.ts';
import { lifetimeOf } from '../../../history/files/replay.ts';
import { settledInTime } from '../../../lib/settled-in-time.ts';
import { TextSet } from '../../../lib/text-map.ts';
import { viewOf } from '../../../lib/view-of.ts';
import { isSequential } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { MAX_FRAME_BYTES } from '../../../protocol/framing.ts';
import { type ACL, type Id, readStat, type Stat } from '../../../protocol/generated/data.ts';
import { withoutHash } from '../../../protocol/masked-acl.ts';
import { nameOf, parentPath } from '../../../protocol/path.ts';
import { Permission } from '../../../protocol/permission.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { ReadView } from '../../../storage/tree/read-view.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import { toApiNode } from '../../../subtree/api/api-json.ts';
import type { ApiNode } from '../../../subtree/api/api-types.ts';
import { userOfIds } from '../../../subtree/tree/acls.ts';
import { delay, Pace } from '../../../subtree/tree/pace.ts';
import type * as Port from '../../../subtree/tree/tree-port.ts';
import type { WriteOp, WriteSession } from '../../../subtree/tree/tree-port.ts';
import { aclBytes, walkIfPresent } from '../../../subtree/tree/tree-walk.ts';
import type { AccessControl } from '../../clients/auth/access-control.ts';
import { standInId } from '../../clients/auth/token-id.ts';
import { canForward } from '../../clients/connection/authenticator.ts';
import type { ClientService } from '../../clients/connection/client-service.ts';
import type { Service } from '../../clients/connection/service.ts';
import type { Clock } from '../../ports.ts';
import { nearestAncestor, permitsCaller, type ZnodeCaller } from '../http/caller-access.ts';
import { CallerSession, type CallerSessionParts } from './caller-session.ts';

export type ServerTreeParts = Pick<CallerSessionParts, 'accept'> & {
  readonly config: Pick<Config, 'juteMaxBufferBytes'>;
  readonly clients: ClientService;
  readonly access: AccessControl;
  readonly clock: Clock;
};

type TreeCaller = CallerSessionParts['caller'] & ZnodeCaller;

/** A list of this port, with its bytes for the next listing. */
type EncodedList = Port.ChildList & EncodedNames;

/** The present tree, or a view of an earlier one. */
type Nodes = Pick<DataTree, 'find' | 'data' | 'acl' | 'ephemeralOwner' | 'writeStat'>;

/** The permissions that the leader checks: on the parent for a create or delete. */
const NEEDED: Readonly<Record<WriteOp['kind'], number>> = {
  create: Permission.CREATE,
  delete: Permission.DELETE,
  setData: Permission.WRITE,
  check: Permission.READ,
  raise: Permission.CREATE,
};

/** Names that are decoded in a step. */
const STEP_NAMES = 1024;

/** Children that are listed between two looks at the clock. */
const STEP_CHILDREN = 1024;
/** Bytes of paths, data and ACLs at which a `read` ends. */
const READ_BYTES = 128 << 10;
/** Time that a request waits for the leader, and the interval at which it looks for a new one. */
const CATCH_UP_MS = 10_000;
const POLL_MS = 20;
const READ_OR_ADMIN = Permission.READ | Permission.ADMIN;
const STAT_BYTES = 68;
const ELSEWHERE = 'ask another member';

/**
 * The tree of this server for one caller. Reads use its memory, with the checks of getData and
 * getACL. Writes use a {@link CallerSession}.
 */
export class ServerTree implements Port.TreePort {
  readonly #parts: ServerTreeParts;
  readonly #caller: TreeCaller;
  /** Null if the caller has identities. */
  readonly #standIn: Id | null;
  readonly #statBytes = Buffer.allocUnsafe(STAT_BYTES);
  readonly #writer = new JuteWriter();
  readonly #reader = new JuteReader();
  readonly maxRequestBytes: number;

  constructor(parts: ServerTreeParts, caller: TreeCaller) {
    this.#parts = parts;
    const needsStandIn = caller.ids.length === 0 && caller.znodeAccess === 'acls';
    this.#standIn = needsStandIn ? standInId(caller.address) : null;
    this.#caller = this.#standIn === null ? caller : { ...caller, ids: [this.#standIn] };
    this.maxRequestBytes = Math.min(parts.config.juteMaxBufferBytes, MAX_FRAME_BYTES);
  }

  async sync(): Promise<void> {
    const { clock, clients } = this.#parts;
    const endMs = clock.monotonicMs() + CATCH_UP_MS;
    // A service that ends does not reply.
    for (let isDone = false; !isDone;) {
      await this.#afterHandOver();
      const service = this.#service();
      const done = service.pipeline.sync().then(() => {
        isDone = true;
      });
      while (!isDone && clients.current === service) {
        if (clock.monotonicMs() > endMs)
          throw new ApiError('UNAVAILABLE', 'the leader does not reply', ELSEWHERE);
        await settledInTime(done, POLL_MS, clock);
      }
    }
  }

  lastZxid(): Zxid {
    return this.#service().database.lastProcessedZxid;
  }

  async node(path: string): Promise<ApiNode | Port.Unread> {
    await this.#afterHandOver();
    const { tree } = this.#service().database;
    const node = this.#find(tree, path);
    if (typeof node === 'string') return node;
    const [data, acl, stat] = [tree.data(node), tree.acl(node), this.#stat(tree, node)];
    const lifetime = lifetimeOf(tree.ephemeralOwner(node));
    const view = this.#permits(tree, node, Permission.ADMIN) ? 'whole' : 'masked';
    return toApiNode({ path, data, acl, stat, lifetime }, view);
  }

  async read(
    paths: readonly string[],
    parts: Port.ReadParts,
  ): Promise<(Port.TreeEntry | Port.Unread)[]> {
    await this.#afterHandOver();
    return this.#read(this.#service().database.tree, paths, parts);
  }

  async openState(path: string, signal: AbortSignal): Promise<Port.SubtreeState> {
    await this.sync();
    const { clock } = this.#parts;
    const { tree, lastProcessedZxid: zxid } = this.#service().database;
    const view = tree.readView();
    view.keep();
    const pace = new Pace(clock, signal);
    const reader: Port.TreeReader = {
      read: async (paths, parts) => this.#read(whileKept(view, path), paths, parts),
      children: async (parent) => ({ names: await pace.finish(childrenIn(view, parent)) }),
    };
    return {
      zxid,
      batches: () => walkIfPresent({ tree: reader, clock, signal }, { path, parts: 'all' }),
      close: async () => view.release(),
    };
  }

  #read(
    tree: Nodes,
    paths: readonly string[],
    parts: Port.ReadParts,
  ): (Port.TreeEntry | Port.Unread)[] {
    const entries: (Port.TreeEntry | Port.Unread)[] = [];
    for (let bytes = 0; entries.length < paths.length && bytes < READ_BYTES;) {
      const path = paths[entries.length]!;
      const node = this.#find(tree, path, parts === 'head' ? READ_OR_ADMIN : Permission.READ);
      bytes += path.length;
      if (typeof node === 'string') {
        entries.push(node);
        continue;
      }
      const data = parts === 'stat' || parts === 'head' ? null : tree.data(node);
      bytes += data?.length ?? 0;
      const acl = parts === 'stat' || parts === 'data' ? [] : tree.acl(node);
      bytes += aclBytes(acl);
      const isWhole = acl.length === 0 || this.#permits(tree, node, Permission.ADMIN);
      entries.push({
        stat: this.#stat(tree, node),
        data: data === null ? null : Buffer.from(data),
        acl: isWhole ? acl : acl.map(withoutHash),
        lifetime: parts === 'all' ? lifetimeOf(tree.ephemeralOwner(node)) : undefined,
      });
    }
    return entries;
  }

  async children(path: string, earlier?: Port.ChildList): Promise<EncodedList | Port.Unread> {
    await this.#afterHandOver();
    const { tree } = this.#service().database;
    const node = this.#find(tree, path);
    if (typeof node === 'string') return node;
    // The copy is what getChildren costs. Making strings takes longer, and so is done in slices.
    const bytes = Buffer.allocUnsafe(tree.childrenBytes(node));
    tree.writeChildren(node, new JuteWriter().reset(bytes));
    const stat = this.#stat(tree, node);
    const steps = decodeNames(bytes, earlier as EncodedList | undefined);
    return { names: await new Pace(this.#parts.clock).finish(steps), stat, bytes };
  }

  async canRaise(): Promise<boolean> {
    await this.#afterHandOver();
    return this.#service().canRaise;
  }

  async user(): Promise<Port.TreeUser> {
    const user = userOfIds(this.#caller.ids);
    if (this.#standIn === null) return user;
    // Other callers can have the same address, so it gets no permission to read.
    return { ...user, entry: { perms: Permission.ALL & ~Permission.READ, id: this.#standIn } };
  }

  async permits(path: string, _acl: unknown, permission: number): Promise<boolean> {
    await this.#afterHandOver();
    return this.#find(this.#service().database.tree, path, permission) !== 'denied';
  }

  async write<T>(work: (session: Port.WriteSession) => Promise<T>): Promise<T> {
    const { maxRequestBytes } = this;
    if (!canForward(this.#caller.ids)) {
      throw new ApiError('UNAUTHENTICATED', 'the visitor has too many identities', 'log in again');
    }
    const session = await CallerSession.open({
      ...this.#parts,
      caller: this.#caller,
      maxRequestBytes,
    });
    if (session === null) throw this.#refusal();
    try {
      if (this.#standIn !== null) return await work(withoutLogin(session));
      if (this.#caller.znodeAccess === 'acls') return await work(session);
      const tree = async (): Promise<Nodes> => {
        await this.#afterHandOver();
        return this.#service().database.tree;
      };
      return await work(
        namedWrites(session, { tree, access: this.#parts.access, ids: this.#caller.ids }),
      );
    } finally {
      await session.close();
    }
  }

  /** Explains why the server has refused a session. */
  #refusal(): ApiError {
    this.#service();
    const nothing = 'nothing was changed';
    if (this.#parts.clients.moves.isDraining) {
      const problem = `${nothing}: the server is drained, and accepts no clients`;
      return new ApiError('UNAVAILABLE', problem, `${ELSEWHERE}, or end the drain`);
    }
    const why = 'as at the limits maxClientCnxns and maxCnxns, or when the leader changes';
    return new ApiError(
      'UNAVAILABLE',
      `${nothing}: the server has refused a session, ${why}`,
      'try again',
    );
  }

  /** Waits as the handshakes of clients do, which is half a second at most. */
  async #afterHandOver(): Promise<void> {
    const { clients, clock } = this.#parts;
    while (clients.defersHandshakes) await delay(clock, POLL_MS);
  }

  #service(): Service {
    const { current, serving, mode, isReserved } = this.#parts.clients;
    if (current !== null && serving && mode !== 'read-only' && !isReserved) return current;
    const problem =
      mode === 'witness'
        ? 'the server is a witness, and has no data'
        : 'the server has no quorum, or accepts no clients at present';
    throw new ApiError('UNAVAILABLE', problem, ELSEWHERE);
  }

  #find(tree: Nodes, path: string, permission: number = Permission.READ): number | Port.Unread {
    const node = tree.find(path);
    if (node >= 0) return this.#permits(tree, node, permission) ? node : 'denied';
    // Every session can test whether a path exists, but a caller without one must not.
    const mayKnow =
      this.#caller.znodeAccess === 'acls' ||
      this.#permits(tree, nearestAncestor(tree, path), Permission.ALL);
    return mayKnow ? 'missing' : 'denied';
  }

  #permits(tree: Nodes, node: number, permission: number): boolean {
    return permitsCaller(this.#parts.access, tree.acl(node), permission, this.#caller);
  }

  #stat(tree: Nodes, node: number): Stat {
    tree.writeStat(node, this.#writer.reset(this.#statBytes));
    return readStat(this.#reader.reset(this.#statBytes, 0, STAT_BYTES));
  }
}

/** Lists the children of a znode that the view has. The tree can change between the steps. */
function* childrenIn(view: ReadView, path: string): Generator<void, string[]> {
  const names: string[] = [];
  let child = whileKept(view, path).firstChild(view.find(path));
  for (; child >= 0; child = view.nextSibling(child)) {
    if (names.push(nameOf(view.path(child))) % STEP_CHILDREN !== 0) continue;
    yield;
    whileKept(view, path);
  }
  return names;
}

function whileKept(view: ReadView, path: string): ReadView {
  if (!view.isOver) return view;
  const problem = `cannot read one state of ${path}: clients have changed too much data meanwhile`;
  throw new ApiError('UNAVAILABLE', problem, 'try again, or use okapi backup');
}

/** A list of children as on the wire, `vector<ustring>`, and its names. */
type EncodedNames = { readonly bytes: Buffer; readonly names: readonly string[] };

/**
 * Decodes a list of children in steps. Both lists have the oldest child first, so the strings of
 * `earlier` are found in one pass: that is much faster than decoding, and they compare at once.
 */
export function* decodeNames(bytes: Buffer, earlier?: EncodedNames): Generator<void, string[]> {
  const names: string[] = [];
  const old = earlier ?? { bytes, names: [] };
  const [view, oldView] = [viewOf(bytes), viewOf(old.bytes)];
  let at = 4;
  for (let [index, oldAt] = [0, 4]; index < old.names.length && at < bytes.length; index++) {
    const size = 4 + oldView.getInt32(oldAt);
    if (isSame(view, at, oldView, oldAt, size)) {
      names.push(old.names[index]!);
      at += size;
    }
    oldAt += size;
    if (index % STEP_NAMES === 0) yield;
  }
  while (at < bytes.length) {
    const start = at + 4;
    at = start + view.getInt32(at);
    if (names.push(bytes.toString('utf8', start, at)) % STEP_NAMES === 0) yield;
  }
  return names;
}

/** Compares two strings of `size` bytes with their lengths, which come first. */
function isSame(a: DataView, aAt: number, b: DataView, bAt: number, size: number): boolean {
  for (let at = 0; at < size; at += 4) {
    const offset = Math.min(at, size - 4);
    if (a.getInt32(aAt + offset) !== b.getInt32(bAt + offset)) return false;
  }
  return true;
}

/** Refuses the scheme `auth`, as for a client without a login. The leader would accept a stand-in. */
function withoutLogin(session: WriteSession): WriteSession {
  const hasAuth = (acl: readonly ACL[]): boolean => acl.some(({ id }) => id.scheme === 'auth');
  const refused = { kind: 'refused', code: ErrorCode.INVALIDACL, index: 0 } as const;
  return {
    id: session.id,
    async multi(ops) {
      const index = ops.findIndex((op) => op.kind === 'create' && hasAuth(op.acl));
      return index < 0 ? session.multi(ops) : { ...refused, index };
    },
    setAcl: async (...args) => (hasAuth(args[1]) ? refused : session.setAcl(...args)),
  };
}

type Tree = Pick<DataTree, 'find' | 'acl'>;

type NamedWritesParts = {
  /** Resolves with the present tree. */
  readonly tree: () => Promise<Tree>;
  readonly access: AccessControl;
  readonly ids: readonly Id[];
};

/**
 * Returns a session whose writes also need an ACL entry that names the caller. The leader cannot
 * check that, because it takes the session for that of a client, to which `world:anyone` applies.
 */
function namedWrites(session: WriteSession, parts: NamedWritesParts): WriteSession {
  const { access, ids } = parts;
  // The caller has chosen the ACLs of the znodes that the same request creates.
  const created = new TextSet();
  const codeOf = (tree: Tree, path: string, permission: number): number => {
    if (created.has(path)) return ErrorCode.OK;
    const node = tree.find(path);
    const acl = tree.acl(node >= 0 ? node : nearestAncestor(tree, path));
    if (!access.permitsByName(acl, node >= 0 ? permission : Permission.ALL, ids)) {
      return ErrorCode.NOAUTH;
    }
    return node >= 0 ? ErrorCode.OK : ErrorCode.NONODE;
  };
  return {
    id: session.id,
    async multi(ops) {
      const tree = await parts.tree();
      const creates = new TextSet();
      for (const [index, op] of ops.entries()) {
        const path = op.kind === 'create' || op.kind === 'delete' ? parentPath(op.path) : op.path;
        const code = creates.has(path) ? ErrorCode.OK : codeOf(tree, path, NEEDED[op.kind]);
        if (code !== ErrorCode.OK) return { kind: 'refused', code, index };
        if (op.kind === 'create' && !isSequential(op.mode)) creates.add(op.path);
      }
      const outcome = await session.multi(ops);
      if (outcome.kind === 'done') for (const path of creates.keys()) created.add(path);
      return outcome;
    },
    async setAcl(path, acl, aversion, minAversion) {
      const code = codeOf(await parts.tree(), path, Permission.ADMIN);
      if (code !== ErrorCode.OK) return { kind: 'refused', code, index: 0 };
      return session.setAcl(path, acl, aversion, minAversion);
    },
  };
}
