/** Prints the plan of `okapi undo`, and the commands that it names. */

import { AuthorFinder } from '../../../history/reader/author-finder.ts';
import { addToHex, compareHex, type History } from '../../../history/reader/history.ts';
import { pointText, reachText } from '../../../history/reader/reach-text.ts';
import type { FoundRow } from '../../../history/reader/whole-rows.ts';
import type { CheckedUndo, Missing } from '../../../history/undo/checked-undo.ts';
import { type Judged, judgeTree } from '../../../history/undo/judge-tree.ts';
import { caveats, MAY_BE_CUT, mayBeCut } from '../../../history/undo/plan-words.ts';
import { type OfRow, type Planned, wholeTarget } from '../../../history/undo/undo-goals.ts';
import { isAtomic } from '../../../history/undo/undo-plan.ts';
import { countOthers } from '../../../history/undo/undo-row.ts';
import { STOP_APPLICATION } from '../../../lib/text/partial-tree.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import type { Hex } from '../../../subtree/api/api-types.ts';
import type { JsonArguments, Values } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import type { YES_OPTION } from '../../command/question.ts';
import { pathText } from '../../output/value-text.ts';
import { paint, visibleLine } from '../../output/visible-text.ts';
import { deleterLines, missingLines } from './missing-text.ts';
import { actionJson, actionLines, changeLines, findingLine, findingLines } from './plan-text.ts';
import { headLines, safePath, type TextPorts, wrapped } from './row-text.ts';
import { rowCommand, type UndoArguments, wholeCommand, widerCommand } from './undo-commands.ts';
import type { TARGET_OPTIONS } from './undo-target.ts';

export type Proposal = CheckedUndo & {
  readonly path: string;
  readonly history: History;
  readonly args: Required<UndoArguments> &
    Values<typeof TARGET_OPTIONS & typeof YES_OPTION> &
    JsonArguments & { readonly 'dry-run': boolean };
  /** The servers that are written, and their last transaction before the past was opened. */
  readonly servers: string;
  readonly startZxid: Hex;
};

type OfRowProposal = Proposal & { readonly planned: Planned<OfRow> };

/** Whether the plan has said that its row may be only a part of what the user means. */
export type Printed = {
  /** Whether the row is, or may be, only a part of what is to be reverted. */
  readonly isPart: boolean;
  /** The changes of its multi that stay. */
  readonly otherCount: number;
};

const NO_REST: Printed = { isPart: false, otherCount: 0 };

export async function printPlan(proposal: Proposal, context: Context): Promise<Printed> {
  const { planned, history, args } = proposal;
  const { out, style, time } = context;
  const { plan, undo } = planned;
  const say = (text: string): void => out.line(wrapped(text, style));
  const heading = (text: string): void => out.line(paint(text, 'bold', style));
  /** A plan holds only the first znodes, so a dry run reads them all once more. */
  const list = async (title: string, first: readonly string[], all?: (it: Judged) => string[]) => {
    if (first.length === 0) return;
    heading(title);
    if (all === undefined || !args['dry-run']) return out.line(first.join('\n'));
    for await (const batch of judgeTree(undo, null)) {
      for (const line of batch.flatMap(all)) out.line(line);
      await out.drained();
    }
  };
  const each =
    (name: 'live' | 'obstacle' | 'limit') =>
    ({ goal, verdict: { [name]: reason } }: Judged): string[] =>
      reason === undefined ? [] : [findingLine(goal.path, reason, style)];
  const path = safePath(proposal.path, style);
  if (planned.kind === 'row') {
    heading(planned.isContinued ? 'Reverting the rest of (a part is restored):' : 'Reverting:');
    out.line(await rowText(planned.row, history, context));
  } else if (planned.kind === 'moment')
    say(`Returning ${path} and all below to ${pointText(planned.at, time)}.`);
  else if (planned.kind === 'missing') {
    const newer = planned.target.until ? `, or was created up to ${planned.target.until},` : '';
    say(
      `Restoring what existed in ${path} at ${pointText(planned.at, time)}${newer} and is missing now.`,
    );
  } else
    say(
      `Restoring what session ${planned.session} deleted in ${path} after ${pointText(planned.at, time)}.`,
    );
  await list('Plan:', actionLines(plan, style), ({ verdict: { change } }) =>
    change ? changeLines(change, style) : [],
  );
  for (const line of deleterLines(proposal.deleters, { style, time, args })) out.line(line);
  await list('Written since:', findingLines(plan.live.all, style), each('live'));
  if (plan.live.of('unfilled').count > 0)
    say('With --fill, the znodes that were recreated empty get their old state.');
  if (plan.live.of('kept').count > 0)
    say('With --overwrite, the old values replace the newer ones.');
  await list('Cannot be reverted:', findingLines(plan.obstacles.all, style), each('obstacle'));
  await list('Counters that would decrease:', findingLines(plan.behind.all, style));
  await list('Not restored:', findingLines(plan.limits.all, style), each('limit'));
  const lost = caveats(plan).map((text) => `  ${text}`);
  if (plan.limits.count === 0) await list('Not restored:', lost);
  else for (const line of lost) out.line(line);
  const printed =
    planned.kind === 'row' ? await printSurroundings({ ...proposal, planned }, context) : NO_REST;
  if (history.isFiles)
    say(
      `The history is from ${visibleLine(history.name)}, and the undo writes to ${visibleLine(proposal.servers)}.`,
    );
  say(reachText(planned.reach, { history, time }));
  for (const line of missingLines(proposal.missing, { style, time, args })) out.line(line);
  if (proposal.authorsNote !== null) say(proposal.authorsNote);
  if (!isAtomic(plan)) {
    const why = plan.tally.acls > 0 ? 'a multi cannot set ACLs' : 'it is too large for one multi';
    say(`Not atomic: ${why}, so clients can see a part of it. After an interruption, repeat:`);
    out.line(`  ${repetition(proposal)}`);
  }
  if (showsPart(proposal)) heading(wrapped(STOP_APPLICATION, style));
  return printed;
}

