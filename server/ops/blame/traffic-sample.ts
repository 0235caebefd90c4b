import type { CountersReport, TrafficSlice } from '../../../health/activity/blame-report.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { SampledReply } from '../../clients/request/reply-sampler.ts';
import { KEEPER_OPERATIONS } from '../../clients/request/table.ts';
import { type BusiestEntry, SpaceSaving, type Traffic } from './space-saving.ts';
import { SubtreeTraffic } from './subtree-traffic.ts';

/** Length of a slice, and number of slices that a report covers: the last minute. */
const SLICE_MS = 10_000;
const SLICE_COUNT = 6;
const KEPT_MS = SLICE_COUNT * SLICE_MS;
/** Number of entries in each ranking of a slice. */
const CAPACITY = 128;
const ANONYMOUS = [''];

/** `clients` are by the keys of their sessions. */
type Ranking = 'clients' | 'users' | 'addresses' | 'paths';

type Slice = Readonly<Record<Ranking, SpaceSaving>> & {
  readonly startMs: number;
  /** Sums over all clients, without pings. */
  reads: number;
  writes: number;
  bytes: number;
};

/** Estimates the traffic of the busiest sessions, users, addresses, paths and subtrees. */
export class TrafficSample {
  #slices: Slice[] = [];
  readonly #subtrees = new SubtreeTraffic(KEPT_MS);

  /** @param users those of the connection; a request counts for each of them */
  add(reply: SampledReply, users: readonly string[]): void {
    const { connection, type, paths, weight, nowMs } = reply;
    if (type === OpCode.ping) return;
    const slice = this.#sliceAt(nowMs);
    const isWrite = KEEPER_OPERATIONS.get(type)?.kind === 'write';
    const trafficOfCount = (count: number): Traffic => ({
      reads: isWrite ? 0 : count,
      writes: isWrite ? count : 0,
      bytes: reply.bytes * count,
    });
    const traffic = trafficOfCount(weight);
    slice.reads += traffic.reads;
    slice.writes += traffic.writes;
    slice.bytes += traffic.bytes;
    if (connection.session !== null) slice.clients.add(connection.session.key, traffic);
    for (const user of users.length === 0 ? ANONYMOUS : new Set(users)) {
      slice.users.add(user, traffic);
    }
    slice.addresses.add(connection.transport.remoteAddress, traffic);
    if (paths.length === 1) slice.paths.add(paths[0]!, traffic);
    for (const path of paths) {
      this.#subtrees.add(path, trafficOfCount(weight / paths.length), nowMs);
    }
  }

  /** Returns a ranking of the last minute, the busiest first. @param nowMs monotonic */
  busiest(ranking: Ranking, nowMs: number): BusiestEntry[] {
    this.#forgetBefore(nowMs);
    return merged(this.#slices.map((slice) => slice[ranking]));
  }

  /** Returns the slices of the last minute, with sessions by their keys. @param nowMs monotonic */
  slices(nowMs: number): TrafficSlice[] {
    this.#forgetBefore(nowMs);
    return this.#slices.map((slice) => {
      const { startMs, clients, users, addresses, paths } = slice;
      return {
        startMs,
        ...trafficOf(slice),
        clients: [...clients.entries()].map((it) => ({ session: it.key, ...trafficOf(it) })),
        users: [...users.entries()].map((it) => ({ user: it.key, ...trafficOf(it) })),
        addresses: [...addresses.entries()].map((it) => ({ address: it.key, ...trafficOf(it) })),
        paths: [...paths.entries()].map((it) => ({ path: it.key, ...trafficOf(it) })),
      };
    });
  }

  /** Returns the traffic of the tree. Times are monotonic. */
  subtrees(sinceMs: number, nowMs: number): NonNullable<CountersReport['subtrees']> {
    // It covers the same time as the slices, so that no subtree exceeds their sum.
    this.#forgetBefore(nowMs);
    const firstMs = this.#slices[0]?.startMs ?? nowMs;
    return {
      recent: this.#subtrees.since(Math.max(sinceMs, firstMs), nowMs),
      lastMinute: this.#subtrees.since(firstMs, nowMs),
    };
  }

  #sliceAt(nowMs: number): Slice {
    const last = this.#slices.at(-1);
    if (last !== undefined && nowMs - last.startMs < SLICE_MS) return last;
    this.#forgetBefore(nowMs);
    const slice = {
      startMs: nowMs,
      clients: new SpaceSaving(CAPACITY),
      users: new SpaceSaving(CAPACITY),
      addresses: new SpaceSaving(CAPACITY),
      paths: new SpaceSaving(CAPACITY),
      reads: 0,
      writes: 0,
      bytes: 0,
    };
    this.#slices = [...this.#slices, slice].slice(-SLICE_COUNT);
    return slice;
  }

  #forgetBefore(nowMs: number): void {
    this.#slices = this.#slices.filter(({ startMs }) => startMs > nowMs - KEPT_MS);
  }
}

/** Returns the traffic of an entry, without its other fields. */
export function trafficOf({ reads, writes, bytes }: Traffic): Traffic {
  return { reads, writes, bytes };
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
