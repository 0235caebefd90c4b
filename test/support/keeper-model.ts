/**
 * What the requests of ClickHouse Keeper must do. The rules of 500 to 507 are those of
 * `src/Coordination/KeeperStorageImpl.cpp` and `gtest_coordination_storage.cpp` in ClickHouse's
 * source (commit 3f74f687), and were written down without a look at Okapi's. Stats, counters, watch
 * events and the ordinary requests follow Apache ZooKeeper.
 *
 * It knows only valid paths and ACLs, and no quotas or limits of size.
 */
import type { Int64 } from 'jute-ts';
import { CreateMode } from '../../protocol/create-mode.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL, Stat } from '../../protocol/generated/data.ts';
import { equalInt64, INT64_MINUS_ONE, INT64_ZERO } from '../../protocol/int64.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import { EventType } from '../../protocol/watch-event.ts';
import type { KeeperRead, KeeperRequest, KeeperWrite, Outcome } from './keeper-requests.ts';

export type ModelNode = {
  readonly data: string;
  readonly acl: readonly ACL[];
  readonly stat: Stat;
  readonly children: readonly string[];
};

/** Who asks, and the header of the transaction if it is a write. */
export type Origin = {
  readonly sessionId: Int64;
  /** The session's id in the scheme `digest`; null if it is anonymous. */
  readonly digest: string | null;
  readonly zxid: Int64;
  readonly time: Int64;
};

export type Change = {
  readonly kind: 'create' | 'delete' | 'setData' | 'setACL';
  readonly path: string;
  /** They decide who gets the events. */
  readonly acl: readonly ACL[];
  readonly parentAcl: readonly ACL[];
};

/** A watch of kind `exist` is one on data, of a znode that is missing. */
export type Watch = { readonly kind: 'data' | 'exist' | 'child'; readonly path: string };

export type Verdict = {
  readonly outcome: Outcome;
  /** For each operation of the request. Empty if it has failed, or only reads. */
  readonly changes: readonly (readonly Change[])[];
};

type Step = { readonly outcome: Outcome; readonly changes: readonly Change[] };
type WriteOf<Kind> = KeeperWrite & { readonly kind: Kind };
type Check = WriteOf<'check' | 'checkNotExists' | 'checkStat'>;

const { OK, BADARGUMENTS, BADVERSION, NOAUTH, NODEEXISTS, NONODE, NOTEMPTY } = ErrorCode;
const UNREMOVABLE = ['/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config'];

/** A tree, as changes on top of another one. */
export class KeeperModel {
  readonly #base: (path: string) => ModelNode | null;
  readonly #changed = new Map<string, ModelNode | null>();

  constructor(base: (path: string) => ModelNode | null) {
    this.#base = base;
  }

  /** Returns a tree in which `top` is an open znode without children, whose Stat is unknown. */
  static below(top: string): KeeperModel {
    const stat = newStat({ zxid: INT64_ZERO, time: INT64_ZERO });
    const node = { data: '', acl: OPEN_ACL_UNSAFE, stat, children: [] };
    return new KeeperModel((path) => (path === top ? node : null));
  }

  nodeAt(path: string): ModelNode | null {
    const node = this.#changed.get(path);
    return node === undefined ? this.#base(path) : node;
  }

  /** Returns a tree whose changes leave this one alone. */
  fork(): KeeperModel {
    return new KeeperModel((path) => this.nodeAt(path));
  }

  /** Returns a znode and its descendants, parents first; nothing if it is missing. */
  subtree(path: string): string[] {
    const below = this.nodeAt(path)?.children.flatMap((name) => this.subtree(join(path, name)));
    return below === undefined ? [] : [path, ...below];
  }

