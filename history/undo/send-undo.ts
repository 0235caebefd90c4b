/** Writes an undo around what clients do meanwhile, and destroys nothing that they write. */

import { ErrorCode } from '../../protocol/error-code.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import { toHex } from '../../subtree/api/api-json.ts';
import type { Hex } from '../../subtree/api/api-types.ts';
import { Findings } from '../../subtree/tree/findings.ts';
import { readPresent } from '../../subtree/tree/present-nodes.ts';
import type { NodeChange } from '../../subtree/write/node-change.ts';
import { NodeWriter, type WriterOptions } from '../../subtree/write/node-writer.ts';
import { lengthWords, type RefusedOp, RefusedWrite } from '../../subtree/write/write-refusal.ts';
import { isAncestor } from './goals.ts';
import { changedSincePlan, decide, type Judged, judgeTree, type Undo } from './judge-tree.ts';
import { countsOf, isAtomic, UNDO_WRITES, type UndoPlan } from './undo-plan.ts';
import { type ActionKind, kindOf, type Verdict } from './verdict.ts';

/** What an undo has done, and the znodes that still differ from the past. */
export type UndoResult = {
  readonly counts: Record<ActionKind, number>;
  readonly differences: Findings<Difference>;
  /** Whether it has taken several transactions, although the plan had one. */
  readonly wasSplit: boolean;
  /** The session that has written. */
  readonly session: Hex;
};

export type Difference =
  'leftOut' | 'kept' | 'unfilled' | 'severalValues' | 'otherKind' | 'countersUnknown' | 'behind';

/** `code` is an ErrorCode; CONNECTIONLOSS means that the outcome is unknown. */
export type UndoFailure = {
  readonly code: number;
  readonly path: string | null;
  /** Present if the server has refused this operation. */
  readonly operation?: RefusedOp['kind'];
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

/** The source of a move returns before its target goes, so that there is always a copy. */
const MOVE_ORDER = [false, true].map(
  (goes) =>
    ({ goal }: Judged) =>
      (goal.wanted === null && !isAncestor(goal)) === goes,
);

/**
 * Judges each znode again just before it is written, and once more if the server reports a
 * conflict. An undo that overwrites or deletes first checks all of them.
 *
 * @throws UndoStoppedError
 */
export function sendUndo(
  undo: Undo,
  plan: UndoPlan,
  onStep: WriterOptions['onStep'],
): Promise<UndoResult> {
  const { tree } = undo.tree;
  const { agreed } = plan;
  const result: Omit<UndoResult, 'session' | 'wasSplit'> = {
    counts: { create: 0, change: 0, delete: 0, raise: 0 },
    differences: new Findings(1),
  };
  const origins = new WeakMap<NodeChange, Judged>();
  const requirePlanned = ({ goal, index, verdict: { obstacle, live, limit } }: Judged): void => {
    // The target of a move is deleted only if its source gets everything back.
    if (undo.rules.move === 'free' && (live === 'kept' || limit === 'isEphemeral'))
      throw changedSincePlan(goal.path);
    const isNew = plan.obstacles.count === 0 || agreed.aversions![index] !== null;
    if (obstacle !== undefined && isNew) throw changedSincePlan(goal.path);
  };
  /** Counts a verdict in the place of an earlier one, and returns its change. */
  const accept = (it: Judged, earlier: Verdict = {}): NodeChange | null => {
    const { change } = it.verdict;
    requirePlanned(it);
    for (const name of differencesOf(it.verdict)) {
      if (!differencesOf(earlier).includes(name)) result.differences.add(name, it.goal.path);
    }
    if (earlier.change !== undefined) result.counts[kindOf(earlier.change)] -= 1;
    if (change === undefined) return null;
    result.counts[kindOf(change)] += 1;
    origins.set(change, it);
    return change;
  };
  const onConflict: WriterOptions['onConflict'] = async (change, code) => {
    if (change.kind === 'delete' && code === ErrorCode.NOTEMPTY) return undefined;
    const it = origins.get(change)!;
    const { node, verdict } = it;
    await tree.sync();
    it.node = (await readPresent(tree, [change.path]))[0]!;
    if (code === ErrorCode.NONODE && node === 'missing') return undefined;
    decide(it, undo.rules, agreed);
    return accept(it, verdict);
  };
  return tree.write(async (session) => {
    const writer = new NodeWriter(tree, session, {
      ...UNDO_WRITES,
      maxBytes: undo.maxBytes,
      onStep,
      onConflict,
    });
    try {
      await tree.sync();
      const { change, delete: deletes } = countsOf(plan);
      if (!isAtomic(plan) && change + deletes > plan.live.of('filled').count) {
        for await (const batch of judgeTree(undo, agreed))
          for (const it of batch) requirePlanned(it);
      }
      for (const isDue of undo.rules.move === undefined ? [() => true] : MOVE_ORDER) {
        for await (const batch of judgeTree(undo, agreed)) {
          for (const it of batch.filter(isDue)) {
            const change = accept(it);
            if (change !== null) await writer.add(change);
          }
        }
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
    for (const { count, named } of writer.behind.all) {
      for (let i = 0; i < count; i++) result.differences.add('behind', named[0]!);
    }
    const wasSplit = isAtomic(plan) && !isAtomic(writer);
    return { ...result, wasSplit, session: toHex(session.id) };
  });
}

function differencesOf({ obstacle, limit, live }: Verdict): Difference[] {
  const differs = live === 'kept' || live === 'unfilled' || live === 'severalValues';
  const names: Difference[] = obstacle !== undefined ? ['leftOut'] : differs ? [live] : [];
  return limit === 'otherKind' || limit === 'countersUnknown' ? [...names, limit] : names;
}

/** @throws the error if it is a bug */
function failureOf(error: unknown): UndoFailure {
  if (error instanceof RefusedWrite) {
    const { op, code } = error;
    const message = [error.message, ...(lengthWords(op, code) ?? [])].join('; ');
    return { code, path: op.path, operation: op.kind, message };
  }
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
