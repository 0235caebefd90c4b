import type { Int64 } from 'jute-ts';
import type { CreateTxn } from '../../../../protocol/generated/txn.ts';
import { INT64_ZERO, int64Key } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { parentPath } from '../../../../protocol/path.ts';
import { isCounterChild } from '../../../../protocol/raising.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import type { MultiOp, Txn } from '../../../../storage/txn/txn-codec.ts';
import { Violation } from '../../checkers/violation.ts';

/** State of a znode between two changes. */
export type ReferenceNode = {
  readonly data: string;
  readonly czxid: Zxid;
  readonly mzxid: Zxid;
  readonly pzxid: Zxid;
  readonly ctime: Int64;
  readonly mtime: Int64;
  readonly version: number;
  /** Number of creates and deletes of children, starting at -1 for the root node. */
  readonly cversion: number;
  /** Session of an ephemeral node; 0 for other nodes. */
  readonly owner: Int64;
  /** Names, sorted. */
  readonly children: readonly string[];
};

/** A change that triggers watches on a path. */
export type PathChange = {
  /** Number of the transaction in the sequence of all, starting at 1. */
  readonly count: number;
  readonly kind: 'created' | 'deleted' | 'data' | 'children';
};

type Version = { readonly count: number; readonly node: ReferenceNode | null };

const ROOT: ReferenceNode = {
  data: '',
  czxid: INT64_ZERO,
  mzxid: INT64_ZERO,
  pzxid: INT64_ZERO,
  ctime: INT64_ZERO,
  mtime: INT64_ZERO,
  version: 0,
  cversion: -1,
  owner: INT64_ZERO,
  children: ['zookeeper'],
};

/**
 * A simple tree with all its previous states, for comparison. It applies the committed transactions
 * as documented, without the code of the server.
 */
export class ReferenceTree {
  readonly #versions = new Map<string, Version[]>([['/', [{ count: 0, node: ROOT }]]]);
  readonly #changes = new Map<string, PathChange[]>();
  readonly #sessions = new Map<string, { timeoutMs: number; readonly paths: Set<string> }>();
  #count = 0;
  /** The paths that the present multi checks. A raise that a real child carries is logged so. */
  #checked = new Set<string | null>();
  /** Quorum configuration of the last change of the ensemble; null if there was none. */
  members: string | null = null;

  /** Number of applied transactions. */
  get count(): number {
    return this.#count;
  }

  get sessions(): ReadonlyMap<
    string,
    { readonly timeoutMs: number; readonly paths: ReadonlySet<string> }
  > {
    return this.#sessions;
  }

