import type { Findings } from '../config-error.ts';
import type { HttpAddress, HttpConfig } from '../config-type.ts';
import type { Settings } from '../settings.ts';
import { readAdmin, readAdminRestriction } from './build-admin.ts';
import { addressOf } from './http-address.ts';
import { namesIn } from './names-in.ts';

const METRICS_KEYS = ['metricsProvider.httpPort', 'metricsProvider.httpHost'];

const CONSOLE_MODES = { true: 'on', readOnly: 'readOnly', false: 'off' } as const;

/** Reads the keys of HTTP; null if it is disabled. */
export function readHttp(settings: Settings, findings: Findings): HttpConfig | null {
  const allowedHosts = readAllowedHosts(settings, findings);
  if (!settings.boolean('http.enabled')) return null;
  return {
    allowedHosts,
    tokenFile: settings.text('http.tokenFile'),
    hasHistory: settings.boolean('http.history'),
    openHistoryHours: settings.number('history.retainHours'),
    isAnonymous: settings.boolean('http.anonymous'),
    hasIpAcls: settings.boolean('http.ipAcls'),
    console: CONSOLE_MODES[settings.text('http.console') as keyof typeof CONSOLE_MODES],
    ...readAdmin(settings, findings),
    isAdminKeySet: settings.get('admin.enableServer') !== undefined,
    adminRestriction: readAdminRestriction(settings),
    trustsForwardedFor: settings.boolean('IPAuthenticationProvider.usexforwardedfor'),
    hasPrometheusProvider: hasPrometheusProvider(settings),
    metrics: readMetrics(settings),
    commandUrl: (settings.text('admin.commandURL') ?? '/commands').replace(/\/+$/, ''),
    idleTimeoutMs: settings.number('admin.idleTimeout'),
    rateLimitMs: settings.number('admin.rateLimiterIntervalInMS'),
    snapshotEnabled: settings.boolean('admin.snapshot.enabled'),
    isSnapshotKeySet: settings.get('admin.snapshot.enabled') !== undefined,
    restoreEnabled: settings.boolean('admin.restore.enabled'),
  };
}

/** `*`, a host name with or without a dot before it, or an IPv6 address. */
const ALLOWED_HOST = /^(\*|\.?[\w-]+(\.[\w-]+)*|[\da-f]*:[\da-f]*:[\da-f:.]*)$/i;

/** Reads `http.allowedHosts`. An entry that no `Host` header can match is an error. */
function readAllowedHosts(settings: Settings, findings: Findings): readonly string[] {
  const setting = settings.get('http.allowedHosts');
  if (setting === undefined) return [];
  const names = namesIn(setting.text);
  const invalid = names.find((name) => !ALLOWED_HOST.test(name));
  if (invalid !== undefined) {
    const remedy =
      'write names without port or quotes, separated by commas; .example.org for all names below it, * for all';
    const message = `${setting.name}=${setting.text} is not accepted: ${invalid} is no host name; ${remedy}`;
    findings.error('BAD_VALUE', setting, setting.name, message);
  }
  return names;
}

function hasPrometheusProvider(settings: Settings): boolean {
  return (settings.text('metricsProvider.className') ?? '').endsWith('.PrometheusMetricsProvider');
}

function readMetrics(settings: Settings): HttpAddress | null {
  const isWanted =
    hasPrometheusProvider(settings) ||
    METRICS_KEYS.some((name) => settings.get(name) !== undefined);
  return isWanted
    ? addressOf(settings, 'metricsProvider.httpHost', 'metricsProvider.httpPort')
    : null;
}