  /**
   * Executes a request, and returns the reply that it must get.
   *
   * @param seen the server's reply. It only chooses among the correct ones: the order of siblings,
   *   and the error of a removeRecursive to which two apply.
   */
  execute(request: KeeperRequest, origin: Origin, seen?: Outcome): Verdict {
    if (request.kind === 'multi') return this.#multi(request.ops, origin, seen);
    if (request.kind === 'multiRead') {
      const results = request.ops.map((op, at) => this.#read(op, origin, seen?.results?.[at]));
      return { outcome: { err: OK, results }, changes: [] };
    }
    if (isModelRead(request)) return { outcome: this.#read(request, origin, seen), changes: [] };
    const { outcome, changes } = this.#write(request, origin, seen);
    return { outcome, changes: outcome.err === OK && takesZxid(request) ? [changes] : [] };
  }

  #multi(ops: readonly KeeperWrite[], origin: Origin, seen?: Outcome): Verdict {
    const draft = this.fork();
    const steps: Step[] = [];
    for (const [at, op] of ops.entries()) {
      const step = draft.#write(op, origin, seen?.results?.[at]);
      steps.push(step);
      if (step.outcome.err === OK) continue;
      const results = ops.map((_, other) => ({
        err: other > at ? ErrorCode.RUNTIMEINCONSISTENCY : steps[other]!.outcome.err,
      }));
      return { outcome: { err: OK, results }, changes: [] };
    }
    for (const [path, node] of draft.#changed) this.#changed.set(path, node);
    const results = steps.map(({ outcome }) => outcome);
    return { outcome: { err: OK, results }, changes: steps.map(({ changes }) => changes) };
  }

  // -- reads --------------------------------------------------------------------------------------

  #read(request: KeeperRead, origin: Origin, seen?: Outcome): Outcome {
    const { path } = request;
    const node = this.nodeAt(path);
    if (node === null) return { err: NONODE };
    if (!grants(node.acl, Permission.READ, origin)) return { err: NOAUTH };
    const { data, stat } = node;
    const names = inOrderOf(seen, node.children);
    switch (request.kind) {
      case 'exists':
        return { err: OK, stat };
      case 'getData':
        return { err: OK, data, stat };
      case 'getChildren':
        return { err: OK, names };
      case 'getChildren2':
        return { err: OK, names, stat };
      case 'listRecursive':
        return { err: OK, names: this.#descendants(path, origin, seen).slice(0, request.limit) };
      case 'filteredList':
      case 'listWithStatAndData': {
        const { filter, withStat, withData } = { withStat: false, withData: false, ...request };
        const all = names.map((name) => ({ name, ...this.nodeAt(join(path, name))! }));
        // The filter tells something about each child, also about those that it leaves out.
        const tellsMore = filter !== 'all' || withStat || withData;
        if (tellsMore && all.some(({ acl }) => !grants(acl, Permission.READ, origin))) {
          return { err: NOAUTH };
        }
        const listed = all.filter(
          (child) => filter === 'all' || isEphemeral(child) === (filter === 'ephemeral'),
        );
        const outcome = { err: OK, names: listed.map(({ name }) => name), stat };
        if (request.kind === 'filteredList') return outcome;
        const stats = withStat ? listed.map((child) => child.stat) : [];
        return { ...outcome, stats, values: withData ? listed.map((child) => child.data) : [] };
      }
    }
  }

  /** Breadth first. An unreadable znode is left out with its subtree. */
  #descendants(top: string, origin: Origin, seen?: Outcome): string[] {
    const paths = [top];
    for (const path of paths) {
      const children = this.nodeAt(path)!.children.map((name) => join(path, name));
      for (const child of inOrderOf(seen, children)) {
        if (grants(this.nodeAt(child)!.acl, Permission.READ, origin)) paths.push(child);
      }
    }
    return paths.slice(1);
  }

  // -- writes -------------------------------------------------------------------------------------

  #write(request: KeeperWrite, origin: Origin, seen?: Outcome): Step {
    if (isCheck(request)) return unchanged(this.#check(request, origin));
    if (`${request.path}/`.startsWith('/keeper/')) return unchanged(BADARGUMENTS);
    if (request.kind === 'removeRecursive') return this.#removeRecursive(request, origin, seen);
    if (request.kind === 'setData' || request.kind === 'setACL') return this.#set(request, origin);
    return 'data' in request ? this.#create(request, origin) : this.#remove(request, origin);
  }

  #check(request: Check, origin: Origin): number {
    const node = this.nodeAt(request.path);
    if (node !== null && !grants(node.acl, Permission.READ, origin)) return NOAUTH;
    const matches = node !== null && isWanted(request.version, node.stat.version);
    if (request.kind === 'checkNotExists') return matches ? NODEEXISTS : OK;
    if (node === null) return NONODE;
    const fields = Object.entries('stat' in request ? request.stat : {});
    const isSame = fields.every(([name, wanted]) =>
      isWanted(wanted as number | Int64, node.stat[name as keyof Stat]),
    );
    return matches && isSame ? OK : BADVERSION;
  }

