import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ApiBlame } from '../../server/ops/http/api/ensemble-types.ts';
import { get } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { formatCount, formatNumber } from '../text/format.ts';
import { PartialList } from '../ui/notices.tsx';
import { ClientLink, Users } from './client-name.tsx';
import { Owners } from './lock-queue.tsx';
import { Absent, Unlock } from './partial-reply.tsx';

const MAX_WATCHERS = 10;
/** Each reply costs a request to every member, so a znode that is no lock is asked less often. */
const LOCK_MS = 2000;
const PLAIN_MS = 10_000;

type NodeClientsProps = { readonly path: string; readonly hasChildren: boolean };

/**
 * The cards of the data screen for the owners and watchers of a znode. Draws nothing if it has
 * none, or if they cannot be read: the znode's own errors are shown there.
 */
export function NodeClients({ path, hasChildren }: NodeClientsProps): VNode | null {
  const [everyMs, setEveryMs] = useState(PLAIN_MS);
  const { latest: blame } = useQuery(
    (abort) => get<ApiBlame>('blame', { path }, abort),
    [path, hasChildren],
    { everyMs },
  );
  const hasQueue = blame?.isLock === true;
  useEffect(() => setEveryMs(hasQueue ? LOCK_MS : PLAIN_MS), [hasQueue]);
  const owners = blame?.owners ?? [];
  const watchers = blame?.watchers ?? [];
  if (blame?.path !== path || (owners.length === 0 && watchers.length === 0)) return null;
  const ofQueue =
    owners.length === 1 && owners[0]!.state === 'holds' ? 'Holder' : 'Holder and waiters';
  const ofOthers = hasChildren ? 'Owners of ephemeral children' : 'Owner';
  const title = hasQueue ? ofQueue : ofOthers;
  const watcherCount = blame.watcherCount ?? watchers.length;
  return (
    <div class="grid">
      {owners.length > 0 && (
        <section class="card" aria-label={title}>
          <h2 class="card-head">{title}</h2>
          <Owners blame={blame} />
          <Absent absent={blame.absent} />
          <Unlock hidden={blame.hidden} />
        </section>
      )}
      {watchers.length > 0 && (
        <section class="card" aria-label="Watchers">
          <h2 class="card-head">{formatCount(watcherCount, 'watcher')}</h2>
          <ul class="path-list watcher-list">
            {watchers.slice(0, MAX_WATCHERS).map((it) => (
              <li key={it.session}>
                <span>
                  <ClientLink client={it} /> <Users users={it.users} />
                </span>
              </li>
            ))}
          </ul>
          {watcherCount > MAX_WATCHERS && (
            <PartialList>
              {formatNumber(watcherCount - MAX_WATCHERS)} more are not shown
            </PartialList>
          )}
          {owners.length === 0 && <Absent absent={blame.absent} />}
        </section>
      )}
    </div>
  );
}
