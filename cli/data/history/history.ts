import { isAcrossRecovery } from '../../../election/membership/lineage.ts';
import { isFolded } from '../../../history/files/rows.ts';
import { AuthorFinder, isAuthor } from '../../../history/reader/author-finder.ts';
import { type History, isApiError } from '../../../history/reader/history.ts';
import { openHistoryRows, type RowsQuery } from '../../../history/reader/history-rows.ts';
import {
  notFoundText,
  type Omission,
  omissionsOf,
  omissionsText,
} from '../../../history/reader/omissions.ts';
import { gapText, reachText } from '../../../history/reader/reach-text.ts';
import type { FoundRow } from '../../../history/reader/whole-rows.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { KINDS, MAX_ROWS, parseKinds } from '../../../subtree/api/api-query.ts';
import type { ApiGap, ApiReach } from '../../../subtree/api/api-types.ts';
import { type Arguments, type Declaration, defineCommand } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { MOMENT_FORM } from '../../command/moment.ts';
import { PATH_OPERAND } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { pathText } from '../../output/value-text.ts';
import { paint } from '../../output/visible-text.ts';
import { FROM_OPTIONS, momentOption, TOKEN_OPTION } from '../history-source/history-options.ts';
import { openHistory } from '../history-source/open-history.ts';
import { type RowAuthor, rowLines, safePath, wrapped } from './row-text.ts';

/** Rows on a terminal, unless `--since` or `--limit` is given. */
const TERMINAL_ROWS = 20;
/** Rows that are read for each one that is shown, to find its repetitions. */
const FOLD_FACTOR = 50;

const TEXT = {
  name: 'history',
  description:
    'Shows when a znode was changed, by whom, and how, newest first. Each row is one action, ' +
    'such as a multi or a recursive delete. On a terminal, repeated changes are folded into one ' +
    'row. The last line shows how far back the logs reach.\n\n' +
    'Old values are shown to an administrator, or to a user that their ACL has named. Authors, and ' +
    'changes older than history.retainHours, are shown only to an administrator, or with --from.',
  operands: { path: PATH_OPERAND },
  options: {
    recursive: { short: 'rR', describe: 'include descendants' },
    since: { value: 'time', describe: `only later changes, ${MOMENT_FORM}` },
    limit: {
      short: 'n',
      value: 'count',
      isCount: true,
      describe: `number of rows; default all, or ${TERMINAL_ROWS} on a terminal without --since`,
    },
    kind: { value: 'kinds', describe: `only these kinds of change: any of ${KINDS}` },
    author: { value: 'who', describe: 'only changes by this user, address or session (0x…)' },
    unfold: { describe: 'show repeated changes to a znode individually' },
    fold: { conflicts: 'unfold', describe: 'fold repeated changes even in a pipe or JSON' },
    ephemerals: { describe: 'also show ephemeral znodes below the path' },
    ...FROM_OPTIONS,
    ...TOKEN_OPTION,
    ...CLIENT_OPTIONS,
  },
  examples: [
    ['history /app/config', 'who changed or deleted it'],
    ['history -r /app --since 14:00', 'all changes in a subtree'],
    ['history -r / --kind delete,acl --author bob', 'one user’s deletes and ACL changes'],
    ['history /app --from /var/lib/zookeeper', 'from files, without a server'],
  ],
} as const satisfies Declaration;

type Args = Arguments<typeof TEXT>;

