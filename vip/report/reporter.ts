import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import type { LeaseState } from '../lease/lease-events.ts';
import type { Ensemble, ReadResult, WriteResult } from '../lease/ports.ts';
import {
  decodeReport,
  encodeReport,
  MAX_CHANGES,
  type MachineReport,
  REPORT_INTERVAL_MS,
  type ReportedChange,
  reportPath,
} from './machine-report.ts';

/** Pause before a report that has failed is sent again. */
const RETRY_MS = 5000;

/** Latency of a write from which the next report waits for PAUSE_FACTOR times as long. */
const SLOW_WRITE_MS = 250;
/**
 * Reports delay the renewals on a slow disk. Without a pause, the reports about a lease that has
 * ended would end the next one.
 */
const PAUSE_FACTOR = 4;

export type ReporterPorts = {
  readonly clock: MonotonicClock;
  /** Returns the milliseconds since 1970. */
  readonly wallMs: () => number;
  readonly ensemble: Pick<Ensemble, 'read' | 'write' | 'create'>;
};

/** Keeps the report of this machine about one instance or group in the ensemble. */
export class Reporter {
  readonly #ports: ReporterPorts;
  readonly #path: string;
  #report: MachineReport;
  /** Whether the changes before this start are in the report. */
  #hasHistory = false;
  #isSending = false;
  #isChanged = false;
  #isRepeated = true;
  /** Time before which news is not sent. */
  #pausedUntilMs = 0;
  #timer: Timer | null = null;
  #onClosed: (() => void) | null = null;

  constructor(
    site: string,
    facts: Pick<MachineReport, 'machine' | 'run' | 'unit' | 'addresses'>,
    ports: ReporterPorts,
  ) {
    this.#report = { ...facts, priority: 0, problems: [], virtualServers: [], changes: [] };
    this.#path = reportPath(site, this.#report);
    this.#ports = ports;
  }

  /** The report as it is or will be in the ensemble. */
  get report(): MachineReport {
    return this.#report;
  }

  /** Sets whether it repeats the report without news, to show that the agent is alive. */
  setRepeated(isRepeated: boolean): void {
    const isResumed = isRepeated && !this.#isRepeated;
    this.#isRepeated = isRepeated;
    if (isResumed) this.#update({});
  }

  /** Reports a new state. */
  addChange({ state, epoch, previous, why }: LeaseState): void {
    const atMs = this.#ports.wallMs();
    const changes = [{ atMs, state, epoch, previous, why }, ...this.#report.changes];
    this.#update({ changes });
  }

  /** Reports the node in which the lease of a unit without addresses is, see `NamedLease`. */
  setNode(node: string): void {
    if (node !== this.#report.addresses[0]) this.#update({ addresses: [node] });
  }

  setStanding(standing: Pick<MachineReport, 'priority' | 'problems' | 'virtualServers'>): void {
    const { priority, problems, virtualServers } = this.#report;
    const before = { priority, problems, virtualServers };
    if (JSON.stringify(standing) === JSON.stringify(before)) return;
    this.#update(standing);
  }

  /** Sends the last report, and calls `onClosed` when that is done or has failed. */
  close(onClosed: () => void): void {
    this.#onClosed = onClosed;
    this.#timer?.cancel();
    if (!this.#isSending) this.#send();
  }

  #update(change: Partial<MachineReport>): void {
    const report = { ...this.#report, ...change };
    this.#report = { ...report, changes: report.changes.slice(0, MAX_CHANGES) };
    this.#isChanged = true;
    if (!this.#isSending) this.#sendNews();
  }

  #sendNews(): void {
    const { clock } = this.#ports;
    const pauseMs = this.#pausedUntilMs - clock.monotonicMs();
    this.#timer?.cancel();
    if (pauseMs <= 0 || this.#onClosed !== null) this.#send();
    else this.#timer = clock.setTimer(pauseMs, () => this.#send());
  }

  #send(): void {
    this.#timer?.cancel();
    this.#isSending = true;
    this.#isChanged = false;
    const { clock, ensemble } = this.#ports;
    if (!this.#hasHistory) {
      ensemble.read(
        this.#path,
        (result) => this.#onRead(result),
        () => {},
      );
      return;
    }
    const data = encodeReport(this.#report);
    const change = { path: this.#path, version: -1, data };
    const sentMs = clock.monotonicMs();
    ensemble.write([change], (result) => {
      const latencyMs = clock.monotonicMs() - sentMs;
      if (result.kind === 'written' && latencyMs > SLOW_WRITE_MS) {
        this.#pausedUntilMs = clock.monotonicMs() + PAUSE_FACTOR * latencyMs;
      }
      this.#onWritten(result);
    });
  }

  #onRead(result: ReadResult): void {
    if (result.kind === 'unknown' || result.kind === 'refused') {
      this.#finish(RETRY_MS);
      return;
    }
    this.#hasHistory = true;
    const earlier: readonly ReportedChange[] =
      result.kind === 'node' ? (decodeReport(result.data)?.changes ?? []) : [];
    const changes = [...this.#report.changes, ...earlier].slice(0, MAX_CHANGES);
    this.#report = { ...this.#report, changes };
    if (result.kind === 'node') this.#send();
    else this.#create();
  }

  #onWritten({ kind }: WriteResult): void {
    // Another client has deleted the node.
    if (kind === 'conflict') this.#create();
    else this.#finish(kind === 'written' ? REPORT_INTERVAL_MS : RETRY_MS);
  }

  #create(): void {
    this.#ports.ensemble.create(this.#path, encodeReport(this.#report), () => {
      // Only a write tells whether the node exists now.
      this.#finish(this.#isRepeated || this.#isChanged ? REPORT_INTERVAL_MS : RETRY_MS);
    });
  }

  /** Ends an attempt. The next one follows after `delayMs`, or at once if there is news. */
  #finish(delayMs: number): void {
    this.#isSending = false;
    if (this.#isChanged && delayMs === REPORT_INTERVAL_MS) this.#sendNews();
    else if (this.#onClosed !== null) this.#onClosed();
    else if (this.#isRepeated || delayMs === RETRY_MS) {
      this.#timer = this.#ports.clock.setTimer(delayMs, () => this.#send());
    }
  }
}
