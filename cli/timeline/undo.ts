import { ErrorCode } from '../../protocol/error-code.ts';
import { isBelow, ZOOKEEPER_PATH } from '../../protocol/path.ts';
import type { Hex } from '../../znodes/api/api-types.ts';
import { AuthorFinder } from '../../znodes/past/author-finder.ts';
import { addToHex, type Past } from '../../znodes/past/past.ts';
import { pointText, reachText } from '../../znodes/past/reach-text.ts';
import { caveats, MAY_BE_CUT, mayBeCut, REASONS } from '../../znodes/undo/plan-words.ts';
import {
  findForbidden,
  isAtomic,
  rehearse,
  sendUndo,
  UndoStoppedError,
} from '../../znodes/undo/send-undo.ts';
import { countOthers, type Planned, planRow, planToMoment } from '../../znodes/undo/undo-goals.ts';
import type { WriterTally } from '../../znodes/write/node-writer.ts';
import type { Arguments } from '../command/arguments.ts';
import type { Command } from '../command/command.ts';
import type { Context } from '../command/context.ts';
import { CommandError, Exit, InvocationError } from '../command/exit.ts';
import { MOMENT_FORM } from '../command/moment.ts';
import { requireConsent, YES_OPTION } from '../command/question.ts';
import { paint } from '../command/visible-text.ts';
import { resolvePath } from '../command/znode-path.ts';
import { ClientTree } from '../node/client-tree.ts';
import { CLIENT_OPTIONS, PATH_OPERAND } from '../node/node-arguments.ts';
import { requestOn } from '../node/read-tree.ts';
import { toPlural } from '../tool/text-table.ts';
import { hexText, pathText } from '../tool/value-text.ts';
import { repeatedCommand } from '../write/repeated-command.ts';
import { openPast } from './open-past.ts';
import { FROM_OPTIONS, momentOption, TOKEN_OPTION } from './past-options.ts';
import { actionJson, actionLines, countsText, findingLines } from './plan-text.ts';
import { headLines, safePath, wrapped } from './row-text.ts';

export const undo: Command = {
  text: {
    name: 'undo',
    description:
      'Takes back the last row of okapi history, with data and ACLs. With --to it returns the ' +
      'znode and all below it to a moment. It shows its plan and what cannot return, and asks.\n\n' +
      'An undo is a new write with your own rights: one multi if possible. It stops at a znode that ' +
      'has changed since the plan, and can be repeated after an interruption. With --from it also ' +
      'works on Apache ZooKeeper.',
    operands: [PATH_OPERAND],
    options: [
      {
        name: 'to',
        value: 'time',
        conflicts: 'row',
        describe: `take back all changes in the subtree since then, ${MOMENT_FORM}`,
      },
      { name: 'recursive', short: 'rR', value: null, describe: 'the last row of history -r' },
      { name: 'row', value: 'zxid', describe: 'the row with this zxid, and not the last one' },
      YES_OPTION,
      { name: 'dry-run', value: null, describe: 'show the whole plan, and change nothing' },
      {
        name: 'partial',
        value: null,
        describe: 'leave out znodes that were changed later, or whose values are unknown',
      },
      {
        name: 'max-bytes',
        value: 'bytes',
        isCount: true,
        describe: 'limit of a multi, for servers with a jute.maxbuffer below the default',
      },
      ...FROM_OPTIONS,
      TOKEN_OPTION,
      ...CLIENT_OPTIONS,
    ],
    examples: [
      ['undo /app/config', 'take back its last change, or its delete'],
      ['undo /app --to 1h', 'the subtree as it was an hour ago'],
      ['undo /app --to 2d --from /backup/zk1', 'the same, from a backup'],
    ],
  },
  run,
};

/** Znodes of each kind that a plan names, except with `--dry-run`. */
const NAMED_ZNODES = 10;
/** Options that a repetition needs again, besides the servers and the login. */
const REPEATED_OPTIONS = ['max-bytes', 'from', 'log-dir', 'token-file'] as const;

