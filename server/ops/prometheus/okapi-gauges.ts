import type { Int64 } from 'jute-ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { ServerMode } from '../../server-mode.ts';
import { Trend } from './trend.ts';

/** Available bytes of a disk or of memory, and the mark below which nothing may be added. */
export type LevelBytes = { readonly availableBytes: number; readonly lowWaterBytes: number };

export type OkapiGaugeParts = {
  readonly version: string;
  readonly progress: { readonly diskWaitMs: number; readonly commitWaitMs: number };
  readonly nowMs: () => number;
  /** Returns the time since 1970, in ms. */
  readonly wallMs: () => number;
  /** Null while the server accepts no clients, unless it is a witness. */
  readonly mode: () => ServerMode | null;
  /** Null until it is known. */
  readonly disk: () => LevelBytes | null;
  readonly memory: () => LevelBytes | null;
  readonly connections: () => Iterable<ClientTraffic>;
  readonly lastZxid: () => Int64;
  /** Null if no checkpoints are written. */
  readonly startedFrom: Int64 | null;
  readonly maxBufferBytes: number;
  /** Returns the length of the longest list of children that has changed lately. */
  readonly childListBytes: (nowMs: number) => number;
  /** Returns the time until the first Kerberos ticket for a member ends; null without Kerberos. */
  readonly ticketRemainingMs?: () => number | null;
  /** Absent for a standalone server. */
  readonly repair?:
    | { readonly damage: object | null; readonly recent: readonly object[] }
    | undefined;
  /** Returns null without `declaredSize`. */
  readonly declared?: () => {
    readonly size: number | null;
    readonly waitsFor: string | null;
  } | null;
};

/** Number of clients that are shown; each is a time series. */
const MAX_CLIENTS = 5;
/** Minimum time over which requests are counted. */
const STEP_MS = 10_000;

const MODES: readonly ServerMode[] = [
  'leader',
  'follower',
  'observer',
  'witness',
  'standalone',
  'read-only',
];

/** Shows the gauges with the prefix `okapi_`. */
export function showOkapiGauges(metrics: ServerMetrics, parts: OkapiGaugeParts): void {
  const { version, progress, repair, startedFrom, nowMs, lastZxid } = parts;
  const startedMs = nowMs();
  const top = new TopClients();
  metrics.show({
    okapi_build_info: () => [[{ version }, 1]],
    okapi_role: () => roleValues(parts.mode()),
    okapi_disk_wait_seconds: () => progress.diskWaitMs / 1000,
    okapi_commit_wait_seconds: () => progress.commitWaitMs / 1000,
    okapi_disk_usable_bytes: () => usableBytes(parts.disk()),
    okapi_memory_usable_bytes: () => usableBytes(parts.memory()),
    okapi_disk_seconds_left: secondsLeft(parts.disk, nowMs),
    okapi_memory_seconds_left: secondsLeft(parts.memory, nowMs),
    okapi_checkpoint_age_seconds: () => {
      if (startedFrom === null) return null;
      const { zxid, atMs } = metrics.checkpoint ?? { zxid: startedFrom, atMs: startedMs };
      return compareInt64(zxid, lastZxid()) >= 0 ? 0 : (nowMs() - atMs) / 1000;
    },
    okapi_history_seconds: () =>
      metrics.historyFromMs === null
        ? null
        : Math.max(0, parts.wallMs() - metrics.historyFromMs) / 1000,
    okapi_repair_pending: () => repair && Number(repair.damage !== null),
    okapi_recent_repairs: () => repair?.recent.length,
    okapi_zxid_remaining: () => 0xffff_ffff - (lastZxid().lo >>> 0),
    okapi_size_limit_bytes: () => parts.maxBufferBytes,
    okapi_largest_bytes: () => [
      [{ kind: 'request' }, metrics.requestBytes.read(nowMs())],
      [{ kind: 'reply' }, metrics.replyBytes.read(nowMs())],
      [{ kind: 'child_list' }, parts.childListBytes(nowMs())],
    ],
    okapi_long_request_bytes: () => metrics.longRequestBytes.read(nowMs()),
    okapi_top_client_requests_per_second: () =>
      top.read(parts.connections(), nowMs()).map(([address, rate]) => [{ address }, rate]),
    okapi_kerberos_ticket_remaining_seconds: () => {
      const ms = parts.ticketRemainingMs?.() ?? null;
      return ms === null ? null : ms / 1000;
    },
    okapi_declared_size: () => parts.declared?.()?.size,
    okapi_declared_size_pending: () => {
      const declared = parts.declared?.();
      return declared && Number(declared.waitsFor !== null);
    },
  });
}

/** Returns the values of `okapi_role`; null stands for a server that accepts no clients. */
export function roleValues(current: ServerMode | null): [{ role: string }, number][] {
  return MODES.map((role) => [{ role }, role === current ? 1 : 0]);
}

function usableBytes(level: LevelBytes | null): number | null {
  return level && level.availableBytes - level.lowWaterBytes;
}

/** Returns a gauge that learns the trend of a level from its own readings. */
function secondsLeft(level: () => LevelBytes | null, nowMs: () => number): () => number | null {
  const trend = new Trend();
  return () => {
    const usable = usableBytes(level());
    if (usable === null) return null;
    trend.add(usable, nowMs());
    return trend.secondsLeft(usable);
  };
}

/** A connection with the number of its requests until now. */
type ClientTraffic = {
  readonly transport: { readonly remoteAddress: string };
  readonly stats: { readonly packetsReceived: number };
};

type TopClient = readonly [address: string, perSecond: number];

/** The addresses with the most requests. The requests are counted anyway, for `cons`. */
export class TopClients {
  /** Requests of each connection at the last reading. */
  readonly #counts: WeakMap<ClientTraffic, number> = new WeakMap();
  #atMs: number | null = null;
  #top: readonly TopClient[] = [];

  /** Returns the busiest addresses, with requests per second since the last reading. */
  read(connections: Iterable<ClientTraffic>, nowMs: number): readonly TopClient[] {
    const elapsedMs = nowMs - (this.#atMs ?? nowMs);
    if (this.#atMs !== null && elapsedMs < STEP_MS) return this.#top;
    const byAddress = new Map<string, number>();
    for (const connection of connections) {
      const count = connection.stats.packetsReceived;
      // `crst` resets the counts.
      const delta = Math.max(0, count - (this.#counts.get(connection) ?? 0));
      const { remoteAddress } = connection.transport;
      this.#counts.set(connection, count);
      if (delta > 0) byAddress.set(remoteAddress, (byAddress.get(remoteAddress) ?? 0) + delta);
    }
    this.#atMs = nowMs;
    if (elapsedMs === 0) return this.#top;
    this.#top = [...byAddress]
      .sort(([, a], [, b]) => b - a)
      .slice(0, MAX_CLIENTS)
      .map(([address, count]) => [address, (count * 1000) / elapsedMs]);
    return this.#top;
  }
}
