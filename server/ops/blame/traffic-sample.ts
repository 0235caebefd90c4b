import type { TrafficSlice } from '../../../health/activity/blame-report.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { ReplySampler } from '../../clients/request/reply-sampler.ts';
import type { Requester } from '../../clients/request/request.ts';
import { KEEPER_OPERATIONS } from '../../clients/request/table.ts';
import { type BusiestEntry, SpaceSaving, type Traffic } from './space-saving.ts';

/** Length of a slice, and number of slices that a report covers: the last minute. */
const SLICE_MS = 10_000;
const SLICE_COUNT = 6;
/** Number of clients, and of paths, that a slice has entries for. */
const CAPACITY = 128;
/**
 * Requests of a slice that are all counted. Of further ones, one in 17 is, and later one in 101,
 * with that weight. The intervals are primes, so that they do not meet the same request of a
 * client's pattern.
 */
const COUNTED_REQUESTS = 10_000;
const SAMPLED_REQUESTS = 100_000;
const INTERVALS = [17, 101] as const;

type Slice = {
  readonly startMs: number;
  readonly clients: SpaceSaving;
  readonly paths: SpaceSaving;
  count: number;
  /** Sums over all clients, without pings. */
  reads: number;
  writes: number;
  bytes: number;
};

/** The busiest clients and paths of the last minute, the busiest first. */
export type Busiest = {
  /** By the key of their sessions. */
  readonly clients: readonly BusiestEntry[];
  readonly paths: readonly BusiestEntry[];
};

/**
 * Estimates the traffic of the busiest clients and paths. It has at most 768 entries for clients
 * and as many for paths, with at most 1 KiB of each path.
 */
export class TrafficSample implements ReplySampler {
  #slices: Slice[] = [];
  /** Number of requests for which the next one of the sample stands. */
  #weight = 1;

  add(
    connection: Requester,
    type: number,
    path: string | null,
    bytes: number,
    nowMs: number,
  ): number {
    const slice = this.#sliceAt(nowMs);
    const weight = this.#weight;
    slice.count += weight;
    this.#weight = intervalAfter(slice.count);
    if (type === OpCode.ping) return this.#weight;
    const isWrite = KEEPER_OPERATIONS.get(type)?.kind === 'write';
    const traffic: Traffic = {
      reads: isWrite ? 0 : weight,
      writes: isWrite ? weight : 0,
      bytes: bytes * weight,
    };
    slice.reads += traffic.reads;
    slice.writes += traffic.writes;
    slice.bytes += traffic.bytes;
    if (connection.session !== null) slice.clients.add(connection.session.key, traffic);
    if (path !== null) slice.paths.add(path, traffic);
    return this.#weight;
  }

  /** Returns up to `limit` clients and paths. @param nowMs monotonic */
  busiest(limit: number, nowMs: number): Busiest {
    this.#forgetBefore(nowMs);
    return {
      clients: merged(this.#slices.map(({ clients }) => clients)).slice(0, limit),
      paths: merged(this.#slices.map(({ paths }) => paths)).slice(0, limit),
    };
  }

  /** Returns the slices of the last minute, with sessions by their keys. @param nowMs monotonic */
  slices(nowMs: number): TrafficSlice[] {
    this.#forgetBefore(nowMs);
    return this.#slices.map((slice) => ({
      startMs: slice.startMs,
      ...trafficOf(slice),
      clients: [...slice.clients.entries()].map((it) => ({ session: it.key, ...trafficOf(it) })),
      paths: [...slice.paths.entries()].map((it) => ({ path: it.key, ...trafficOf(it) })),
    }));
  }

  #sliceAt(nowMs: number): Slice {
    const last = this.#slices.at(-1);
    if (last !== undefined && nowMs - last.startMs < SLICE_MS) return last;
    this.#forgetBefore(nowMs);
    const slice = {
      startMs: nowMs,
      clients: new SpaceSaving(CAPACITY),
      paths: new SpaceSaving(CAPACITY),
      count: 0,
      reads: 0,
      writes: 0,
      bytes: 0,
    };
    this.#slices = [...this.#slices, slice].slice(-SLICE_COUNT);
    return slice;
  }

  #forgetBefore(nowMs: number): void {
    const oldestMs = nowMs - SLICE_COUNT * SLICE_MS;
    this.#slices = this.#slices.filter(({ startMs }) => startMs > oldestMs);
  }
}

/** Returns the traffic of an entry, without its other fields. */
export function trafficOf({ reads, writes, bytes }: Traffic): Traffic {
  return { reads, writes, bytes };
}

function intervalAfter(count: number): number {
  if (count < COUNTED_REQUESTS) return 1;
  return INTERVALS[count < SAMPLED_REQUESTS ? 0 : 1];
}

/** Returns the sums of several sketches, the entry with the most requests first. */
function merged(sketches: readonly SpaceSaving[]): BusiestEntry[] {
  const sums = new Map<string, BusiestEntry>();
  for (const entry of sketches.flatMap((sketch) => [...sketch.entries()])) {
    const sum = sums.get(entry.key) ?? { key: entry.key, missed: 0, reads: 0, writes: 0, bytes: 0 };
    sums.set(entry.key, {
      key: entry.key,
      missed: sum.missed + entry.missed,
      reads: sum.reads + entry.reads,
      writes: sum.writes + entry.writes,
      bytes: sum.bytes + entry.bytes,
    });
  }
  return [...sums.values()].sort((a, b) => b.reads + b.writes - (a.reads + a.writes));
}
