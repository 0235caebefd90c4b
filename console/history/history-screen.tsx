import { Fragment, type VNode } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { childPath } from '../../lib/text/znode-path.ts';
import type { ApiReach } from '../../subtree/api/api-types.ts';
import type { ApiRows, UndoTarget } from '../../subtree/api/undo-types.ts';
import { me } from '../api/caller.ts';
import { get, hasCode } from '../api/client.ts';
import { useQuery, useRetry } from '../api/use-query.ts';
import { OtherConsoles } from '../frame/frame.tsx';
import { param, setParams } from '../frame/router.ts';
import { formatCount, formatDuration } from '../text/format.ts';
import { Command } from '../ui/command.tsx';
import { Button, LinkButton } from '../ui/controls.tsx';
import { Icon } from '../ui/icon.tsx';
import { Empty, Loading, PartialList, Problem, Status } from '../ui/notices.tsx';
import { ClaimLegend, Name } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { ActivityStrip } from './activity-strip.tsx';
import { addToZxid, type Entry, isZxid, keyOf, zxidOf } from './entry.ts';
import { FilterBar } from './filter-bar.tsx';
import { GapRow, HistoryRow } from './history-row.tsx';
import { toMoment } from './moment-text.ts';
import { PutBackDialog } from './put-back-dialog.tsx';
import { AuthorsNote } from './row-words.tsx';
import { type Feed, type FeedState, type Filter, useFeed } from './use-feed.ts';

/** A longer time without a row is named between its neighbours. */
const QUIET_MS = 30 * 60_000;
const DAY = new Intl.DateTimeFormat(undefined, { dateStyle: 'full' });

type OnPutBack = (target: UndoTarget) => void;

/** `#/history?path&only&since&until&session&author&kinds&ephemerals&unfold&row` */
export function HistoryScreen(): VNode {
  const path = param('path') ?? '/';
  const filter: Filter = {
    path,
    recursive: param('only') === undefined,
    ephemerals: param('ephemerals') !== undefined,
    since: useMoment(param('since')),
    until: useMoment(param('until')),
    session: param('session'),
    author: param('author'),
    kinds: param('kinds'),
    fold: param('unfold') === undefined,
  };
  return (
    <div class="page history">
      <div class="page-head">
        <h1>History</h1>
        {me.value!.console.hasHistory && <FilterBar filter={filter} />}
      </div>
      {me.value!.console.hasHistory ? <History filter={filter} /> : <NoHistory path={path} />}
    </div>
  );
}

/** Resolves `1h` once. The server explains a moment that is invalid. */
function useMoment(text: string | undefined): string | undefined {
  return useMemo(() => (text ? (toMoment(text, Date.now()) ?? text) : undefined), [text]);
}

function NoHistory({ path }: { readonly path: string }): VNode {
  return me.value!.console.servedBy === 'server' ? (
    <Empty
      icon="history"
      title="History is disabled"
      command={['history', '-r', path, '--from', 'DATADIR']}
    >
      This server has <code>http.history=false</code>. The command line can read its files.
    </Empty>
  ) : (
    <Empty
      icon="history"
      title="These servers do not serve their history"
      command={['console', '--from', 'DATADIR']}
    >
      Apache ZooKeeper, and Okapi with <code>http.history=false</code>, keep it only in their files.
      Start the console with a data directory or a backup.
    </Empty>
  );
}

function History({ filter }: { readonly filter: Filter }): VNode {
  const { state, feed } = useFeed(filter);
  const [target, setTarget] = useState<UndoTarget>();
  const { shown, error } = state;
  const retry = (): void => void feed.refresh();
  useRetry(error, retry);
  const { path, recursive, since, ephemerals, kinds, fold } = filter;
  const author = filter.session ?? filter.author;
  const command = [
    'history',
    recursive && '-r',
    path,
    since && '--since',
    since,
    kinds && '--kind',
    kinds,
    author && '--author',
    author,
    ephemerals && '--ephemerals',
    !fold && '--unfold',
  ];
  return (
    <>
      {error !== undefined && <Problem error={error} retry={retry} />}
      {shown === undefined && error === undefined && <Loading />}
      {shown !== undefined && (
        <>
          <section class="card history-card" aria-label="Changes">
            <ActivityStrip
              filter={filter}
              rows={(state.held ?? shown).rows}
              asOfMs={state.asOfMs!}
            />
            <AuthorsNote list={shown} />
            <Rows
              key={feed}
              filter={filter}
              feed={feed}
              state={state}
              list={shown}
              onPutBack={setTarget}
            />
          </section>
          <footer class="history-foot">
            <p class="muted small grow">
              <Reach reach={shown.reach} />
              {shown.anonymous > 0 &&
                ` Not shown: ${formatCount(shown.anonymous, 'row')} by unknown clients.`}
              {shown.folded > 0 && (
                <>
                  {' '}
                  Not shown: {formatCount(shown.folded, 'row')} of ephemeral znodes.{' '}
                  <LinkButton onClick={() => setParams({ ephemerals: true })}>Show them</LinkButton>
                </>
              )}
            </p>
            <ClaimLegend />
            <Command args={command} />
          </footer>
        </>
      )}
      {target && (
        <PutBackDialog
          target={target}
          onClose={() => setTarget(undefined)}
          onDone={() => void feed.refresh().then(() => feed.showNew())}
        />
      )}
    </>
  );
}

