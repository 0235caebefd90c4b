import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { readablePath } from '../../lib/text/readable-name.ts';
import type { ApiMatch, ApiSearchDone, ApiSearchLine } from '../../subtree/api/tree-types.ts';
import { lines } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { href, param, setParams } from '../frame/router.ts';
import { formatCount, formatNumber } from '../text/format.ts';
import { Command } from '../ui/command.tsx';
import { Button, toOptions } from '../ui/controls.tsx';
import { Icon } from '../ui/icon.tsx';
import { Empty, PartialList, Problem } from '../ui/notices.tsx';
import { marked, Name, Size } from '../ui/text.tsx';
import { SizesView } from './sizes-view.tsx';

const FIRST_LIMIT = 200;
const MAX_LIMIT = 5000;
const FIELDS = { any: 'Names and values', name: 'Names', text: 'Values' } as const;

type Search = { readonly path: string; readonly text: string; readonly field: keyof typeof FIELDS };

/** `#/search?q=…&path=…&in=name|text` finds znodes; `#/search?view=sizes&path=…` the large ones. */
export function SearchScreen(): VNode {
  const path = param('path') || '/';
  if (param('view') === 'sizes') return <SizesView key={path} path={path} />;
  const text = param('q') ?? '';
  const field = (['name', 'text'] as const).find((it) => it === param('in')) ?? 'any';
  const key = JSON.stringify([path, text, field]);
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    setParams(Object.fromEntries(form) as Record<string, string>);
  };
  return (
    <div class="page search-page">
      <h1>Search</h1>
      <form class="search-form row" key={`form ${path} ${text}`} onSubmit={onSubmit}>
        <label class="field grow">
          Text (case-insensitive)
          <input class="mono" name="q" type="search" spellcheck={false} defaultValue={text} />
        </label>
        <label class="field">
          Under
          <input class="mono" name="path" spellcheck={false} defaultValue={path} />
        </label>
        <label class="field">
          Search in
          <select
            name="in"
            value={field}
            onChange={(event) => event.currentTarget.form?.requestSubmit()}
          >
            {toOptions(FIELDS)}
          </select>
        </label>
        <Button type="submit" look="primary">
          Search
        </Button>
      </form>
      {text === '' ? (
        <Empty icon="search" title="Search names and values" command={['grep', '10.0.0.5', path]}>
          Try an address or a host name, or see{' '}
          <a href={href('search', { view: 'sizes', path })}>space usage</a>.
        </Empty>
      ) : (
        <Results key={key} path={path} text={text} field={field} />
      )}
    </div>
  );
}

function Results({ path, text, field }: Search): VNode {
  const [limit, setLimit] = useState(FIRST_LIMIT);
  const [found, setFound] = useState({ matches: [] as ApiMatch[], visited: 0 });
  const search = useQuery(
    async (abort) => {
      const matches: ApiMatch[] = [];
      let visited = 0;
      const query = { path, [field]: text, limit };
      for await (const line of lines<ApiSearchLine>('search', { query, abort })) {
        if (line.kind === 'match') matches.push(line);
        else visited = line.visited;
        // A longer search begins again, and replaces the rows only when it has caught up.
        if (
          line.kind === 'done' ||
          matches.length > found.matches.length ||
          limit === FIRST_LIMIT
        ) {
          setFound({ matches, visited });
        }
        if (line.kind === 'done') return line;
      }
      return undefined;
    },
    [limit],
  );
  const { matches, visited } = found;
  const done = search.data;
  const command =
    field === 'name'
      ? ['find', path, '--iname', `*${text.replace(/[*?[]/g, '[$&]')}*`]
      : ['grep', '-iF', text.startsWith('-') && '--', text, path];
  return (
    <>
      {search.error && <Problem error={search.error} retry={search.reload} />}
      {!search.error && (
        <p class="muted" role="status">
          {search.isLoading && 'Searching… '}
          {formatCount(matches.length, 'match', 'matches')} in {formatCount(visited, 'znode')}
        </p>
      )}
      {matches.length > 0 && (
        <ul class="card matches plain-list" aria-label="Matches">
          {matches.map((match) => (
            <Match key={match.path} match={match} text={field === 'text' ? '' : text} />
          ))}
        </ul>
      )}
      {done && matches.length === 0 && (
        <Empty icon="search" title="Nothing matches">
          Try a shorter text or a higher path. Search decompresses gzip, but no other format.
        </Empty>
      )}
      {done && (
        <Gaps done={done} onMore={limit < MAX_LIMIT ? () => setLimit(limit * 5) : undefined} />
      )}
      <Command args={command} />
    </>
  );
}

function Match({ match, text }: { readonly match: ApiMatch; readonly text: string }): VNode {
  const { stat, excerpt } = match;
  const path = text.includes('%') ? match.path : readablePath(match.path);
  const start = text === '' ? -1 : path.toLowerCase().lastIndexOf(text.toLowerCase());
  const end = start + text.length;
  return (
    <li>
      <a href={href('data', { path: match.path })}>
        <span class="match-head">
          <bdi class={path === match.path ? 'name grow' : 'name grow decoded'} dir="ltr">
            {start < 0
              ? marked(path)
              : [
                  marked(path.slice(0, start)),
                  <mark>{marked(path.slice(start, end))}</mark>,
                  marked(path.slice(end)),
                ]}
          </bdi>
          <span class="muted small">
            {stat === null ? (
              <>
                <Icon name="lock" /> no read permission
              </>
            ) : (
              <Size bytes={stat.dataLength} />
            )}
          </span>
        </span>
        {excerpt && (
          <span class="excerpt muted">
            <span class="small">Line {formatNumber(excerpt.line)}</span>{' '}
            <Name text={excerpt.before.trimStart()} />
            <mark>
              <Name text={excerpt.match} />
            </mark>
            <Name text={excerpt.after} />
          </span>
        )}
      </a>
    </li>
  );
}

type GapsProps = { readonly done: ApiSearchDone; readonly onMore: (() => void) | undefined };

function Gaps({ done, onMore }: GapsProps): VNode {
  return (
    <>
      {done.endedBy === 'limit' && (
        <PartialList onMore={onMore}>
          The search stopped at its limit; more znodes may match
        </PartialList>
      )}
      {done.endedBy === 'time' && (
        <PartialList>The search timed out; try a deeper path</PartialList>
      )}
      {done.unopened > 0 && (
        <PartialList>
          Not searched: {formatCount(done.unopened, 'value')} with corrupt or oversized gzip data
        </PartialList>
      )}
      {done.denied > 0 && (
        <PartialList>
          Not searched: {formatCount(done.denied, 'subtree')} that you cannot read
        </PartialList>
      )}
    </>
  );
}
