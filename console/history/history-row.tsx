import type { VNode } from 'preact';
import { isBelow } from '../../lib/text/znode-path.ts';
import type { ApiGap } from '../../subtree/api/api-types.ts';
import type { ApiAuthoredRow, UndoTarget } from '../../subtree/api/undo-types.ts';
import { OtherConsoles } from '../frame/frame.tsx';
import { href, route, setParams } from '../frame/router.ts';
import { formatNumber } from '../text/format.ts';
import { CopyButton } from '../ui/command.tsx';
import { Icon } from '../ui/icon.tsx';
import { Status } from '../ui/notices.tsx';
import { marked, Name } from '../ui/text.tsx';
import { formatTime, Time } from '../ui/time.tsx';
import { addToZxid } from './entry.ts';
import { canPutBack, PutBackButton } from './put-back-dialog.tsx';
import { RowChanges } from './row-detail.tsx';
import { thenHref, What, Who } from './row-words.tsx';

type RowProps = {
  readonly row: ApiAuthoredRow;
  readonly isOpen: boolean;
  readonly isNew?: boolean;
  readonly onPutBack: (target: UndoTarget) => void;
};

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
          <PutBackButton row={row} class="button quiet small put-back" onChoose={onPutBack} />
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
            <button type="button" class="history-link" onClick={() => onPutBack(whole)}>
              Roll back that subtree to before it
            </button>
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
            <button
              type="button"
              class="button small"
              title="Restores what existed before this row and is missing now, regardless of who deleted it"
              onClick={() =>
                onPutBack({ path: subtreeOf(row), missingSince: addToZxid(firstZxid, -1) })
              }
            >
              Restore what is missing since
            </button>
          )}
          {canPutBack(row) && (
            <button
              type="button"
              class="button small"
              title="Reverts this row and all later changes in the subtree"
              onClick={() =>
                onPutBack({
                  path: scope.recursive ? row.path : scope.path,
                  to: addToZxid(firstZxid, -1),
                })
              }
            >
              Roll back the subtree to before this
            </button>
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
