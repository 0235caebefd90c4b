import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { UndoTarget } from '../../subtree/api/undo-types.ts';
import { me } from '../api/caller.ts';
import { useQuery } from '../api/use-query.ts';
import { OtherConsoles } from '../frame/frame.tsx';
import { href } from '../frame/router.ts';
import { capitalized } from '../text/format.ts';
import { Loading } from '../ui/notices.tsx';
import { marked } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { PutBackButton, PutBackDialog } from './put-back-dialog.tsx';
import { AuthorsNote, thenHref, What, Who } from './row-words.tsx';
import { readRows } from './use-feed.ts';

export type LastChangesProps = {
  readonly path: string;
  /** Whether the znode does not exist. Its delete is then shown first, with a large button. */
  readonly isMissing?: boolean;
  /** Any value that changes with the znode, such as its mzxid. The rows are then read again. */
  readonly version?: unknown;
  /** Only changes up to this moment. */
  readonly at?: string | undefined;
};

const ROWS = 5;
/** A caller who moves through the tree must not start a search of the logs at each znode. */
const DWELL_MS = 400;
/** The pause between two queries, unless the server asks for a longer one. */
const PAUSE_MS = 1000;

/** The last changes of one znode, also of one that no longer exists. It has no heading. */
export function LastChanges({ path, isMissing, version, at }: LastChangesProps): VNode | null {
  const { hasHistory } = me.value!.console;
  const [target, setTarget] = useState<UndoTarget>();
  const last = useRef({ version, notBeforeMs: 0 as number | undefined, isLive: false }).current;
  const query = useQuery(
    async (abort) => {
      if (!hasHistory) return null;
      const live = last.isLive || undefined;
      last.isLive = false;
      if (!isMissing) await new Promise((resolve) => setTimeout(resolve, DWELL_MS));
      let pauseMs = PAUSE_MS;
      try {
        const asOfMs = Date.now();
        const list = await readRows({ path, until: at, limit: ROWS, live }, abort);
        pauseMs = Math.max(list.pauseMs, PAUSE_MS);
        return { ...list, asOfMs };
      } finally {
        last.notBeforeMs = performance.now() + pauseMs;
      }
    },
    [path, isMissing, at],
  );
  useEffect(() => {
    last.version = version;
  }, [path, isMissing, at]);
  useEffect(() => {
    if (Object.is(last.version, version) || last.notBeforeMs === undefined) return;
    const reload = (): void => {
      last.version = version;
      // The reply says how long the pause is.
      last.notBeforeMs = undefined;
      last.isLive = true;
      query.reload();
    };
    const timer = setTimeout(reload, last.notBeforeMs - performance.now());
    return () => clearTimeout(timer);
  }, [version, query.data, query.error]);

  if (!hasHistory) return null;
  if (query.error) return <p class="muted">{marked(capitalized(query.error.message))}</p>;
  if (!query.data) return <Loading />;
  const rows = query.data.rows.filter((it) => it.kind === 'row');
  const start = query.data.reach.changesFrom?.wallMs ?? null;
  return (
    <div class="last-changes">
      {rows.length === 0 && (
        <p class="muted">
          No visible change to this znode is in{' '}
          {query.data.unread.length > 0 ? 'this member’s' : 'the'} logs
          {start !== null && (
            <>
              , which {query.data.reach.limitedBy ? 'you may read' : 'reach'} back to{' '}
              <Time ms={start} />
            </>
          )}
          .{query.data.rows.length > 0 && ' They have a gap.'}
          {query.data.reach.aclsApply !== false && ' ACLs can hide changes from you.'}
          {query.data.unread.length > 0 && <OtherConsoles />}
        </p>
      )}
      <ul aria-label="Last changes">
        {rows.map((row, index) => {
          const isMain = isMissing && index === 0 && row.counts.delete > 0;
          return (
            <li key={row.lastZxid} class={isMain ? 'last-delete' : ''}>
              <div class="grow">
                <a
                  class="last-link"
                  href={href('history', {
                    path: row.scope.path,
                    only: !row.scope.recursive,
                    row: row.lastZxid,
                  })}
                >
                  <What row={row} />
                </a>
                <p class="last-facts">
                  <Time ms={row.firstWallMs} /> <span class="muted">by</span> <Who row={row} />
                </p>
              </div>
              {isMain && (
                <a class="button" href={thenHref(row)}>
                  Show the tree at that time
                </a>
              )}
              {index === 0 && at === undefined && (
                <PutBackButton
                  row={row}
                  look={isMain ? 'primary' : 'quiet small'}
                  onChoose={setTarget}
                />
              )}
            </li>
          );
        })}
      </ul>
      {query.data.pauseMs > PAUSE_MS && (
        <p class="muted small">
          As of <Time ms={query.data.asOfMs} show="time" />
        </p>
      )}
      {rows.length > 0 && <AuthorsNote list={query.data} />}
      {target && (
        <PutBackDialog target={target} onClose={() => setTarget(undefined)} onDone={query.reload} />
      )}
    </div>
  );
}
