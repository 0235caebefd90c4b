import type { Int64 } from 'jute-ts';
import { copyWords } from '../../lib/copy-bytes.ts';
import type { Spool } from '../../lib/spool.ts';
import { TextMap } from '../../lib/text-map.ts';
import { viewOf } from '../../lib/view-of.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import type { ChangeOp } from '../../storage/history-types.ts';
import {
  dataOf,
  type SnapshotNode,
  STAT_PERSISTED_BYTES,
  statOf,
} from '../../storage/tree/node-record.ts';
import type { LoggedOp } from './block-reader.ts';
import {
  applyChildren,
  applyOp,
  type ChildrenStep,
  joinChildren,
  type NodeSteps,
  type ReplayedNode,
} from './node-replay.ts';
import { fromSortKey, toSortKey } from './path-filter.ts';
import type { KeptData, Scratch } from './scratch.ts';

/** The steps as short JSON. `key` is the path in a form that sorts as `comparePaths` does. */
type Step = BaseStep | OpStep | ParentStep;
type BaseStep = [key: string, kind: 'base', data: KeptData, acl: number, stat: string];
type ParentStep = [key: string, kind: 'children', step: ChildrenStep];
/** `order` counts the operations of the replay. */
export type OpStep = [
  key: string,
  kind: ChangeOp,
  data: KeptData,
  acl: number,
  order: number,
  fields: number[],
];

export type KeptNode = ReplayedNode<KeptData>;

/** Receives the znodes depth first, and the life of each oldest first. Nodes change afterwards. */
export type StepVisitor = {
  onBaseNode?(path: string, node: KeptNode): void;
  onOp?(op: LoggedOp<KeptData>, step: OpStep, before: KeptNode | undefined): void;
  /** For a znode that exists after its last step. */
  onEnd?(path: string, node: KeptNode): void;
};

/** Limit of the parents whose steps are joined in memory. */
const MAX_JOINED = 4096;

/** Sorts the steps of a replay by path, so that only one znode at a time needs to be in memory. */
export class SortedSteps implements NodeSteps {
  readonly #scratch: Scratch;
  readonly #isWanted: (path: string) => boolean;
  readonly #spool: Spool<Step>;
  readonly #waiting: Step[] = [];
  readonly #joined = new TextMap<ChildrenStep>();
  readonly #stat = Buffer.alloc(STAT_PERSISTED_BYTES);
  readonly #statView = viewOf(this.#stat);
  #opCount = 0;

  constructor(scratch: Scratch, isWanted: (path: string) => boolean) {
    this.#scratch = scratch;
    this.#isWanted = isWanted;
    this.#spool = scratch.newSpool();
  }

  onBaseNode(path: string, node: SnapshotNode, acl: readonly ACL[]): void {
    if (!this.#isWanted(path)) return;
    const scratch = this.#scratch;
    copyWords(node.stat, node.statAt, this.#statView, 0, STAT_PERSISTED_BYTES);
    const stat = this.#stat.toString('base64');
    this.#waiting.push([
      toSortKey(path),
      'base',
      scratch.keep(dataOf(node)),
      scratch.keyOf(acl),
      stat,
    ]);
  }

  onOp(op: LoggedOp): void {
    if (!this.#isWanted(op.path)) return;
    this.#addJoined(op.path);
    this.#waiting.push(toStep(op, ++this.#opCount, this.#scratch));
  }

  onChildren(parent: string, step: ChildrenStep): void {
    const older = this.#joined.get(parent);
    if (older !== undefined) this.#joined.set(parent, joinChildren(older, step));
    else if (this.#isWanted(parent)) this.#joined.set(parent, step);
  }

  async drain(maxJoined: number = MAX_JOINED): Promise<void> {
    if (this.#joined.size > maxJoined)
      for (const path of this.#joined.keys()) this.#addJoined(path);
    for (const step of this.#waiting.splice(0)) await this.#spool.add(step);
    await this.#scratch.flush();
  }

  /** Applies all steps. Yields now and then, and at the end, for the caller to take results. */
  async *apply(visitor: StepVisitor): AsyncGenerator<void> {
    await this.drain(0);
    let key = '';
    let node: KeptNode | undefined;
    for await (const batch of this.#spool.batches()) {
      for (const step of batch) {
        if (step[0] !== key) {
          if (node !== undefined) visitor.onEnd?.(fromSortKey(key), node);
          key = step[0];
          node = undefined;
        }
        node = this.#applyStep(node, step, visitor);
      }
      yield;
    }
    if (node !== undefined) visitor.onEnd?.(fromSortKey(key), node);
    await this.#spool.close();
    yield;
  }

  #applyStep(node: KeptNode | undefined, step: Step, visitor: StepVisitor): KeptNode | undefined {
    if (step[1] === 'children') {
      if (node !== undefined) applyChildren(node, step[2]);
      return node;
    }
    if (step[1] !== 'base') {
      const op = fromStep(step, step[2], this.#scratch);
      visitor.onOp?.(op, step, node);
      return applyOp(node, op);
    }
    this.#stat.write(step[4], 'base64');
    const stat = statOf({ stat: this.#statView, statAt: 0 });
    const first = { data: step[2], acl: this.#scratch.aclOf(step[3]), stat, childCount: 0 };
    visitor.onBaseNode?.(fromSortKey(step[0]), first);
    return first;
  }

  #addJoined(path: string): void {
    const step = this.#joined.get(path);
    if (step === undefined) return;
    this.#joined.delete(path);
    this.#waiting.push([toSortKey(path), 'children', step]);
  }
}

function toStep(logged: LoggedOp, order: number, scratch: Scratch): OpStep {
  const { txn, op, path, data, acl, owner, value, version, isHelper } = logged;
  const { zxid, session, wallMs, type } = txn;
  const fields = [zxid.hi, zxid.lo, session.hi, session.lo, owner.hi, owner.lo];
  fields.push(wallMs, type, value, version, Number(isHelper));
  return [toSortKey(path), op, scratch.keep(data), scratch.keyOf(acl), order, fields];
}

/** Returns the operation of a step, with this form of its data. */
export function fromStep<Data>(
  [key, op, , acl, , fields]: OpStep,
  data: Data,
  scratch: Scratch,
): LoggedOp<Data> {
  const int = (at: number): number => fields[at]! | 0;
  const long = (at: number): Int64 => ({ hi: int(at), lo: int(at + 1) });
  return {
    txn: { zxid: long(0), wallMs: fields[6]!, session: long(2), type: int(7) },
    op,
    path: fromSortKey(key),
    data,
    acl: scratch.aclOf(acl),
    owner: long(4),
    value: int(8),
    version: int(9),
    isHelper: int(10) === 1,
  };
}
