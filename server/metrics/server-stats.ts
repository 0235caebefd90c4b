import { BufferStats } from './buffer-stats.ts';
import type { ServerMetrics } from './server-metrics.ts';
import { Summary } from './summary.ts';
import { SyncTimes } from './sync-times.ts';

/** In the format of `toHostAddress`. */
const LOOPBACK_IPV6 = '0:0:0:0:0:0:0:1';

/**
 * Traffic of a server for `srvr` and `stat`: packets, latency and reply sizes.
 *
 * The packet counts are plain fields, because connections increment them with every frame.
 */
export class ServerStats {
  /** Frames and four-letter words received. */
  packetsReceived: number = 0;
  /** Frames sent, including watch events. */
  packetsSent: number = 0;
  /** Number of failed authentications. */
  authFailedCount: number = 0;
  /** Connections without TLS from other machines and from this one, if others use TLS. */
  nonMtlsRemoteConnectionCount: number = 0;
  nonMtlsLocalConnectionCount: number = 0;
  /** Syncs of the log that took longer than `fsync.warningthresholdms`. */
  slowSyncCount: number = 0;
  readonly syncTimes: SyncTimes = new SyncTimes();
  /** Time from reading a request to its reply, for requests of this server's own clients. */
  readonly latencyMs: Summary = new Summary();
  /** Sizes of the replies to clients. */
  readonly clientResponse: BufferStats = new BufferStats();
  readonly #metrics: ServerMetrics;

  constructor(metrics: ServerMetrics) {
    this.#metrics = metrics;
  }

  /** Records a connection without TLS. */
  addPlainTextConnection(remoteAddress: string): void {
    const isLocal = remoteAddress.startsWith('127.') || remoteAddress === LOOPBACK_IPV6;
    if (isLocal) this.nonMtlsLocalConnectionCount += 1;
    else this.nonMtlsRemoteConnectionCount += 1;
  }

  /** Records the latency of a read. */
  addReadLatency(latencyMs: number): void {
    this.latencyMs.add(latencyMs);
    this.#metrics.readlatency.add(latencyMs);
  }

  /** Records the latency of a request that became a transaction, including rejected ones. */
  addUpdateLatency(latencyMs: number): void {
    this.latencyMs.add(latencyMs);
    this.#metrics.updatelatency.add(latencyMs);
  }

  /**
   * Executes `srst`: resets latency, packets, reply sizes and every counter and summary. Counts of
   * errors since the start (failed authentications, slow syncs) stay.
   */
  reset(): void {
    this.latencyMs.reset();
    this.packetsReceived = 0;
    this.packetsSent = 0;
    this.clientResponse.reset();
    this.#metrics.reset();
  }
}
