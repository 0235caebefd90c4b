import type { VNode } from 'preact';
import type { ApiBlame, ApiOwner } from '../../server/ops/http/api/ensemble-types.ts';
import { get, lostSinceMs } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { href } from '../frame/router.ts';
import { toText } from '../text/bytes.ts';
import { formatCount, formatDuration } from '../text/format.ts';
import { Icon } from '../ui/icon.tsx';
import { Loading, PartialList, Problem } from '../ui/notices.tsx';
import { Name, NameLink, NodeName } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { ClientLink, Users } from './client-name.tsx';
import { Absent, Unlock } from './partial-reply.tsx';

/** Rows that are drawn at most. The end of a longer queue is only counted. */
const MAX_ROWS = 200;
/** For a page that has lost its server. */
const PAST_TENSE = { holds: 'held', waits: 'waited', owns: 'owned' } as const;

/** Holder and waiters of the lock at `path`, kept up to date. */
export function LockQueue({ path }: { readonly path: string }): VNode {
  const query = useQuery(
    (abort) => get<ApiBlame>('blame', { path, recursive: true }, abort),
    [path],
    { everyMs: 2000 },
  );
  if (query.error) return <Problem error={query.error} retry={query.reload} />;
  if (query.data === undefined) return <Loading />;
  const { exists, owners, isLock, isHolderUnknown, skippedCount, hidden, absent } = query.data;
  if (!exists) return <p class="muted">This znode does not exist.</p>;
  return (
    <div class="stack">
      {isHolderUnknown && (
        <p class="muted">
          The holder is unknown:{' '}
          {skippedCount > 0 ? 'there are too many znodes to examine.' : 'an ACL hides it.'}
        </p>
      )}
      {owners.length === 0 && !isLock && !isHolderUnknown && (
        <p class="muted">
          No session holds this znode: it is not ephemeral, and has no ephemeral children.
        </p>
      )}
      {owners.length > 0 && !isLock && (
        <p class="muted">
          This is not a lock of a known recipe. These sessions own its ephemeral znodes.
        </p>
      )}
      <Owners blame={query.data} />
      <Absent absent={absent} />
      {owners.length > 0 && <Unlock hidden={hidden} />}
    </div>
  );
}

/** The holders and waiters in a reply of `blame`, in the order in which they get the lock. */
export function Owners({ blame }: { readonly blame: ApiBlame }): VNode {
  const { path, skippedCount, owners, delays } = blame;
  const shown = owners.slice(0, MAX_ROWS);
  const restCount = skippedCount + owners.length - shown.length;
  const locks = new Set([...shown, ...delays].map(({ lock }) => lock));
  return (
    <>
      {[...locks].map((lock) => {
        const queue = shown.filter((it) => it.lock === lock);
        const isHeld = queue.some(({ state }) => state === 'holds');
        let place = 0;
        return (
          <div key={lock ?? ''}>
            {lock !== null && lock.length > path.length && (
              <NameLink href={href('clients', { lock })} text={lock} />
            )}
            {delays
              .filter((it) => it.lock === lock)
              .map(({ delayMs, untilMs }) => (
                <p class="muted">
                  {!isHeld && 'Nobody holds this lock. '}A lost holder has left a lock-delay of{' '}
                  {formatDuration(delayMs)}
                  {untilMs !== null && (
                    <>
                      , until <Time ms={untilMs} show="time" />
                    </>
                  )}
                  .
                </p>
              ))}
            {queue.length > 0 && (
              <ol class="lock-queue" aria-label={lock === null ? 'Owners' : 'Holder and waiters'}>
                {queue.map((it) => (
                  <Owner key={it.path} owner={it} place={it.state === 'waits' ? ++place : 0} />
                ))}
              </ol>
            )}
          </div>
        );
      })}
      {restCount > 0 && <PartialList>{formatCount(restCount, 'more znode')} not shown</PartialList>}
    </>
  );
}

function Owner({ owner, place }: { readonly owner: ApiOwner; readonly place: number }): VNode {
  const { mode, path, lock, sinceMs, fencingToken, data, client } = owner;
  const state = lock === null ? 'owns' : owner.state;
  const verb = lostSinceMs.value === undefined ? state : PAST_TENSE[state];
  return (
    <li>
      <span class={state === 'holds' ? 'badge accent' : 'badge'}>
        {state === 'holds' && <Icon name="lock" />}
        {state === 'waits' ? `${verb} · ${place}` : verb}
      </span>
      <div class="row">
        {client === null ? (
          <span class="muted">session unknown</span>
        ) : (
          <ClientLink client={client} />
        )}
        {client && <Users users={client.users} />}
        {client?.isConnected === false && <span class="badge warn">not connected</span>}
        {mode !== 'exclusive' && <span class="badge">{mode}</span>}
      </div>
      {(data !== null || lock !== null) && (
        <div class="owner-node small">
          <span class="truncate">{data !== null && <Name text={toText(data)} />}</span>
          {lock !== null && fencingToken !== null && (
            <span class="owner-token muted">token {fencingToken}</span>
          )}
        </div>
      )}
      <div class="owner-node small muted">
        <a class="truncate" href={href('data', { path })}>
          <NodeName name={path.slice(path.lastIndexOf('/') + 1)} />
        </a>
        {sinceMs !== null && <Time ms={sinceMs} show="age" />}
      </div>
    </li>
  );
}
