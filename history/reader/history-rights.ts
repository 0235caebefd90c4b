import { ACL_REMEDY } from '../../lib/text/acl-remedy.ts';
import { TextMap, TextSet } from '../../lib/text-map.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { Permission } from '../../protocol/permission.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type {
  Change,
  ChangesQuery,
  Gap,
  HistoricalNode,
  NodesQuery,
  NodeValue,
  StoredHistory,
} from '../../storage/history-types.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import type { AclView } from '../../subtree/api/api-json.ts';
import { type Ancestor, Ancestry } from '../files/ancestry.ts';
import { type IdleParts, LaterAcls } from './later-acls.ts';

/** Bits of what the ACLs of today give to a caller for the history of a path. */
export const PresentRight = {
  /** READ on the znode or, if it is gone, on its nearest ancestor. */
  READ: 1,
  /** ADMIN on the znode. Also set if it is gone: then the old ACLs decide about hashes. */
  ADMIN: 2,
  /** The znode has existed since the zxid of the question. */
  LASTED: 4,
} as const;

/** What a caller sees of an old value. */
export type View = AclView | 'denied';
export type ViewedValue = NodeValue & { readonly view: View };
export type ViewedChange = Change & {
  readonly before: ViewedValue | null;
  readonly after: ViewedValue | null;
};
export type ViewedNode = { readonly node: HistoricalNode; readonly view: View };

/** Removes from the past what a caller may not see. */
export interface HistoryRights {
  /** Whether an ACL can hide anything. Whether one does is itself a secret. */
  readonly aclsApply: boolean;
  /** Whether `world:anyone` grants no old values. */
  readonly isNamedOnly: boolean;
  /** Leaves out the subtrees of denied nodes. */
  nodes(storedHistory: StoredHistory, query: NodesQuery): AsyncGenerator<ViewedNode>;
  changes(storedHistory: StoredHistory, query: ChangesQuery): AsyncGenerator<ViewedChange | Gap>;
}

/** The rights of a user who can read the files. */
export const ALL_RIGHTS: HistoryRights = {
  aclsApply: false,
  isNamedOnly: false,
  async *nodes(storedHistory, query) {
    for await (const node of storedHistory.nodesAt(query)) yield { node, view: 'whole' };
  },
  async *changes(storedHistory, query) {
    const whole = (value: NodeValue | null): ViewedValue | null =>
      value && withView(value, 'whole');
    for await (const it of storedHistory.changes(query)) {
      yield it.kind === 'gap' ? it : withValues(it, whole(it.before), whole(it.after));
    }
  },
};

export type CallerPorts = {
  /** Returns whether an ACL gives a permission to the caller. */
  permits(acl: readonly ACL[], permission: number): boolean;
  /** Returns whether an entry that names the caller gives READ. Absent if the past needs none. */
  readonly names?: (acl: readonly ACL[]) => boolean;
  /** Resolves with the bits of `PresentRight` for each path. One call at a time. */
  presentRights(paths: readonly string[], since: Zxid): Promise<Uint8Array>;
  /** Returns what the caller's earlier queries about a subtree have left. */
  idlePartsOf(subtree: string): IdleParts;
  /** As in `LaterAclsOptions`. */
  readonly maxBytes: number;
  /** Resolves after the events that are ready were handled. */
  nextTurn(): Promise<void>;
};

type Rights = {
  /** The bits of `PresentRight` by path. */
  readonly today: TextMap<number>;
  readonly later: LaterAcls;
  readonly gaps: readonly Gap[];
};

/** Limits of one question, which the main thread of the server answers in one step. */
const QUESTION = { paths: 256, characters: 64 << 10 } as const;
/** Stands for an ACL that the files lack: only the super user and `skipACL` pass. */
const UNKNOWN_ACL: readonly ACL[] = [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }];
const NOTHING_KNOWN = {
  data: 'unknown',
  version: 'unknown',
  acl: 'unknown',
  lifetime: 'unknown',
} as const;

/**
 * The rights of a caller. A value needs READ on its znode, and a name needs READ on each znode
 * from the top of the query to its parent: by the ACLs of that time, by those of today, and by
 * those in between (`LaterAcls`). The caller has checked today's ACL for the top, at the very
 * transaction with which the history ends.
 *
 * With `names`, the ACL of that time must also name the caller: that of the znode for a value, and
 * that of the znode or its parent for a name. A later ACL cannot replace it, because any client can
 * give itself one on an open znode, or by creating the path again.
 */
export class CallerRights implements HistoryRights {
  readonly #ports: CallerPorts;

  constructor(ports: CallerPorts) {
    this.#ports = ports;
  }

  get aclsApply(): boolean {
    return this.isNamedOnly || !this.#ports.permits(UNKNOWN_ACL, Permission.READ);
  }

