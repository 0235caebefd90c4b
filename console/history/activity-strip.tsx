import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { countOf } from '../../lib/text/repeats.ts';
import type { ApiActivity } from '../../subtree/api/api-types.ts';
import { get } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { setParams } from '../frame/router.ts';
import { formatCount } from '../text/format.ts';
import { formatTime } from '../ui/time.tsx';
import { type Entry, zxidOf } from './entry.ts';
import { type Filter, queryOf } from './use-feed.ts';

const BARS = 96;
const MIN_SPAN_MS = 60_000;

type Bar = { changes: number; deletes: number };
type StripProps = {
  readonly filter: Filter;
  readonly rows: readonly Entry[];
  /** When `rows` were read, in ms since 1970. A busy server lets them lag. */
  readonly asOfMs: number;
};

/** Changes over time, with elections and gaps. Dragging across it selects a period. */
export function ActivityStrip({ filter, rows, asOfMs }: StripProps): VNode {
  const { data, error } = useQuery(
    (abort) =>
      get<ApiActivity>(
        'activity',
        { ...queryOf(filter), author: undefined, fold: undefined },
        abort,
      ),
    [JSON.stringify(filter)],
  );
  const [pointer, setPointer] = useState<{ readonly at: number; readonly from?: number }>();
  if (data === undefined) {
    return <div class="strip muted small">{error && 'Activity counts are unavailable.'}</div>;
  }
  // The server counts once; later rows are added here.
  const later = rows
    .filter((it) => it.kind === 'row')
    .filter((it) => zxidOf(it) > BigInt(data.reach.to.zxid))
    .map((it) => ({ startMs: it.lastWallMs, changes: countOf(it), deletes: it.counts.delete }));
  const intervals = [...data.intervals, ...later];
  const newestMs = Math.max(0, ...intervals.map(({ startMs }) => startMs));
  const endMs = timeOf(filter.until) ?? Math.max(asOfMs, newestMs + 1);
  const oldestMs = data.countedFromMs ?? timeOf(filter.since) ?? data.reach.changesFrom?.wallMs;
  const spanMs = Math.max(endMs - (oldestMs ?? endMs), filter.until ? 1000 : MIN_SPAN_MS);
  const startMs = endMs - spanMs;
  const shareOf = (ms: number): number => Math.min(Math.max((ms - startMs) / spanMs, 0), 1);
  const msOf = (bar: number): number => startMs + (bar / BARS) * spanMs;
  const bars = Array.from({ length: BARS }, (): Bar => ({ changes: 0, deletes: 0 }));
  for (const it of intervals) {
    const bar = bars[Math.min(Math.floor(shareOf(it.startMs) * BARS), BARS - 1)]!;
    bar.changes += it.changes;
    bar.deletes += it.deletes;
  }
  const most = Math.max(1, ...bars.map(({ changes }) => changes));
  const total = bars.reduce((sum, { changes }) => sum + changes, 0);
  const elections = data.elections
    .flatMap(({ wallMs }) => wallMs ?? [])
    .filter((ms) => ms >= startMs && ms <= endMs);
  const gaps = data.reach.gaps
    .map(({ after, before }) => [after.wallMs ?? startMs, before.wallMs ?? endMs] as const)
    .filter(([from, to]) => to >= startMs && from <= endMs);

  const barAt = (event: PointerEvent): number => {
    const { left, width } = (event.currentTarget as Element).getBoundingClientRect();
    return Math.min(Math.max(Math.floor(((event.clientX - left) / width) * BARS), 0), BARS - 1);
  };
  const [first, last] = [Math.min, Math.max].map((pick) =>
    pointer === undefined ? -1 : pick(pointer.at, pointer.from ?? pointer.at),
  ) as [number, number];
  const select = (): void => {
    if (pointer?.from === undefined) return;
    const iso = (ms: number): string => new Date(ms).toISOString();
    setPointer(undefined);
    setParams({
      // An interval is counted in the bar of its start.
      since: iso(Math.floor(msOf(first) / 1000) * 1000 - 1000),
      until:
        last === BARS - 1
          ? filter.until
          : iso(Math.ceil((msOf(last + 1) + data.intervalMs) / 1000) * 1000),
      row: undefined,
    });
  };
  const pointed = bars.slice(first, last + 1).reduce((sum, { changes }) => sum + changes, 0);
  const summary = `${formatCount(total, 'change')}${data.countedFromMs === null ? '' : '; older ones are not counted'}`;
  const percent = (share: number): string => `${100 * share}%`;
  return (
    <figure class="strip">
      <div
        class="strip-plot"
        role="img"
        aria-label={`Activity: ${summary}, ${formatCount(elections.length, 'election')}, ${formatCount(gaps.length, 'gap')}`}
        onPointerDown={(event) => {
          if (event.button !== 0) return;
          event.currentTarget.setPointerCapture(event.pointerId);
          setPointer({ at: barAt(event), from: barAt(event) });
        }}
        onPointerMove={(event) => setPointer({ ...pointer, at: barAt(event) })}
        onPointerUp={select}
        onPointerLeave={() => setPointer(undefined)}
      >
        {gaps.map(([from, to]) => (
          <span
            class="strip-gap"
            style={{ left: percent(shareOf(from)), width: percent(shareOf(to) - shareOf(from)) }}
          />
        ))}
        {bars.map(({ changes, deletes }, index) => (
          <span class={index >= first && index <= last ? 'strip-slot pointed' : 'strip-slot'}>
            {changes > 0 && (
              // The root keeps one change visible beside thousands.
              <span class="strip-bar" style={{ height: percent(Math.sqrt(changes / most)) }}>
                {deletes > 0 && <span style={{ height: percent(deletes / changes) }} />}
              </span>
            )}
          </span>
        ))}
        {elections.map((ms) => (
          <span class="strip-election" style={{ left: percent(shareOf(ms)) }} />
        ))}
      </div>
      <figcaption>
        <span>{formatTime(startMs)}</span>
        <span class="strip-legend">
          {pointer === undefined ? (
            <>
              <span class="key">{summary}</span>
              {bars.some(({ deletes }) => deletes > 0) && (
                <span class="key key-delete">deletes</span>
              )}
              {elections.length > 0 && <span class="key key-election">new leader</span>}
              {gaps.length > 0 && <span class="key key-gap">gap</span>}
            </>
          ) : (
            `${formatTime(msOf(first))} – ${formatTime(msOf(last + 1))}: ${formatCount(pointed, 'change')}`
          )}
        </span>
        <span>
          {filter.until === undefined ? `as of ${formatTime(asOfMs)}` : formatTime(endMs)}
        </span>
      </figcaption>
    </figure>
  );
}

function timeOf(moment: string | undefined): number | undefined {
  return moment === undefined || moment.startsWith('0x') ? undefined : Date.parse(moment);
}
