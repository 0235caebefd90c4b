import type { ComponentChildren, VNode } from 'preact';
import { useRef } from 'preact/hooks';
import type { ApiRates, ApiTop } from '../../server/ops/http/api/ensemble-types.ts';
import { get } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { href } from '../frame/router.ts';
import { formatBytes } from '../text/format.ts';
import { Problem } from '../ui/notices.tsx';
import { NameLink, User } from '../ui/text.tsx';
import { useSteadyOrder } from '../ui/use-steady-order.ts';
import { ClientLink, Users } from './client-name.tsx';
import { Absent, Unlock } from './partial-reply.tsx';
import { formatFigure } from './wording.ts';

type Props = {
  readonly rankings: readonly (keyof typeof RANKINGS)[];
  readonly limit: number;
};

const RANKINGS = {
  subtrees: ({ subtrees }: ApiTop) =>
    subtrees && (
      <Ranking
        title="Busiest paths"
        items={subtrees}
        keyOf={(it) => it.path}
        name={({ path }) => (
          <NameLink href={href('data', { path })} title="With all znodes below it" text={path} />
        )}
      />
    ),
  clients: ({ clients }: ApiTop) =>
    clients && (
      <Ranking
        title="Busiest clients"
        items={clients}
        keyOf={(it) => it.session}
        name={(it) => (
          <>
            <ClientLink client={it} /> <Users users={it.users} />
          </>
        )}
      />
    ),
  users: ({ users }: ApiTop) =>
    users && (
      <Ranking
        title="Busiest users"
        items={users}
        keyOf={(it) => it.user}
        name={({ user }) =>
          user === '' ? (
            <span class="muted">no user</span>
          ) : (
            <a href={href('clients', { filter: user })}>
              <User id={user} />
            </a>
          )
        }
      />
    ),
  addresses: ({ addresses }: ApiTop) =>
    addresses && (
      <Ranking
        title="Busiest addresses"
        items={addresses}
        keyOf={(it) => it.address}
        name={({ address }) => (
          <NameLink href={href('clients', { filter: `${address}:` })} text={address} />
        )}
      />
    ),
};

/** Where the requests of all members go, and who sends them. */
export function Busiest({ rankings, limit }: Props): VNode | null {
  const query = useQuery((abort) => get<ApiTop>('top', { limit }, abort), [], { everyMs: 2000 });
  const { data: top, error, reload } = query;
  if (error) return <Problem error={error} retry={reload} />;
  if (top === undefined) return null;
  if (top.subtrees === null && top.clients === null) return <Unlock hidden={top.hidden} />;
  return (
    <div class="busiest">
      <div class="busiest-lists">{rankings.map((it) => RANKINGS[it](top))}</div>
      <Absent absent={top.absent} />
      <Unlock hidden={top.hidden} />
    </div>
  );
}

const FIGURES: readonly (readonly [title: string, textOf: (rates: ApiRates) => string])[] = [
  ['Requests/s', (it) => formatFigure(it.requestsPerSecond)],
  ['Writes/s', (it) => formatFigure(it.writesPerSecond)],
  [
    'Bytes/s',
    ({ bytesPerSecond: it }) => (it === null ? formatFigure(null) : formatBytes(Math.round(it))),
  ],
  ['Last minute', (it) => formatFigure(it.requestsInLastMinute)],
];

type RankingProps<T> = {
  readonly title: string;
  readonly items: readonly T[];
  readonly keyOf: (item: T) => string;
  readonly name: (item: T) => ComponentChildren;
};

function Ranking<T extends ApiRates>({ title, items, keyOf, name }: RankingProps<T>): VNode {
  const area = useRef<HTMLElement>(null);
  const rows = useSteadyOrder(area, items, keyOf);
  const most = Math.max(1, ...items.map((it) => it.requestsPerSecond ?? 0));
  return (
    <section class="card" aria-label={title} ref={area}>
      <table class="table ranking">
        <thead>
          <tr>
            <th scope="col">
              <h2>{title}</h2>
            </th>
            {FIGURES.map(([title]) => (
              <th key={title} scope="col" class="number">
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ key, item, isStale }) => {
            const rate = isStale ? 0 : (item.requestsPerSecond ?? 0);
            return (
              <tr key={key} style={{ '--share': `${(100 * rate) / most}%` }}>
                <td>{name(item)}</td>
                {FIGURES.map(([title, textOf]) => (
                  <td key={title} class="number">
                    {isStale ? formatFigure(null) : textOf(item)}
                  </td>
                ))}
              </tr>
            );
          })}
        </tbody>
      </table>
      {rows.length === 0 && <p class="muted ranking-empty">No requests at present.</p>}
    </section>
  );
}