  get isNamedOnly(): boolean {
    return this.#ports.names !== undefined;
  }

  async *nodes(storedHistory: StoredHistory, query: NodesQuery): AsyncGenerator<ViewedNode> {
    const { later, gaps: allGaps } = await this.#since(storedHistory, query);
    const gaps = allGaps.filter(({ after }) => compareInt64(query.zxid, after.zxid) <= 0);
    await later.goBackTo(query.zxid, 'state');
    if (later.hidesAll) throw hiddenByAncestor(query.path);
    const isPresent = equalInt64(query.zxid, (await storedHistory.reach()).to.zxid);
    let hidden: string | null = null;
    const isHidden = (path: string): boolean => hidden !== null && path.startsWith(hidden);
    for await (const burst of this.#bursts(storedHistory.nodesAt(query))) {
      const paths = burst.map(({ path }) => path).filter((it) => !isHidden(it));
      const rights = { later, gaps, today: await this.#ask(paths, gaps) };
      for (const node of burst) {
        if (isHidden(node.path)) continue;
        const bits = bitsOf(node.path, rights);
        const view = isPresent || this.#names(node.acl) ? this.#viewOf(node.acl, bits) : 'denied';
        if (view === 'denied') hidden = node.path === '/' ? '/' : `${node.path}/`;
        else if (mayLackAcl(query.zxid, bits, gaps)) {
          throw new ApiError(
            'IN_GAP',
            `cannot read ${node.path} at that time: it was deleted since, and its last ACL may be in a gap of the logs`,
            'query another member, or read the files with --from',
          );
        }
        yield { node, view };
      }
    }
  }

  async *changes(
    storedHistory: StoredHistory,
    query: ChangesQuery,
  ): AsyncGenerator<ViewedChange | Gap> {
    const top = query.path;
    const subtree = { path: top, ...(!query.isRecursive && { depth: 0 }) };
    const { later, gaps } = await this.#since(storedHistory, subtree);
    const changes = storedHistory.changes({ ...query, hasAncestorAcls: true });
    for await (const burst of this.#bursts(changes)) {
      const paths = new TextSet();
      // The value of an ancestor is its entry in `today`, once that has been looked up.
      const ancestry = new Ancestry<number | undefined>(top, (path) => void paths.add(path));
      for (const it of burst) {
        if (it.kind === 'gap') continue;
        ancestry.parentOf(it.path);
        paths.add(it.path);
      }
      const today = await this.#ask([...paths.keys()], gaps);
      const rights = { later, gaps, today };
      for (const it of burst) {
        if (it.kind === 'change' && later.hasStepsFrom(it.zxid)) {
          await later.goBackTo(it.zxid, 'changes');
        }
        if (later.hidesAll && query.needsAll === true) throw hiddenByAncestor(top);
        if (later.hidesAll) return;
        const viewed =
          it.kind === 'gap' ? it : this.#viewChange(it, ancestry.parentOf(it.path), rights);
        if (viewed !== null) yield viewed;
      }
    }
  }

  async #since(
    storedHistory: StoredHistory,
    subtree: Pick<NodesQuery, 'path' | 'depth'>,
  ): Promise<Omit<Rights, 'today'>> {
    const { permits, idlePartsOf, maxBytes } = this.#ports;
    const idleParts = idlePartsOf(`${subtree.depth}${subtree.path}`);
    const passesAll = permits(UNKNOWN_ACL, Permission.READ);
    const parts = passesAll ? [] : storedHistory.aclLog(subtree);
    const { gaps, to } = await storedHistory.reach();
    const [bits = 0] = await this.#ports.presentRights([subtree.path], to.zxid);
    const hasTop = (bits & PresentRight.LASTED) !== 0;
    return {
      later: new LaterAcls(parts, { permits, idleParts, hasTop, maxBytes }),
      gaps: passesAll ? [] : gaps,
    };
  }

