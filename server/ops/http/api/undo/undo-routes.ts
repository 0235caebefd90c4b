/**
 * The routes `undo/plan` and `undo`. No plan is kept between the two: `undo` plans again, with the
 * rights that the caller has then. The fingerprint has the zxid of the first plan, so nothing
 * that was written after it is destroyed.
 */
import { createHash } from 'node:crypto';
import { addToHex } from '../../../../../history/reader/history.ts';
import { type CheckedUndo, planChecked } from '../../../../../history/undo/checked-undo.ts';
import type { Agreed } from '../../../../../history/undo/judge-tree.ts';
import { planJson } from '../../../../../history/undo/plan-json.ts';
import {
  caveats,
  differenceTexts,
  MAY_BE_CUT,
  mayBeCut,
  missingTexts,
  REASONS,
  WAS_SPLIT,
} from '../../../../../history/undo/plan-words.ts';
import { UndoStoppedError } from '../../../../../history/undo/send-undo.ts';
import {
  type Planned,
  type UndoPorts,
  wholeTarget,
} from '../../../../../history/undo/undo-goals.ts';
import type { UndoPlan } from '../../../../../history/undo/undo-plan.ts';
import { isAtomic } from '../../../../../history/undo/undo-plan.ts';
import { countOthers } from '../../../../../history/undo/undo-row.ts';
import type { TurnClock } from '../../../../../lib/clock.ts';
import { ACL_REMEDY } from '../../../../../lib/text/acl-remedy.ts';
import { actionDoubt } from '../../../../../lib/text/action-doubt.ts';
import { parseTime } from '../../../../../lib/text/moment.ts';
import { isoUtcTime } from '../../../../../lib/utc-time.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { ApiError } from '../../../../../subtree/api/api-error.ts';
import { fromHex, toHex } from '../../../../../subtree/api/api-json.ts';
import type {
  ApiUndoLine,
  ApiUndoPlan,
  UndoTarget,
} from '../../../../../subtree/api/undo-types.ts';
import type { TreePort } from '../../../../../subtree/tree/tree-port.ts';
import type { WriterTally } from '../../../../../subtree/write/node-writer.ts';
import { countersError } from '../../../../../subtree/write/raising.ts';
import {
  isConflict,
  RefusedWrite,
  refusalError,
} from '../../../../../subtree/write/write-refusal.ts';
import type { ApiHandlers, ApiRequest } from '../api-handler.ts';
import type { HistoryOf } from '../history/history-routes.ts';
import { QuerySlots } from '../query-slots.ts';
import { parseTarget, parseUndoRequest } from './undo-request.ts';

export type UndoRoutePorts = {
  readonly historyOf: HistoryOf;
  readonly treeOf: (request: ApiRequest) => TreePort | Promise<TreePort>;
  readonly clock: TurnClock;
};

/** Limits of a plan, for the history and again for the present. A plan is held in memory. */
const MAX_ZNODES = 10_000;
const MAX_BYTES = 16 << 20;
/** Limit of the creates and deletes that a plan looks through. */
const MAX_CHANGES = 100_000;
const UTC = { formatLocal: isoUtcTime, parse: parseTime };

export function undoRoutes(ports: UndoRoutePorts): ApiHandlers {
  const slots = new QuerySlots();
  return {
    'POST undo/plan': async (request) => {
      const target = parseTarget(request.body);
      const plan = async () => describe(await propose(target, request, ports), target);
      return { kind: 'json', value: await slots.run(request, plan) };
    },
    'POST undo': (request) => {
      const { fingerprint, partial, counters, ...target } = parseUndoRequest(request.body);
      const lines = linesOf<ApiUndoLine>((report) =>
        slots.run(request, async () => {
          const zxid = /^0x[0-9a-f]{1,16}(?=\.)/.exec(fingerprint)?.[0];
          if (zxid === undefined) throw outdatedError();
          const checked = await propose(target, request, ports, { zxid: fromHex(zxid) });
          const { planned } = checked;
          if (fingerprintOf(planned, target) !== fingerprint) throw outdatedError();
          checkAgreed(planned.plan, { partial, counters });
          await execute(checked, report);
        }),
      );
      return { kind: 'lines', lines };
    },
  };
}

