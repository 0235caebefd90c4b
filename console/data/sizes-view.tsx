import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { useQuery } from '../api/use-query.ts';
import { href } from '../frame/router.ts';
import { formatBytes, formatCount, formatNumber } from '../text/format.ts';
import { Command } from '../ui/command.tsx';
import { PartialList, Problem } from '../ui/notices.tsx';
import { Name } from '../ui/text.tsx';
import { parentOf } from './paths.ts';
import { readSizes } from './requests.ts';

const LIMIT = 10;

/** What is large in a subtree. A row of a subtree leads to the same view of that subtree. */
export function SizesView({ path }: { readonly path: string }): VNode {
  const [visited, setVisited] = useState(0);
  const query = useQuery((abort) => readSizes({ path, limit: LIMIT }, abort, setVisited), []);
  const sizes = query.data;
  const toSizes = (top: string): string => href('search', { view: 'sizes', path: top });
  const toData = (node: string): string => href('data', { path: node });
  return (
    <div class="page">
      <div class="page-head">
        <h1 class="grow">
          Space usage of <Name text={path} />
        </h1>
        {path !== '/' && (
          <a class="button" href={toSizes(parentOf(path))}>
            Up
          </a>
        )}
        <a class="button" href={toData(path)}>
          Show in the tree
        </a>
      </div>
      {query.error && <Problem error={query.error} retry={query.reload} />}
      <p class="muted" role="status">
        {query.isLoading && `Counting… ${formatCount(visited, 'znode')}`}
        {sizes &&
          `${formatCount(sizes.total.count, 'znode')} with ${formatBytes(sizes.total.bytes)} of data. Each list shows the top ${LIMIT}.`}
      </p>
      {sizes && sizes.endedBy !== 'end' && (
        <PartialList>Counting timed out, so the figures are too low; try a deeper path</PartialList>
      )}
      {sizes && sizes.denied > 0 && (
        <PartialList>
          Not counted: {formatCount(sizes.denied, 'subtree')} that you cannot read
        </PartialList>
      )}
      {sizes && (
        <div class="rankings">
          <Ranking
            title="Subtrees with the most data"
            link={toSizes}
            format={formatBytes}
            rows={sizes.byBytes.map((it) => [it.path, it.bytes])}
          />
          <Ranking
            title="Subtrees with the most znodes"
            link={toSizes}
            format={formatNumber}
            rows={sizes.byCount.map((it) => [it.path, it.count])}
          />
          <Ranking
            title="Largest values"
            link={toData}
            format={formatBytes}
            rows={sizes.largest.map((it) => [it.path, it.bytes])}
          />
          <Ranking
            title="Most children"
            link={toData}
            format={formatNumber}
            rows={sizes.widest.map((it) => [it.path, it.children])}
          />
        </div>
      )}
      <Command args={['du', path]} />
    </div>
  );
}

type RankingProps = {
  readonly title: string;
  /** Largest first. */
  readonly rows: readonly (readonly [path: string, amount: number])[];
  readonly link: (path: string) => string;
  readonly format: (amount: number) => string;
};

function Ranking({ title, rows, link, format }: RankingProps): VNode {
  const largest = rows[0]?.[1] || 1;
  return (
    <section class="card" aria-label={title}>
      <h2 class="card-head">{title}</h2>
      {rows.length === 0 && <p class="muted">None</p>}
      {rows.map(([path, amount]) => (
        <a
          key={path}
          class="ranked"
          href={link(path)}
          style={{ '--share': `${(100 * amount) / largest}%` }}
        >
          <span class="grow">
            <Name text={path} />
          </span>
          <span class="number">{format(amount)}</span>
        </a>
      ))}
    </section>
  );
}
