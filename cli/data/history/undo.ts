import { addToHex } from '../../../history/reader/history.ts';
import type { FoundRow } from '../../../history/reader/whole-rows.ts';
import { type Missing, planChecked } from '../../../history/undo/checked-undo.ts';
import {
  differenceTexts,
  missingTexts,
  REASONS,
  WAS_SPLIT,
} from '../../../history/undo/plan-words.ts';
import { UndoStoppedError } from '../../../history/undo/send-undo.ts';
import type { Planned, UndoPorts } from '../../../history/undo/undo-goals.ts';
import { countsOf } from '../../../history/undo/undo-plan.ts';
import { AmbiguousUndoError } from '../../../history/undo/undo-row.ts';
import type { ObstacleReason } from '../../../history/undo/verdict.ts';
import { ACL_COMMAND_REMEDY, LOCKED_OUT } from '../../../lib/text/acl-remedy.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { Finding } from '../../../subtree/tree/findings.ts';
import { isConflict } from '../../../subtree/write/write-refusal.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { type Context, DEFAULT_SERVER } from '../../command/context.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { partialExit, requireConsent, YES_OPTION } from '../../command/question.ts';
import { PATH_OPERAND } from '../../command/znode-operands.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { hexText, pathText } from '../../output/value-text.ts';
import { FROM_OPTIONS, TOKEN_OPTION } from '../history-source/history-options.ts';
import { openHistory, serversHistory } from '../history-source/open-history.ts';
import { requestOn } from '../node/read-tree.ts';
import {
  COUNTERS_REMEDY,
  isExplained,
  MAX_BYTES_OPTION,
  WITHOUT_COUNTERS_OPTION,
} from '../write/copy-command.ts';
import { hasHistory } from '../write/repeated-command.ts';
import { countsText } from './plan-text.ts';
import {
  lacksZnodes,
  missingCommand,
  missingJson,
  type Printed,
  type Proposal,
  printPlan,
  printPlanJson,
  repetition,
  rowText,
} from './print-plan.ts';
import { rowCommand } from './undo-commands.ts';
import { TARGET_OPTIONS, targetOf } from './undo-target.ts';

const PART = '; the row may be only a part, see above';

const TEXT = {
  name: 'undo',
  description:
    'Reverts the last row of okapi history, or what the options select, with data, ACLs and ' +
    'counters. The command shows its plan, and asks for confirmation. Stop the application ' +
    'first: if it sees only part of its tree, it may delete its own data.\n\n' +
    'An undo is a new write with your permissions. It stops rather than overwrite a change made ' +
    'after the plan. The one exception, with --to or --overwrite, is a znode that a client keeps ' +
    'writing to; the plan lists these. An interrupted undo can be run again. With --from, it ' +
    'also works on Apache ZooKeeper.',
  operands: { path: PATH_OPERAND },
  options: {
    ...TARGET_OPTIONS,
    overwrite: { describe: 'replace the newer values of znodes that clients have recreated' },
    ...WITHOUT_COUNTERS_OPTION,
    ...YES_OPTION,
    'dry-run': { describe: 'show the full plan without changing anything' },
    partial: {
      describe:
        'skip znodes that were changed later, or whose values are unknown, and exit with 0 even if only a part is reverted',
    },
    ...MAX_BYTES_OPTION,
    ...FROM_OPTIONS,
    ...TOKEN_OPTION,
    ...CLIENT_OPTIONS,
  },
  examples: [
    ['undo /app --missing-since 14:05', 'restore what has been deleted since'],
    ['undo /app/config', 'revert its last change or deletion'],
    ['undo /app --to 1h', 'the subtree as it was an hour ago'],
    ['undo /app --to 2d --from /backup/zk1', 'the same, from a backup'],
  ],
} as const satisfies Declaration;

