import type { Int64 } from 'jute-ts';
import { RecentMax } from '../../lib/recent-max.ts';
import { Counter, Gauge, type GaugeSet, Metric, type MetricSink } from './metric.ts';
import { MetricTable, UNMEASURED } from './metric-table.ts';
import { NamespaceTraffic } from './namespace-traffic.ts';
import { ALL_NAMES, isShown, type ShownNames } from './shown-names.ts';

type GaugeName = {
  [Name in keyof MetricTable]: MetricTable[Name] extends { read: unknown } ? Name : never;
}[keyof MetricTable];

/** Functions that read gauges, by the names of the gauges. */
export type Gauges = { readonly [Name in GaugeName]?: MetricTable[Name]['read'] };

/** The end of each `op_count_…` name, with the short names of its operations, as in `cons`. */
const COUNTED_OPERATIONS: Readonly<Record<string, readonly string[]>> = {
  add_watch: ['ADDW'],
  check: ['CHEC'],
  check_watches: ['CHKW'],
  close_session: ['CLOS'],
  create: ['CREA'],
  create_session: ['SESS'],
  delete: ['DELE'],
  exists: ['EXIS'],
  get_acl: ['GETA'],
  get_all_children_number: ['GETACN'],
  get_children: ['GETC'],
  get_data: ['GETD'],
  get_ephemerals: ['GETE'],
  multi: ['MULT'],
  multi_read: ['MLTR'],
  ping: ['PING'],
  reconfig: ['RECO'],
  remove_watches: ['REMW'],
  set_acl: ['SETA'],
  set_data: ['SETD'],
  set_watches: ['SETW', 'STW2'],
  sync: ['SYNC'],
  who_am_i: ['HOMI'],
};

/** The metrics of one server. Servers in one process, as in the simulation, are independent. */
export class ServerMetrics extends MetricTable {
  /** Every metric by its name, including those that are not measured. */
  readonly byName: Map<string, Metric> = new Map(
    Object.entries(this).filter(([, field]) => field instanceof Metric),
  );
  /** Counts into `read_per_namespace` and `write_per_namespace`. */
  readonly namespaceTraffic: NamespaceTraffic = new NamespaceTraffic(this);
  readonly requestBytes = new RecentMax();
  /** Requests that were rejected for their size. */
  readonly longRequestBytes = new RecentMax();
  readonly replyBytes = new RecentMax();
  /** Last checkpoint of this process; null before the first one. */
  checkpoint: { readonly zxid: Int64; readonly atMs: number } | null = null;
  /** Time to which logs and snapshots reach back, in ms since 1970; null until it is known. */
  historyFromMs: number | null = null;
  readonly #opCounts = new Map<string, Counter>();

  constructor() {
    super();
    for (const [name, shortNames] of Object.entries(COUNTED_OPERATIONS)) {
      const counter = new Counter(`The ${name} requests in op_count_total.`);
      this.byName.set(`op_count_${name}`, counter);
      for (const shortName of shortNames) this.#opCounts.set(shortName, counter);
    }
    for (const [why, rows] of UNMEASURED) {
      for (const [name, create] of Object.entries(rows))
        this.byName.set(name, create(`always 0: ${why}`));
    }
  }

  /** Shows gauges from now on. Returns the function that hides them again. */
  show(gauges: Gauges): () => void {
    const rows = Object.entries(gauges).map(([name, read]) =>
      Object.assign(this.byName.get(name) as Gauge | GaugeSet, { read }),
    );
    return () => {
      for (const row of rows) row.read = undefined;
    };
  }

  /**
   * Counts requests of this server's own clients. As in Apache's FinalRequestProcessor, a failed
   * read or multi counts, and any other failed write does not. An operation that Apache ZooKeeper
   * lacks counts only in the total.
   */
  countOperation(shortName: string, count: number): void {
    this.op_count_total.add(count);
    this.#opCounts.get(shortName)?.add(count);
  }

  /** Counts a request that was rejected for its size, which fires OkapiRequestTooLong. */
  onTooLong(bytes: number): void {
    this.long_request_count.add(1);
    this.longRequestBytes.add(bytes);
  }

  /** Emits every value of `mntr`. The gauges are first, as in Apache ZooKeeper. */
  dump(sink: MetricSink, names: ShownNames = ALL_NAMES): void {
    const rows = [...this.byName].filter(
      ([name]) => !name.startsWith('okapi_') && isShown(name, names),
    );
    for (const [name, metric] of rows) if (metric instanceof Gauge) metric.dump(name, sink);
    for (const [name, metric] of rows) if (!(metric instanceof Gauge)) metric.dump(name, sink);
  }

  /** Resets all counters and summaries (`srst`). */
  reset(): void {
    for (const metric of this.byName.values()) metric.reset();
  }
}
