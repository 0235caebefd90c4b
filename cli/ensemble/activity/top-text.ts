import { absentLine, shortNameOf } from '../../../health/activity/member-sampler.ts';
import {
  limited,
  type Rankings,
  type Rates,
  sumOf,
  type TopView,
} from '../../../health/activity/top-report.ts';
import { toBytesText, toCountText, toPlural } from '../../../lib/text/quantities.ts';
import { fittedTable, shortened, type TableLayout, wrapLines } from '../../output/fitted-table.ts';
import type { TextStyle } from '../../output/output.ts';
import { paint, visibleLine } from '../../output/visible-text.ts';

export type TopLayout = {
  readonly style: TextStyle;
  /** Local time of the view. */
  readonly time: string;
  /** Most rows of each ranking; see `limited`. */
  readonly limit: number;
  /** Lines of the screen; null for a report of any length. */
  readonly height: number | null;
  /** What the servers do not tell; null if nothing is missing. */
  readonly missingLine: string | null;
};

const RATE_TITLES = ['req/s', 'writes/s', 'bytes/s', 'last min'];
/** An empty line and the titles. */
const TABLE_HEAD_LINES = 2;

/** Returns the lines of `okapi top`. With a height, they fit a screen of that size. */
export function topLines(view: TopView, layout: TopLayout): string[] {
  const { style, limit, height, missingLine } = layout;
  const notes = [...view.absent.map(absentLine), ...(missingLine === null ? [] : [missingLine])];
  const head = [
    paint(headline(view, layout), 'bold', style),
    ...notes
      .flatMap((it) =>
        height === null ? visibleLine(it) : wrapLines(visibleLine(it), style.width),
      )
      .map((it) => paint(it, 'yellow', style)),
    ...table(
      ['server', 'id', 'role', 'clients', ...RATE_TITLES],
      view.members.map((it) => [
        visibleLine(it.server),
        String(it.id ?? '-'),
        visibleLine(it.role ?? '?'),
        countText(it.clients),
        ...rateCells(it),
      ]),
      style,
      { right: [1, 3, 4, 5, 6, 7], optional: [7, 6], elastic: 0 },
    ),
  ];
  const rankings = rankingsOf(limited(view, limit), style).filter((it) => it.length > 0);
  // The rankings take turns at the lines of a screen: the subtrees and the sessions first.
  const turns = [0, rankings.length - 1, ...rankings.keys()].slice(0, -1);
  const lengths = rankings.map(() => 0);
  let room = (height ?? Infinity) - head.length;
  for (let round = 0; rankings.some((it) => round < it.length); round += 1) {
    for (const at of turns) {
      const step = lengths[at] === 0 ? TABLE_HEAD_LINES + 1 : 1;
      if (step > room || lengths[at]! >= rankings[at]!.length) continue;
      lengths[at]! += step;
      room -= step;
    }
  }
  const lines = [...head, ...rankings.flatMap((it, at) => it.slice(0, lengths[at]))];
  return height === null ? lines : lines.slice(0, height).map((it) => shortened(it, style.width));
}

function rankingsOf(
  { subtrees, users, addresses, clients }: Rankings,
  style: TextStyle,
): string[][] {
  const right = [0, 1, 2, 3];
  const ranking = <T extends Rates>(
    title: string,
    rows: readonly T[] | null,
    nameOf: (row: T) => string,
  ): string[] => {
    const cells = rows?.map((it) => [...rateCells(it), visibleLine(nameOf(it))]);
    return table([...RATE_TITLES, title], cells, style, { right, elastic: 4, keepsEnd: true });
  };
  const sessions = clients?.map((it) => [
    ...rateCells(it),
    ...[it.session, shortNameOf({ id: it.serverId, name: it.server }), it.address ?? '?'].map(
      visibleLine,
    ),
    usersText(it.users),
  ]);
  return [
    ranking('subtree', subtrees, (it) => it.path),
    ranking('user', users, (it) => it.user || '-'),
    ranking('address', addresses, (it) => it.address),
    table([...RATE_TITLES, 'session', 'server', 'address', 'users'], sessions, style, {
      right,
      optional: [2, 5, 3, 1],
      elastic: 7,
    }),
  ];
}

/** Formats a count or a rate; `?` if it is unknown. */
export function countText(count: number | null): string {
  if (count === null) return '?';
  return count < 10 ? String(count) : toCountText(Math.round(count));
}

function headline(
  { members, transactionsPerSecond }: TopView,
  { time, height }: TopLayout,
): string {
  const clientCount = members.reduce((sum, { clients }) => sum + (clients ?? 0), 0);
  return [
    time,
    `${countText(sumOf(members).requestsPerSecond)} requests/s`,
    `${countText(transactionsPerSecond)} transactions/s`,
    toPlural(clientCount, 'client'),
    ...(height === null ? [] : ['q quits']),
  ].join('   ');
}

function rateCells(rates: Rates): string[] {
  const { requestsPerSecond, writesPerSecond, bytesPerSecond, requestsInLastMinute } = rates;
  return [
    countText(requestsPerSecond),
    countText(writesPerSecond),
    bytesPerSecond === null ? '?' : toBytesText(bytesPerSecond),
    countText(requestsInLastMinute),
  ];
}

/** Returns a table after an empty line; nothing if the rows are unknown. */
function table(
  titles: readonly string[],
  rows: readonly (readonly string[])[] | undefined,
  style: TextStyle,
  layout: TableLayout,
): string[] {
  if (rows === undefined) return [];
  const [head = '', ...lines] = fittedTable([titles, ...rows], { ...layout, style });
  return ['', paint(head, 'bold', style), ...lines];
}

/** Returns users for a cell; `?` if they are unknown. */
export function usersText(users: readonly string[] | null): string {
  return users === null ? '?' : visibleLine(users.join()) || '-';
}
