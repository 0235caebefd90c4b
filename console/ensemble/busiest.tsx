import type { ComponentChildren, VNode } from 'preact';
import { useRef } from 'preact/hooks';
import type { ApiRates, ApiTop } from '../../server/ops/http/api/ensemble-types.ts';
import { get } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { ClientLink, Users } from '../clients/client-name.tsx';
import { Absent, Unlock } from '../clients/partial-reply.tsx';
import { formatFigure } from '../clients/wording.ts';
import { href } from '../frame/router.ts';
import { Problem } from '../ui/notices.tsx';
import { Name } from '../ui/text.tsx';
import { useSteadyOrder } from '../ui/use-steady-order.ts';

const ROW_COUNT = 8;

/** The busiest paths and clients of all members. */
export function Busiest(): VNode | null {
  const query = useQuery((abort) => get<ApiTop>('top', { limit: ROW_COUNT }, abort), [], {
    everyMs: 2000,
  });
  if (query.error) return <Problem error={query.error} retry={query.reload} />;
  if (query.data === undefined) return null;
  const { paths, clients, hidden, absent } = query.data;
  if (paths === null && clients === null) return <Unlock hidden={hidden} />;
  return (
    <div class="busiest">
      <div class="busiest-lists">
        {clients && (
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
        )}
        {paths && (
          <Ranking
            title="Busiest paths"
            items={paths}
            keyOf={(it) => it.path}
            name={({ path }) => (
              <a href={href('data', { path })}>
                <Name text={path} />
              </a>
            )}
          />
        )}
      </div>
      <Absent absent={absent} />
      <Unlock hidden={hidden} />
    </div>
  );
}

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
            <th scope="col" class="number">
              Requests/s
            </th>
            <th scope="col" class="number">
              Writes/s
            </th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ key, item, isStale }) => {
            const rate = isStale ? null : item.requestsPerSecond;
            const writes = isStale ? null : item.writesPerSecond;
            return (
              <tr key={key} style={{ '--share': `${(100 * (rate ?? 0)) / most}%` }}>
                <td class="truncate">{name(item)}</td>
                <td class="number">{formatFigure(rate)}</td>
                <td class="number">{formatFigure(writes)}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
      {rows.length === 0 && <p class="muted ranking-empty">No requests at present.</p>}
    </section>
  );
}