export const undo = defineCommand(TEXT, async (args, context) => {
  const { time } = context;
  const asked = targetOf(args, context);
  const { path } = asked;
  const target = await context.openTarget(args);
  const client = await target.connect();
  // The plan must know all writes that were complete when the command began.
  await client.sync(path);
  const startZxid = hexText(client.lastZxidSeen);
  const history = await openHistory(args, context, { session: { target, client } });
  const ports: UndoPorts = {
    ...{ history, time, pathText, nowMs: time.nowMs(), openFile: context.openScratch },
    tree: requestOn(ClientTree.of(client, target)),
    maxBytes: args['max-bytes'] ?? undefined,
    presentZxid: startZxid,
    overwrites: args.overwrite,
    openServers: async () =>
      (await hasHistory(client, target))
        ? serversHistory({ target, client }).catch((error: unknown) => {
            if (isExplained(error)) return null;
            throw error;
          })
        : null,
  };
  const checked = await planChecked(asked, ports).catch(async (error: unknown) => {
    if (!(error instanceof AmbiguousUndoError)) throw error;
    const offer = async (it: FoundRow): Promise<string> =>
      `${await rowText(it, history, context)}\n  ${rowCommand(it, args)}`;
    throw new CommandError(
      `nothing was changed: the last row recreated znodes after a delete; choose what to revert.\nTo restore what was deleted:\n${await offer(error.deletion)}\nTo delete what was made since:\n${await offer(error.last)}`,
    );
  });
  try {
    const servers = target.connectString ?? DEFAULT_SERVER;
    return await carryOut({ ...checked, path, history, args, servers, startZxid }, context);
  } finally {
    await checked.close();
  }
});

async function carryOut(proposal: Proposal, context: Context): Promise<Exit> {
  const { out, progress } = context;
  const { args } = proposal;
  const { plan } = proposal.planned;
  const { forbidden, behind, tally } = plan;
  const printed = await (args.json ? printPlanJson : printPlan)(proposal, context);
  out.flush();
  if (plan.obstacles.count > 0 && !args.partial) throw obstacleError(proposal);
  if (forbidden !== null) {
    throw new CommandError(
      `nothing was changed: an ACL does not permit ${forbidden.kind} of ${pathText(forbidden.path)}; ${ACL_COMMAND_REMEDY}`,
    );
  }
  if (behind.count > 0 && !args['without-counters']) {
    throw new CommandError(
      `nothing was changed: ${firstOf(behind)} cannot keep its counters: ${REASONS[behind.all[0]!.reason]}; ${COUNTERS_REMEDY}`,
    );
  }
  if (tally.steps === 0) return endWithoutWrites(proposal, printed, context);
  if (args['dry-run']) return Exit.FINE;
  const differing = plan.live.of('unfilled').count + plan.limits.of('otherKind').count;
  const isAnnounced = printed.otherCount + differing > 0 || lacksZnodes(proposal.missing);
  const what = isAnnounced ? 'Undo only a part' : 'Undo';
  await requireConsent(`${what}: ${countsText(countsOf(plan), 'plan')}?`, args, context);
  progress.begin('undoing', tally.steps, 'steps');
  const result = await proposal
    .send(({ steps }) => progress.advance(steps))
    .catch((error: unknown) => {
      throw error instanceof UndoStoppedError ? stopError(error, repetition(proposal)) : error;
    });
  progress.end();
  const { counts, differences, missing, wasSplit } = result;
  if (wasSplit) out.error(`warning: ${WAS_SPLIT}`);
  const summary = [
    countsText(counts, 'done'),
    ...differenceTexts(differences.all, pathText),
    ...missingTexts(missing, pathText),
  ].join('; ');
  if (differences.of('behind').count > 0 && !args['without-counters']) {
    throw new CommandError(
      `the undo is incomplete: ${summary}; pause their clients, and run: ${repetition(proposal)}`,
    );
  }
  const changed = counts.create + counts.change + counts.delete;
  // --yes was given before the plan was known, so it accepts no part.
  const isAccepted = isAnnounced && !args.yes;
  const ending = { ...printed, changed, differences: differences.all, missing, isAccepted };
  return printEnd(`Done: ${summary}`, ending, args, context);
}

function endWithoutWrites(
  { path, planned, missing, args }: Proposal,
  printed: Printed,
  context: Context,
): Exit {
  const { obstacles, limits, live, behind } = planned.plan;
  const remade = [live.of('kept'), live.of('unfilled'), limits.of('otherKind')];
  // Where other znodes are back, the ephemerals among them are no failure.
  const lost =
    planned.kind === 'moment' || live.count > 0
      ? remade
      : limits.all.filter(({ reason }) => reason !== 'gone');
  const isOfMissing = planned.kind === 'missing';
  const first = [...obstacles.all, ...(isOfMissing ? [] : lost), ...behind.all].find(
    ({ count }) => count > 0,
  );
  const notes = missingTexts(missing, pathText);
  if (first !== undefined) {
    const why = `${pathText(first.named[0]!)} cannot return: ${REASONS[first.reason]}`;
    throw new CommandError(`nothing was changed: ${[why, ...notes].join('; ')}`);
  }
  const differences = [...remade, limits.of('countersUnknown')].filter(({ count }) => count > 0);
  const state =
    isOfMissing || notes.length > 0
      ? `this undo has nothing to restore in ${pathText(path)}`
      : `${pathText(path)} is as it was then`;
  const summary = [state, ...differenceTexts(differences, pathText), ...notes].join('; ');
  const ending = { ...printed, changed: 0, differences, missing, isAccepted: args['dry-run'] };
  return printEnd(`Nothing to do: ${summary}`, ending, args, context);
}

