import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { childPath } from '../../lib/text/znode-path.ts';
import type { ApiStat } from '../../subtree/api/api-types.ts';
import type { ApiTable, ApiTableRow } from '../../subtree/api/tree-types.ts';
import { get } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { param, setParams } from '../frame/router.ts';
import { formatCount, formatNumber } from '../text/format.ts';
import { Icon } from '../ui/icon.tsx';
import { Loading, PartialList, Problem } from '../ui/notices.tsx';
import { Name, NodeName, Size } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { useSteadyOrder } from '../ui/use-steady-order.ts';
import { Action } from './action.tsx';
import { go, linkTo, readDataRoute } from './data-route.ts';

const FIRST_ROWS = 50;
const MAX_ROWS = 1000;
/** The server compares all children for each reply, so a wider table is renewed only on demand. */
const MAX_LIVE_CHILDREN = 1000;
/** No event tells that the value of a child has changed. */
const EVERY_MS = 5000;
const COLUMNS = { name: 'Name', children: 'Children', size: 'Size', time: 'Changed' };

type ChildTableProps = {
  readonly path: string;
  readonly at: string | undefined;
  readonly stat: ApiStat;
};

/** The children of a znode. The order is in the address, as `sort=size` or `sort=-size`. */
export function ChildTable({ path, at, stat }: ChildTableProps): VNode {
  const order = param('sort') ?? 'name';
  const sort = Object.keys(COLUMNS).find((it) => order.endsWith(it)) ?? 'name';
  const descending = order.startsWith('-');
  const place = readDataRoute();
  const filter = place.filter?.parent === path ? place.filter.text : '';
  const [limit, setLimit] = useState(FIRST_ROWS);
  const isLive = at === undefined && stat.numChildren <= MAX_LIVE_CHILDREN;
  const view = `${order} ${limit} ${filter}`;
  const query = useQuery(
    async (abort) => {
      const table = await get<ApiTable>(
        'table',
        { path, at, filter, sort, descending, limit },
        abort,
      );
      return { ...table, view, pzxid: stat.pzxid, readMs: Date.now() };
    },
    [view],
    isLive ? { everyMs: EVERY_MS } : {},
  );
  const table = query.latest;
  useEffect(() => {
    if (isLive && table !== undefined && table.pzxid !== stat.pzxid) query.reload();
  }, [stat.pzxid, table?.pzxid]);
  const body = useRef<HTMLTableSectionElement>(null);
  const rows = useSteadyOrder(body, table?.rows ?? [], (it) => it.name, table?.view);
  const hasValues = rows.some(({ item }) => item.stat?.dataLength !== 0);
  // The largest and the newest come first at the first click.
  const sortBy = (column: string): void => {
    const isReversed = column === sort ? !descending : column !== 'name';
    setParams({ sort: isReversed ? `-${column}` : column }, { replace: true });
  };
  return (
    <section class="card children" aria-label="Children" aria-busy={query.isLoading}>
      <div class="toolbar">
        <h2 class="grow">{formatCount(stat.numChildren, 'child', 'children')}</h2>
        {table && !isLive && at === undefined && (
          <span class="row muted small">
            as of <Time ms={table.readMs} show="time" />
            <Action icon="refresh" label="Refresh" isIcon onClick={query.reload} />
          </span>
        )}
        <input
          type="search"
          aria-label="Filter by name"
          placeholder="Filter by name"
          autocapitalize="off"
          spellcheck={false}
          value={filter}
          onInput={({ currentTarget: { value: text } }) =>
            go({ filter: text ? { parent: path, text } : undefined }, { replace: true })
          }
        />
      </div>
      {query.error && <Problem error={query.error} retry={query.reload} />}
      {table === undefined && query.isLoading && <Loading />}
      {rows.length > 0 && (
        <div class="children-body">
          <table class={hasValues ? 'table has-values' : 'table'}>
            <thead>
              <tr>
                {Object.entries(COLUMNS).map(([column, title]) => (
                  <th
                    key={column}
                    class={column === 'name' ? undefined : 'number'}
                    aria-sort={
                      column === sort ? (descending ? 'descending' : 'ascending') : undefined
                    }
                  >
                    <button type="button" onClick={() => sortBy(column)}>
                      {title}
                      {column === sort && <Icon name="down" />}
                    </button>
                  </th>
                ))}
                <th>Value</th>
              </tr>
            </thead>
            <tbody ref={body}>
              {rows.map(({ key, item, isStale }) => (
                <Row key={key} row={item} parent={path} isStale={isStale} />
              ))}
            </tbody>
          </table>
        </div>
      )}
      {table?.total === 0 && <PartialList>No name matches</PartialList>}
      {table && table.total > limit && (
        <PartialList
          onMore={limit < MAX_ROWS ? () => setLimit(Math.min(limit * 5, MAX_ROWS)) : undefined}
        >
          The first {formatNumber(table.rows.length)} of {formatNumber(table.total)} in this order
          {limit === MAX_ROWS && '; sort or filter to see others'}
        </PartialList>
      )}
      {table?.endedBy === 'time' && (
        <PartialList>
          Timed out: only {formatNumber(table.total)} children were compared
        </PartialList>
      )}
    </section>
  );
}

type RowProps = { readonly row: ApiTableRow; readonly parent: string; readonly isStale: boolean };

function Row({ row: { name, stat, preview }, parent, isStale }: RowProps): VNode {
  const unshown = stat === null ? 'no read permission' : stat.dataLength > 0 && 'no preview';
  return (
    <tr class={isStale ? 'muted' : undefined}>
      <th scope="row">
        <a href={linkTo(childPath(parent, name))}>
          <NodeName name={name} />
        </a>
      </th>
      <td class="number">
        {stat?.numChildren ? formatNumber(stat.numChildren) : ''}
        {stat !== null && stat.ephemeralOwner !== '0x0' && <span class="badge">ephemeral</span>}
      </td>
      <td class="number">{stat && <Size bytes={stat.dataLength} />}</td>
      <td class="number">{stat?.mtimeMs ? <Time ms={stat.mtimeMs} show="age" /> : ''}</td>
      <td class="truncate">
        {preview?.isGzip && <span class="badge">gzip</span>}
        {typeof preview?.text === 'string' ? (
          <Name text={preview.text} />
        ) : (
          <i>{preview ? 'binary' : unshown}</i>
        )}
      </td>
    </tr>
  );
}
