import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { countOf } from '../../lib/text/repeats.ts';
import type { ApiChange, ApiGap } from '../../subtree/api/api-types.ts';
import type { ApiAuthoredRow } from '../../subtree/api/undo-types.ts';
import { lines } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { formatNumber } from '../text/format.ts';
import { PartialList, Problem } from '../ui/notices.tsx';
import { Name } from '../ui/text.tsx';
import { ChangeDifference } from './differences.tsx';
import { OpIcon, VERBS } from './row-words.tsx';

/** Changes that are listed at first, and at most. */
const FIRST_CHANGES = 100;
const MAX_CHANGES = 2500;
/** Characters of JSON after which no further changes are read. */
const MAX_CHARACTERS = 16 << 20;
/** A row with no more changes than this shows all of their differences. */
const FEW_CHANGES = 3;

/** The difference of a row's change, or the list of its changes. */
export function RowChanges({ row }: { readonly row: ApiAuthoredRow }): VNode {
  const total = countOf(row);
  const [limit, setLimit] = useState(FIRST_CHANGES);
  const query = useQuery(
    async (abort) => (total > row.changes.length ? readChanges(row, limit, abort) : row.changes),
    [row.lastZxid, limit],
  );
  const changes = query.latest ?? row.changes;
  if (total === 1) return <ChangeDifference change={changes[0]!} />;
  const sorted = changes
    .toReversed()
    .sort((a, b) => Number(a.path > b.path) - Number(a.path < b.path));
  const hasMore = changes.length === limit && limit < MAX_CHANGES;
  return (
    <div>
      <ul class="history-list">
        {sorted.map((change) => (
          <Change key={change} change={change} isOpenAtFirst={total <= FEW_CHANGES} />
        ))}
      </ul>
      {query.error && <Problem error={query.error} retry={query.reload} />}
      {changes.length < total && (
        <PartialList onMore={hasMore ? () => setLimit(5 * limit) : undefined}>
          The last {formatNumber(changes.length)} of {formatNumber(total)} changes
        </PartialList>
      )}
    </div>
  );
}

type ChangeProps = { readonly change: ApiChange; readonly isOpenAtFirst: boolean };

function Change({ change, isOpenAtFirst }: ChangeProps): VNode {
  const [isOpen, setOpen] = useState(isOpenAtFirst);
  return (
    <li>
      <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          <OpIcon op={change.op} />
          <span class="sr-only">{VERBS[change.op]} </span>
          <Name text={change.path} />
        </summary>
        {isOpen && <ChangeDifference change={change} />}
      </details>
    </li>
  );
}

async function readChanges(
  { scope, session, firstZxid, lastZxid }: ApiAuthoredRow,
  limit: number,
  abort: AbortSignal,
): Promise<ApiChange[]> {
  const query = { ...scope, session, firstZxid, lastZxid };
  const changes: ApiChange[] = [];
  let characters = 0;
  for await (const line of lines<ApiChange | ApiGap>('changes', { query, abort })) {
    if (line.kind === 'change') changes.push(line);
    characters += JSON.stringify(line).length;
    if (changes.length === limit || characters > MAX_CHARACTERS) break;
  }
  return changes;
}