type RowsProps = {
  readonly filter: Filter;
  readonly feed: Feed;
  readonly state: FeedState;
  readonly list: ApiRows;
  readonly onPutBack: OnPutBack;
};

function Rows({ filter, feed, state, list, onPutBack }: RowsProps): VNode {
  const top = useRef<HTMLDivElement>(null);
  const end = useRef<HTMLDivElement>(null);
  const [firstEnd] = useState(() => BigInt(list.reach.to.zxid));
  const opened = param('row');
  const { rows, next } = list;
  const { held } = state;

  // New rows wait while they would move what the caller points at or reads.
  const showIfIdle = (): void => {
    const element = top.current!;
    const isUsed = element.matches(':hover, :has(:focus-visible)') || opened !== undefined;
    const isScrolled = element.getBoundingClientRect().top < 0;
    if (rows.length === 0 || !(isUsed || isScrolled)) feed.showNew();
  };
  useEffect(showIfIdle, [held, opened]);
  useEffect(() => {
    // After pages that a filter has emptied, or an error, the caller decides whether to go on.
    if (next === null || rows.length === 0 || state.error !== undefined) return;
    const observer = new IntersectionObserver(([it]) => it?.isIntersecting && feed.loadOlder());
    observer.observe(end.current!);
    return () => observer.disconnect();
  }, [rows.length]);

  const newest = rows[0] === undefined ? -1n : zxidOf(rows[0]);
  const newCount = held?.rows.filter((it) => zxidOf(it) > newest && !('repeats' in it)).length ?? 0;
  const isCut = list.unread.length > 0 && next === null;
  const isLinked = isZxid(opened) && !rows.some((it) => keyOf(it) === opened);
  return (
    <div ref={top} onPointerLeave={showIfIdle}>
      <div class="history-new" role="status">
        {newCount > 0 && (
          <Button
            look="primary small"
            onClick={() => {
              feed.showNew();
              top.current!.closest('main')!.scrollTo(0, 0);
            }}
          >
            {newCount === held?.rows.length && held.next !== null
              ? 'Many new rows'
              : formatCount(newCount, 'new row')}
          </Button>
        )}
      </div>
      {isLinked && <LinkedRow filter={filter} zxid={opened} onPutBack={onPutBack} />}
      <ul class="history-rows" aria-label="Rows">
        {rows.map((entry, index) => (
          <Fragment key={keyOf(entry)}>
            <Separator entry={entry} newer={rows[index - 1]} />
            {entry.kind === 'gap' ? (
              <GapRow gap={entry} />
            ) : (
              <HistoryRow
                row={entry}
                isOpen={entry.lastZxid === opened}
                isNew={zxidOf(entry) > firstEnd && !entry.repeats}
                onPutBack={onPutBack}
              />
            )}
          </Fragment>
        ))}
        {isCut && <OlderElsewhere reach={list.reach} />}
      </ul>
      {rows.length === 0 && next === null && !isCut && <NoRows filter={filter} list={list} />}
      <div ref={end}>
        {next !== null && (
          <PartialList onMore={state.isLoadingOlder ? undefined : () => feed.loadOlder()}>
            {state.isLoadingOlder ? 'Reading older logs…' : 'Older logs have not been read yet'}
          </PartialList>
        )}
      </div>
    </div>
  );
}

