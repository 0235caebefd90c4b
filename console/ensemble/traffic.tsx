import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { ApiSeries } from '../../server/ops/http/api/ensemble-types.ts';
import { get } from '../api/client.ts';
import { isOutdated } from '../api/ensemble.ts';
import { useQuery } from '../api/use-query.ts';
import { formatNumber } from '../text/format.ts';
import { memberLabel } from '../text/member-label.ts';
import { Problem } from '../ui/notices.tsx';
import { marked } from '../ui/text.tsx';
import { formatTime } from '../ui/time.tsx';
import type { Line, Plot } from './plot.tsx';
import { hasSamples, type Metric, mergeSeries } from './series.ts';

/** The last seconds are asked for again, because the sample of a slow member comes late. */
const OVERLAP_MS = 5000;
/** A sample counts as the present value for this many seconds. */
const PRESENT_SECONDS = 3;
/** Number of the tokens `--ink-N`. */
const INK_COUNT = 4;

const TITLES: Record<Metric, string> = {
  requestsPerSecond: 'Requests/s',
  latencyMs: 'Latency in ms',
  connections: 'Connections',
};

const SMALL = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 2 });

/** Plots of the last 15 minutes, with a line for each member, and their numbers as tables. */
export function Traffic(): VNode {
  const merged = useRef<ApiSeries | undefined>(undefined);
  const load = async (abort: AbortSignal): Promise<ApiSeries> => {
    const lastMs = merged.current?.wallMs.at(-1);
    const since = lastMs === undefined ? undefined : lastMs - OVERLAP_MS;
    const added = await get<ApiSeries>('series', { since }, abort);
    merged.current = mergeSeries(merged.current, added);
    return merged.current;
  };
  const { data: series, error, reload } = useQuery(load, [], { everyMs: 1000 });
  const chunk = useQuery(() => import('./plot.tsx'), []);
  const [cursor, setCursor] = useState<number | null>(null);
  if (error) return <Problem error={error} retry={reload} />;
  return (
    <div class="traffic">
      {(Object.keys(TITLES) as Metric[]).map((metric) => (
        <MetricCard
          key={metric}
          metric={metric}
          series={series ?? { wallMs: [], members: [] }}
          Canvas={chunk.data?.Plot}
          cursor={cursor}
          onCursor={setCursor}
        />
      ))}
    </div>
  );
}

type CardProps = {
  readonly metric: Metric;
  readonly series: ApiSeries;
  /** Undefined until its file is loaded. The numbers do not wait for it. */
  readonly Canvas: typeof Plot | undefined;
  /** Index of the second under the pointer, in any of the plots. */
  readonly cursor: number | null;
  readonly onCursor: (index: number | null) => void;
};

function MetricCard({ metric, series, Canvas, cursor, onCursor }: CardProps): VNode {
  const { wallMs, members } = series;
  const lines = members.flatMap((member, index) => {
    if (!hasSamples(member)) return [];
    const line: Line = {
      mark: String(member.id !== null && member.id < 100 ? member.id : index + 1),
      ink: `--ink-${(index % INK_COUNT) + 1}`,
      isDashed: index >= INK_COUNT,
      values: member[metric],
    };
    return { ...line, label: memberLabel(member) };
  });
  const cursorMs = cursor === null ? undefined : wallMs[cursor];
  const minutes = Math.max(1, Math.round(wallMs.length / 60));
  return (
    <section class="card metric" aria-label={TITLES[metric]}>
      <div class="card-head">
        <h2>{TITLES[metric]}</h2>
        <span class="muted small">last {minutes === 1 ? 'minute' : `${minutes} minutes`}</span>
      </div>
      <div class="plot" aria-hidden="true">
        {Canvas && lines.length > 0 && (
          <Canvas
            key={lines.map((it) => it.mark + it.ink).join()}
            wallMs={wallMs}
            lines={lines}
            isCount={metric === 'connections'}
            onCursor={onCursor}
          />
        )}
        {lines.length === 0 && <p class="muted small">No samples yet</p>}
      </div>
      {lines.length > 0 && (
        <table class="legend">
          <thead>
            <tr>
              <th scope="col">
                <span class="sr-only">Member</span>
              </th>
              <th scope="col">
                {cursorMs !== undefined ? formatTime(cursorMs) : isOutdated.value ? 'Last' : 'Now'}
              </th>
              <th scope="col">Peak</th>
            </tr>
          </thead>
          <tbody>
            {lines.map(({ label, mark, ink, values }) => (
              <tr key={label}>
                <th scope="row">
                  <span class="line-mark" style={{ color: `var(${ink})` }} aria-hidden="true">
                    {mark}
                  </span>
                  {marked(label)}
                </th>
                <td>{formatValue(cursor === null ? presentOf(values) : values[cursor])}</td>
                <td class="muted">{formatValue(peakOf(values))}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}

function presentOf(values: Line['values']): number | null | undefined {
  return values.slice(-PRESENT_SECONDS).findLast((value) => value !== null);
}

function peakOf(values: Line['values']): number | null {
  const samples = values.filter((value) => value !== null);
  return samples.length === 0 ? null : Math.max(...samples);
}

function formatValue(value: number | null | undefined): string {
  if (value === null || value === undefined) return '–';
  return value < 10 ? SMALL.format(value) : formatNumber(Math.round(value));
}