/** Returns whether clients can see a partly restored tree, during the undo or after it. */
function showsPart({ planned: { plan }, missing }: Proposal): boolean {
  return !isAtomic(plan) || (plan.tally.steps > 0 && lacksZnodes(missing));
}

export function lacksZnodes(missing: Missing): boolean {
  return missing !== undefined && 'lost' in missing && missing.lost.count > 0;
}

/** Returns the command for the znodes that will be, or are, missing. */
export function missingCommand(missing: Missing, args: UndoArguments): string | undefined {
  const whole = missing && 'lost' in missing ? missing.whole : undefined;
  return whole && widerCommand(whole, args);
}

export function missingJson(missing: Missing, args: UndoArguments): object | undefined {
  return missing && { ...missing, command: missingCommand(missing, args) };
}

/** Says where a row reaches beyond the path, what it is a part of, and what else may be meant. */
async function printSurroundings(proposal: OfRowProposal, context: Context): Promise<Printed> {
  const { path, planned, larger, history, args } = proposal;
  const { out, style } = context;
  const { row, others, reach } = planned;
  const { isPart, otherCount, endsEarly } = await findRest(proposal);
  const say = (text: string): void => out.line(wrapped(text, style));
  if (!isBelow(row.path, path)) {
    say(
      `The row reaches beyond ${pathText(path)}; --to ${addToHex(row.firstZxid, -1)} reverts only that subtree.`,
    );
  } else if (otherCount > 0) {
    say(
      `The multi has ${toPlural(otherCount, 'more change')} of other znodes, which stay; okapi undo -r / --row ${row.lastZxid} reverts all of it.`,
    );
  }
  if (mayBeCut(planned)) say(MAY_BE_CUT);
  if (larger !== undefined && missingCommand(proposal.missing, args) === undefined) {
    say(
      `The row may be only a part of what its client did. This reverts all of it${larger.deletedBy ? '' : ', and all later changes'}:`,
    );
    out.line(`  ${wholeCommand(larger, args)}`);
  }
  if (endsEarly) {
    say(
      'The files end before the present, so they can lack the accident. This returns the subtree to their end:',
    );
    out.line(`  ${wholeCommand({ path, to: reach.to.zxid }, args)}`);
  }
  if (others.length > 0) out.line(paint('You may mean an earlier delete instead:', 'bold', style));
  for (const it of others)
    out.line(`${await rowText(it, history, context)}\n  ${rowCommand(it, args)}`);
  return { isPart, otherCount };
}

/** Finds what a row leaves out: other changes of its multi, and the time after its files. */
async function findRest(
  proposal: OfRowProposal,
): Promise<Printed & { readonly endsEarly: boolean }> {
  const { path, planned, larger, history, args, startZxid } = proposal;
  const { row, reach } = planned;
  const isOneTransaction = isBelow(row.path, path) && row.firstZxid === row.lastZxid;
  const otherCount = isOneTransaction ? await countOthers(planned) : 0;
  const endsEarly =
    history.isFiles && args.row === null && compareHex(reach.to.zxid, startZxid) < 0;
  return { isPart: larger !== undefined || otherCount > 0 || endsEarly, otherCount, endsEarly };
}

export async function printPlanJson(proposal: Proposal, { out }: Context): Promise<Printed> {
  const { path, planned, larger, missing, deleters, args } = proposal;
  const { plan, reach, undo } = planned;
  const { isPart, otherCount } =
    planned.kind === 'row' ? await findRest({ ...proposal, planned }) : NO_REST;
  const of =
    planned.kind !== 'row'
      ? { [planned.kind === 'missing' ? 'missingSince' : 'to']: planned.at }
      : {
          row: { firstZxid: planned.row.firstZxid, lastZxid: planned.row.lastZxid },
          earlierDeletes: planned.others.map((it) => rowCommand(it, args)),
        };
  out.json({
    kind: 'plan',
    path,
    ...of,
    ...((isPart || lacksZnodes(missing)) && { isPart: true }),
    whole: larger && wholeCommand(larger, args),
    ...{ deleters, missing: missingJson(missing, args) },
    isAtomic: isAtomic(plan),
    ...(showsPart(proposal) && { warning: STOP_APPLICATION }),
    repeat: repetition(proposal),
    reach,
  });
  for await (const batch of judgeTree(undo, null)) {
    for (const { goal, verdict } of batch) {
      for (const line of verdict.change ? actionJson(verdict.change) : []) out.json(line);
      for (const kind of ['live', 'obstacle', 'limit'] as const) {
        if (verdict[kind] !== undefined) out.json({ kind, path: goal.path, reason: verdict[kind] });
      }
    }
    await out.drained();
  }
  for (const path of plan.behind.all.flatMap(({ named }) => named))
    out.json({ kind: 'limit', path, reason: 'counterBehind' });
  return { isPart, otherCount };
}

/** Returns the time, the content and the author of a row. */
export async function rowText(row: FoundRow, history: History, ports: TextPorts): Promise<string> {
  const authors = new AuthorFinder(history);
  const author = (await authors.find([row])).get(row) ?? (authors.isDenied ? 'hidden' : null);
  return headLines(row, author, ports).join('\n');
}

/** Returns the command that aims at the same state, whatever is written meanwhile. */
export function repetition({ path, planned, args }: Proposal): string {
  if (planned.kind === 'row') return rowCommand(planned.row, args);
  return wholeCommand(wholeTarget(path, planned), args);
}