  #viewChange(
    change: Change,
    parent: Ancestor<number | undefined> | null,
    rights: Rights,
  ): ViewedChange | null {
    const { path, op, ancestorAcls } = change;
    const isListed = op === 'create' || op === 'delete';
    const acls = [change.before?.acl, change.after?.acl, isListed ? change.parentAcl : undefined];
    if (!acls.some((it) => it !== undefined && this.#names(it))) return null;
    for (let level = 0, above = parent; above !== null; level++, above = above.parent) {
      above.value ??= rights.today.get(above.path) ?? 0;
      if (!canRead(above.value) || rights.later.hides(above.path)) return null;
      const acl = ancestorAcls?.[level] ?? 'unknown';
      if (!this.#ports.permits(acl === 'unknown' ? UNKNOWN_ACL : acl, Permission.READ)) return null;
    }
    const bits = bitsOf(path, rights);
    // The list of children shows a create or delete, but no other change (CVE-2026-59739).
    if (!canRead(bits) && !isListed) return null;
    const acl = change.after?.acl ?? 'unknown';
    const isDenied = op === 'set' && acl !== 'unknown' && this.#viewOf(acl, bits) === 'denied';
    if (isDenied && !rights.later.lifts(path, acl)) return null;
    const viewed = (value: NodeValue | null): ViewedValue | null => {
      if (value === null) return null;
      const view = this.#names(value.acl) ? this.#viewOf(value.acl, bits) : 'denied';
      // The caller may have had the right, but the files do not show it.
      const isUnknown =
        view === 'denied'
          ? value.acl === 'unknown' && canRead(bits)
          : mayLackAcl(change.zxid, bits, rights.gaps);
      if (isUnknown) return withView(NOTHING_KNOWN, 'masked');
      return withView(view === 'denied' ? NOTHING_KNOWN : value, view);
    };
    return withValues(change, viewed(change.before), viewed(change.after));
  }

  #names(acl: readonly ACL[] | 'unknown'): boolean {
    return this.#ports.names?.(acl === 'unknown' ? UNKNOWN_ACL : acl) ?? true;
  }

  #viewOf(known: readonly ACL[] | 'unknown', bits: number): View {
    const acl = known === 'unknown' ? UNKNOWN_ACL : known;
    if (!canRead(bits) || !this.#ports.permits(acl, Permission.READ)) return 'denied';
    const isAdmin = (bits & PresentRight.ADMIN) !== 0;
    return isAdmin && this.#ports.permits(acl, Permission.ADMIN) ? 'whole' : 'masked';
  }

  async #ask(paths: readonly string[], gaps: readonly Gap[]): Promise<TextMap<number>> {
    const since = gaps[0]?.after.zxid ?? INT64_ZERO;
    const answers = new TextMap<number>();
    for (let start = 0, end = 0; start < paths.length; start = end) {
      const limit = Math.min(paths.length, start + QUESTION.paths);
      for (let length = 0; end < limit && length < QUESTION.characters; end++) {
        length += paths[end]!.length;
      }
      const bits = await this.#ports.presentRights(paths.slice(start, end), since);
      for (let at = start; at < end; at++) answers.set(paths[at]!, bits[at - start]!);
    }
    return answers;
  }

  /** Groups the items that arrive without a wait, so that one question serves many. */
  async *#bursts<T>(items: AsyncIterator<T>): AsyncGenerator<readonly T[]> {
    let next: Promise<IteratorResult<T>> | null = null;
    for (;;) {
      const first: IteratorResult<T> = await (next ?? items.next());
      if (first.done === true) return;
      const burst = [first.value];
      const turn = this.#ports.nextTurn();
      for (next = null; next === null && burst.length < QUESTION.paths;) {
        const pending = items.next();
        // An error is thrown after this burst, if the consumer continues.
        const result = await Promise.race([pending, turn]).catch(() => undefined);
        if (result === undefined || result.done === true) next = pending;
        else burst.push(result.value);
      }
      yield burst;
    }
  }
}

/** Names each field, because a spread that adds one is many times slower in V8. */
function withView(value: NodeValue, view: View): ViewedValue {
  const { data, version, acl, lifetime, sequence, aversion = 'unknown' } = value;
  if (sequence === undefined) return { data, version, acl, lifetime, view };
  return { data, version, acl, lifetime, sequence, aversion, view };
}

function withValues(
  { kind, zxid, wallMs, session, op, cause, path, parentAcl }: Change,
  before: ViewedValue | null,
  after: ViewedValue | null,
): ViewedChange {
  return { kind, zxid, wallMs, session, op, cause, path, before, after, parentAcl };
}

function hiddenByAncestor(path: string): ApiError {
  return new ApiError(
    'NO_AUTH',
    `cannot read ${path} at that time: an ACL that an ancestor has had since denies READ`,
    ACL_REMEDY,
  );
}

/** Returns the bits of `PresentRight` that the later ACLs leave. */
function bitsOf(path: string, { today, later }: Rights): number {
  const bits = later.hides(path) ? 0 : (today.get(path) ?? 0);
  return later.masks(path) ? bits & ~PresentRight.ADMIN : bits;
}

/** Returns whether a gap after `zxid` may have the last ACL of a znode. */
function mayLackAcl(zxid: Zxid, bits: number, gaps: readonly Gap[]): boolean {
  if (gaps.length === 0 || (bits & PresentRight.LASTED) !== 0) return false;
  return compareInt64(zxid, gaps.at(-1)!.after.zxid) <= 0;
}

function canRead(bits: number): boolean {
  return (bits & PresentRight.READ) !== 0;
}
