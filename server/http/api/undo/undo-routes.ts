/**
 * The routes `undo/plan` and `undo`. No plan is kept between the two: `undo` plans again, with the
 * rights that the visitor has then, and compares the fingerprints.
 */
import type { TurnClock } from '../../../../lib/clock.ts';
import { parseTime } from '../../../../lib/text/moment.ts';
import { isoUtcTime } from '../../../../lib/utc-time.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { ApiError } from '../../../../znodes/api/api-error.ts';
import type { ApiUndoLine, ApiUndoPlan, UndoTarget } from '../../../../znodes/api/undo-types.ts';
import { addToHex } from '../../../../znodes/past/past.ts';
import { Pace } from '../../../../znodes/tree/pace.ts';
import type { TreePort } from '../../../../znodes/tree/tree-port.ts';
import { withoutAbort } from '../../../../znodes/tree/tree-walk.ts';
import { countsOf, fingerprintOf, planJson } from '../../../../znodes/undo/plan-json.ts';
import { caveats, MAY_BE_CUT, mayBeCut, REASONS } from '../../../../znodes/undo/plan-words.ts';
import {
  findForbidden,
  isAtomic,
  rehearse,
  sendUndo,
  type Undo,
  UndoStoppedError,
} from '../../../../znodes/undo/send-undo.ts';
import {
  countOthers,
  type Planned,
  planRow,
  planToMoment,
} from '../../../../znodes/undo/undo-goals.ts';
import type { WriterTally } from '../../../../znodes/write/node-writer.ts';
import type { ApiHandlers, ApiRequest } from '../api-handler.ts';
import type { PastOf } from '../past/past-routes.ts';
import { QuerySlots } from '../query-slots.ts';
import { parseTarget, parseUndoRequest } from './undo-request.ts';

export type UndoRoutePorts = {
  readonly pastOf: PastOf;
  readonly treeOf: (request: ApiRequest) => TreePort | Promise<TreePort>;
  readonly clock: TurnClock;
};

/** Limits of a plan, for the past and again for the present. A plan is made in one turn. */
const MAX_ZNODES = 10_000;
const MAX_BYTES = 16 << 20;
const UTC = { formatLocal: isoUtcTime, parse: parseTime };

type Proposal = Undo & {
  readonly planned: Planned;
  readonly fingerprint: string;
  readonly steps: WriterTally;
};

export function undoRoutes(ports: UndoRoutePorts): ApiHandlers {
  const slots = new QuerySlots();
  return {
    'POST undo/plan': async (request) => {
      const target = parseTarget(request.body);
      const release = await slots.take(request.visitor.address, request.signal);
      try {
        return {
          kind: 'json',
          value: await describe(await propose(target, request, ports), target),
        };
      } finally {
        release();
      }
    },
    'POST undo': (request) => {
      const { fingerprint, partial = false, ...target } = parseUndoRequest(request.body);
      const lines = linesOf<ApiUndoLine>(async (report) => {
        const release = await slots.take(request.visitor.address, request.signal);
        try {
          const proposal = await propose(target, request, ports);
          checkAgreed(proposal, { fingerprint, partial });
          await execute(proposal, report);
        } finally {
          release();
        }
      });
      return { kind: 'lines', lines };
    },
  };
}

async function propose(
  target: UndoTarget,
  request: ApiRequest,
  { pastOf, treeOf, clock }: UndoRoutePorts,
): Promise<Proposal> {
  const past = await pastOf(request);
  const tree = { tree: await treeOf(request), clock, signal: request.signal };
  const { path } = target;
  // The walk of a subtree and the reading of its znodes each count once, and parents are added.
  const weighPresent = scale(2 * MAX_ZNODES + 100);
  const ports = { past, tree, weighPresent, time: UTC, pathText: String, weigh: scale(MAX_ZNODES) };
  await tree.tree.sync();
  const planned = await ('to' in target
    ? planToMoment(path, target.to, ports)
    : planRow({ path, isRecursive: target.recursive === true, zxid: target.row }, ports));
  const fingerprint = await new Pace(tree.clock, tree.signal).finish(fingerprintOf(planned.plan));
  const undo = { tree, plan: planned.plan, present: planned.present };
  return { ...undo, planned, fingerprint, steps: await rehearse(undo) };
}

