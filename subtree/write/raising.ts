/**
 * Brings the counters of written znodes to those of their originals. Okapi's leader lets them jump
 * (protocol/raising.ts). Elsewhere each number takes a write, so only short distances are made up.
 */

import { childPath } from '../../lib/text/znode-path.ts';
import { CreateMode } from '../../protocol/create-mode.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import { COUNTER_CHILD, canJumpTo } from '../../protocol/raising.ts';
import { ApiError } from '../api/api-error.ts';
import {
  COUNTER_NAMES,
  type Counters,
  countersOf,
  lowerCounters,
  NO_COUNTERS,
  shortfall,
} from '../tree/counters.ts';
import { Findings } from '../tree/findings.ts';
import type { PresentNode } from '../tree/present-nodes.ts';
import type { TreePort, WriteOp } from '../tree/tree-port.ts';
import type { NodeChange, NodeCreation, NodeUpdate } from './node-change.ts';

/** Why counters of a znode stay lower. */
export type BehindReason = 'tooFar' | 'nearEnd' | 'notPermitted' | 'busy';

export const BEHIND_REASONS: Readonly<Record<BehindReason, string>> = {
  tooFar: 'this server or its leader cannot set counters, and they are too high to count up to',
  nearEnd: 'a counter is too near the end of its range, where numbers repeat',
  notPermitted: 'the ACL does not permit raising counters, which takes ADMIN and WRITE',
  busy: 'a client kept writing, so the version could not be raised',
};

/** Numbers that one run counts up one by one, and further ones for each znode that it writes. */
const FREE_STEPS = 5000;
const STEPS_PER_ZNODE = 10;
/** A step of a version writes the data again, and counts once more for each such size. */
const STEP_BYTES = 4096;
const NAMED_ZNODES = 100;

/** The way of one znode to its counters. */
export class Raising {
  readonly #change: NodeCreation | NodeUpdate;
  readonly #wanted: Record<keyof Counters, number>;
  /** Whether one write can skip numbers. */
  readonly jumps: boolean;
  /** What the znode has for certain, after its own change and what has been committed. */
  sequence: number;
  version: number;
  /** Children whose creation is not committed yet. */
  comingChildren = 0;
  /** Whether no further children come, so that the steps are known and paid for. */
  isSettled = false;
  /** Whether it is done after the multi of the change, because it does not fit. */
  isApart = false;
  /** Whether the version is raised after that multi, because another client writes the znode. */
  isContended = false;

  constructor(change: NodeCreation | NodeUpdate, { jumps }: { readonly jumps: boolean }) {
    const start = startOf(change);
    this.#change = change;
    this.#wanted = { ...change.counters! };
    this.jumps = jumps;
    this.sequence = start.sequence;
    this.version = start.version;
  }

  get wanted(): Counters {
    return this.#wanted;
  }

