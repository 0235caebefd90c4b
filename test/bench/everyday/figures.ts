export type Figure =
  'cpu' | 'idle' | 'device' | 'p50' | 'p99' | 'p99.9' | 'empty restart' | 'restart';

export const EVERYDAY_FIGURES: Readonly<
  Record<Figure, { readonly label: string; readonly unit: string }>
> = {
  cpu: { label: 'CPU time per request', unit: 'µs' },
  idle: { label: 'CPU while idle', unit: '%' },
  device: { label: 'Written to the device', unit: 'MB/s' },
  p50: { label: 'Latency, median', unit: 'ms' },
  p99: { label: 'Latency, p99', unit: 'ms' },
  'p99.9': { label: 'Latency, p99.9', unit: 'ms' },
  'empty restart': { label: 'A killed leader serves again, without data', unit: 's' },
  restart: { label: 'A killed leader serves again, after the load', unit: 's' },
};

/** Returns the name of Okapi with this number of socket threads, in samples and tables. */
export function okapiWith(socketThreads: string): string {
  return `Okapi, \`socketThreads=${socketThreads}\``;
}
