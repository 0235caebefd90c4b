import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { countOf } from '../../lib/text/repeats.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import type { ApiChange, ApiGap } from '../../subtree/api/api-types.ts';
import type { ApiAuthoredRow, UndoTarget } from '../../subtree/api/undo-types.ts';
import { lines } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { OtherConsoles } from '../frame/frame.tsx';
import { href, route, setParams } from '../frame/router.ts';
import { formatNumber } from '../text/format.ts';
import { CopyButton } from '../ui/command.tsx';
import { Button, LinkButton } from '../ui/controls.tsx';
import { Icon } from '../ui/icon.tsx';
import { PartialList, Problem, Status } from '../ui/notices.tsx';
import { marked, Name } from '../ui/text.tsx';
import { formatTime, Time } from '../ui/time.tsx';
import { ChangeDifference } from './differences.tsx';
import { addToZxid } from './entry.ts';
import { canPutBack, PutBackButton } from './put-back-dialog.tsx';
import { OpIcon, thenHref, VERBS, What, Who } from './row-words.tsx';

type RowProps = {
  readonly row: ApiAuthoredRow;
  readonly isOpen: boolean;
  readonly isNew?: boolean;
  readonly onPutBack: (target: UndoTarget) => void;
};

/** Changes that are listed at first, and at most. */
const FIRST_CHANGES = 100;
const MAX_CHANGES = 2500;
/** Characters of JSON after which no further changes are read. */
const MAX_CHARACTERS = 16 << 20;
/** A row with no more changes than this shows all of their differences. */
const FEW_CHANGES = 3;

const CLOCK = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' });

export function HistoryRow({ row, isOpen, isNew, onPutBack }: RowProps): VNode {
  const utc = new Date(row.firstWallMs).toJSON() ?? '';
  return (
    <li class={`history-row${isOpen ? ' open' : ''}${isNew ? ' glow' : ''}`}>
      <div class="history-line">
        <button
          type="button"
          class="history-summary"
          aria-expanded={isOpen}
          onClick={() => setParams({ row: !isOpen && row.lastZxid }, { replace: true })}
        >
          <span class="history-when">
            <time dateTime={utc} title={utc.replace('T', ' ').replace('Z', ' UTC')}>
              {utc && CLOCK.format(row.firstWallMs)}
            </time>{' '}
            <span class="muted small">
              <Time ms={row.firstWallMs} show="age" />
            </span>
          </span>
          <What row={row} />
          <Who row={row} />
        </button>
        <div class="history-buttons">
          <a
            class="button quiet small"
            href={thenHref(row)}
            title="Show the tree at that time"
            aria-label="Show the tree at that time"
          >
            <Icon name="history" />
            <span class="history-label">Show the tree at that time</span>
          </a>
          <PutBackButton row={row} look="quiet small put-back" onChoose={onPutBack} />
        </div>
      </div>
      {isOpen && <Detail row={row} onPutBack={onPutBack} />}
    </li>
  );
}

function Detail({ row, onPutBack }: Pick<RowProps, 'row' | 'onPutBack'>): VNode {
  const { session, firstZxid, lastZxid, author, scope, repeats, whole } = row;
  const params = Object.fromEntries(route.value.params);
  const port = author?.port ?? null;
  return (
    <div class="history-detail">
      <RowChanges row={row} />
      {repeats && (
        <p class="muted">
          “Restore” reverts only this last change.{' '}
          <a
            href={href('history', {
              path: row.path,
              only: row.counts.set === 1,
              session,
              since: addToZxid(repeats.firstZxid, -1),
              until: lastZxid,
              unfold: true,
              ephemerals: row.isEphemeral,
            })}
          >
            Show all {formatNumber(repeats.count)}
          </a>
        </p>
      )}
      {whole && (
        <p class="muted">
          This may be part of a larger change in <Name text={whole.path} />.{' '}
          {canPutBack(row) && (
            <LinkButton onClick={() => onPutBack(whole)}>
              Roll back that subtree to before it
            </LinkButton>
          )}
        </p>
      )}
      <div class="row small">
        <span class="muted grow history-ids">
          zxid <Name text={firstZxid === lastZxid ? lastZxid : `${firstZxid} – ${lastZxid}`} />
          {session !== '0x0' && (
            <>
              {' · session '}
              <a
                href={href('history', { ...params, session })}
                title="Show only this session’s changes"
              >
                <Name text={session} />
              </a>
            </>
          )}
          {port !== null && ` · port ${port}`}
        </span>
        <div class="row">
          <CopyButton text={location.href} label="Copy link" icon="link" />
          <a class="button small" href={href('data', { path: row.path })}>
            Show current state
          </a>
          {canPutBack(row) && row.counts.delete > 0 && (
            <Button
              look="small"
              title="Restores what existed before this row and is missing now, regardless of who deleted it"
              onClick={() =>
                onPutBack({ path: subtreeOf(row), missingSince: addToZxid(firstZxid, -1) })
              }
            >
              Restore what is missing since
            </Button>
          )}
          {canPutBack(row) && (
            <Button
              look="small"
              title="Reverts this row and all later changes in the subtree"
              onClick={() =>
                onPutBack({
                  path: scope.recursive ? row.path : scope.path,
                  to: addToZxid(firstZxid, -1),
                })
              }
            >
              Roll back the subtree to before this
            </Button>
          )}
        </div>
      </div>
    </div>
  );
}

/** Returns the subtree whose history is shown, unless the row reaches beyond it. */
function subtreeOf({ path }: ApiAuthoredRow): string {
  const shown = route.value.params.get('path') ?? '/';
  return isBelow(path, shown) ? shown : path;
}

export function GapRow({ gap }: { readonly gap: ApiGap }): VNode {
  const [from, to] = [gap.after, gap.before].map((it) =>
    it.wallMs === null ? it.zxid : formatTime(it.wallMs),
  );
  const why = {
    snapshot: 'this member received a snapshot instead',
    damaged: `${gap.file ?? 'a log'} is damaged`,
    missing: 'no log has them',
  }[gap.reason];
  return (
    <li class="history-gap">
      <Status tone="warn">
        The changes from {from} to {to} are missing: {marked(why)}. Another member may have them.
        {gap.reason !== 'snapshot' &&
          ' Later changes whose ACLs are unknown are shown only to the super user.'}
        <OtherConsoles />
      </Status>
    </li>
  );
}

/** The difference of a row's change, or the list of its changes. */
function RowChanges({ row }: { readonly row: ApiAuthoredRow }): VNode {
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
