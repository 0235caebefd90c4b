import assert from 'node:assert/strict';
import type { TurnClock } from '../../../lib/clock.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL, Stat } from '../../../protocol/generated/data.ts';
import { INT64_ZERO, int64FromNumber } from '../../../protocol/int64.ts';
import { parentPath } from '../../../protocol/path.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import { userOfIds } from '../../../subtree/tree/acls.ts';
import type {
  ChildList,
  TreeEntry,
  TreePort,
  TreeUser,
  Unread,
  WriteOp,
  WriteOutcome,
  WriteSession,
} from '../../../subtree/tree/tree-port.ts';
import type { TreeRequest } from '../../../subtree/tree/tree-walk.ts';

type Znode = {
  readonly data: Buffer | null;
  readonly acl: readonly ACL[];
  readonly version: number;
};

const EMPTY: Znode = { data: null, acl: OPEN_ACL_UNSAFE, version: 0 };

/** A small tree that other clients can change just before a write. */
export class MemoryTree implements TreePort {
  maxRequestBytes: number = 1 << 20;
  nodes: Map<string, Znode> = new Map([['/', EMPTY]]);
  /** Znodes that may not be read. */
  readonly denied: Set<string> = new Set();
  /** Gets the number of the write, from 1. An ErrorCode other than OK refuses the write. */
  beforeWrite: (count: number) => number = () => ErrorCode.OK;
  writeCount = 0;
  readonly request: TreeRequest & { clock: TurnClock } = {
    tree: this,
    clock: {
      monotonicMs: () => 0,
      afterTurn: (run: () => void) => queueMicrotask(run),
    } as TurnClock,
    signal: new AbortController().signal,
  };

  constructor(...paths: readonly string[]) {
    for (const path of paths) this.put(path);
  }

  /** All paths but the root, sorted. */
  get paths(): string[] {
    return [...this.nodes.keys()].sort().slice(1);
  }

  put(path: string, fields: Partial<Znode> = {}): void {
    this.nodes.set(path, { ...EMPTY, ...fields });
  }

  async user(): Promise<TreeUser> {
    return userOfIds([]);
  }

  async permits(): Promise<boolean> {
    return true;
  }

  async sync(): Promise<void> {}

  async openState(): Promise<string> {
    return 'it is a model';
  }

  lastZxid(): Stat['czxid'] {
    return int64FromNumber(1 + Math.max(...[...this.nodes.values()].map((it) => it.version)));
  }

  async node(): Promise<Unread> {
    return 'missing';
  }

  async read(paths: readonly string[]): Promise<(TreeEntry | Unread)[]> {
    return paths.map((path) => {
      const node = this.nodes.get(path);
      if (node === undefined) return 'missing';
      return this.denied.has(path)
        ? 'denied'
        : {
            data: node.data,
            acl: node.acl,
            stat: this.statOf(path),
            lifetime: { kind: 'persistent' },
          };
    });
  }

  async children(path: string): Promise<ChildList | Unread> {
    const names = this.#childrenOf(path).map((it) => it.slice(it.lastIndexOf('/') + 1));
    return { names, stat: this.statOf(path) };
  }

  async canRaise(): Promise<boolean> {
    return false;
  }

  write<T>(work: (session: WriteSession) => Promise<T>): Promise<T> {
    return work({
      id: INT64_ZERO,
      multi: async (ops) => this.#commit(ops, (op) => this.#apply(op)),
      setAcl: async (path, acl, aversion) =>
        this.#commit([{ path }], () => {
          if (!this.nodes.has(path)) return ErrorCode.NONODE;
          if (aversion > 0) return ErrorCode.BADVERSION;
          this.put(path, { ...this.nodes.get(path), acl });
          return ErrorCode.OK;
        }),
    });
  }

  statOf(path: string): Stat {
    const { data, version } = this.nodes.get(path) ?? assert.fail(`${path} does not exist`);
    const [zxid, zero] = [int64FromNumber(1), INT64_ZERO];
    return {
      ...{
        czxid: zxid,
        mzxid: int64FromNumber(1 + version),
        pzxid: zxid,
        ctime: zero,
        mtime: zero,
      },
      ...{ version, cversion: 0, aversion: 0, ephemeralOwner: zero },
      ...{ dataLength: data?.length ?? 0, numChildren: this.#childrenOf(path).length },
    };
  }

  #commit<Op extends { readonly path: string }>(
    ops: readonly Op[],
    apply: (op: Op) => number,
  ): WriteOutcome {
    const refusal = this.beforeWrite(++this.writeCount);
    if (refusal !== ErrorCode.OK) return { kind: 'refused', code: refusal, index: 0 };
    const before = new Map(this.nodes);
    for (const [index, op] of ops.entries()) {
      const code = apply(op);
      if (code === ErrorCode.OK) continue;
      this.nodes = before;
      return { kind: 'refused', code, index };
    }
    const results = ops.map(({ path }) => ({
      path,
      stat: this.nodes.has(path) ? this.statOf(path) : null,
    }));
    return { kind: 'done', zxid: int64FromNumber(this.writeCount), results };
  }

  #apply(op: WriteOp): number {
    if (op.kind === 'raise') return ErrorCode.UNIMPLEMENTED;
    const { path } = op;
    const node = this.nodes.get(path);
    if (op.kind === 'create') {
      if (!this.nodes.has(parentPath(path))) return ErrorCode.NONODE;
      if (node !== undefined) return ErrorCode.NODEEXISTS;
      this.put(path, { data: op.data, acl: op.acl });
      return ErrorCode.OK;
    }
    if (node === undefined) return ErrorCode.NONODE;
    if (op.version !== -1 && op.version !== node.version) return ErrorCode.BADVERSION;
    if (op.kind === 'setData')
      this.put(path, { ...node, data: op.data, version: node.version + 1 });
    if (op.kind !== 'delete') return ErrorCode.OK;
    if (this.#childrenOf(path).length > 0) return ErrorCode.NOTEMPTY;
    this.nodes.delete(path);
    return ErrorCode.OK;
  }

  #childrenOf(path: string): string[] {
    return this.paths.filter((it) => parentPath(it) === path);
  }
}
