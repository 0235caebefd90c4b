import { readdirSync, readFileSync } from 'node:fs';
import {
  constants,
  type PerformanceEntry,
  PerformanceObserver,
  performance,
} from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import type { Registry } from 'prom-client';
import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import { unlessThrown } from '../../lib/error-code.ts';
import { setBackgroundTimer } from '../../lib/io/listening-sockets.ts';
import { BucketHistogram } from '../metrics/bucket-histogram.ts';
import {
  type Labels,
  labelledGauge,
  type MetricFamily,
  singleValue,
} from '../metrics/metric-family.ts';
import type { SystemFacts } from '../ops/backend/status-reporter.ts';
import type { ProcessMetrics } from '../ops/prometheus/prometheus.ts';
import { loadDefaultMetrics } from './default-metrics.ts';

type Values = readonly (readonly [Labels, number])[];

/** Kinds of garbage collections by the names that dashboards show. */
const KINDS: ReadonlyMap<number, string> = new Map([
  [constants.NODE_PERFORMANCE_GC_MINOR, 'minor'],
  [constants.NODE_PERFORMANCE_GC_MAJOR, 'major'],
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL, 'incremental'],
  [constants.NODE_PERFORMANCE_GC_WEAKCB, 'weakcb'],
]);

/** Interval between measurements. A pause is found up to this much too short. */
const INTERVAL_MS = 25;
/** The same while the loop is idle, when the short interval would be most of its CPU time. */
const IDLE_INTERVAL_MS = 250;
/** The loop is idle if it has waited for events for more than this part of such an interval. */
const IDLE_PART = 0.98;
/** Shorter delays are normal: timers are late while requests are processed. */
const MIN_PAUSE_MS = 10;

/** States of threads in /proc, under Java's names. */
const THREAD_STATES: ReadonlyMap<string, string> = new Map([
  ['R', 'RUNNABLE'],
  ['S', 'WAITING'],
  ['D', 'BLOCKED'],
]);

/**
 * Metrics of this process: prom-client's default metrics, and the `jvm_` names of Java's Prometheus
 * client, which dashboards and alerts for Apache ZooKeeper use. Node.js has the same facts: a heap,
 * memory outside of it, garbage collections and threads.
 */
export class NodeProcessMetrics implements ProcessMetrics {
  readonly #facts: Pick<SystemFacts, 'openFileDescriptorCount' | 'maxFileDescriptorCount'>;
  readonly #pauses = new BucketHistogram(
    [0.025, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30],
    'Pauses of the event loop from 10 ms, during which the server sends no replies.',
  );
  readonly #listeners: ((ms: number) => void)[] = [];
  /** Garbage collections by kind, with the time for which they have stopped the process. */
  readonly #collections = new Map([...KINDS.values()].map((it) => [it, { count: 0, seconds: 0 }]));
  readonly #observer = new PerformanceObserver((list) => {
    for (const { detail, duration } of list.getEntries() as GcEntry[]) {
      const totals = this.#collections.get(KINDS.get(detail.kind) ?? '');
      if (totals === undefined) continue;
      totals.count += 1;
      totals.seconds += duration / 1000;
    }
  });
  readonly #monitor: EventLoopMonitor = new EventLoopMonitor({
    clock: { monotonicMs: () => performance.now(), setTimer: setBackgroundTimer },
    idleMs: () => performance.nodeTiming.idleTime,
    onPause: (ms) => {
      this.#pauses.add(ms / 1000);
      for (const listener of this.#listeners) listener(ms);
    },
  });
  #defaults: Promise<Registry> | null = null;

  constructor(facts: Pick<SystemFacts, 'openFileDescriptorCount' | 'maxFileDescriptorCount'>) {
    this.#facts = facts;
  }

  start(): void {
    this.#monitor.start();
    this.#observer.observe({ entryTypes: ['gc'] });
  }

  stop(): void {
    this.#monitor.stop();
    this.#observer.disconnect();
  }

  onPause(listener: (ms: number) => void): void {
    this.#listeners.push(listener);
  }

  defaults(): Promise<Registry> {
    this.#defaults ??= loadDefaultMetrics().then((registry) => {
      registry.removeSingleMetric('process_open_fds');
      registry.removeSingleMetric('process_max_fds');
      return registry;
    });
    return this.#defaults;
  }

  families(): readonly MetricFamily[] {
    return [
      this.#pauses.family('okapi_event_loop_stall_seconds'),
      ...this.#descriptors(),
      ...memoryFamilies(),
      this.#garbage(),
      ...threadFamilies(),
      labelledGauge('jvm_info', 'Version of Node.js.', [
        [{ runtime: 'Node.js', vendor: 'V8', version: process.version }, 1],
      ]),
    ];
  }

  /**
   * Replaces two default metrics by the values of `mntr`. prom-client lists the descriptors, which
   * takes 10 ms for 10,000, and reads their limit only once.
   */
  #descriptors(): readonly MetricFamily[] {
    const open = this.#facts.openFileDescriptorCount();
    const max = this.#facts.maxFileDescriptorCount();
    return [
      singleValue('process_open_fds', 'gauge', 'Open file descriptors.', open),
      singleValue('process_max_fds', 'gauge', 'Limit of file descriptors.', max),
      // −1 where the platform does not tell.
    ].filter(({ values }) => values[0]!.value >= 0);
  }

  #garbage(): MetricFamily {
    const name = 'jvm_gc_collection_seconds';
    const values = [...this.#collections].flatMap(([gc, { count, seconds }]) => [
      { metricName: `${name}_count`, labels: { gc }, value: count },
      { metricName: `${name}_sum`, labels: { gc }, value: seconds },
    ]);
    return { name, help: 'Time for which V8 collected garbage.', type: 'summary', values };
  }
}