  apply(txn: Txn): void {
    this.#count += 1;
    const { clientId, zxid } = txn.header;
    const key = int64Key(clientId);
    switch (txn.type) {
      case OpCode.createSession:
        if (!this.#sessions.has(key)) {
          this.#sessions.set(key, { timeoutMs: txn.body.timeOut, paths: new Set() });
        }
        break;
      case OpCode.closeSession:
        this.endSession(key, zxid);
        break;
      case OpCode.multi:
        if (txn.body.ops.some(({ type }) => type === OpCode.error)) break;
        this.#checked = new Set(
          txn.body.ops.flatMap((op) => (op.type === OpCode.check ? [op.body.path] : [])),
        );
        for (const op of txn.body.ops) this.#apply(op, txn.header);
        this.#checked.clear();
        break;
      case OpCode.reconfig:
        this.members = Buffer.from(txn.body.data ?? []).toString();
        break;
      case OpCode.setACL:
        throw new Error(`no client of the simulation sends ${txn.type}`);
      default:
        this.#apply(txn, txn.header);
    }
  }

  endSession(key: string, zxid: Zxid): void {
    for (const path of [...(this.#sessions.get(key)?.paths ?? [])]) this.#delete(path, zxid);
    this.#sessions.delete(key);
  }

  /** Returns the node as it was after the first `count` transactions; null if it did not exist. */
  nodeAt(path: string, count: number): ReferenceNode | null {
    const versions = this.#versions.get(path) ?? [];
    for (let i = versions.length - 1; i >= 0; i--) {
      if (versions[i]!.count <= count) return versions[i]!.node;
    }
    return null;
  }

  /** Returns all changes of a path, in order. */
  changesOf(path: string): readonly PathChange[] {
    return this.#changes.get(path) ?? [];
  }

  #apply(op: MultiOp, header: Txn['header']): void {
    const { clientId: session, zxid, time } = header;
    switch (op.type) {
      case OpCode.create:
      case OpCode.create2:
        this.#create(op.body, op.body.ephemeral ? session : INT64_ZERO, header);
        break;
      case OpCode.createContainer:
      case OpCode.createTTL:
        this.#create(op.body, INT64_ZERO, header);
        break;
      case OpCode.delete:
      case OpCode.deleteContainer:
        this.#delete(op.body.path ?? '', zxid);
        break;
      case OpCode.setData: {
        const { path, data, version } = op.body;
        const node = this.#node(path ?? '');
        if (node === null) break;
        if (version <= node.version)
          throw new Violation(
            'NumbersGoUp',
            `${path} gets version ${version} after ${node.version}`,
          );
        const text = Buffer.from(data ?? []).toString();
        this.#put(path ?? '', { ...node, data: text, version, mzxid: zxid, mtime: time }, 'data');
        break;
      }
      case OpCode.check:
      case OpCode.error:
        break;
    }
  }

  #create(
    { path, data, parentCVersion }: Pick<CreateTxn, 'path' | 'data' | 'parentCVersion'>,
    owner: Int64,
    { zxid, time }: Txn['header'],
  ): void {
    const node: ReferenceNode = {
      data: Buffer.from(data ?? []).toString(),
      czxid: zxid,
      mzxid: zxid,
      pzxid: zxid,
      ctime: time,
      mtime: time,
      version: 0,
      cversion: 0,
      owner,
      children: [],
    };
    this.#put(path ?? '', node, 'created');
    if (owner !== INT64_ZERO) this.#sessions.get(int64Key(owner))?.paths.add(path ?? '');
    const mayJump = isCounterChild(path ?? '') || this.#checked.has(parentPath(path ?? ''));
    const raised = mayJump ? parentCVersion : null;
    this.#changeChildren(path ?? '', zxid, (children, name) => [...children, name].sort(), raised);
  }

  #delete(path: string, zxid: Zxid): void {
    const node = this.#node(path);
    if (node === null) return;
    this.#put(path, null, 'deleted');
    this.#sessions.get(int64Key(node.owner))?.paths.delete(path);
    this.#changeChildren(path, zxid, (children, name) => children.filter((each) => each !== name));
  }

  #changeChildren(
    path: string,
    zxid: Zxid,
    change: (children: readonly string[], name: string) => readonly string[],
    raised: number | null = null,
  ): void {
    const slash = path.lastIndexOf('/');
    const parentPath = slash === 0 ? '/' : path.slice(0, slash);
    const parent = this.#node(parentPath);
    if (parent === null) throw new Error(`${path} has no parent`);
    const children = change(parent.children, path.slice(slash + 1));
    const cversion = raised === null ? parent.cversion + 1 : 2 * raised - children.length;
    if (cversion <= parent.cversion)
      throw new Violation('NumbersGoUp', `the counter of ${parentPath} goes back to ${raised}`);
    this.#put(parentPath, { ...parent, children, cversion, pzxid: zxid }, 'children');
  }

  #node(path: string): ReferenceNode | null {
    return this.#versions.get(path)?.at(-1)?.node ?? null;
  }

  #put(path: string, node: ReferenceNode | null, kind: PathChange['kind']): void {
    const count = this.#count;
    const versions = this.#versions.get(path) ?? [];
    versions.push({ count, node });
    this.#versions.set(path, versions);
    const changes = this.#changes.get(path) ?? [];
    changes.push({ count, kind });
    this.#changes.set(path, changes);
  }
}