type Proposal = {
  readonly path: string;
  readonly planned: Planned;
  readonly steps: WriterTally;
  readonly past: Past;
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const { out, time, progress } = context;
  const path = resolvePath(args.operand(0), context);
  if (isBelow(path, ZOOKEEPER_PATH)) {
    throw new InvocationError(`cannot undo ${pathText(path)}: ${REASONS.system}`);
  }
  const to = momentOption(args, 'to', time);
  const row = args.zxid('row');
  const target = await context.openTarget(args);
  const client = await target.connect();
  // The plan must know all writes that were complete when the command began.
  await client.sync(path);
  const past = await openPast(args, context, { session: { target, client } });
  const tree = requestOn(ClientTree.of(client, target));
  const ports = { past, tree, time, pathText };
  // The root is never deleted, so its own rows lack the delete of its children.
  const isRecursive = args.flag('recursive') || path === '/';
  const planned = await (to === null
    ? planRow({ path, isRecursive, zxid: row && hexText(row) }, ports)
    : planToMoment(path, to, ports));
  const { plan, present } = planned;
  const work = { tree, plan, present, maxBytes: args.count('max-bytes') ?? undefined };
  const steps = await rehearse(work);
  const proposal = { path, planned, steps, past };
  if (args.flag('json')) printJson(proposal, args, context);
  else await printPlan(proposal, args, context);
  out.flush();
  if (plan.obstacles.length > 0 && !args.flag('partial')) throw obstacleError(proposal);
  if (steps.steps === 0) return endWithoutWrites(proposal, args, context);
  const forbidden = await findForbidden(work);
  if (forbidden !== null) {
    throw new CommandError(
      `nothing was changed: an ACL does not permit ${forbidden.kind} of ${pathText(forbidden.path)}; log in with --auth, or see why with okapi auth explain`,
    );
  }
  if (args.flag('dry-run')) return Exit.FINE;
  await requireConsent(`Undo: ${countsText(plan, 'plan')}?`, args, context);
  progress.begin('undoing', steps.steps, 'steps');
  try {
    await sendUndo(work, (tally) => progress.advance(tally.steps));
  } catch (error) {
    throw error instanceof UndoStoppedError ? stopError(error, repetition(proposal, args)) : error;
  }
  progress.end();
  const left = plan.obstacles.length;
  if (args.flag('json')) out.json({ kind: 'done', changed: plan.actions.length, leftOut: left });
  else {
    const rest = left === 0 ? '' : `; ${toPlural(left, 'znode')} left out`;
    out.line(`Done: ${countsText(plan, 'done')}${rest}.`);
  }
  return Exit.FINE;
}

async function printPlan(proposal: Proposal, args: Arguments, context: Context): Promise<void> {
  const { path, planned, steps, past } = proposal;
  const { out, style, time } = context;
  const { plan } = planned;
  const say = (text: string): void => out.line(wrapped(text, style));
  const list = (title: string, lines: readonly string[]): void => {
    if (lines.length > 0) out.line([paint(title, 'bold', style), ...lines].join('\n'));
  };
  if (planned.kind === 'moment') {
    say(`Returning ${safePath(path, style)} and all below to ${pointText(planned.at, time)}.`);
  } else {
    const { row, isContinued } = planned;
    const authors = new AuthorFinder(past);
    const author = (await authors.find([row])).get(row) ?? (authors.isDenied ? 'hidden' : null);
    const title = isContinued ? 'Taking back the rest of (a part is restored):' : 'Taking back:';
    list(title, headLines(row, author, context));
  }
  const maxCount = args.flag('dry-run') ? Number.POSITIVE_INFINITY : NAMED_ZNODES;
  list('Plan:', actionLines(plan, style, maxCount));
  list('Cannot be taken back:', findingLines(plan.obstacles, style, maxCount));
  const lost = caveats(plan).map((text) => `  ${text}`);
  list('Does not return:', [...findingLines(plan.limits, style, maxCount), ...lost]);
  for (const note of await scopeNotes(proposal)) say(note);
  if (planned.kind === 'row' && mayBeCut(planned)) {
    say(MAY_BE_CUT);
  }
  say(reachText(planned.reach, { past, time }));
  if (isAtomic(steps)) return;
  const why = steps.acls > 0 ? 'a multi cannot set ACLs' : 'it is too large for one multi';
  say(`Not atomic: ${why}, so clients can see a part of it. After an interruption, repeat:`);
  out.line(`  ${repetition(proposal, args)}`);
}

/** Says where the row reaches beyond the path, and where its transaction does beyond the row. */
async function scopeNotes({ path, planned }: Proposal): Promise<string[]> {
  if (planned.kind === 'moment') return [];
  const { row } = planned;
  const before = addToHex(row.firstZxid, -1);
  if (!isBelow(row.path, path)) {
    return [
      `The row reaches beyond ${pathText(path)}; --to ${before} takes back only that subtree.`,
    ];
  }
  if (row.firstZxid !== row.lastZxid) return [];
  const others = await countOthers(planned);
  if (others === 0) return [];
  return [
    `The multi has ${toPlural(others, 'more change')} of other znodes, which stay; okapi undo -r / --row ${row.lastZxid} takes back all of it.`,
  ];
}

