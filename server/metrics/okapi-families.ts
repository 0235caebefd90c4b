import type { Int64 } from 'jute-ts';
import { compareInt64 } from '../../protocol/int64.ts';
import type { ServerMode } from '../server-mode.ts';
import { labelledGauge, type MetricFamily, singleValue } from './metric-family.ts';
import type { OkapiMetrics } from './okapi-metrics.ts';
import { type ClientTraffic, TopClients } from './top-clients.ts';
import { Trend } from './trend.ts';

/** Available bytes of a disk or of memory, and the mark below which nothing may be added. */
export type LevelBytes = { readonly availableBytes: number; readonly lowWaterBytes: number };

export type OkapiFamiliesParts = {
  readonly version: string;
  readonly metrics: OkapiMetrics;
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

const MODES: readonly ServerMode[] = [
  'leader',
  'follower',
  'observer',
  'witness',
  'standalone',
  'read-only',
];

/** Metrics that Apache ZooKeeper does not have. Their names begin with `okapi_`. */
export class OkapiFamilies {
  readonly #parts: OkapiFamiliesParts;
  readonly #startedMs: number;
  readonly #disk: Trend = new Trend();
  readonly #memory: Trend = new Trend();
  readonly #clients: TopClients = new TopClients();

  constructor(parts: OkapiFamiliesParts) {
    this.#parts = parts;
    this.#startedMs = parts.nowMs();
  }

  read(): readonly MetricFamily[] {
    const { version, metrics, mode, disk, memory, nowMs } = this.#parts;
    return [
      labelledGauge('okapi_build_info', 'Version of the server.', [[{ version }, 1]]),
      roleFamily(mode()),
      metrics.fsyncSeconds.family('okapi_fsync_seconds', 'Time to write the log to the disk.'),
      ...this.#waits(),
      ...levelFamilies('disk', disk(), this.#disk, nowMs()),
      ...levelFamilies('memory', memory(), this.#memory, nowMs()),
      ...this.#checkpoint(),
      ...this.#replica(),
      ...this.#repairs(),
      singleValue(
        'okapi_zxid_remaining',
        'gauge',
        'Transactions until the counter of the zxid is full, and the ensemble elects a leader.',
        0xffff_ffff - (this.#parts.lastZxid().lo >>> 0),
      ),
      ...this.#sizes(),
      this.#topClients(),
      ...this.#tickets(),
      ...this.#declared(),
    ];
  }

  #waits(): readonly MetricFamily[] {
    const { diskWaitMs, commitWaitMs } = this.#parts.progress;
    const diskHelp = 'Time for which the oldest pending disk operation has been waiting.';
    const commitHelp = 'Time for which proposals have been waiting without any commit.';
    return [
      singleValue('okapi_disk_wait_seconds', 'gauge', diskHelp, diskWaitMs / 1000),
      singleValue('okapi_commit_wait_seconds', 'gauge', commitHelp, commitWaitMs / 1000),
    ];
  }

  #repairs(): readonly MetricFamily[] {
    const { repair } = this.#parts;
    if (repair === undefined) return [];
    const pendingHelp = '1 while the member has no vote, because it has lost data.';
    const recentHelp =
      'Number of times that the member has repaired its data in the last 24 hours.';
    return [
      singleValue('okapi_repair_pending', 'gauge', pendingHelp, Number(repair.damage !== null)),
      singleValue('okapi_recent_repairs', 'gauge', recentHelp, repair.recent.length),
    ];
  }

  #declared(): readonly MetricFamily[] {
    const declared = this.#parts.declared?.() ?? null;
    if (declared === null) return [];
    const { size, waitsFor } = declared;
    const sizeHelp = 'Number of members that the ensemble should have.';
    const waitHelp =
      '1 while the ensemble does not serve at its declared size, or that is unknown.';
    return [
      ...(size === null ? [] : [singleValue('okapi_declared_size', 'gauge', sizeHelp, size)]),
      singleValue('okapi_declared_size_pending', 'gauge', waitHelp, Number(waitsFor !== null)),
    ];
  }

  #tickets(): readonly MetricFamily[] {
    const ms = this.#parts.ticketRemainingMs?.() ?? null;
    if (ms === null) return [];
    const help = 'Time until the first Kerberos ticket for a member ends; 0 if one is missing.';
    return [singleValue('okapi_kerberos_ticket_remaining_seconds', 'gauge', help, ms / 1000)];
  }

  /** Age of the state that a restart begins with; 0 if nothing has changed since. */
  #checkpoint(): readonly MetricFamily[] {
    const { metrics, nowMs, startedFrom, lastZxid } = this.#parts;
    if (startedFrom === null) return [];
    const { zxid, atMs } = metrics.checkpoint ?? { zxid: startedFrom, atMs: this.#startedMs };
    const isCurrent = compareInt64(zxid, lastZxid()) >= 0;
    const seconds = isCurrent ? 0 : (nowMs() - atMs) / 1000;
    const help = 'Time since the last checkpoint, or since the start; 0 if nothing has changed.';
    return [singleValue('okapi_checkpoint_age_seconds', 'gauge', help, seconds)];
  }

  #replica(): readonly MetricFamily[] {
    const { metrics, wallMs } = this.#parts;
    if (metrics.historyFromMs === null) return [];
    const seconds = Math.max(0, wallMs() - metrics.historyFromMs) / 1000;
    const help = 'Time for which the logs and snapshots of this server reach back.';
    return [singleValue('okapi_history_seconds', 'gauge', help, seconds)];
  }

  #sizes(): readonly MetricFamily[] {
    const { metrics, nowMs, childListBytes, maxBufferBytes } = this.#parts;
    const limitHelp =
      'Largest request, and largest reply that Java clients accept (jute.maxbuffer).';
    return [
      singleValue('okapi_size_limit_bytes', 'gauge', limitHelp, maxBufferBytes),
      labelledGauge('okapi_largest_bytes', 'Largest size of the last five to ten minutes.', [
        [{ kind: 'request' }, metrics.requestBytes.read(nowMs())],
        [{ kind: 'reply' }, metrics.replyBytes.read(nowMs())],
        [{ kind: 'child_list' }, childListBytes(nowMs())],
      ]),
      singleValue(
        'okapi_long_request_bytes',
        'gauge',
        'Longest request that was rejected for its size in the last five to ten minutes; 0 if there was none.',
        metrics.longRequestBytes.read(nowMs()),
      ),
    ];
  }

  #topClients(): MetricFamily {
    const top = this.#clients.read(this.#parts.connections(), this.#parts.nowMs());
    return labelledGauge(
      'okapi_top_client_requests_per_second',
      'Requests of the five busiest client addresses.',
      top.map(([address, perSecond]) => [{ address }, perSecond]),
    );
  }
}

/**
 * Returns the role; null stands for a server that accepts no clients, as one that loads its data.
 */
export function roleFamily(current: ServerMode | null): MetricFamily {
  return labelledGauge(
    'okapi_role',
    'Role of the server: 1 for the current one. All are 0 while it has none, or accepts no clients.',
    MODES.map((role) => [{ role }, role === current ? 1 : 0]),
  );
}

function levelFamilies(
  kind: 'disk' | 'memory',
  level: LevelBytes | null,
  trend: Trend,
  nowMs: number,
): readonly MetricFamily[] {
  if (level === null) return [];
  const usable = level.availableBytes - level.lowWaterBytes;
  trend.add(usable, nowMs);
  return [
    singleValue(
      `okapi_${kind}_usable_bytes`,
      'gauge',
      `Available ${kind} above the low-water mark, below which clients cannot add data.`,
      usable,
    ),
    singleValue(
      `okapi_${kind}_seconds_left`,
      'gauge',
      'Time until the low-water mark at the rate of the last six hours; NaN for ten minutes.',
      trend.secondsLeft(usable),
    ),
  ];
}
