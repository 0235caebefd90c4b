import type { HttpConfig } from '../config-type.ts';
import type { Settings } from '../settings.ts';
import { readAdmin, readAdminRestriction } from './build-admin.ts';

/** Reads the keys of HTTP; null if it is disabled. */
export function readHttp(settings: Settings): HttpConfig | null {
  checkAllowedHosts(settings);
  if (!settings.value('http.enabled')) return null;
  const provider = settings.value('metricsProvider.className');
  const hasPrometheusProvider = provider.endsWith('.PrometheusMetricsProvider');
  const [host, port] = ['metricsProvider.httpHost', 'metricsProvider.httpPort'] as const;
  const hasMetrics = hasPrometheusProvider || settings.has(host) || settings.has(port);
  return {
    ...settings.fields('http.'),
    ...readAdmin(settings),
    isAdminKeySet: settings.has('admin.enableServer'),
    adminRestriction: readAdminRestriction(settings),
    hasPrometheusProvider,
    metrics: hasMetrics ? { host: settings.value(host), port: settings.value(port) } : null,
    isSnapshotKeySet: settings.has('admin.snapshot.enabled'),
  };
}

/** `*`, a host name with or without a dot before it, or an IPv6 address. */
const ALLOWED_HOST = /^(\*|\.?[\w-]+(\.[\w-]+)*|[\da-f]*:[\da-f]*:[\da-f:.]*)$/i;

/** An entry of `http.allowedHosts` that no `Host` header can match is an error. */
function checkAllowedHosts(settings: Settings): void {
  const key = 'http.allowedHosts';
  const invalid = settings.value(key).find((name) => !ALLOWED_HOST.test(name));
  if (invalid === undefined) return;
  const remedy =
    'write names without port or quotes, separated by commas; .example.org for all names below it, * for all';
  const message = `${key}=${settings.get(key)!.text} is not accepted: ${invalid} is no host name; ${remedy}`;
  settings.error('BAD_VALUE', key, message);
}