type Ending = Printed & {
  readonly changed: number;
  readonly differences: readonly Finding<string>[];
  readonly missing: Missing;
  /** Whether a part is no failure, even without `--partial`. */
  readonly isAccepted: boolean;
};

function printEnd(summary: string, ending: Ending, args: Proposal['args'], { out }: Context): Exit {
  const { changed, differences, missing, isPart, otherCount, isAccepted } = ending;
  const lacksState = differences.some(
    ({ reason, count }) => count > 0 && (reason === 'unfilled' || reason === 'otherKind'),
  );
  const isWhole = otherCount === 0 && !lacksZnodes(missing) && !lacksState;
  const whole = missingCommand(missing, args);
  if (args.json) {
    const rest = Object.fromEntries(differences.map(({ reason, count }) => [reason, count]));
    const part = (isPart || !isWhole) && { isPart: true };
    out.json({
      kind: 'done',
      changed,
      leftOut: 0,
      ...rest,
      ...part,
      missing: missingJson(missing, args),
    });
  } else
    out.line(
      `${summary}${isPart && !whole ? PART : ''}.${whole ? ` For the whole: ${whole}` : ''}`,
    );
  return isWhole || isAccepted ? Exit.FINE : partialExit(args, { out });
}

/** Returns the first path, and the number of the others. */
function firstOf({ all, count }: { all: readonly Finding<unknown>[]; count: number }): string {
  return (
    pathText(all[0]!.named[0]!) + (count === 1 ? '' : ` (and ${toPlural(count - 1, 'other')})`)
  );
}

function obstacleError({ planned }: Proposal): CommandError {
  const { obstacles } = planned.plan;
  // The target of a move stays because of another znode, which is the one to name.
  const all = obstacles.all.toSorted(
    (a, b) => Number(a.reason === 'onlyCopy') - Number(b.reason === 'onlyCopy'),
  );
  const { reason } = all[0]!;
  const remedy = remedyFor(reason, planned);
  return new CommandError(
    `nothing was changed: ${firstOf({ all, count: obstacles.count })} cannot be reverted: ${REASONS[reason]}; ${remedy}; --partial leaves such znodes out`,
  );
}

function remedyFor(reason: ObstacleReason, planned: Planned): string {
  if (['unknownValue', 'maskedAcl', 'hidden'].includes(reason))
    return `log in with more rights, or read files with --from; ${LOCKED_OUT}`;
  if (reason === 'onlyCopy') return '--overwrite replaces newer values at the source of the move';
  if (planned.kind !== 'row') return 'try again';
  if (planned.undo.rules.move !== undefined) return 'okapi mv moves the subtree back as it is now';
  return `--to ${addToHex(planned.row.firstZxid, -1)} reverts the later changes, too`;
}

function stopError({ failure, isUnchanged }: UndoStoppedError, repeat: string): CommandError {
  const hints: Readonly<Record<number, string>> = {
    [ErrorCode.UNIMPLEMENTED]:
      ' (the leader has changed, or a TTL node needs extendedTypesEnabled=true)',
    [ErrorCode.NOAUTH]: `; ${ACL_COMMAND_REMEDY}`,
    [ErrorCode.CONNECTIONLOSS]: ' (if this recurs, set --max-bytes below jute.maxbuffer)',
  };
  const why = isConflict(failure.code)
    ? `${pathText(failure.path)} has changed since the plan`
    : failure.message + (hints[failure.code] ?? '');
  return new CommandError(
    isUnchanged
      ? `nothing was changed: ${why}; for a new plan, run: ${repeat}`
      : `the undo is incomplete: ${why}; to continue, run: ${repeat}`,
    { cause: failure },
  );
}
