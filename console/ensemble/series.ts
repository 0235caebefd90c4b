/** Joins the replies of `series` into the columns that the plots draw. */
import type { ApiMemberSeries, ApiSeries } from '../../server/ops/http/api/ensemble-types.ts';

export const WINDOW_MS: number = 15 * 60_000;
/** A shorter history is drawn as a part of this time. */
const MIN_WINDOW_MS = 60_000;
const METRICS = ['requestsPerSecond', 'latencyMs', 'connections'] as const;

export type Metric = (typeof METRICS)[number];

/**
 * Returns the last 15 minutes of two replies, from the first sample on. Every second has an entry,
 * so that a time without samples is a gap, and not a straight line.
 */
export function mergeSeries(old: ApiSeries | undefined, added: ApiSeries): ApiSeries {
  const parts = old === undefined ? [added] : [old, added];
  const endMs = added.wallMs.at(-1) ?? old?.wallMs.at(-1);
  if (endMs === undefined) return added;
  const firstMs = Math.min(endMs - MIN_WINDOW_MS, ...parts.map(firstSampleMs));
  const startMs = Math.max(firstMs, endMs - WINDOW_MS);
  const length = Math.round((endMs - startMs) / 1000) + 1;
  const column = (member: ApiMemberSeries, metric: Metric): (number | null)[] => {
    const values = new Array<number | null>(length).fill(null);
    for (const { wallMs, members } of parts) {
      members
        .find((it) => isSame(it, member))
        ?.[metric].forEach((value, at) => {
          const index = Math.round((wallMs[at]! - startMs) / 1000);
          if (value !== null && index >= 0 && index < length) values[index] = value;
        });
    }
    return values;
  };
  // A member that has left stays until its last sample has passed.
  const left = (old?.members ?? []).filter(
    (it) => hasSamples(it) && !added.members.some((other) => isSame(it, other)),
  );
  return {
    wallMs: Array.from({ length }, (_, index) => startMs + 1000 * index),
    members: [...added.members, ...left]
      .map((it) => ({
        name: it.name,
        id: it.id,
        requestsPerSecond: column(it, 'requestsPerSecond'),
        latencyMs: column(it, 'latencyMs'),
        connections: column(it, 'connections'),
      }))
      .sort((a, b) => (a.id ?? 0) - (b.id ?? 0)),
  };
}

export function hasSamples(member: ApiMemberSeries): boolean {
  return METRICS.some((metric) => member[metric].some((value) => value !== null));
}

function firstSampleMs({ wallMs, members }: ApiSeries): number {
  const hasSample = (_: number, at: number): boolean =>
    members.some((it) => METRICS.some((metric) => it[metric][at] !== null));
  return wallMs.find(hasSample) ?? Number.POSITIVE_INFINITY;
}

/** The name of a member changes when its address becomes known. */
function isSame(a: ApiMemberSeries, b: ApiMemberSeries): boolean {
  return a.id === null || b.id === null ? a.name === b.name : a.id === b.id;
}
