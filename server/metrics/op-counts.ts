import type { Counter } from './counter.ts';
import type { MetricsRegistry } from './metrics-registry.ts';

/** The end of each `op_count_…` name, with the short names of its operations, as in `cons`. */
export const COUNTED_OPERATIONS: Readonly<Record<string, readonly string[]>> = {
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

/**
 * Counts the requests of this server's own clients by operation. As in Apache's
 * FinalRequestProcessor, a failed read or multi counts, and any other failed write does not.
 */
export class OpCounts {
  readonly #total: Counter;
  readonly #byShortName = new Map<string, Counter>();

  constructor(registry: MetricsRegistry) {
    this.#total = registry.counter('op_count_total');
    for (const [name, shortNames] of Object.entries(COUNTED_OPERATIONS)) {
      const counter = registry.counter(`op_count_${name}`);
      for (const shortName of shortNames) this.#byShortName.set(shortName, counter);
    }
  }

  /** An operation that Apache ZooKeeper lacks counts only in the total. */
  add(shortName: string, count: number): void {
    this.#total.add(count);
    this.#byShortName.get(shortName)?.add(count);
  }
}
