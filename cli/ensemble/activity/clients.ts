import { SESSION_DETAIL } from '../../../health/activity/blame-report.ts';
import { absentLine, type Member, shortNameOf } from '../../../health/activity/member-sampler.ts';
import {
  type MemberSession,
  plainAddress,
  requestRates,
  sessionsOf,
  withCounts,
} from '../../../health/activity/member-sessions.ts';
import { subtreeCounts } from '../../../health/activity/subtrees.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { type Context, openTargetPorts } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { SERVER_OPTIONS } from '../../connect/client-options.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { paint, visibleLine } from '../../output/visible-text.ts';
import { NEEDS_ADMIN, TargetSampler } from './target-sampler.ts';
import { countText, usersText } from './top-text.ts';

const MEASURED_MS = 1000;
/** Number of sessions whose watches are looked up. */
const LOCATED_COUNT = 5;

const TEXT = {
  name: 'clients',
  description:
    'Lists the sessions connected to all ensemble members, busiest first: address, users, ' +
    'ephemeral znodes, watches, and requests (including pings) sampled over one second.\n\n' +
    `${NEEDS_ADMIN}`,
  options: {
    sort: {
      value: 'key',
      choices: ['traffic', 'watches', 'ephemerals'],
      describe: `order, highest first; default traffic. With watches, the first ${LOCATED_COUNT} rows name the subtree with the most`,
    },
    limit: { value: 'count', isCount: true, describe: 'maximum number of sessions' },
    ...SERVER_OPTIONS,
  },
  examples: [
    ['clients -s zk1', 'all sessions in zk1’s ensemble'],
    ['clients --sort watches --limit 5', 'find a watch leak'],
    ['clients | grep 10.0.0.7', 'sessions from one machine'],
  ],
} as const satisfies Declaration;

type Row = MemberSession & {
  readonly rate: number | null;
  /** The subtrees with the most watches, if they were looked up. */
  readonly watchesBelow?: ReturnType<typeof subtreeCounts>;
};

const SORT_FIELDS = {
  traffic: 'rate',
  watches: 'watchCount',
  ephemerals: 'ephemeralCount',
} as const;

export const clients = defineCommand(TEXT, async (args, context) => {
  const { out } = context;
  const sampler = new TargetSampler(await openTargetPorts(args, context));
  const { serving, absent } = await sampler.findServing();
  const lists = await Promise.all(serving.map((member) => measure(sampler, member, context)));
  const field = SORT_FIELDS[args.sort ?? 'traffic'];
  const rows = lists
    .flatMap((list) => list ?? [])
    .sort((a, b) => (b[field] ?? 0) - (a[field] ?? 0) || b.requestCount - a.requestCount)
    .slice(0, args.limit ?? Infinity);
  for (const [at, row] of rows.slice(0, args.sort === 'watches' ? LOCATED_COUNT : 0).entries()) {
    rows[at] = await withWatchedSubtrees(sampler, row);
  }
  if (args.json) for (const row of rows) out.json(jsonOf(row, context));
  else if (lists.some((list) => list !== null)) out.line(tableOf(rows, context).join('\n'));
  const notes = absent.map(absentLine);
  const unlisted = serving.filter((_, at) => lists[at] === null);
  for (const member of unlisted) {
    const { name, id } = member;
    const answer = await sampler.examine(member);
    if (answer.kind !== 'serves') notes.push(absentLine({ name, id, problem: answer.why }));
    else if (args.json) notes.push(countLine(name, answer.facts.clientCount));
    else out.line(countLine(name, answer.facts.clientCount));
  }
  const missing = sampler.missingLine([
    ...(unlisted.length === 0 ? [] : ['the sessions behind these numbers']),
    ...(rows.some((it) => it.users === null) ? ['users'] : []),
    ...(rows.some((it) => it.ephemeralCount === null) ? ['ephemerals'] : []),
    ...(rows.some((it) => it.watchCount === null) ? ['watches'] : []),
  ]);
  for (const note of missing === null ? notes : [...notes, missing]) out.error(note);
  return Exit.FINE;
});

/** Resolves with the sessions of a member and their rates; null if it does not list them. */
async function measure(
  sampler: TargetSampler,
  member: Member,
  { time, pause }: Context,
): Promise<readonly Row[] | null> {
  const before = await sessionsOf(sampler, member);
  const startMs = time.nowMs();
  if (before !== null) await pause(MEASURED_MS);
  const after = before && (await sessionsOf(sampler, member));
  const rates = requestRates(before ?? [], after ?? [], (time.nowMs() - startMs) / 1000);
  const sessions = await withCounts(sampler, member, after);
  return sessions?.map((it) => ({ ...it, rate: rates.get(it.session) ?? null })) ?? null;
}

async function withWatchedSubtrees(sampler: TargetSampler, row: Row): Promise<Row> {
  if (!row.watchCount) return row;
  const path = `/top?view=session&id=${row.session}`;
  const detail = await sampler.askReport(row.member, path, SESSION_DETAIL);
  if (!detail?.watches) return row;
  return { ...row, watchesBelow: subtreeCounts(detail.watches, row.watchCount) };
}

function countLine(server: string, count: number | null): string {
  return `${server} has ${count === null ? 'an unknown number of clients' : toPlural(count, 'client')}`;
}

function jsonOf(row: Row, { time }: Context): object {
  return {
    session: row.session,
    server: row.member.name,
    serverId: row.member.id,
    address: plainAddress(row.address),
    users: row.users,
    ephemerals: row.ephemeralCount,
    watches: row.watchCount,
    watchesBelow: row.watchesBelow,
    requestsPerSecond: row.rate,
    requests: row.requestCount,
    timeoutMs: row.timeoutMs,
    connectedAt: time.format(row.connectedAtMs),
  };
}

/** Names the deepest subtree that has most of the watches, or else the largest. */
function subtreeText({ watchesBelow = [], watchCount }: Row): string {
  const most = watchesBelow.findLast(({ count }) => count > watchCount! / 2) ?? watchesBelow[0];
  return most === undefined ? '' : `${visibleLine(most.path)} (${countText(most.count)})`;
}

function tableOf(rows: readonly Row[], { style, time }: Context): readonly string[] {
  const titles = [
    'session',
    'server',
    'address',
    'req/s',
    'ephem',
    'watches',
    'connected',
    'users',
    ...(rows.some((it) => it.watchesBelow) ? ['most watches below'] : []),
  ];
  const cells = rows.map((it) => [
    ...[it.session, shortNameOf(it.member), plainAddress(it.address)].map(visibleLine),
    ...[it.rate, it.ephemeralCount, it.watchCount].map(countText),
    time.formatLocal(it.connectedAtMs),
    usersText(it.users),
    ...(it.watchesBelow ? [subtreeText(it)] : []),
  ]);
  const layout = { right: [3, 4, 5], optional: [6, 1], elastic: titles.length - 1 };
  const [head = '', ...lines] = fittedTable([titles, ...cells], { ...layout, style });
  return [paint(head, 'bold', style), ...lines];
}
