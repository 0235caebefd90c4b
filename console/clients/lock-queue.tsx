import type { VNode } from 'preact';
import type { ApiBlame, ApiOwner } from '../../server/ops/http/api/ensemble-types.ts';
import { get, lostSinceMs } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { href } from '../frame/router.ts';
import { formatCount } from '../text/format.ts';
import { Icon } from '../ui/icon.tsx';
import { Loading, PartialList, Problem } from '../ui/notices.tsx';
import { NodeName } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { ClientLink, Users } from './client-name.tsx';
import { Absent, Unlock } from './partial-reply.tsx';

/** Rows that are drawn at most. The end of a longer queue is only counted. */
const MAX_ROWS = 200;
/** For a page that has lost its server. */
const PAST_TENSE = { holds: 'held', waits: 'waited', owns: 'owned' } as const;

/** Holder and waiters of the lock at `path`, kept up to date. */
export function LockQueue({ path }: { readonly path: string }): VNode {
  const query = useQuery((abort) => get<ApiBlame>('blame', { path }, abort), [path], {
    everyMs: 2000,
  });
  if (query.error) return <Problem error={query.error} retry={query.reload} />;
  if (query.data === undefined) return <Loading />;
  const { exists, owners, hidden, absent } = query.data;
  if (!exists) return <p class="muted">This znode does not exist.</p>;
  return (
    <div class="stack">
      {owners.length === 0 && (
        <p class="muted">
          {query.data.skippedCount > 0
            ? 'The holder is unknown: there are too many children to examine.'
            : 'No session holds this znode: it is not ephemeral, and has no ephemeral children.'}
        </p>
      )}
      {owners.length > 0 && !query.data.isLock && (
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
  const { skippedCount } = blame;
  const owners = blame.owners.map((it): ApiOwner => (blame.isLock ? it : { ...it, state: 'owns' }));
  const holderCount = owners.filter((it) => it.state === 'holds').length;
  const restCount = skippedCount + Math.max(0, owners.length - MAX_ROWS);
  return (
    <>
      {owners.length > 0 && (
        <ol class="lock-queue" aria-label={blame.isLock ? 'Holder and waiters' : 'Owners'}>
          {owners.slice(0, MAX_ROWS).map((owner, index) => (
            <Owner key={owner.path} owner={owner} place={index + 1 - holderCount} />
          ))}
        </ol>
      )}
      {restCount > 0 && (
        <PartialList>{formatCount(restCount, 'more child', 'more children')} not shown</PartialList>
      )}
    </>
  );
}

function Owner({ owner, place }: { readonly owner: ApiOwner; readonly place: number }): VNode {
  const { state, mode, path, sinceMs, client } = owner;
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
      <div class="owner-node small muted">
        <a class="truncate" href={href('data', { path })}>
          <NodeName name={path.slice(path.lastIndexOf('/') + 1)} />
        </a>
        {sinceMs !== null && <Time ms={sinceMs} show="age" />}
      </div>
    </li>
  );
}