export const history = defineCommand(TEXT, async (args, context) => {
  const { out, style, time } = context;
  const path = resolvePath(args.path, context);
  const since = momentOption(args, 'since', time);
  const isScreen = style.isTerminal === true && !args.json && since === null;
  const limit = args.limit ?? (isScreen ? TERMINAL_ROWS : Number.POSITIVE_INFINITY);
  if (limit === 0) throw new InvocationError('--limit 0: no row would be shown; write 1 or more');
  const { wanted, ...filter } = filterOf(args);
  const isFiltered = wanted !== null || Object.keys(filter).length > 0;
  const fold = args.fold || (style.isTerminal === true && !args.json && !args.unfold);
  const history = await openHistory(args, context);
  const recursive = args.recursive;
  const query = {
    path,
    recursive,
    ...filter,
    ...(since !== null && { since }),
    // A fold ends with its page, which ephemerals would fill.
    ...(fold && { fold, ephemerals: args.ephemerals }),
  };
  const authors = new AuthorFinder(history);
  if (wanted !== null) await authors.checkMayFilter();
  const feed = await openHistoryRows(
    history,
    query,
    fold ? Math.min(limit * FOLD_FACTOR, MAX_ROWS) : 1,
  );
  const tally = {
    rows: 0,
    folded: 0,
    anonymous: 0,
    hasGap: false,
    hasRepeats: false,
    isCut: false,
  };
  const isHidden = (row: FoundRow): boolean => !args.ephemerals && isFolded(row, path);
  for await (const page of feed.pages) {
    const rows = page.filter((row) => row.kind === 'row').filter((row) => !isHidden(row));
    const found = await authors.find(wanted === null ? rows.slice(0, limit - tally.rows) : rows);
    const shown: (FoundRow | ApiGap)[] = [];
    for (const row of page) {
      if (row.kind === 'row' && isHidden(row)) tally.folded++;
      else if (row.kind === 'row' && wanted !== null && !found.has(row)) {
        if (row.session !== '0x0') tally.anonymous++;
      } else if (row.kind === 'row' && wanted !== null && !isAuthor(found.get(row)!, wanted))
        continue;
      else if (tally.rows === limit) tally.isCut = true;
      else {
        shown.push(row);
        if (row.kind === 'row') tally.rows++;
        else tally.hasGap = true;
        tally.hasRepeats ||= 'repeats' in row;
      }
      if (tally.isCut) break;
    }
    for (const row of shown) {
      if (row.kind === 'gap') printGap(row, args.json, context);
      else {
        const author = found.get(row) ?? (authors.isDenied ? 'hidden' : null);
        printRow(row, author, { path, args }, context);
      }
    }
    out.flush();
    await out.drained();
    if (tally.isCut) break;
  }
  const { reach, unread, isWidened } = feed;
  const omissions = omissionsOf({
    ...tally,
    reach,
    unread,
    since: isWidened ? undefined : query.since,
  });
  tally.folded += feed.folded;
  if (tally.rows + tally.folded === 0 && !isFiltered && unread.length === 0)
    await checkExists(path, { history, reach, since, omissions }, context);
  if (args.json) {
    const { folded, isCut, anonymous } = tally;
    out.json({
      kind: 'end',
      reach,
      foldedRows: folded,
      hasMore: isCut,
      note: authors.note,
      anonymous,
      unread,
      mayLack: omissions,
      isWidened,
    });
    return Exit.FINE;
  }
  const below = recursive ? ' or below it' : '; -r includes the znodes below it';
  const isAll = omissions.length === 0 && tally.folded === 0;
  const none = isAll ? `No ${isFiltered ? 'such ' : ''}changes of` : 'Nothing to show for';
  const notes = [
    tally.rows === 0 && `${none} ${safePath(path, style)}${below}.`,
    tally.rows === 0 ? notFoundText(omissions) : omissionsText(omissions),
    isWidened &&
      "A server's clock was wrong, so some rows may be older than --since; a zxid is exact.",
    // Who asks what has changed since a time often means the subtree.
    tally.rows > 0 &&
      since !== null &&
      style.isTerminal === true &&
      !recursive &&
      `These are the changes of ${safePath(path, style)} itself${below}.`,
    tally.isCut && 'There are older rows: --since or --limit shows them.',
    tally.folded > 0 &&
      `Not shown: ${toPlural(tally.folded, 'row')} of ephemeral znodes; --ephemerals shows them.`,
    tally.anonymous > 0 && `Not shown: ${toPlural(tally.anonymous, 'row')} of unknown clients.`,
    tally.hasRepeats && 'Undo reverts only the last of repeated changes; --unfold shows each.',
    isFiltered &&
      tally.rows > 0 &&
      'Undo ignores these filters: select one of these rows with --row.',
    authors.note,
    !tally.isCut && unread.length > 0 && `Could not ask ${unread.join(', ')} for older rows.`,
    reachText(reach, { history, time }),
  ].filter((note) => typeof note === 'string');
  if (style.isTerminal === true && tally.rows > 0) out.line('');
  for (const note of notes) out.line(paint(wrapped(note, style), 'dim', style));
  return Exit.FINE;
});

/** `wanted` is a user or an address. @throws InvocationError */
function filterOf(args: Args): Pick<RowsQuery, 'kinds' | 'session'> & { wanted: string | null } {
  const [kind, author] = [args.kind, args.author];
  const kinds = kind === null ? undefined : parseKinds(kind);
  if (kinds === null)
    throw new InvocationError(`--kind ${kind}: no such kind; write some of ${KINDS}`);
  const isSession = author !== null && /^0x[\da-f]{1,16}$/i.test(author);
  return {
    ...(kinds && { kinds }),
    ...(isSession && { session: author.toLowerCase() }),
    wanted: isSession ? null : author,
  };
}

function printRow(
  row: FoundRow,
  author: RowAuthor,
  { path, args }: { readonly path: string; readonly args: Args },
  context: Context,
): void {
  if (!args.json) {
    context.out.line(rowLines(row, author, path, { ...context, args }).join('\n'));
    return;
  }
  const { source: _source, next: _next, changes, ...fields } = row;
  const time = context.time.format(row.lastWallMs);
  context.out.json({ ...fields, time, author: author === 'hidden' ? null : author, changes });
}

function printGap(gap: ApiGap, isJson: boolean, { out, style, time }: Context): void {
  if (isJson) out.json(gap);
  else
    out.line(
      paint(wrapped(`Gap: ${restoreText(gap) ?? gapText(gap, time)}.`, style), 'yellow', style),
    );
}

/** Tells a znode without changes from a mistyped path, and from one that may not be read. */
async function checkExists(
  path: string,
  found: {
    history: History;
    reach: ApiReach;
    since: string | null;
    omissions: readonly Omission[];
  },
  { time }: Context,
): Promise<void> {
  const { history, reach, since, omissions } = found;
  try {
    await history.api.node({ path });
  } catch (error) {
    if (isApiError(error, 'BEFORE_REACH', 'IN_GAP')) return;
    if (!isApiError(error, 'NO_NODE')) throw error;
    const remedy = since === null ? 'or read a backup with --from' : 'or omit --since';
    const doubt = notFoundText(omissions);
    throw new CommandError(
      `${pathText(path)} has no history${doubt === null ? '' : ' that you can see'}: it does not exist, and no change of it was found; check the path, ${remedy}. ${doubt === null ? '' : `${doubt} `}${reachText(reach, { history, time })}`,
    );
  }
}

/** Describes the gap between two generations of a backup; null for any other gap. */
function restoreText({ after, before }: ApiGap): string | null {
  const epochOf = (zxid: string): number => Number(BigInt(zxid) >> 32n);
  if (!isAcrossRecovery(epochOf(after.zxid), epochOf(before.zxid))) return null;
  return `the data was restored or recovered at ${before.zxid}, which may have reverted changes up to ${after.zxid}`;
}