/** The day of a row if it begins one, and the length of a quiet time after it. */
function Separator({ entry, newer }: { entry: Entry; newer: Entry | undefined }): VNode | null {
  if (entry.kind === 'gap' || Number.isNaN(new Date(entry.firstWallMs).getTime())) return null;
  const newerMs = newer?.kind === 'row' ? (newer.repeats ?? newer).firstWallMs : undefined;
  const day = new Date(entry.firstWallMs).toDateString();
  const isNewDay = newer?.kind !== 'row' || day !== new Date(newer.firstWallMs).toDateString();
  const quietMs = (newerMs ?? 0) - entry.lastWallMs;
  return (
    <>
      {quietMs > QUIET_MS && (
        <li class="history-quiet">
          <Icon name="more" /> no changes for {formatDuration(quietMs)}
        </li>
      )}
      {isNewDay && (
        <li class="history-day">
          {day === new Date().toDateString() ? 'Today' : DAY.format(entry.firstWallMs)}
        </li>
      )}
    </>
  );
}

type LinkedRowProps = Pick<RowsProps, 'filter' | 'onPutBack'> & { readonly zxid: string };

/** The row that the address names, if it is not among those that were read. */
function LinkedRow({ filter: { path, recursive }, zxid, onPutBack }: LinkedRowProps): VNode {
  const { data, error } = useQuery(
    (abort) =>
      get<ApiRows>('rows', { path, recursive, before: addToZxid(zxid, 1), limit: 1 }, abort),
    [path, recursive, zxid],
  );
  const row = data?.rows.find((it) => keyOf(it) === zxid);
  return (
    <ul class="history-rows" aria-label="Linked row">
      <li class="history-day">Linked row</li>
      {row?.kind === 'row' ? (
        <HistoryRow row={row} isOpen onPutBack={onPutBack} />
      ) : (
        <li class="history-gap muted">
          {(data ?? (error && !hasCode(error, 'UNAVAILABLE')))
            ? `The logs here have no row ${zxid} that is visible to you.`
            : 'Loading…'}
        </li>
      )}
    </ul>
  );
}

/** A server cannot ask other members with the rights of its caller. */
function OlderElsewhere({ reach }: { readonly reach: ApiReach }): VNode {
  const startMs = reach.changesFrom?.wallMs ?? null;
  return (
    <li class="history-gap">
      <Status tone="warn">
        This member {reach.limitedBy ? 'shows you' : 'has'} no logs from before{' '}
        {startMs === null ? 'now' : <Time ms={startMs} />}. Other members may have older changes and
        values.
        <OtherConsoles />
      </Status>
    </li>
  );
}

function NoRows({ filter, list }: { readonly filter: Filter; readonly list: ApiRows }): VNode {
  const { reach, anonymous, folded } = list;
  const isAll = reach.aclsApply === false && reach.from?.zxid === '0x0' && anonymous + folded === 0;
  const { path, recursive, since, until, session, author, kinds } = filter;
  const isNarrowed = !recursive || (since ?? until ?? session ?? author ?? kinds) !== undefined;
  const host = /^([\d.]+|\[.*\]):\d+$/.exec(author ?? '')?.[1];
  const widen = (): void =>
    setParams({
      only: false,
      since: undefined,
      until: undefined,
      session: undefined,
      author: undefined,
      kinds: undefined,
    });
  return (
    <Empty
      icon="history"
      title={
        <>
          No {isAll ? '' : 'visible '}changes {recursive ? 'in' : 'of'} <Name text={path} />
        </>
      }
      {...(!isNarrowed && { command: ['create', childPath(path, 'hello'), 'world'] })}
    >
      {host && (
        <p>
          A client gets a new port with each connection.{' '}
          <LinkButton onClick={() => setParams({ author: host })}>Show all ports</LinkButton>
        </p>
      )}
      {isNarrowed ? (
        <Button onClick={widen}>Clear filters</Button>
      ) : (
        'Check the path. A new change appears here within seconds.'
      )}
    </Empty>
  );
}

function Reach({ reach }: { readonly reach: ApiReach }): VNode {
  const { from, changesFrom, gaps, limitedBy, aclsApply } = reach;
  const startMs = (changesFrom ?? from)?.wallMs ?? null;
  if (startMs === null) return <>The logs have no transactions.</>;
  const statesMs = from?.wallMs ?? startMs;
  return (
    <>
      History reaches back to <Time ms={startMs} />
      {from?.zxid === '0x0' && ' (the first write)'}
      {from === null && ', without old states'}
      {statesMs > startMs + 1000 && (
        <>
          , old states to <Time ms={statesMs} show="time" />
        </>
      )}
      {gaps.length > 0 && `, with ${formatCount(gaps.length, 'gap')}`}.
      {limitedBy && ' Only administrators see further back.'}
      {aclsApply !== false && ' ACLs can hide changes from all but the super user.'}
    </>
  );
}