function printJson(proposal: Proposal, args: Arguments, { out }: Context): void {
  const { path, planned, steps } = proposal;
  const { plan, reach } = planned;
  const of =
    planned.kind === 'moment'
      ? { to: planned.at }
      : { row: { firstZxid: planned.row.firstZxid, lastZxid: planned.row.lastZxid } };
  const repeat = repetition(proposal, args);
  out.json({ kind: 'plan', path, ...of, isAtomic: isAtomic(steps), repeat, reach });
  for (const action of plan.actions) out.json(actionJson(action));
  for (const [path, count] of plan.counters) out.json({ kind: 'skipNumbers', path, count });
  for (const it of plan.obstacles) out.json({ kind: 'obstacle', ...it });
  for (const it of plan.limits) out.json({ kind: 'limit', ...it });
}

function endWithoutWrites({ path, planned }: Proposal, args: Arguments, { out }: Context): Exit {
  const { obstacles, limits } = planned.plan;
  const [first] = [...obstacles, ...(planned.kind === 'row' ? limits : [])];
  if (first !== undefined) {
    throw new CommandError(
      `nothing was changed: ${pathText(first.path)} cannot return: ${REASONS[first.reason]}`,
    );
  }
  if (args.flag('json')) out.json({ kind: 'done', changed: 0, leftOut: 0 });
  else out.line(`Nothing to do: ${pathText(path)} is as it was then.`);
  return Exit.FINE;
}

function obstacleError({ planned }: Proposal): CommandError {
  const { obstacles } = planned.plan;
  const { path, reason } = obstacles[0]!;
  const more = obstacles.length === 1 ? '' : ` (and ${toPlural(obstacles.length - 1, 'other')})`;
  const isOfRights = ['unknownValue', 'maskedAcl', 'hidden'].includes(reason);
  const before: Hex | null = planned.kind === 'row' ? addToHex(planned.row.firstZxid, -1) : null;
  const remedy = isOfRights
    ? 'log in with more rights, or read files with --from'
    : before === null
      ? 'try again'
      : `--to ${before} takes back the later changes, too`;
  return new CommandError(
    `nothing was changed: ${pathText(path)}${more} cannot be taken back: ${REASONS[reason]}; ${remedy}; --partial leaves such znodes out`,
  );
}

function stopError({ failure, isUnchanged }: UndoStoppedError, repeat: string): CommandError {
  const { BADVERSION, NODEEXISTS, NONODE, NOTEMPTY, UNIMPLEMENTED, MARSHALLINGERROR } = ErrorCode;
  const conflicts: readonly number[] = [BADVERSION, NODEEXISTS, NONODE, NOTEMPTY];
  const hints: Readonly<Record<number, string>> = {
    [UNIMPLEMENTED]: ' (a TTL node needs extendedTypesEnabled=true)',
    [MARSHALLINGERROR]: ' (the request is too long)',
    [ErrorCode.CONNECTIONLOSS]: ' (if this recurs, set --max-bytes below jute.maxbuffer)',
  };
  const why = conflicts.includes(failure.code)
    ? `${pathText(failure.path)} has changed since the plan`
    : failure.message + (hints[failure.code] ?? '');
  return new CommandError(
    isUnchanged
      ? `nothing was changed: ${why}; for a new plan, run: ${repeat}`
      : `the undo is incomplete: ${why}; to continue, run: ${repeat}`,
  );
}

/** Returns the command that aims at the same state, whatever is written meanwhile. */
function repetition({ path, planned }: Proposal, args: Arguments): string {
  const what =
    planned.kind === 'moment'
      ? [path, '--to', planned.at.zxid]
      : [planned.row.scope.path, ...(planned.row.scope.recursive ? ['-r'] : [])].concat([
          '--row',
          planned.row.lastZxid,
        ]);
  const options = REPEATED_OPTIONS.flatMap((name) => {
    const value = args.text(name);
    return value === null ? [] : [`--${name}`, value];
  });
  const partial = args.flag('partial') ? ['--partial'] : [];
  return repeatedCommand(['undo', ...what, ...partial, ...options], args);
}