  #create(request: Extract<KeeperWrite, { kind: `create${string}` }>, origin: Origin): Step {
    const { kind, data, acl = OPEN_ACL_UNSAFE, flags = CreateMode.PERSISTENT } = request;
    const parent = this.nodeAt(parentOf(request.path));
    if (parent === null) return unchanged(NONODE);
    if (!grants(parent.acl, Permission.CREATE, origin)) return unchanged(NOAUTH);
    if (isEphemeral(parent)) return unchanged(ErrorCode.NOCHILDRENFOREPHEMERALS);
    const { EPHEMERAL, EPHEMERAL_SEQUENTIAL, PERSISTENT_SEQUENTIAL } = CreateMode;
    const isSequential = flags === PERSISTENT_SEQUENTIAL || flags === EPHEMERAL_SEQUENTIAL;
    if (isSequential && kind === 'createIfNotExists') return unchanged(BADARGUMENTS);
    const createCount = (parent.stat.cversion + parent.stat.numChildren) / 2;
    const path = request.path + (isSequential ? String(createCount).padStart(10, '0') : '');
    if (this.nodeAt(path) !== null) {
      // deviates: Keeper triggers the watches of a create here, although nothing has changed.
      if (kind === 'createIfNotExists') return { outcome: { err: OK, path }, changes: [] };
      return unchanged(NODEEXISTS);
    }
    const isOwned = flags === EPHEMERAL || flags === EPHEMERAL_SEQUENTIAL;
    const ephemeralOwner = isOwned ? origin.sessionId : INT64_ZERO;
    const stat = { ...newStat(origin), ephemeralOwner, dataLength: data.length };
    this.#changed.set(path, { data, acl, stat, children: [] });
    this.#setChildren(parentOf(path), [...parent.children, nameOf(path)], origin);
    const hasStat = kind === 'createContainer' || kind === 'createTTL';
    return {
      outcome: { err: OK, path, ...(hasStat && { stat }) },
      changes: [{ kind: 'create', path, acl, parentAcl: parent.acl }],
    };
  }

  #remove({ kind, path, version }: KeeperWrite & { version: number }, origin: Origin): Step {
    const refuse = (err: number): Step => unchanged(kind === 'tryRemove' ? OK : err);
    if (UNREMOVABLE.includes(path)) return unchanged(BADARGUMENTS);
    const parent = this.nodeAt(parentOf(path));
    if (parent === null) return refuse(NONODE);
    if (!grants(parent.acl, Permission.DELETE, origin)) return unchanged(NOAUTH);
    const node = this.nodeAt(path);
    if (node === null) return refuse(NONODE);
    if (!isWanted(version, node.stat.version)) return refuse(BADVERSION);
    if (node.children.length > 0) return refuse(NOTEMPTY);
    return { outcome: { err: OK }, changes: [this.#delete(path, origin)] };
  }

  #removeRecursive(
    { path, limit }: WriteOf<'removeRecursive'>,
    origin: Origin,
    seen?: Outcome,
  ): Step {
    if (UNREMOVABLE.includes(path)) return unchanged(BADARGUMENTS);
    const parent = this.nodeAt(parentOf(path));
    if (parent === null) return unchanged(OK);
    if (!grants(parent.acl, Permission.DELETE, origin)) return unchanged(NOAUTH);
    const paths = this.subtree(path);
    // Keeper compares with the limit only when it finds a child, so 0 works as 1.
    const isTooLarge = paths.length > Math.max(limit, 1);
    const isDenied = paths.some((it) => !grants(this.nodeAt(it)!.acl, Permission.DELETE, origin));
    // If both hold, Keeper reports the one that its walk meets first.
    if (isDenied && (!isTooLarge || seen?.err === NOAUTH)) return unchanged(NOAUTH);
    if (isTooLarge) return unchanged(NOTEMPTY);
    return { outcome: { err: OK }, changes: paths.reverse().map((it) => this.#delete(it, origin)) };
  }

  #set(request: WriteOf<'setData' | 'setACL'>, origin: Origin): Step {
    const { kind, path } = request;
    const node = this.nodeAt(path);
    if (node === null) return unchanged(NONODE);
    const { version, aversion } = node.stat;
    const [permission, present] =
      kind === 'setData' ? [Permission.WRITE, version] : [Permission.ADMIN, aversion];
    if (!grants(node.acl, permission, origin)) return unchanged(NOAUTH);
    if (!isWanted(request.version, present)) return unchanged(BADVERSION);
    const changed =
      request.kind === 'setACL'
        ? { ...node, acl: request.acl, stat: { ...node.stat, aversion: aversion + 1 } }
        : withData(node, request.data, origin);
    this.#changed.set(path, changed);
    const change = { kind, path, acl: changed.acl, parentAcl: [] };
    return { outcome: { err: OK, stat: changed.stat }, changes: [change] };
  }

  #delete(path: string, origin: Origin): Change {
    const [{ acl }, parent] = [this.nodeAt(path)!, this.nodeAt(parentOf(path))!];
    this.#changed.set(path, null);
    const others = parent.children.filter((name) => name !== nameOf(path));
    this.#setChildren(parentOf(path), others, origin);
    return { kind: 'delete', path, acl, parentAcl: parent.acl };
  }

  #setChildren(path: string, children: readonly string[], { zxid }: Origin): void {
    const node = this.nodeAt(path)!;
    const cversion = node.stat.cversion + 1;
    const stat = { ...node.stat, cversion, numChildren: children.length, pzxid: zxid };
    this.#changed.set(path, { ...node, stat, children });
  }
}

