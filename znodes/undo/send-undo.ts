/** Sends the steps of an undo, as long as its znodes are as they were when it was planned. */

import { ErrorCode } from '../../protocol/error-code.ts';
import { equalInt64 } from '../../protocol/int64.ts';
import { childPath, parentPath } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import { COUNTER_CHILD } from '../../protocol/raising.ts';
import { comparePaths } from '../../storage/timeline/path-filter.ts';
import { ApiError } from '../api/api-error.ts';
import type { PresentNode } from '../tree/present-nodes.ts';
import type { TreeRequest } from '../tree/tree-walk.ts';
import { readAll } from '../tree/tree-walk.ts';
import { IN_FLIGHT } from '../write/multis.ts';
import type { NodeChange } from '../write/node-change.ts';
import type { WriterTally } from '../write/node-writer.ts';
import { NodeWriter, REHEARSAL } from '../write/node-writer.ts';
import { RefusedWrite } from '../write/write-refusal.ts';
import type { SeenNodes, UndoPlan } from './undo-plan.ts';

export type Undo = {
  readonly tree: TreeRequest;
  readonly plan: UndoPlan;
  /** The znodes as the plan has seen them. */
  readonly present: SeenNodes;
  readonly maxBytes?: number | undefined;
};

/** `code` is an ErrorCode; CONNECTIONLOSS means that the outcome is unknown. */
export type UndoFailure = {
  readonly code: number;
  readonly path: string | null;
  readonly message: string;
};

/** A step of an undo has failed. */
export class UndoStoppedError extends Error {
  override readonly name: string = 'UndoStoppedError';
  readonly failure: UndoFailure;
  /** Whether no write has taken effect for certain. */
  readonly isUnchanged: boolean;

  constructor(failure: UndoFailure, isUnchanged: boolean) {
    super(failure.message);
    this.failure = failure;
    this.isUnchanged = isUnchanged;
  }
}

const RULES = { interimForm: 'marked', isPredictable: true } as const;

/** Returns the steps that the undo will take. */
export async function rehearse({ tree, plan, maxBytes }: Undo): Promise<WriterTally> {
  const writer = new NodeWriter(tree.tree, REHEARSAL, { ...RULES, maxBytes });
  for (const change of changesOf(plan)) await writer.add(change);
  await writer.end();
  return writer.tally;
}

/** Returns whether the steps take effect at once or not at all. */
export function isAtomic({ multis, acls }: WriterTally): boolean {
  return multis + acls <= 1;
}

/** Returns a write that a present ACL forbids; null if there is none. */
export async function findForbidden({
  tree,
  plan,
  present,
}: Undo): Promise<{ readonly kind: string; readonly path: string } | null> {
  const hasOtherAcl = new Set<string>();
  const { CREATE, DELETE, WRITE, ADMIN } = Permission;
  for (const change of changesOf(plan)) {
    const kind = change.kind !== 'change' ? change.kind : change.acl ? 'setACL' : 'setData';
    const path = change.kind === 'change' ? change.path : parentPath(change.path);
    const node = present.get(path);
    if (node === undefined || hasOtherAcl.has(path)) continue;
    if (kind === 'setACL') hasOtherAcl.add(path);
    const needed = { create: CREATE, delete: DELETE, setData: WRITE, setACL: ADMIN }[kind];
    if (!(await tree.tree.permits(path, node === 'hidden' ? null : node.acl, needed)))
      return { kind, path: change.path };
  }
  return null;
}

/**
 * The server compares versions. It cannot tell a znode from a successor with the same version, so
 * each Stat is read again: all at first, and each once more before it is written.
 *
 * @throws UndoStoppedError
 */
export function sendUndo(undo: Undo, onStep: (tally: WriterTally) => void): Promise<void> {
  const { tree, plan, maxBytes } = undo;
  return tree.tree.write(async (session) => {
    const writer = new NodeWriter(tree.tree, session, { ...RULES, maxBytes, onStep });
    const changes = changesOf(plan);
    try {
      const parents = changes.flatMap(({ kind, path }) =>
        kind === 'create' ? parentPath(path) : [],
      );
      await requireSeen(undo, [...new Set(parents)], 'czxid');
      for (let at = 0; at < changes.length; at += IN_FLIGHT) {
        const some = changes.slice(at, at + IN_FLIGHT);
        await requireSeen(
          undo,
          (at === 0 ? changes : some).map(({ path }) => path),
          'mzxid',
        );
        for (const change of some) await writer.add(change);
      }
      await writer.end();
    } catch (error) {
      const failure = failureOf(error);
      const isUnknown =
        failure.code === ErrorCode.CONNECTIONLOSS || failure.code === ErrorCode.REQUESTTIMEOUT;
      throw new UndoStoppedError(
        failure,
        writer.tally.multis + writer.tally.acls === 0 && !isUnknown,
      );
    }
  });
}

/** @throws the error if it is a bug */
function failureOf(error: unknown): UndoFailure {
  if (error instanceof RefusedWrite)
    return { code: error.code, path: error.op.path, message: error.message };
  if (error instanceof ApiError) {
    const isUnknown = error.problem.code === 'OUTCOME_UNKNOWN';
    const code = isUnknown ? ErrorCode.CONNECTIONLOSS : ErrorCode.SYSTEMERROR;
    return { code, path: null, message: error.problem.message };
  }
  // The errors of a command's session have an ErrorCode.
  const { code, message } = error as Partial<UndoFailure> & Error;
  if (typeof code !== 'number') throw error;
  return { code, path: null, message };
}

async function requireSeen(
  { tree, present }: Undo,
  all: readonly string[],
  zxid: 'czxid' | 'mzxid',
): Promise<void> {
  const paths = all.filter((path) => typeof present.get(path) === 'object');
  if (paths.length > 0) await tree.tree.sync();
  for (const [at, now] of (await readAll(tree, paths, 'head')).entries()) {
    const path = paths[at]!;
    const { stat } = present.get(path) as PresentNode;
    const isSame =
      typeof now === 'object' &&
      now.stat.aversion === stat.aversion &&
      equalInt64(now.stat[zxid], stat[zxid]);
    if (!isSame) throw new RefusedWrite({ kind: 'check', path }, ErrorCode.BADVERSION);
  }
}

/** Returns the changes in the order of the writer. */
function changesOf({ actions, counters }: UndoPlan): NodeChange[] {
  const placed = actions.map((it): [string, NodeChange] =>
    it.kind === 'delete'
      ? [`${it.path}/\uffff`, { kind: 'delete', path: it.path, version: it.present.stat.version }]
      : [it.path, it],
  );
  for (const [parent, count] of counters) {
    const path = childPath(parent, COUNTER_CHILD);
    for (let i = 0; i < count; i++) {
      placed.push([path, { kind: 'create', path, data: null, acl: OPEN_ACL_UNSAFE }]);
      placed.push([path, { kind: 'delete', path, version: 0 }]);
    }
  }
  return placed.sort(([a], [b]) => comparePaths(a, b)).map(([, change]) => change);
}