/** Heap of V8, and the memory of buffers and the tree, which is outside of it. */
function memoryFamilies(): readonly MetricFamily[] {
  const heap = getHeapStatistics();
  // `external` lacks the shared memory of the tree, and counts the ballast of GarbageCollector.
  // The call throws if Node.js cannot open `/proc/self/stat`, as when no descriptor is free.
  const outsideBytes = unlessThrown(() => process.memoryUsage().arrayBuffers, null);
  const spaces = getHeapSpaceStatistics();
  const pools = (read: (space: (typeof spaces)[number]) => number): Values =>
    spaces.map((space) => [{ pool: space.space_name }, read(space)]);
  const ifKnown = (labels: Labels, bytes: number | null): Values =>
    bytes === null ? [] : [[labels, bytes]];
  const areas = (heapBytes: number, otherBytes: number | null): Values => [
    [{ area: 'heap' }, heapBytes],
    ...ifKnown({ area: 'nonheap' }, otherBytes),
  ];
  return [
    labelledGauge(
      'jvm_memory_bytes_used',
      'Heap of V8, and memory outside of it.',
      areas(heap.used_heap_size, outsideBytes),
    ),
    labelledGauge(
      'jvm_memory_bytes_committed',
      'The same, as it was requested from the system.',
      areas(heap.total_heap_size, outsideBytes),
    ),
    labelledGauge(
      'jvm_memory_bytes_max',
      'Limit of the heap; −1: the memory outside has none.',
      areas(heap.heap_size_limit, -1),
    ),
    labelledGauge(
      'jvm_memory_pool_bytes_used',
      'Heap of V8 by space.',
      pools((space) => space.space_used_size),
    ),
    labelledGauge(
      'jvm_memory_pool_bytes_committed',
      'The same, as it was requested from the system.',
      pools((space) => space.space_size),
    ),
    labelledGauge(
      'jvm_buffer_pool_used_bytes',
      'Memory of buffers.',
      ifKnown({ pool: 'direct' }, outsideBytes),
    ),
  ];
}

/** Threads as /proc shows them; none on other systems than Linux. */
function threadFamilies(): readonly MetricFamily[] {
  // Reading fails if a thread has ended meanwhile, too.
  const states = unlessThrown(threadStates, null);
  if (states === null) return [];
  const counts = new Map([...THREAD_STATES.values()].map((state) => [state, 0]));
  for (const state of states) {
    const name = THREAD_STATES.get(state) ?? 'WAITING';
    counts.set(name, counts.get(name)! + 1);
  }
  return [
    singleValue('jvm_threads_current', 'gauge', 'Threads of the process.', states.length),
    singleValue(
      'jvm_threads_deadlocked',
      'gauge',
      'always 0: the threads have no locks in common',
      0,
    ),
    labelledGauge(
      'jvm_threads_state',
      'Threads by state.',
      [...counts].map(([state, count]) => [{ state }, count]),
    ),
  ];
}

function threadStates(): readonly string[] {
  return readdirSync('/proc/self/task').map((thread) => {
    const stat = readFileSync(`/proc/self/task/${thread}/stat`, 'utf8');
    // The name of the thread is in parentheses, and can contain any character.
    return stat[stat.lastIndexOf(')') + 2] ?? '';
  });
}

type EventLoopMonitorPorts = {
  readonly clock: MonotonicClock;
  /** Returns the total time for which the loop has waited for events, in ms. */
  readonly idleMs: () => number;
  readonly onPause: (ms: number) => void;
};

/** Measures pauses of the event loop, during which the server replies to nobody. */
export class EventLoopMonitor {
  readonly #ports: EventLoopMonitorPorts;
  #timer: Timer | null = null;
  #intervalMs = INTERVAL_MS;
  /** The times when the interval was last chosen. */
  #chosen: { readonly nowMs: number; readonly idleMs: number };

  constructor(ports: EventLoopMonitorPorts) {
    this.#ports = ports;
    this.#chosen = { nowMs: ports.clock.monotonicMs(), idleMs: ports.idleMs() };
  }

  start(): void {
    const { clock, onPause } = this.#ports;
    const dueMs = clock.monotonicMs() + this.#intervalMs;
    this.#timer = clock.setTimer(this.#intervalMs, () => {
      const nowMs = clock.monotonicMs();
      this.#chooseInterval(nowMs);
      this.start();
      if (nowMs - dueMs >= MIN_PAUSE_MS) onPause(nowMs - dueMs);
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #chooseInterval(nowMs: number): void {
    const elapsedMs = nowMs - this.#chosen.nowMs;
    if (this.#intervalMs === INTERVAL_MS && elapsedMs < IDLE_INTERVAL_MS) return;
    const idleMs = this.#ports.idleMs();
    const isIdle = idleMs - this.#chosen.idleMs > IDLE_PART * elapsedMs;
    this.#intervalMs = isIdle ? IDLE_INTERVAL_MS : INTERVAL_MS;
    this.#chosen = { nowMs, idleMs };
  }
}

/** The types of Node.js lack the field. */
type GcEntry = PerformanceEntry & { readonly detail: { readonly kind: number } };