/** The watches of one connection. */
export class ModelWatches {
  readonly #data = new Set<string>();
  readonly #child = new Set<string>();

  add(watches: readonly Watch[]): void {
    for (const { kind, path } of watches) (kind === 'child' ? this.#child : this.#data).add(path);
  }

  /** Ends the watches that a change triggers, and returns the events for a client with this id. */
  fire(
    { kind, path, acl, parentAcl }: Change,
    client: Pick<Origin, 'digest'>,
  ): { readonly type: number; readonly path: string }[] {
    if (kind === 'setACL') return [];
    const { NodeCreated, NodeDeleted, NodeDataChanged, NodeChildrenChanged } = EventType;
    const type = { create: NodeCreated, delete: NodeDeleted, setData: NodeDataChanged }[kind];
    const watchesData = this.#data.delete(path);
    const watchesChildren = kind === 'delete' && this.#child.delete(path);
    const watchesParent = kind !== 'setData' && this.#child.delete(parentOf(path));
    const mayRead = (it: readonly ACL[]): boolean => grants(it, Permission.READ, client);
    return [
      ...((watchesData || watchesChildren) && mayRead(acl) ? [{ type, path }] : []),
      ...(watchesParent && mayRead(parentAcl)
        ? [{ type: NodeChildrenChanged, path: parentOf(path) }]
        : []),
    ];
  }
}

/** Returns the watches that a request with this reply has set. */
export function watchesOf(request: KeeperRequest, { err, results }: Outcome): Watch[] {
  if (request.kind === 'multiRead') {
    return (results ?? []).flatMap((result, at) => watchesOf(request.ops[at]!, result));
  }
  if (!('watch' in request) || !request.watch) return [];
  const { kind, path } = request;
  if (err !== OK) return kind === 'exists' && err === NONODE ? [{ kind: 'exist', path }] : [];
  return [{ kind: kind === 'exists' || kind === 'getData' ? 'data' : 'child', path }];
}

/** Returns whether a request becomes a transaction, also if it fails or changes nothing. */
export function takesZxid(request: KeeperRequest): boolean {
  const { kind } = request;
  return !isModelRead(request) && !['multiRead', 'checkNotExists', 'checkStat'].includes(kind);
}

function isModelRead(request: KeeperRequest): request is KeeperRead {
  return 'watch' in request || request.kind === 'listRecursive';
}

function isCheck(request: KeeperWrite): request is Check {
  return request.kind.startsWith('check');
}

function unchanged(err: number): Step {
  return { outcome: { err }, changes: [] };
}

function grants(
  acl: readonly ACL[],
  permission: number,
  { digest }: Pick<Origin, 'digest'>,
): boolean {
  return acl.some(
    ({ perms, id }) => (perms & permission) !== 0 && (id.scheme === 'world' || id.id === digest),
  );
}

/** A request names -1 where any value will do. */
function isWanted(wanted: number | Int64, present: number | Int64): boolean {
  if (typeof wanted === 'number') return wanted === -1 || wanted === present;
  return equalInt64(wanted, INT64_MINUS_ONE) || equalInt64(wanted, present as Int64);
}

function isEphemeral({ stat }: ModelNode): boolean {
  return !equalInt64(stat.ephemeralOwner, INT64_ZERO);
}

/** Sorts siblings as a reply does. Those that it lacks come last. */
function inOrderOf(seen: Outcome | undefined, names: readonly string[]): string[] {
  const known = [...new Set(seen?.names)].filter((name) => names.includes(name));
  return [...known, ...names.filter((name) => !known.includes(name))];
}

function newStat({ zxid, time }: Pick<Origin, 'zxid' | 'time'>): Stat {
  return {
    czxid: zxid,
    mzxid: zxid,
    ctime: time,
    mtime: time,
    version: 0,
    cversion: 0,
    aversion: 0,
    ephemeralOwner: INT64_ZERO,
    dataLength: 0,
    numChildren: 0,
    pzxid: zxid,
  };
}

function withData(node: ModelNode, data: string, { zxid, time }: Origin): ModelNode {
  const version = node.stat.version + 1;
  const stat = { ...node.stat, version, mzxid: zxid, mtime: time, dataLength: data.length };
  return { ...node, data, stat };
}

function join(path: string, name: string): string {
  return path === '/' ? `/${name}` : `${path}/${name}`;
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/';
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
