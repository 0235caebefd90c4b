import type { Counter, Gauge, Registry } from 'prom-client';

/** Default metrics that cost too much. docs/reference/metrics.md names their replacements. */
const OMITTED: readonly string[] = [
  // They list every socket: 8 ms for 10,000.
  ...['handles', 'handles_total', 'resources', 'resources_total'].map(
    (name) => `nodejs_active_${name}`,
  ),
  // Their timer of 10 ms more than doubles the CPU time of an idle process.
  ...['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'].map(
    (name) => `nodejs_eventloop_lag_${name}_seconds`,
  ),
];

/** Gauges that prom-client reads from files. Until a reading succeeds, they would show 0. */
const FROM_FILES: readonly string[] = [
  ...['resident_memory', 'virtual_memory', 'heap'].map((name) => `process_${name}_bytes`),
  ...['heap_size_total', 'heap_size_used', 'external_memory'].map((name) => `nodejs_${name}_bytes`),
];

/** prom-client cannot stop that timer, so it gets an interval of a day. */
const LAG_INTERVAL_MS = 24 * 60 * 60_000;

/**
 * Loads prom-client, and returns a registry of its default metrics. Call it once in a process: the
 * observer of garbage collections cannot be removed. It does not keep the process alive.
 */
export async function loadDefaultMetrics(): Promise<Registry> {
  const { collectDefaultMetrics, Registry } = await import('prom-client');
  const register = new Registry();
  const { user, system } = process.cpuUsage();
  collectDefaultMetrics({ register, eventLoopMonitoringPrecision: LAG_INTERVAL_MS });
  for (const name of OMITTED) register.removeSingleMetric(name);
  for (const name of FROM_FILES) (register.getSingleMetric(name) as Gauge | undefined)?.remove({});
  // prom-client counts CPU time from now on; the metrics mean the time since the process started.
  const addCpuTime = (name: string, microseconds: number): void =>
    (register.getSingleMetric(name) as Counter).inc(microseconds / 1e6);
  addCpuTime('process_cpu_user_seconds_total', user);
  addCpuTime('process_cpu_system_seconds_total', system);
  addCpuTime('process_cpu_seconds_total', user + system);
  return register;
}
