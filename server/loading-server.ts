import type { Config } from '../config/config-type.ts';
import type { Log } from '../lib/log.ts';
import type { Progress } from '../storage/ports.ts';
import { AccessControl } from './clients/auth/access-control.ts';
import { ClientPort } from './clients/connection/client-port.ts';
import { ServerMetrics } from './metrics/server-metrics.ts';
import { ServerStats } from './metrics/server-stats.ts';
import type { DatabaseTransfers } from './ops/admin/command-host.ts';
import { fourLetterWord } from './ops/admin/four-letter-word.ts';
import { DEFAULT_TRACE_MASK } from './ops/backend/status-reporter.ts';
import type { HttpBackend } from './ops/http/http-backend.ts';
import { roleValues } from './ops/prometheus/okapi-gauges.ts';
import type { ProcessMetrics } from './ops/prometheus/prometheus.ts';
import { PrometheusExposition } from './ops/prometheus/prometheus.ts';
import type { Clock, Transport, TransportHandler } from './ports.ts';
import type { ProgressWatchdog } from './replica/store/progress-watchdog.ts';
import type { Environment, ServerStatus } from './server-status.ts';

/** Connections need no limit here, because each is closed after its reply. */
const NO_LIMIT = 0;

const NOT_LOADED = { status: 503, reason: 'the server is loading its data' } as const;
const NO_TRANSFERS: DatabaseTransfers = {
  takeSnapshot: async () => NOT_LOADED,
  restore: async () => NOT_LOADED,
};

export type LoadingServerPorts = {
  readonly clock: Clock;
  readonly log: Log;
  readonly environment: () => Environment;
  readonly processMetrics?: ProcessMetrics;
};

/**
 * Accepts clients while the server loads its data. As Apache's server, it replies to four-letter
 * words, and closes the connections of clients that request a session.
 */
export class LoadingServer implements Progress {
  /** Null until recovery begins. */
  watch: Pick<ProgressWatchdog, 'diskProblem' | 'heldMs'> | null = null;
  readonly #port: ClientPort;
  readonly #prometheus: PrometheusExposition;
  readonly #settings: Config['given'];
  readonly #environment: () => Environment;
  readonly #clock: Clock;
  #what = 'starting';
  #totalBytes: number | null = null;
  #doneBytes = 0;

  constructor(config: Config, { clock, log, environment, processMetrics }: LoadingServerPorts) {
    const metrics = new ServerMetrics();
    metrics.show({
      txn_log_held_time_ms: () => this.watch?.heldMs ?? 0,
      okapi_role: () => roleValues(null),
    });
    this.#prometheus = new PrometheusExposition({
      metrics,
      nowMs: () => clock.monotonicMs(),
      processMetrics,
    });
    this.#clock = clock;
    this.#settings = config.given;
    this.#environment = environment;
    this.#port = new ClientPort({
      config,
      access: new AccessControl({ skipAcl: config.skipAcl }, []),
      clock,
      log,
      stats: new ServerStats(metrics),
      metrics,
      readers: null,
      memory: null,
      server: null,
      // No client has a session yet.
      newNonce: () => '',
      openFileLimit: NO_LIMIT,
      render: (word) => fourLetterWord(word, this.#status()),
    });
  }

  #status(): ServerStatus {
    return {
      serving: false,
      loading: this.progressText,
      position: null,
      environment: this.#environment(),
      traceMask: DEFAULT_TRACE_MASK,
    };
  }

  /** What HTTP requests need from a server that is loading. */
  get http(): HttpBackend {
    return {
      readiness: () => [{ name: 'data', problem: `loading the data: ${this.progressText}` }],
      metrics: this.#prometheus,
      // The metrics of the server begin when its data is loaded.
      insecureAdminCount: { add: () => {} },
      commands: {
        status: () => this.#status(),
        settings: this.#settings,
        // There is nothing to reset yet.
        resetStats: () => {},
        resetConnectionStats: () => {},
        resetObserverStats: () => {},
        setTraceMask: () => {},
        shedConnections: () => 0,
        endSession: async () => 'notLeader',
        rotateToken: async () => 'notLeader',
        audit: () => {},
        transfers: NO_TRANSFERS,
        maintenance: null,
      },
      vitals: {
        word: (word) => fourLetterWord(word, this.#status()),
        wallMs: () => this.#clock.wallMs(),
        loaded: null,
      },
      blame: null,
      backups: null,
      authorization: null,
      api: null,
    };
  }

  start(): void {
    this.#port.clients.start();
  }

  accept(transport: Transport): TransportHandler | undefined {
    return this.#port.listener.accept(transport);
  }

  /** Closes the remaining connections. Another object accepts the next ones. */
  stop(): void {
    this.#port.clients.stop();
  }

  // -- Progress of recovery -----------------------------------------------------------------------

  begin(what: string, totalBytes: number | null): void {
    this.#what = what;
    this.#totalBytes = totalBytes;
    this.#doneBytes = 0;
  }

  advance(doneBytes: number): void {
    this.#doneBytes = doneBytes;
  }

  end(): void {
    // The next step starts at once, or the server starts to serve.
  }

  /** Describes the current step of recovery. */
  get progressText(): string {
    const problem = this.watch?.diskProblem ?? null;
    return problem === null ? this.#stepText : `${this.#stepText}; stalled: ${problem}`;
  }

  get #stepText(): string {
    const total = this.#totalBytes;
    if (total === null || total === 0) {
      const megabytes = Math.floor(this.#doneBytes / 1e6);
      return megabytes === 0 ? this.#what : `${this.#what}, ${megabytes} MB`;
    }
    return `${this.#what}, ${Math.floor((100 * Math.min(this.#doneBytes, total)) / total)} %`;
  }
}