async function propose(
  target: UndoTarget,
  request: ApiRequest,
  { historyOf, treeOf, clock }: UndoRoutePorts,
  earlier?: Agreed,
): Promise<CheckedUndo> {
  const history = await historyOf(request);
  const tree = { tree: await treeOf(request), clock, signal: request.signal };
  const scales = {
    ...{ history: scale(MAX_ZNODES, 'undo'), present: scale(MAX_ZNODES, 'undo') },
    ...{ deleted: scale(MAX_CHANGES, 'undo'), compared: scale(MAX_CHANGES, 'compare') },
  };
  const ports: UndoPorts = {
    ...{ history, tree, earlier, time: UTC, pathText: String, openFile: null },
    overwrites: 'overwrite' in target,
    weigh: (bytes, of) => scales[of](bytes),
  };
  await tree.tree.sync();
  try {
    return await planChecked(target, ports);
  } catch (error) {
    throw error instanceof RefusedWrite ? outdatedError() : error;
  }
}

/** Returns a function that adds up znodes and their bytes, and throws beyond the limits. */
function scale(maxCount: number, verb: string): (bytes: number) => void {
  let [count, sum] = [0, 0];
  return (bytes) => {
    count += 1;
    sum += bytes;
    if (count <= maxCount && sum <= MAX_BYTES) return;
    const limit = count > maxCount ? `${maxCount} znodes` : `${MAX_BYTES >> 20} MiB`;
    const problem = `cannot ${verb} this in the console: it affects more than ${limit}`;
    throw new ApiError('TOO_LARGE', problem, 'use okapi undo, which has no such limit');
  };
}

async function describe(checked: CheckedUndo, asked: UndoTarget): Promise<ApiUndoPlan> {
  const { planned, missing, deleters, larger: whole } = checked;
  const { plan } = planned;
  const notes = caveats(plan);
  const shown = {
    target: pinned(planned, asked),
    ...planJson(plan, asked.path),
    steps: plan.tally.steps,
    isAtomic: isAtomic(plan),
    fingerprint: fingerprintOf(planned, asked),
    ...(whole && { whole }),
    ...(missing && { missing }),
    ...(deleters && { deleters }),
  };
  if (planned.kind !== 'row') return { ...shown, at: planned.at, notes };
  const { firstZxid, lastZxid, firstWallMs } = planned.row;
  const doubt = actionDoubt(planned.row.action);
  if (doubt) notes.push(doubt);
  if (mayBeCut(planned)) notes.push(MAY_BE_CUT);
  const others = firstZxid === lastZxid ? await countOthers(planned) : 0;
  if (others > 0) {
    notes.push(
      `Other znodes: the multi has ${others} more of them, which are not reverted; the history ` +
        'of / shows all',
    );
  }
  const at = { zxid: addToHex(firstZxid, -1), wallMs: firstWallMs };
  return { ...shown, at, notes };
}

/** Returns the target that means the same later. */
function pinned(planned: Planned, { path }: UndoTarget): UndoTarget {
  const rule = planned.undo.rules.overwrites && { overwrite: true };
  if (planned.kind !== 'row') return { ...wholeTarget(path, planned), ...rule };
  const { scope, lastZxid } = planned.row;
  return { ...scope, row: lastZxid, ...rule };
}

function fingerprintOf(planned: Planned, asked: UndoTarget): string {
  const { agreed, digest } = planned.plan;
  const facts = JSON.stringify([pinned(planned, asked), planned.undo.rules.sinceZxid, digest]);
  return `${toHex(agreed.zxid)}.${createHash('sha256').update(facts).digest('base64url')}`;
}