/** Returns a function that adds up znodes and their bytes, and throws beyond the limits. */
function scale(maxCount: number): (bytes: number) => void {
  let [count, sum] = [0, 0];
  return (bytes) => {
    count += 1;
    sum += bytes;
    if (count <= maxCount && sum <= MAX_BYTES) return;
    const limit = count > maxCount ? `${MAX_ZNODES} znodes` : `${MAX_BYTES >> 20} MiB`;
    const problem = `cannot undo this in the console: it concerns more than ${limit}`;
    throw new ApiError('TOO_LARGE', problem, 'use okapi undo, which has no such limit');
  };
}

async function describe(
  { planned, steps, fingerprint }: Proposal,
  { path }: UndoTarget,
): Promise<ApiUndoPlan> {
  const { plan } = planned;
  const notes = caveats(plan);
  if (plan.counters.size > 0)
    notes.push('Sequential numbers: some are skipped, so new ones sort last');
  const shown = {
    ...planJson(plan, path),
    steps: steps.steps,
    isAtomic: isAtomic(steps),
    fingerprint,
  };
  if (planned.kind === 'moment') {
    return { target: { path, to: planned.at.zxid }, at: planned.at, ...shown, notes };
  }
  const { scope, firstZxid, lastZxid, firstWallMs } = planned.row;
  if (mayBeCut(planned)) notes.push(MAY_BE_CUT);
  const others = firstZxid === lastZxid ? await countOthers(planned) : 0;
  if (others > 0) {
    notes.push(
      `Other znodes: the multi has ${others} more of them, which stay; the history of / has all`,
    );
  }
  const at = { zxid: addToHex(firstZxid, -1), wallMs: firstWallMs };
  return { target: { ...scope, row: lastZxid }, at, ...shown, notes };
}

/** @throws ApiError CONFLICT */
function checkAgreed(
  { planned, fingerprint }: Proposal,
  agreed: { readonly fingerprint: string; readonly partial: boolean },
): void {
  if (fingerprint !== agreed.fingerprint) {
    const problem = 'nothing was changed: the znodes, or your rights, have changed since the plan';
    throw new ApiError('CONFLICT', problem, 'check the new plan');
  }
  const [first] = planned.plan.obstacles;
  if (first === undefined || agreed.partial) return;
  const problem = `nothing was changed: ${first.path} cannot be taken back: ${REASONS[first.reason]}`;
  throw new ApiError('CONFLICT', problem, 'with "partial", such znodes are left out');
}

async function execute(proposal: Proposal, report: (line: ApiUndoLine) => void): Promise<void> {
  const { tree, steps, planned } = proposal;
  tree.signal.throwIfAborted();
  const forbidden = await findForbidden(proposal);
  if (forbidden !== null) {
    const problem = `nothing was changed: an ACL does not permit ${forbidden.kind} of ${forbidden.path}`;
    throw new ApiError('NO_AUTH', problem, 'log in as a user that the ACL names');
  }
  if (steps.steps > 0) {
    // Half of an undo can leave interim ACLs, and nobody would be told.
    await sendUndo({ ...proposal, tree: withoutAbort(tree) }, (tally) =>
      report({ kind: 'progress', done: tally.steps, steps: steps.steps }),
    ).catch((error: unknown) => {
      throw error instanceof UndoStoppedError ? stopError(error) : error;
    });
  }
  report({ kind: 'done', counts: countsOf(planned.plan), leftOut: planned.plan.obstacles.length });
}

function stopError({ failure, isUnchanged }: UndoStoppedError): ApiError {
  const { BADVERSION, NODEEXISTS, NONODE, NOTEMPTY, NOAUTH, CONNECTIONLOSS } = ErrorCode;
  const isConflict = [BADVERSION, NODEEXISTS, NONODE, NOTEMPTY].some((it) => it === failure.code);
  const why = isConflict ? `${failure.path} has changed since the plan` : failure.message;
  const codes = { [NOAUTH]: 'NO_AUTH', [CONNECTIONLOSS]: 'OUTCOME_UNKNOWN' } as const;
  const code = isConflict ? 'CONFLICT' : (codes[failure.code as keyof typeof codes] ?? 'REFUSED');
  return isUnchanged
    ? new ApiError(code, `nothing was changed: ${why}`, isConflict ? 'check the new plan' : null)
    : new ApiError(code, `the undo is incomplete: ${why}`, 'a new plan has the rest');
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
