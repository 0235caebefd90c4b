import { later, notApplicable, own, refused, used } from './key.ts';
import {
  boolean,
  integer,
  list,
  listenAddress,
  named,
  PORT,
  text,
  urlPath,
} from './value-types.ts';

const metricsTls = later('TLS for the metrics provider');
const metricsClasses = later('this metrics provider');

/** Further keys that open the port of the AdminServer. */
const ADMIN_PORT_KEYS = [
  'admin.serverPort',
  'admin.forceHttps',
  'admin.portUnification',
  'admin.needClientAuth',
] as const;

/** Keys of operations, and flags that the scripts of Apache ZooKeeper pass to the JVM. */
export const OPERATION_KEYS = [
  own('liveConfigFile', text(), {
    meaning:
      'file with further keys, which must be reloadable and take precedence; the server reloads when it changes',
    field: 'liveConfigFile',
    protects: true,
  }),
  own('readyDelayMs', integer(0, { min: 0, max: 3_600_000 }), {
    meaning:
      'time in ms after startup during which a follower or observer fails /readyz, so that DNS picks up its new address before the next member restarts; skipped if the ensemble has no znodes',
    field: 'readyDelayMs',
  }),
  own('stopDelayMs', integer(0, { min: 0, max: 3_600_000 }), {
    meaning:
      'time in ms after SIGTERM during which the server keeps serving clients but fails /readyz',
    field: 'stopDelayMs',
  }),
  own('stopTimeoutMs', integer(8000, { min: 5000, max: 3_600_000 }), {
    meaning:
      'graceful shutdown timeout in ms, counted after stopDelayMs; a checkpoint that takes too long is skipped',
    field: 'stopTimeoutMs',
  }),
  own('http.enabled', boolean(true), {
    meaning: 'false: disable HTTP on all ports',
    shared: 'access',
    protects: 'ifFalse',
  }),
  own('http.allowedHosts', list(), {
    meaning:
      'comma-separated names that the Host header may also have; .example.org: any subdomain; *: any name',
    field: 'http.allowedHosts',
    shared: 'access',
    reloads: true,
  }),
  own('http.anonymous', boolean(false), {
    meaning:
      'true: world:anyone ACL entries also apply to HTTP callers without credentials, and to old and deleted values',
    field: 'http.isAnonymous',
    shared: 'access',
    reloads: true,
  }),
  own('http.ipAcls', boolean(false), {
    meaning: 'apply ip ACL entries to the source address of an HTTP request, even if it is a proxy',
    field: 'http.hasIpAcls',
    shared: 'access',
    reloads: true,
  }),
  own('http.history', boolean(true), {
    meaning:
      'false: disable access to the history of znodes, which okapi history, undo and --at use',
    field: 'http.hasHistory',
    shared: 'access',
    protects: 'ifFalse',
    reloads: true,
  }),
  own('http.console', named('true', { true: 'on', readOnly: 'readOnly', false: 'off' }), {
    meaning:
      'serve the console at /ui/ on the client ports; readOnly: disallow changes; false: disable its pages and routes',
    field: 'http.console',
    shared: 'access',
    protects: true,
    reloads: true,
  }),
  own('http.tokenFile', text(), {
    meaning: 'file containing the bearer token for administrative HTTP requests',
    field: 'http.tokenFile',
    shared: 'access',
    protects: true,
    reloads: true,
  }),
  used('admin.enableServer', boolean(true), {
    meaning:
      'false: disable AdminServer commands on all ports. The AdminServer port opens only if you set this key, or configure its address, port or TLS',
    shared: 'access',
    protects: 'ifFalse',
    onlyWith: ['admin.serverAddress', ...ADMIN_PORT_KEYS],
  }),
  used('admin.serverAddress', listenAddress(), {
    meaning: 'AdminServer listen address',
    shared: 'access',
    protects: true,
    onlyWith: ['admin.enableServer', ...ADMIN_PORT_KEYS],
  }),
  used('admin.serverPort', integer(8080, PORT), { meaning: 'AdminServer port' }),
  used('admin.commandURL', urlPath('/commands'), {
    meaning: 'URL path of the AdminServer commands',
    field: 'http.commandUrl',
  }),
  used('admin.idleTimeout', integer(30_000), {
    meaning: 'idle timeout in ms for HTTP connections on all ports',
    field: 'http.idleTimeoutMs',
  }),
  notApplicable('admin.httpVersion', 'HTTP/1.1 is always used'),
  used('admin.portUnification', boolean(false), {
    meaning: 'accept both HTTP and HTTPS on admin.serverPort, using the ssl.quorum.* stores',
    protects: true,
  }),
  used('admin.forceHttps', boolean(false), {
    meaning: 'accept only HTTPS on admin.serverPort, using the ssl.quorum.* stores',
    shared: 'access',
    protects: true,
  }),
  used('admin.needClientAuth', boolean(false), {
    meaning: 'require a client certificate (mTLS) for HTTPS on admin.serverPort',
    shared: 'access',
    protects: true,
  }),
  used('admin.rateLimiterIntervalInMS', integer(300_000), {
    meaning:
      'minimum interval in ms between restores; for snapshots, a thousandth of this value, as in Apache ZooKeeper',
    field: 'http.rateLimitMs',
  }),
  used('admin.snapshot.enabled', boolean(true), {
    meaning:
      'allow snapshots and backups over HTTP; if explicitly set to true, backups work even where the AdminServer is disabled or restricted',
    field: 'http.snapshotEnabled',
    shared: 'access',
    protects: 'ifFalse',
    reloads: true,
  }),
  used('admin.restore.enabled', boolean(true), {
    meaning: 'allow restores over HTTP',
    field: 'http.restoreEnabled',
    shared: 'access',
    protects: 'ifFalse',
    reloads: true,
  }),
  used(
    'metricsProvider.className',
    text('org.apache.zookeeper.metrics.impl.DefaultMetricsProvider'),
    {
      meaning:
        '…prometheus.PrometheusMetricsProvider: also serve /metrics on metricsProvider.httpPort',
    },
  ),
  used('metricsProvider.httpHost', listenAddress(), {
    meaning: 'listen address of the metrics port; setting it opens the port',
    shared: 'access',
  }),
  used('metricsProvider.httpPort', integer(7000, PORT), {
    meaning: 'metrics port; setting it opens the port',
  }),
  notApplicable('metricsProvider.exportJvmInfo', 'export process metrics; always enabled'),
  notApplicable('metricsProvider.numWorkerThreads', 'number of metrics worker threads'),
  notApplicable('metricsProvider.maxQueueSize', 'queue size for the metrics worker threads'),
  notApplicable(
    'metricsProvider.workerShutdownTimeoutMs',
    'shutdown timeout for the worker threads',
  ),
  notApplicable(
    'metricsProvider.prometheusMetricsSummaryRotateIntervalSeconds',
    'time window of the quantiles',
  ),
  refused(
    metricsTls('metricsProvider.ssl.*', text(), 'TLS for the metrics port, including httpsPort', {
      family: /^metricsProvider\.(ssl\.|httpsPort$)/,
      protects: true,
    }),
    'the metrics would be served in plain text to everybody',
  ),
  metricsClasses('metricsProvider.*', text(), 'settings for other metrics providers', {
    family: /^metricsProvider\./,
  }),
  notApplicable('jmx.*', 'JMX settings', { family: /^jmx\./ }),
  used('log.dir', text(), {
    meaning: 'directory for zookeeper_audit.log; default: write the audit log to standard output',
  }),
  notApplicable('log.*', 'Java logging settings passed by zkServer.sh', {
    family: /^(log\.|root\.logger$|console\.threshold$|tracelog\.)/,
  }),
  notApplicable('client keys', 'client-side settings', {
    family:
      /^(client\.secure|clientCnxnSocket|configuration|disableAutoWatchReset|request\.timeout|sasl\.client.*|server\.(principal|realm)|controllerPort)$/,
  }),
  notApplicable('Java’s properties', 'properties of the JVM and its libraries', {
    family: /^(java|javax|jdk|sun|com|org|user|file|os|log4j2?|logback|slf4j|networkaddress)\./,
  }),
];
