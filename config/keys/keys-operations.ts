import {
  boolean,
  type ConfigKey,
  choice,
  integer,
  later,
  notApplicable,
  own,
  port,
  refused,
  text,
  used,
} from './key.ts';

const metricsTls = later('TLS for the metrics provider');
const metricsClasses = later('this metrics provider');

/** Further keys that open the port of the AdminServer. */
const ADMIN_PORT_KEYS: readonly string[] = [
  'admin.serverPort',
  'admin.forceHttps',
  'admin.portUnification',
  'admin.needClientAuth',
];

/** Keys of operations, and flags that the scripts of Apache ZooKeeper pass to the JVM. */
export const OPERATION_KEYS: readonly ConfigKey[] = [
  own(
    'readyDelayMs',
    integer(0, { min: 0, max: 3_600_000 }),
    'time in ms after startup during which a follower or observer fails /readyz, so that DNS picks up its new address before the next member restarts; skipped if the ensemble has no znodes',
  ),
  own(
    'stopDelayMs',
    integer(0, { min: 0, max: 3_600_000 }),
    'time in ms after SIGTERM during which the server keeps serving clients but fails /readyz',
  ),
  own(
    'stopTimeoutMs',
    integer(8000, { min: 5000, max: 3_600_000 }),
    'graceful shutdown timeout in ms, counted after stopDelayMs; a checkpoint that takes too long is skipped',
  ),
  own('http.enabled', boolean(true), 'false: disable HTTP on all ports', {
    protects: 'ifFalse',
  }),
  own(
    'http.allowedHosts',
    text(),
    'additional names accepted in the Host header, separated by commas; .example.org: any subdomain; *: any name',
  ),
  own(
    'http.anonymous',
    boolean(false),
    'true: world:anyone ACL entries also apply to HTTP callers without credentials, and to old and deleted values',
  ),
  own(
    'http.ipAcls',
    boolean(false),
    'apply ip ACL entries to the source address of an HTTP request, even if it is a proxy',
  ),
  own(
    'http.history',
    boolean(true),
    'false: disable access to the history of znodes, which okapi history, undo and --at use',
    { protects: 'ifFalse' },
  ),
  own(
    'http.console',
    choice('true', ['true', 'readOnly', 'false']),
    'serve the console at /ui/ on the client ports; readOnly: disallow changes; false: disable its pages and routes',
    { protects: true },
  ),
  own(
    'http.tokenFile',
    text(),
    'file containing the bearer token for administrative HTTP requests',
    {
      protects: true,
    },
  ),
  used(
    'admin.enableServer',
    boolean(true),
    'false: disable AdminServer commands on all ports. The AdminServer port opens only if you set this key, or configure its address, port or TLS',
    { protects: 'ifFalse', onlyWith: ['admin.serverAddress', ...ADMIN_PORT_KEYS] },
  ),
  used('admin.serverAddress', text('0.0.0.0'), 'AdminServer listen address', {
    protects: true,
    onlyWith: ['admin.enableServer', ...ADMIN_PORT_KEYS],
  }),
  used('admin.serverPort', port(8080), 'AdminServer port'),
  used('admin.commandURL', text('/commands'), 'URL path of the AdminServer commands'),
  used(
    'admin.idleTimeout',
    integer(30_000),
    'idle timeout in ms for HTTP connections on all ports',
  ),
  notApplicable('admin.httpVersion', 'HTTP/1.1 is always used'),
  used(
    'admin.portUnification',
    boolean(false),
    'accept both HTTP and HTTPS on admin.serverPort, using the ssl.quorum.* stores',
    { protects: true },
  ),
  used(
    'admin.forceHttps',
    boolean(false),
    'accept only HTTPS on admin.serverPort, using the ssl.quorum.* stores',
    { protects: true },
  ),
  used(
    'admin.needClientAuth',
    boolean(false),
    'require a client certificate (mTLS) for HTTPS on admin.serverPort',
    {
      protects: true,
    },
  ),
  used(
    'admin.rateLimiterIntervalInMS',
    integer(300_000),
    'minimum interval in ms between restores; for snapshots, a thousandth of this value, as in Apache ZooKeeper',
  ),
  used(
    'admin.snapshot.enabled',
    boolean(true),
    'allow snapshots and backups over HTTP; if explicitly set to true, backups work even where the AdminServer is disabled or restricted',
    {
      protects: 'ifFalse',
    },
  ),
  used('admin.restore.enabled', boolean(true), 'allow restores over HTTP', { protects: 'ifFalse' }),
  used(
    'metricsProvider.className',
    text('org.apache.zookeeper.metrics.impl.DefaultMetricsProvider'),
    '…prometheus.PrometheusMetricsProvider: also serve /metrics on metricsProvider.httpPort',
  ),
  used(
    'metricsProvider.httpHost',
    text('0.0.0.0'),
    'listen address of the metrics port; setting it opens the port',
  ),
  used('metricsProvider.httpPort', port(7000), 'metrics port; setting it opens the port'),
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
  used(
    'log.dir',
    text(),
    'directory for zookeeper_audit.log; default: write the audit log to standard output',
  ),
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
