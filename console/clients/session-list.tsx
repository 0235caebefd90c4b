// biome-ignore-all lint/a11y/useSemanticElements: a table element cannot hold a virtual list
// biome-ignore-all lint/a11y/useFocusableInteractive: the rows of a table are not interactive
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type {
  ApiSession,
  ApiSessionSort,
  ApiSessions,
} from '../../server/ops/http/api/ensemble-types.ts';
import { get } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { href, param, route, setParams } from '../frame/router.ts';
import { formatCount, formatNumber } from '../text/format.ts';
import { memberLabel } from '../text/member-label.ts';
import { Icon } from '../ui/icon.tsx';
import { Empty, Loading, PartialList, Problem } from '../ui/notices.tsx';
import { ClaimLegend, marked, Name, NameLink } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { useRowWindow } from '../ui/use-row-window.ts';
import { type SteadyRow, useSteadyOrder } from '../ui/use-steady-order.ts';
import { memberOf, Users } from './client-name.tsx';
import { Absent, Unlock } from './partial-reply.tsx';
import { formatFigure } from './wording.ts';

/** Rows that are loaded beyond those in view. */
const MORE_ROWS = 200;
/** Each refresh loads all rows again, so their number has a limit. */
const MAX_ROWS = 5000;
const MAX_PAGE_ROWS = 1000;

type Column = {
  readonly name: string;
  readonly title: string;
  readonly sort?: ApiSessionSort;
  readonly isNumber?: true;
  readonly cell: (session: ApiSession) => ComponentChildren;
};

const COLUMNS: readonly Column[] = [
  { name: 'address', title: 'Client', sort: 'address', cell: (it) => <RowLink session={it} /> },
  { name: 'users', title: 'Users', cell: (it) => <Users users={it.users} /> },
  { name: 'session', title: 'Session', sort: 'session', cell: (it) => <Name text={it.session} /> },
  { name: 'member', title: 'Member', cell: (it) => marked(memberOf(it)) },
  {
    name: 'connected',
    title: 'Connected',
    sort: 'connected',
    cell: (it) => <Time ms={it.connectedAtMs} show="age" />,
  },
  numberColumn('ephemerals', 'Ephemerals', (it) => it.ephemeralCount),
  numberColumn('watches', 'Watches', (it) => it.watchCount),
  numberColumn('rate', 'Requests/s', (it) => it.requestsPerSecond),
];

type View = { readonly filter: string; readonly server: string; readonly sort: ApiSessionSort };
type Listing = ApiSessions & { readonly view: View };

type Props = { readonly above: ComponentChildren; readonly children: ComponentChildren };

/** The sessions that the address selects. `children` go to the end of the toolbar. */
export function SessionList({ above, children }: Props): VNode {
  const view: View = {
    filter: param('filter') ?? '',
    server: param('server') ?? '',
    sort: COLUMNS.find((it) => it.sort === param('sort'))?.sort ?? 'rate',
  };
  const lastInView = useRef(0);
  const query = useQuery(
    (abort) => loadSessions(view, Math.min(lastInView.current + MORE_ROWS, MAX_ROWS), abort),
    Object.values(view),
    { everyMs: 2000 },
  );
  const listing = query.error ? undefined : (query.data ?? query.latest);
  const onRange = (last: number): void => {
    lastInView.current = last;
    const count = listing?.sessions.length ?? 0;
    if (listing?.next && count < MAX_ROWS && last + MORE_ROWS / 4 > count) query.reload();
  };
  return (
    <section class="sessions" aria-label="Sessions">
      {above}
      <div class="toolbar">
        <input
          type="search"
          class="session-filter"
          aria-label="Filter sessions"
          placeholder="Address, user or session"
          value={view.filter}
          onInput={(event) => setParams({ filter: event.currentTarget.value }, { replace: true })}
        />
        <MemberChoice members={listing?.members ?? []} chosen={view.server} />
        {children}
      </div>
      {query.error && <Problem error={query.error} retry={query.reload} />}
      {listing === undefined && query.isLoading && <Loading />}
      {listing && (
        <>
          {listing.sessions.length === 0 ? (
            <NoSessions listing={listing} />
          ) : (
            <SessionTable key={JSON.stringify(listing.view)} listing={listing} onRange={onRange} />
          )}
          <Footer listing={listing} />
        </>
      )}
    </section>
  );
}

async function loadSessions(view: View, count: number, abort: AbortSignal): Promise<Listing> {
  // The pages of a live list can overlap.
  const sessions = new Map<string, ApiSession>();
  let after: string | null = null;
  for (let left = count; ; left -= MAX_PAGE_ROWS) {
    const query = { ...view, filter: view.filter.trim(), limit: Math.min(left, MAX_PAGE_ROWS) };
    const page: ApiSessions = await get<ApiSessions>('sessions', { ...query, after }, abort);
    for (const it of page.sessions) sessions.set(it.session, it);
    after = page.next;
    if (after === null || left <= MAX_PAGE_ROWS) {
      return { ...page, view, sessions: [...sessions.values()] };
    }
  }
}

type ChoiceProps = { readonly members: ApiSessions['members']; readonly chosen: string };

function MemberChoice({ members, chosen }: ChoiceProps): VNode | null {
  if (members.length < 2 && chosen === '') return null;
  const isListed = chosen === '' || members.some((it) => it.name === chosen);
  return (
    <select
      aria-label="Member"
      value={chosen}
      onChange={(event) => setParams({ server: event.currentTarget.value })}
    >
      <option value="">All members</option>
      {members.map((it) => (
        <option key={it.name} value={it.name}>
          {memberLabel(it)}
        </option>
      ))}
      {!isListed && <option value={chosen}>{chosen}</option>}
    </select>
  );
}