  /** The numbers that are missing after the change, and after the coming children. */
  lacks(name: keyof Counters): number {
    const reached =
      name === 'sequence'
        ? this.sequence + this.comingChildren
        : name === 'version'
          ? this.version
          : startOf(this.#change).aversion;
    return shortfall(reached, this.#wanted[name]);
  }

  giveUp(name: keyof Counters): void {
    this.#wanted[name] = 0;
  }

  /** The permissions that it needs on its znode. A jump in the multi that creates it needs none. */
  needs(names: readonly (keyof Counters)[] = COUNTER_NAMES): number {
    const { ADMIN, WRITE, CREATE, DELETE } = Permission;
    const isFree = this.jumps && this.#change.kind === 'create' && !this.isApart;
    const needed = {
      sequence: isFree ? 0 : this.jumps ? ADMIN : CREATE | DELETE,
      version: isFree ? 0 : this.jumps ? ADMIN | WRITE : WRITE,
      aversion: ADMIN,
    };
    return names.reduce((sum, name) => (this.lacks(name) > 0 ? sum | needed[name] : sum), 0);
  }

  /** Returns the operations of the change, with those that raise the version. */
  withVersion(ops: readonly WriteOp[]): readonly WriteOp[] {
    if (this.isApart || this.isContended || this.lacks('version') === 0) return ops;
    const last = ops.at(-1);
    if (this.jumps && last !== undefined && 'data' in last) {
      return ops.with(-1, { minVersion: this.#wanted.version, ...last });
    }
    return [...ops, ...this.versionOps(dataOf(this.#change) as Buffer | null)];
  }

  /** Returns writes of the data that the znode has at `version`. They fail at any other. */
  versionOps(data: Buffer | null): WriteOp[] {
    const set = { kind: 'setData', path: this.#change.path, data, version: this.version } as const;
    const count = this.lacks('version');
    if (this.jumps) return count === 0 ? [] : [{ ...set, minVersion: this.#wanted.version }];
    const length = this.isSettled ? count : 0;
    return Array.from({ length }, (_, at) => ({ ...set, version: (this.version + at) | 0 }));
  }

  /**
   * Returns groups of operations for the end of a multi. A jump does not wait for the children of
   * later multis: a client could take one of their numbers meanwhile.
   *
   * @param childCount the children that this multi creates
   */
  sequenceOps(childCount: number): (readonly WriteOp[])[] {
    const { path } = this.#change;
    const { sequence } = this.#wanted;
    if (this.jumps)
      return this.sequence + childCount < sequence ? [[{ kind: 'raise', path, sequence }]] : [];
    const child = childPath(path, COUNTER_CHILD);
    return new Array<WriteOp[]>(this.isSettled ? this.lacks('sequence') : 0).fill([
      {
        kind: 'create',
        path: child,
        data: null,
        acl: OPEN_ACL_UNSAFE,
        mode: CreateMode.PERSISTENT,
      },
      { kind: 'delete', path: child, version: 0 },
    ]);
  }

  /**
   * Returns whether the jump of the sequence is left to the multi that creates the first child,
   * where it needs no helper child. A new znode must not appear with a low number, so it waits only
   * if its own multi has no room for the jump.
   */
  awaitsChild(): boolean {
    const mayWait = this.#change.kind === 'change' || (this.isApart && this.lacks('sequence') > 0);
    return this.jumps && mayWait && (!this.isSettled || this.comingChildren > 0);
  }

  /** Notes that a child has been created. */
  onChild(): void {
    this.sequence += 1;
    this.comingChildren = Math.max(0, this.comingChildren - 1);
  }

  /** Notes an operation of this znode that has succeeded. */
  onCommitted(op: WriteOp): void {
    if (op.kind === 'raise') this.sequence = Math.max(this.sequence, op.sequence);
    else if ('minVersion' in op) this.version = op.minVersion;
    else if (op.kind === 'setData' && op.version !== -1) this.version = (op.version + 1) | 0;
    else if (op.kind === 'create' && op.path !== this.#change.path) this.sequence += 1;
  }
}

/** Decides for the znodes of one run which counters can be raised, and notes the others. */
export class RaisingRules {
  readonly behind: Findings<BehindReason> = new Findings(NAMED_ZNODES);
  readonly #tree: TreePort;
  readonly #named = new WeakSet<Raising>();
  #canRaise: boolean | null = null;
  #steps = FREE_STEPS;

  constructor(tree: TreePort) {
    this.#tree = tree;
  }

  /** Returns null at once if the change alone reaches its counters, as most do. */
  begin(change: NodeChange): Promise<Raising> | null {
    if (change.kind === 'delete') return null;
    this.#steps += STEPS_PER_ZNODE;
    if (lowerCounters(startOf(change), change.counters ?? NO_COUNTERS).length === 0) return null;
    return this.#plan(change);
  }

  async #plan(change: NodeCreation | NodeUpdate): Promise<Raising> {
    this.#canRaise ??= await this.#tree.canRaise();
    const counting = new Raising(change, { jumps: false });
    const nearEnd = COUNTER_NAMES.filter(
      (name) => counting.lacks(name) > 0 && !canJumpTo(name, counting.wanted[name]),
    );
    const cost = COUNTER_NAMES.reduce((sum, name) => sum + costOf(counting, change, name), 0);
    const counts = nearEnd.length > 0 && cost <= this.#steps;
    const jumps = this.#canRaise && !counts && (await this.#permits(change, Permission.ADMIN));
    const raising = jumps ? new Raising(change, { jumps }) : counting;
    for (const name of jumps ? nearEnd : [])
      this.giveUp(raising, { path: change.path, name, why: 'nearEnd' });
    for (const name of ['version', 'aversion'] as const) {
      const isKnown = name === 'aversion' || dataOf(change) !== 'unknown';
      if (
        raising.lacks(name) === 0 ||
        (isKnown && (await this.#permits(change, raising.needs([name]))))
      )
        continue;
      this.giveUp(raising, { path: change.path, name, why: 'notPermitted' });
    }
    return raising;
  }

  /** Pays for the steps of a znode whose children are all known. */
  async settle(raising: Raising, change: NodeCreation | NodeUpdate): Promise<void> {
    const { path } = change;
    raising.isSettled = true;
    if (raising.jumps) return;
    if (!(await this.#permits(change, raising.needs(['sequence'])))) {
      this.giveUp(raising, { path, name: 'sequence', why: 'notPermitted' });
    }
    for (const name of COUNTER_NAMES) {
      const cost = costOf(raising, change, name);
      if (cost <= this.#steps) this.#steps -= cost;
      else this.giveUp(raising, { path, name, why: this.#canRaise ? 'notPermitted' : 'tooFar' });
    }
  }

  giveUp(
    raising: Raising,
    { path, name, why }: { path: string; name: keyof Counters; why: BehindReason },
  ): void {
    raising.giveUp(name);
    if (!this.#named.has(raising)) this.behind.add(why, path);
    this.#named.add(raising);
  }

  /** The writer has all permissions on a znode whose ACL it sets. */
  async #permits(change: NodeCreation | NodeUpdate, perms: number): Promise<boolean> {
    if (change.kind === 'create' || change.acl !== undefined) return true;
    for (let bit = 1; bit <= perms; bit <<= 1) {
      if (perms & bit && !(await this.#tree.permits(change.path, change.present.acl, bit)))
        return false;
    }
    return true;
  }
}

/** Returns the error of a request of the API that would let counters go back. */
export function countersError({ all, count }: Findings<BehindReason>): ApiError {
  const paths = all.flatMap(({ named }) => named);
  const more = count === 1 ? '' : ` (and ${count - 1} more)`;
  const problem = `cannot keep the counters of ${paths[0]}${more}: ${BEHIND_REASONS[all[0]!.reason]}`;
  const remedy = '"counters": false continues anyway, and numbers can then be reused';
  return new ApiError('COUNTERS', problem, remedy, { count, paths });
}

/** Returns the steps that it takes to count a counter up. */
function costOf(raising: Raising, change: NodeCreation | NodeUpdate, name: keyof Counters): number {
  const bytes = name === 'version' ? (dataOf(change)?.length ?? 0) : 0;
  return raising.lacks(name) * (1 + Math.floor(bytes / STEP_BYTES));
}

/** Returns the counters that a znode has after its change, if nothing raises them. */
function startOf(change: NodeCreation | NodeUpdate): Counters {
  if (change.kind === 'create') return NO_COUNTERS;
  const { sequence, version, aversion } = countersOf(change.present.stat);
  return {
    sequence,
    version: change.data === undefined ? version : (version + 1) | 0,
    aversion: change.acl === undefined ? aversion : (aversion + 1) | 0,
  };
}

/** Returns the data that a znode has after its change. */
export function dataOf(change: NodeCreation | NodeUpdate): PresentNode['data'] {
  return change.kind === 'change' && change.data === undefined
    ? change.present.data
    : (change.data ?? null);
}
