import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import type { ListedEnsemble, ListResult, ReadResult } from '../lease/ports.ts';
import { decodeReport, REPORT_INTERVAL_MS, reportsPath } from './machine-report.ts';

/** Time without a new report after which an agent counts as gone. */
const GONE_MS = 3 * REPORT_INTERVAL_MS;

const RETRY_MS = 1000;

type Ports = { readonly clock: MonotonicClock; readonly ensemble: ListedEnsemble };

type Earlier = {
  readonly version: number;
  readonly nodes: readonly string[];
  readonly timer: Timer;
};

/**
 * Finds the agents of release 0.5.0 in the reports of a site. They watch no heartbeat, so the
 * records that they watch are renewed one by one. Safety does not depend on this: an agent that is
 * not found only takes over later.
 */
export class EarlierAgents {
  readonly #parent: string;
  readonly #ownPrefix: string;
  readonly #ports: Ports;
  readonly #onChange: () => void;
  /** The reports that are being watched since `start`; null while it is stopped. */
  #watched: Set<string> | null = null;
  readonly #earlier = new Map<string, Earlier>();
  #nodes: ReadonlySet<string> = new Set();
  readonly #timers = new Set<Timer>();

  constructor(
    { site, self }: { readonly site: string; readonly self: string },
    ports: Ports,
    onChange: () => void,
  ) {
    this.#parent = reportsPath(site);
    this.#ownPrefix = `${encodeURIComponent(self)}:`;
    this.#ports = ports;
    this.#onChange = onChange;
  }

  /** Returns whether such an agent runs the lease of a node. */
  runs(node: string): boolean {
    return this.#nodes.has(node);
  }

  start(): void {
    if (this.#watched !== null) return;
    this.#watched = new Set();
    this.#list(this.#watched);
  }

  stop(): void {
    this.#watched = null;
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
    this.#earlier.clear();
    this.#nodes = new Set();
  }

  #list(watched: Set<string>): void {
    if (watched !== this.#watched) return;
    const onResult = (result: ListResult): void => {
      if (watched !== this.#watched) return;
      if (result.kind !== 'node') this.#after(RETRY_MS, () => this.#list(watched));
      for (const name of result.kind === 'node' ? result.names : []) {
        if (watched.has(name) || name.startsWith(this.#ownPrefix)) continue;
        watched.add(name);
        this.#read(name, watched);
      }
    };
    // An agent that starts creates many reports, and each would have all of them listed again.
    this.#ports.ensemble.list(this.#parent, onResult, () => {
      if (watched === this.#watched) this.#after(RETRY_MS / 4, () => this.#list(watched));
    });
  }

  #read(name: string, watched: Set<string>): void {
    if (watched !== this.#watched) return;
    const again = (): void => this.#read(name, watched);
    const onResult = (result: ReadResult): void => {
      if (watched !== this.#watched) return;
      if (result.kind === 'node') this.#onReport(name, result);
      else if (result.kind === 'unknown') this.#after(RETRY_MS, again);
      // Its machine has another password, and can take nothing over until that changes.
      else if (result.kind === 'refused') this.#after(10 * REPORT_INTERVAL_MS, again);
      else watched.delete(name);
    };
    this.#ports.ensemble.read(`${this.#parent}/${name}`, onResult, again);
  }

  #onReport(name: string, { version, data }: Extract<ReadResult, { kind: 'node' }>): void {
    if (this.#earlier.get(name)?.version === version) return;
    const report = decodeReport(data);
    const isRunning = report?.run === undefined && report?.changes[0]?.state !== 'stopped';
    if (report === null || !isRunning) this.#set(name, null);
    else {
      const timer = this.#after(GONE_MS, () => this.#set(name, null));
      this.#set(name, { version, nodes: report.addresses, timer });
    }
  }

  #set(name: string, earlier: Earlier | null): void {
    const before = this.#earlier.get(name);
    if (before !== undefined && this.#timers.delete(before.timer)) before.timer.cancel();
    if (earlier === null) this.#earlier.delete(name);
    else this.#earlier.set(name, earlier);
    if (before?.nodes.join() === earlier?.nodes.join()) return;
    // The lease of an instance without addresses may be in the node of its router id.
    const nodes = [...this.#earlier.values()].flatMap((it) => it.nodes);
    this.#nodes = new Set(nodes.map((node) => node.split('@')[0]!));
    this.#onChange();
  }

  #after(delayMs: number, run: () => void): Timer {
    const timer = this.#ports.clock.setTimer(delayMs, () => {
      this.#timers.delete(timer);
      run();
    });
    this.#timers.add(timer);
    return timer;
  }
}
