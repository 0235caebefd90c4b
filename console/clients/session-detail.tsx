import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiSession, ApiSessionDetail } from '../../server/ops/http/api/ensemble-types.ts';
import { me } from '../api/caller.ts';
import { get, hasCode } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { href } from '../frame/router.ts';
import { formatCount, formatDuration, formatNumber } from '../text/format.ts';
import { Confirm } from '../ui/confirm.tsx';
import { Button } from '../ui/controls.tsx';
import { Icon } from '../ui/icon.tsx';
import { Loading, Notice, PartialList, Problem } from '../ui/notices.tsx';
import { marked, Name, NameLink } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { memberOf, Users } from './client-name.tsx';
import { act, canBeAdmin, NeedsAdmin } from './operator-action.tsx';
import { Absent, Unlock } from './partial-reply.tsx';
import { formatFigure } from './wording.ts';

/** One session, kept up to date: its client, what it owns and watches, and the way to end it. */
export function SessionDetail({ session }: { readonly session: string }): VNode {
  const [isEnding, setEnding] = useState(false);
  const query = useQuery(
    (abort) => get<ApiSessionDetail>('session', { id: session }, abort),
    [session],
    { everyMs: 2000 },
  );
  const { data: detail, error, reload } = query;
  const changes = me.value?.console.hasHistory && (
    <a class="button" href={href('history', { path: '/', session })}>
      <Icon name="history" />
      Show its changes
    </a>
  );
  if (hasCode(error, 'NO_SESSION')) {
    return (
      <>
        <Notice>This session has ended or never existed.</Notice>
        <div class="row">{changes}</div>
      </>
    );
  }
  if (error) return <Problem error={error} retry={reload} />;
  if (detail === undefined) return <Loading />;
  const { connection, hidden, absent } = detail;
  return (
    <>
      {connection !== null && <Connection connection={connection} />}
      {connection === null && hidden === null && absent.length === 0 && (
        <Notice tone="warn">
          Its client is not connected. The session expires unless the client reconnects in time.
        </Notice>
      )}
      <div class="row">
        {changes}
        {me.value?.console.mode === 'on' && (
          <Button onClick={() => setEnding(true)}>End session</Button>
        )}
      </div>
      <Absent absent={absent} />
      <Unlock hidden={hidden} />
      <Paths noun="ephemeral znode" paths={detail.ephemerals} count={detail.ephemeralCount} />
      <WatchedSubtrees detail={detail} />
      <Paths noun="watch" many="watches" paths={detail.watches} count={detail.watchCount} />
      {isEnding && <EndSession detail={detail} onClose={() => setEnding(false)} onDone={reload} />}
    </>
  );
}

function Connection({ connection }: { readonly connection: ApiSession }): VNode {
  const { address, users, connectedAtMs, timeoutMs, requestCount, requestsPerSecond } = connection;
  return (
    <dl class="facts">
      <dt>Client</dt>
      <dd>{address === null ? 'unknown' : <Name text={address} />}</dd>
      <dt>Users</dt>
      <dd>{users?.length ? <Users users={users} /> : users === null ? 'unknown' : 'none'}</dd>
      <dt>Member</dt>
      <dd>{marked(memberOf(connection))}</dd>
      <dt>Connected</dt>
      <dd>
        <Time ms={connectedAtMs} />
      </dd>
      <dt>Timeout</dt>
      <dd>{formatDuration(timeoutMs)}</dd>
      <dt>Requests</dt>
      <dd>
        {formatFigure(requestsPerSecond)}/s{' '}
        <span class="muted">· {formatNumber(requestCount)} on this connection</span>
      </dd>
    </dl>
  );
}

/** Fewer watches are understood from their list. */
const MIN_SUMMED_WATCHES = 40;

function WatchedSubtrees({ detail }: { readonly detail: ApiSessionDetail }): VNode | null {
  if ((detail.watchCount ?? 0) < MIN_SUMMED_WATCHES || !detail.watchesBelow) return null;
  return (
    <div>
      <h3>Most watched subtrees</h3>
      <ul class="path-list">
        {detail.watchesBelow.map(({ path, count }) => (
          <li key={path}>
            <NameLink href={href('data', { path })} text={path} />{' '}
            <span class="muted">about {formatCount(count, 'watch', 'watches')}</span>
          </li>
        ))}
      </ul>
    </div>
  );
}

type PathsProps = {
  readonly noun: string;
  readonly many?: string;
  readonly paths: readonly string[] | null;
  readonly count: number | null;
};

function Paths({ noun, many, paths, count }: PathsProps): VNode | null {
  const total = count ?? paths?.length;
  if (total === undefined) return null;
  return (
    <div>
      <h3>{formatCount(total, noun, many)}</h3>
      <PathList paths={paths ?? []} count={total} />
    </div>
  );
}

function PathList({ paths, count }: { paths: readonly string[]; count: number }): VNode | null {
  if (paths.length === 0) return null;
  return (
    <>
      <ul class="path-list">
        {paths.map((path) => (
          <li key={path}>
            <NameLink href={href('data', { path })} text={path} />
          </li>
        ))}
      </ul>
      {count > paths.length && (
        <PartialList>{formatNumber(count - paths.length)} more are not shown</PartialList>
      )}
    </>
  );
}

type EndProps = {
  readonly detail: ApiSessionDetail;
  readonly onClose: () => void;
  readonly onDone: () => void;
};

function EndSession({ detail, onClose, onDone }: EndProps): VNode {
  const { session, connection, ephemerals, ephemeralCount, watchCount } = detail;
  const count = ephemeralCount ?? ephemerals?.length;
  // A login can reveal the list, which the caller must see before the session ends.
  const isBlind = ephemerals === null && canBeAdmin() && !me.value?.hasProof;
  const run = async (): Promise<unknown> =>
    isBlind ? 'stay' : act('end-session', { session }).then(onDone);
  return (
    <Confirm
      title={`End session ${session}?`}
      action={isBlind ? 'Log in and review' : 'End session'}
      isDanger={!isBlind}
      needsAdmin
      isDisabled={!canBeAdmin()}
      onClose={onClose}
      run={run}
    >
      <p>
        {connection?.address ? <Name text={connection.address} /> : 'Its client'} is notified that
        its session has expired, and can open a new one. This cannot be undone.
      </p>
      {count === undefined && (
        <Notice tone="warn">
          Its ephemeral znodes will be deleted and its locks released. They cannot be listed here.
        </Notice>
      )}
      {count === 0 && <p>It has no ephemeral znodes, so no data is deleted.</p>}
      {count !== undefined && count > 0 && (
        <div>
          <p>
            It loses <strong>{formatCount(count, 'ephemeral znode')}</strong>. Any lock among them
            passes to the next waiter, even if this client is still using it.
          </p>
          <PathList paths={ephemerals ?? []} count={count} />
        </div>
      )}
      {watchCount ? <p>It loses {formatCount(watchCount, 'watch', 'watches')}.</p> : null}
      <Absent absent={detail.absent} />
      <NeedsAdmin />
    </Confirm>
  );
}