type TableProps = {
  readonly listing: Listing;
  /** Is told the index of the last row that is drawn, so that it can load more. */
  readonly onRange: (last: number) => void;
};

function SessionTable({ listing, onRange }: TableProps): VNode {
  const area = useRef<HTMLDivElement>(null);
  const rows = useSteadyOrder(area, listing.sessions, (it) => it.session);
  const list = useRef<HTMLDivElement>(null);
  const { first, end, heightPx, topPx } = useRowWindow(list, rows.length);
  useEffect(() => onRange(end - 1), [end, rows.length]);
  return (
    <div class="session-table" role="table" aria-label="Sessions" aria-rowcount={rows.length + 1}>
      <div class="session-row session-head" role="row" aria-rowindex={1}>
        {COLUMNS.map((it) => (
          <Header key={it.name} column={it} isSorted={it.sort === listing.view.sort} />
        ))}
      </div>
      <div class="session-body" ref={area}>
        <div ref={list} class="virtual-list" role="rowgroup">
          <div style={{ height: `${heightPx}px`, paddingTop: `${topPx}px` }}>
            {rows.slice(first, end).map((row, at) => (
              <Row key={row.key} row={row} index={first + at} />
            ))}
          </div>
        </div>
      </div>
    </div>
  );
}

function Header({ column, isSorted }: { column: Column; isSorted: boolean }): VNode {
  const { title, sort } = column;
  const order = sort === 'address' || sort === 'session' ? 'ascending' : 'descending';
  return (
    <div role="columnheader" class={cellClass(column)} aria-sort={isSorted ? order : undefined}>
      {sort === undefined ? (
        title
      ) : (
        <button type="button" onClick={() => setParams({ sort }, { replace: true })}>
          {title}
          {isSorted && <Icon name="down" />}
        </button>
      )}
    </div>
  );
}

function Row({ row, index }: { row: SteadyRow<ApiSession>; index: number }): VNode {
  return (
    <div
      class={row.isStale ? 'session-row muted' : 'session-row'}
      role="row"
      aria-rowindex={index + 2}
      aria-current={row.key === param('session') || undefined}
    >
      {COLUMNS.map((it) => (
        <div key={it.name} role="cell" class={cellClass(it)}>
          {row.isStale && it.isNumber ? '–' : it.cell(row.item)}
        </div>
      ))}
    </div>
  );
}

/** Opens a session, and keeps the filter. Its area is the whole row. */
function RowLink({ session: { session, address } }: { readonly session: ApiSession }): VNode {
  const params = { ...Object.fromEntries(route.value.params), session, lock: null };
  return <NameLink href={href('clients', params)} text={address ?? session} />;
}

function NoSessions({ listing }: { readonly listing: Listing }): VNode {
  const { view, members, hidden } = listing;
  const total = members.reduce((sum, it) => sum + (it.clientCount ?? 0), 0);
  if (members.length === 0) {
    return (
      <Empty icon="server" title="No member is serving clients">
        The <a href={href('ensemble')}>Ensemble page</a> shows why, and what to do.
      </Empty>
    );
  }
  if (view.filter !== '' || (view.server !== '' && hidden === null)) {
    return (
      <Empty icon="search" title="No session matches">
        <a href={href('clients')}>Show all sessions</a>
      </Empty>
    );
  }
  if (hidden === null) {
    return (
      <Empty icon="plug" title="No client is connected" command={['shell', '-s', members[0]!.name]}>
        A session appears here as soon as its client connects.
      </Empty>
    );
  }
  return (
    <Empty icon="plug" title={`${formatCount(total, 'client')} connected`}>
      <dl class="client-counts">
        {members.map((it) => (
          <div key={it.name} class="card">
            <dt>{marked(memberLabel(it))}</dt>
            <dd class="figure">{formatFigure(it.clientCount)}</dd>
          </div>
        ))}
      </dl>
      <Unlock hidden={hidden} />
    </Empty>
  );
}

function Footer({ listing }: { readonly listing: Listing }): VNode {
  const { sessions, matchCount, next, absent, hidden } = listing;
  const total = formatCount(matchCount, 'session');
  const more = sessions.length + MORE_ROWS > MAX_ROWS ? 'filter to see others' : 'scroll for more';
  return (
    <div class="sessions-foot">
      {next !== null && (
        <PartialList>{`${formatNumber(sessions.length)} of ${total}; ${more}`}</PartialList>
      )}
      {next === null && sessions.length > 0 && <p class="reply-note">{total}</p>}
      <ClaimLegend />
      <Absent absent={absent} />
      {(sessions.length > 0 || listing.view.filter !== '') && <Unlock hidden={hidden} />}
    </div>
  );
}

function numberColumn(
  sort: ApiSessionSort,
  title: string,
  read: (session: ApiSession) => number | null,
): Column {
  const cell = (session: ApiSession): VNode => {
    const value = read(session);
    return <span class={value ? '' : 'muted'}>{formatFigure(value)}</span>;
  };
  return { name: sort, title, sort, isNumber: true, cell };
}

function cellClass({ name, isNumber }: Column): string {
  return `cell-${name} ${isNumber ? 'number' : 'truncate'}`;
}
