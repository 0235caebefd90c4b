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
    'ms after its start in which a follower or observer fails /readyz, so that DNS has its new address before the next member restarts; not in an ensemble without znodes',
  ),
  own(
    'stopDelayMs',
    integer(0, { min: 0, max: 3_600_000 }),
    'ms after SIGTERM in which the server still serves clients, but /readyz reports the stop',
  ),
  own(
    'stopTimeoutMs',
    integer(8000, { min: 5000, max: 3_600_000 }),
    'ms after stopDelayMs in which a stop must end; it skips a checkpoint that takes too long',
  ),
  own('http.enabled', boolean(true), 'false: answer no HTTP requests on any port', {
    protects: 'ifFalse',
  }),
  own(
    'http.allowedHosts',
    text(),
    'further host names of this server, separated by commas; .example.org: all below it; *: all',
  ),
  own(
    'http.ipAcls',
    boolean(false),
    'true: ACL entries of the scheme ip apply to the address of an HTTP request, also if that is a proxy',
  ),
  own(
    'http.history',
    boolean(true),
    'false: clients cannot read earlier values and changes of znodes, as okapi history, undo and --at do',
    { protects: 'ifFalse' },
  ),
  own(
    'http.console',
    choice('true', ['true', 'readOnly', 'false']),
    'the console at /ui/ on the client ports; readOnly: it changes nothing; false: neither its pages nor its routes',
    { protects: true },
  ),
  own('http.tokenFile', text(), 'file with the token that authorizes HTTP requests', {
    protects: true,
  }),
  used(
    'admin.enableServer',
    boolean(true),
    'false: the commands of the AdminServer are on no port. Its own port opens only if this key, its address, its port or TLS for it is set',
    { protects: 'ifFalse', onlyWith: ['admin.serverAddress', ...ADMIN_PORT_KEYS] },
  ),
  used('admin.serverAddress', text('0.0.0.0'), 'address of the AdminServer', {
    protects: true,
    onlyWith: ['admin.enableServer', ...ADMIN_PORT_KEYS],
  }),
  used('admin.serverPort', port(8080), 'port of the AdminServer'),
  used('admin.commandURL', text('/commands'), 'path of the commands'),
  used(
    'admin.idleTimeout',
    integer(30_000),
    'ms before an idle HTTP connection is closed, on every port',
  ),
  notApplicable('admin.httpVersion', 'HTTP/1.1 is always used'),
  used(
    'admin.portUnification',
    boolean(false),
    'HTTP and HTTPS on admin.serverPort, with the files of ssl.quorum.*',
    { protects: true },
  ),
  used(
    'admin.forceHttps',
    boolean(false),
    'only HTTPS on admin.serverPort, with the files of ssl.quorum.*',
    { protects: true },
  ),
  used('admin.needClientAuth', boolean(false), 'HTTPS requires a certificate of the client', {
    protects: true,
  }),
  used(
    'admin.rateLimiterIntervalInMS',
    integer(300_000),
    'ms between restores; between snapshots a thousandth of that, as in Apache ZooKeeper',
  ),
  used('admin.snapshot.enabled', boolean(true), 'snapshots by HTTP', { protects: 'ifFalse' }),
  used('admin.restore.enabled', boolean(true), 'restoring by HTTP', { protects: 'ifFalse' }),
  used(
    'metricsProvider.className',
    text('org.apache.zookeeper.metrics.impl.DefaultMetricsProvider'),
    '…prometheus.PrometheusMetricsProvider: /metrics also on metricsProvider.httpPort',
  ),
  used(
    'metricsProvider.httpHost',
    text('0.0.0.0'),
    'address of the port for metrics; setting it opens that port',
  ),
  used('metricsProvider.httpPort', port(7000), 'port for metrics; setting it opens that port'),
  notApplicable('metricsProvider.exportJvmInfo', 'metrics of the process are always included'),
  notApplicable('metricsProvider.numWorkerThreads', 'threads that take measurements'),
  notApplicable('metricsProvider.maxQueueSize', 'measurements that wait for them'),
  notApplicable('metricsProvider.workerShutdownTimeoutMs', 'ms to wait for those threads'),
  refused(
    metricsTls('metricsProvider.ssl.*', text(), 'TLS on the endpoint, with httpsPort', {
      family: /^metricsProvider\.(ssl\.|httpsPort$)/,
      protects: true,
    }),
    'the metrics would be served in plain text to everybody',
  ),
  metricsClasses('metricsProvider.*', text(), 'settings of other classes', {
    family: /^metricsProvider\./,
  }),
  notApplicable('jmx.*', 'Java’s management interface', { family: /^jmx\./ }),
  used(
    'log.dir',
    text(),
    'directory of zookeeper_audit.log; default: the audit log is on standard output',
  ),
  notApplicable('log.*', 'Java’s logging, as zkServer.sh sets it', {
    family: /^(log\.|root\.logger$|console\.threshold$|tracelog\.)/,
  }),
  notApplicable('client keys', 'keys of clients', {
    family:
      /^(client\.secure|clientCnxnSocket|configuration|disableAutoWatchReset|request\.timeout|sasl\.client.*|server\.(principal|realm)|controllerPort)$/,
  }),
  notApplicable('Java’s properties', 'properties of the JVM and its libraries', {
    family: /^(java|javax|jdk|sun|com|org|user|file|os|log4j2?|logback|slf4j|networkaddress)\./,
  }),
];
