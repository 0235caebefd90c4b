import type { VNode } from 'preact';
import type { ApiAclEntry, ApiLifetime, ApiStat } from '../../subtree/api/api-types.ts';
import { href } from '../frame/router.ts';
import { formatDuration, formatNumber } from '../text/format.ts';
import { Name, NameLink } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { toWords } from './acl-words.ts';

type StatFactsProps = { readonly stat: ApiStat; readonly lifetime: ApiLifetime };

/** The Stat in words, with ZooKeeper's own fields folded away. */
export function StatFacts({ stat, lifetime }: StatFactsProps): VNode {
  const when = (ms: number): VNode | string => (ms > 0 ? <Time ms={ms} /> : 'At ensemble creation');
  return (
    <div class="stack">
      <dl class="facts">
        <dt>Created</dt>
        <dd>{when(stat.ctimeMs)}</dd>
        <dt>Changed</dt>
        <dd>{stat.mzxid === stat.czxid ? 'Never' : when(stat.mtimeMs)}</dd>
        <dt>Version</dt>
        <dd>{stat.version}</dd>
        <dt>Children</dt>
        <dd>{stat.numChildren === 0 ? 'None' : formatNumber(stat.numChildren)}</dd>
        <dt>Lifetime</dt>
        <dd>{describeLifetime(lifetime)}</dd>
      </dl>
      <details>
        <summary class="muted small">All Stat fields</summary>
        <dl class="facts raw-stat mono">
          {Object.entries(stat).map(([name, value]) => [<dt>{name}</dt>, <dd>{value}</dd>])}
        </dl>
      </details>
    </div>
  );
}

function describeLifetime(lifetime: ApiLifetime): VNode | string {
  switch (lifetime.kind) {
    case 'persistent':
      return 'Until it is deleted';
    case 'container':
      return 'Until its last child is deleted';
    case 'ttl':
      return `For ${formatDuration(lifetime.ttlMs)} after its last change, or while it has children`;
    case 'ephemeral':
      return (
        <>
          As long as session{' '}
          <NameLink href={href('clients', { session: lifetime.session })} text={lifetime.session} />
        </>
      );
  }
}

export function AclList({ acl }: { readonly acl: readonly ApiAclEntry[] }): VNode {
  return (
    <ul class="plain-list">
      {acl.map(({ scheme, id, perms }) => (
        <li class="row">
          <span>
            {scheme === 'world' ? (
              'Everyone'
            ) : (
              <Name text={`${scheme}:${scheme === 'digest' ? id?.split(':')[0] : id}`} />
            )}
          </span>
          <span class="muted">{toWords(perms)}</span>
        </li>
      ))}
    </ul>
  );
}
