import type { ACL } from '../../protocol/generated/data.ts';
import { parentPath } from '../../protocol/path.ts';
import { Permission } from '../../protocol/permission.ts';
import type {
  Change,
  ChangesQuery,
  Gap,
  NodeValue,
  PastNode,
  Timeline,
} from '../../storage/timeline/timeline-types.ts';
import { ApiError } from '../api/api-error.ts';
import type { AclView } from '../api/api-json.ts';

/** Bits of what the ACLs of today give to a visitor for the past of a path. */
export const PresentRight = {
  /** READ on the znode or, if it is gone, on its nearest ancestor. */
  READ: 1,
  /** ADMIN on the znode. Also set if it is gone: then the old ACL alone decides about hashes. */
  ADMIN: 2,
} as const;

/** What a visitor sees of an old value. */
export type View = AclView | 'denied';
export type ViewedValue = NodeValue & { readonly view: View };
export type ViewedChange = Change & {
  readonly before: ViewedValue | null;
  readonly after: ViewedValue | null;
};
export type ViewedNode = { readonly node: PastNode; readonly view: View };

/** Removes from the past what a visitor may not see. */
export interface PastRights {
  /** Rejects with ApiError NO_AUTH unless the ACLs of today let the visitor read `top`. */
  checkTop(top: string): Promise<void>;
  /** Leaves out the subtrees of denied nodes. The nodes must come depth first. */
  nodes(nodes: AsyncGenerator<PastNode>): AsyncGenerator<ViewedNode>;
  changes(timeline: Timeline, query: ChangesQuery): AsyncGenerator<ViewedChange | Gap>;
}

/** The rights of a user who can read the files. */
export const ALL_RIGHTS: PastRights = {
  checkTop: async () => {},
  async *nodes(nodes) {
    for await (const node of nodes) yield { node, view: 'whole' };
  },
  async *changes(timeline, query) {
    const whole = (value: NodeValue | null): ViewedValue | null =>
      value && withView(value, 'whole');
    for await (const it of timeline.changes(query)) {
      yield it.kind === 'gap' ? it : withValues(it, whole(it.before), whole(it.after));
    }
  },
};

export type VisitorPorts = {
  /** Returns whether an ACL gives a permission to the visitor. */
  permits(acl: readonly ACL[], permission: number): boolean;
  /** Resolves with the bits of `PresentRight` for each path. One call at a time. */
  presentRights(paths: readonly string[]): Promise<Uint8Array>;
  /** Resolves after the events that are ready were handled. */
  nextTurn(): Promise<void>;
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
 * The rights of a visitor. A value needs READ on its znode, and a name needs READ on each znode
 * from the top of the query to its parent: by the ACLs of that time, and by those of today.
 */
export class VisitorRights implements PastRights {
  readonly #ports: VisitorPorts;

  constructor(ports: VisitorPorts) {
    this.#ports = ports;
  }

  async checkTop(top: string): Promise<void> {
    if (canRead((await this.#ask([top])).get(top))) return;
    throw new ApiError(
      'NO_AUTH',
      `cannot read the past of ${top}: today's ACL of it, or of its nearest ancestor, denies READ`,
      'log in as a user that the ACL names',
    );
  }

  async *nodes(nodes: AsyncIterator<PastNode>): AsyncGenerator<ViewedNode> {
    let hidden: string | null = null;
    const isHidden = (path: string): boolean => hidden !== null && path.startsWith(hidden);
    for await (const burst of this.#bursts(nodes)) {
      const today = await this.#ask(burst.map(({ path }) => path).filter((it) => !isHidden(it)));
      for (const node of burst) {
        if (isHidden(node.path)) continue;
        const view = this.#viewOf(node.acl, today.get(node.path));
        if (view === 'denied') hidden = node.path === '/' ? '/' : `${node.path}/`;
        yield { node, view };
      }
    }
  }

  async *changes(timeline: Timeline, query: ChangesQuery): AsyncGenerator<ViewedChange | Gap> {
    const top = query.path;
    const changes = timeline.changes({ ...query, hasAncestorAcls: true });
    for await (const burst of this.#bursts(changes)) {
      const paths = new Set<string>();
      for (const it of burst) {
        if (it.kind === 'gap') continue;
        for (let path = it.path; !paths.has(path); path = parentPath(path)) {
          paths.add(path);
          if (path === top) break;
        }
      }
      const today = await this.#ask([...paths]);
      for (const it of burst) {
        const viewed = it.kind === 'gap' ? it : this.#viewChange(top, it, today);
        if (viewed !== null) yield viewed;
      }
    }
  }

  #viewChange(top: string, change: Change, today: Map<string, number>): ViewedChange | null {
    const { path, op, ancestorAcls } = change;
    for (let level = 0, above = path; above !== top; level++) {
      above = parentPath(above);
      const acl = ancestorAcls?.[level] ?? 'unknown';
      if (this.#viewOf(acl, today.get(above)) === 'denied') return null;
    }
    const bits = today.get(path);
    // The list of children shows a create or delete, but no other change (CVE-2026-59739).
    if (!canRead(bits) && (op === 'set' || op === 'acl')) return null;
    const viewed = (value: NodeValue | null): ViewedValue | null => {
      if (value === null) return null;
      const view = this.#viewOf(value.acl, bits);
      if (view !== 'denied') return withView(value, view);
      // The visitor may have had the right, but the files do not show it.
      const isUnknown = value.acl === 'unknown' && canRead(bits);
      return withView(NOTHING_KNOWN, isUnknown ? 'masked' : 'denied');
    };
    return withValues(change, viewed(change.before), viewed(change.after));
  }

  #viewOf(known: readonly ACL[] | 'unknown', today: number | undefined): View {
    const acl = known === 'unknown' ? UNKNOWN_ACL : known;
    if (!canRead(today) || !this.#ports.permits(acl, Permission.READ)) return 'denied';
    const isAdmin = (today & PresentRight.ADMIN) !== 0;
    return isAdmin && this.#ports.permits(acl, Permission.ADMIN) ? 'whole' : 'masked';
  }

  async #ask(paths: readonly string[]): Promise<Map<string, number>> {
    const answers = new Map<string, number>();
    for (let start = 0, end = 0; start < paths.length; start = end) {
      const limit = Math.min(paths.length, start + QUESTION.paths);
      for (let length = 0; end < limit && length < QUESTION.characters; end++) {
        length += paths[end]!.length;
      }
      const bits = await this.#ports.presentRights(paths.slice(start, end));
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
      for (next = null; next === null && burst.length < QUESTION.paths; ) {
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

function canRead(bits: number | undefined): bits is number {
  return ((bits ?? 0) & PresentRight.READ) !== 0;
}