function outdatedError(): ApiError {
  const problem =
    'nothing was changed: the znodes, or your permissions, have changed since the plan';
  return new ApiError('CONFLICT', problem, 'check the new plan');
}

/** @throws ApiError CONFLICT, NO_AUTH, COUNTERS */
function checkAgreed(
  { obstacles, forbidden, behind }: UndoPlan,
  agreed: { readonly partial: boolean; readonly counters: boolean },
): void {
  const [first] = obstacles.all;
  if (first !== undefined && !agreed.partial) {
    const problem = `nothing was changed: ${first.named[0]} cannot be reverted: ${REASONS[first.reason]}`;
    throw new ApiError('CONFLICT', problem, 'with "partial", such znodes are left out');
  }
  if (forbidden !== null) {
    const problem = `nothing was changed: an ACL does not permit ${forbidden.kind} of ${forbidden.path}`;
    throw new ApiError('NO_AUTH', problem, ACL_REMEDY);
  }
  if (behind.count > 0 && agreed.counters) throw countersError(behind);
}

async function execute(
  { planned: { undo, plan }, send }: CheckedUndo,
  report: (line: ApiUndoLine) => void,
): Promise<void> {
  undo.tree.signal.throwIfAborted();
  const onStep = ({ steps: done }: WriterTally): void =>
    report({ kind: 'progress', done, steps: Math.max(done, plan.tally.steps) });
  try {
    const { missing, ...result } = await send(onStep);
    const { raise: _, ...counts } = result.counts;
    const leftOut = result.differences.of('leftOut').count;
    report({
      kind: 'done',
      counts,
      leftOut,
      differences: [
        ...differenceTexts(result.differences.all, String),
        ...missingTexts(missing, String),
        ...(result.wasSplit ? [WAS_SPLIT] : []),
      ],
      ...(missing && { missing }),
    });
  } catch (error) {
    throw error instanceof UndoStoppedError ? await stopError(error, undo.tree.tree) : error;
  }
}

async function stopError(
  { failure, isUnchanged }: UndoStoppedError,
  tree: TreePort,
): Promise<ApiError> {
  const { NOAUTH, CONNECTIONLOSS } = ErrorCode;
  const hasChanged = isConflict(failure.code);
  const { path, operation: kind } = failure;
  const quota =
    failure.code === ErrorCode.QUOTAEXCEEDED && path !== null && kind !== undefined
      ? (await refusalError(tree, { kind, path }, failure.code)).problem
      : null;
  const why = hasChanged ? `${path} has changed since the plan` : (quota ?? failure).message;
  const codes = { [NOAUTH]: 'NO_AUTH', [CONNECTIONLOSS]: 'OUTCOME_UNKNOWN' } as const;
  const code = hasChanged ? 'CONFLICT' : (codes[failure.code as keyof typeof codes] ?? 'REFUSED');
  const remedy = code === 'NO_AUTH' ? ACL_REMEDY : (quota?.remedy ?? null);
  return isUnchanged
    ? new ApiError(code, `nothing was changed: ${why}`, hasChanged ? 'check the new plan' : remedy)
    : new ApiError(
        code,
        `the undo is incomplete: ${why}`,
        remedy ?? 'plan again to finish the rest',
      );
}

/** Yields what `work` reports, and fails as it does. The work does not wait for a slow reader. */
async function* linesOf<T>(work: (report: (line: T) => void) => Promise<void>): AsyncGenerator<T> {
  const lines: T[] = [];
  let wake = (): void => {};
  let isRunning = true;
  const end = (): void => {
    isRunning = false;
    wake();
  };
  const result = work((line) => {
    lines.push(line);
    wake();
  });
  result.then(end, end);
  while (isRunning || lines.length > 0) {
    if (lines.length > 0) yield* lines.splice(0);
    else await new Promise<void>((resolve) => (wake = resolve));
  }
  await result;
}
