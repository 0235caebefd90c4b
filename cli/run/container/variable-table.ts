import { JVM_FLAG_VARIABLES } from '../../../config/flags/jvm-flags.ts';
import type { WrittenName } from '../../../config/keys/keys.ts';
import type { TlsPrefix } from '../../../config/keys/keys-tls.ts';

/** The images whose containers can change to Okapi's image. */
export const IMAGES = ['official', 'bitnami', 'confluent'] as const;

export type ImageKind = (typeof IMAGES)[number];

/** What a variable does in a container that was made for one of its images. */
export type VariableEffect =
  /** Sets a key of zoo.cfg. */
  | {
      readonly kind: 'key';
      readonly key: WrittenName;
      /** Value of the key in an image if the variable is not set. */
      readonly defaults?: Readonly<Partial<Record<ImageKind, string>>>;
      /** Whether `yes` and `no` stand for `true` and `false`. */
      readonly isSwitch?: true;
      /** The variable of kind `feature` without which this one has no effect. */
      readonly needs?: string;
    }
  /** `yes` sets several keys. */
  | { readonly kind: 'feature'; readonly keys: Readonly<Record<string, string>> }
  /** Sets no single key; a function for this topic reads it. */
  | { readonly kind: 'read'; readonly topic: VariableTopic }
  | { readonly kind: 'harmless'; readonly why: string }
  /** Prevents the start. */
  | { readonly kind: 'refused'; readonly why: string };

export type VariableTopic =
  'members' | 'users' | 'id' | 'directory' | 'lines' | 'flags' | 'memory' | 'log level';

/** A variable that one of the images documents. */
export type ImageVariable = {
  readonly name: string;
  readonly images: readonly ImageKind[];
  readonly effect: VariableEffect;
};

/** Prefix of variables that become keys of zoo.cfg, in Bitnami's image and here. */
export const KEY_PREFIX = 'ZOO_CFG_';
/** Variable with whole lines, in the official image. */
export const EXTRA_LINES = 'ZOO_CFG_EXTRA';
/** Many files for Confluent's image have such variables, although it does not read them. */
export const NUMBERED_PROVIDER: RegExp = /^ZOOKEEPER_AUTH_PROVIDER_(\d+)$/;

type Effects = Readonly<Record<string, VariableEffect>>;
type KeyEffect = Extract<VariableEffect, { kind: 'key' }>;

function key(name: WrittenName, more: Omit<KeyEffect, 'kind' | 'key'> = {}): KeyEffect {
  return { kind: 'key', key: name, ...more };
}

function feature(keys: Partial<Record<WrittenName | 'client.secure', string>>): VariableEffect {
  return { kind: 'feature', keys: keys as Record<string, string> };
}

function read(topic: VariableTopic): VariableEffect {
  return { kind: 'read', topic };
}

function harmless(why: string, ...names: readonly string[]): Effects {
  return Object.fromEntries(names.map((name) => [name, { kind: 'harmless', why }]));
}

const ONE_LOG = 'the server has one log, on standard output';

const OFFICIAL_AND_BITNAMI: Effects = {
  ZOO_SERVERS: read('members'),
  ZOO_DATA_LOG_DIR: read('directory'),
  ZOO_TICK_TIME: key('tickTime', { defaults: { official: '2000', bitnami: '2000' } }),
  ZOO_INIT_LIMIT: key('initLimit', { defaults: { official: '5', bitnami: '10' } }),
  ZOO_SYNC_LIMIT: key('syncLimit', { defaults: { official: '2', bitnami: '5' } }),
  ZOO_MAX_CLIENT_CNXNS: key('maxClientCnxns', { defaults: { official: '60', bitnami: '60' } }),
  ZOO_4LW_COMMANDS_WHITELIST: key('4lw.commands.whitelist', {
    defaults: { bitnami: 'srvr, mntr' },
  }),
  ...harmless(ONE_LOG, 'ZOO_LOG_DIR'),
};

const OFFICIAL: Effects = {
  ZOO_MY_ID: read('id'),
  ZOO_CONF_DIR: read('directory'),
  ZOO_DATA_DIR: read('directory'),
  [EXTRA_LINES]: read('lines'),
  ZOO_LOG4J_PROP: read('log level'),
  // Of the images of release 3.4, whose server lines have no client port.
  ZOO_PORT: key('clientPort'),
  ZOO_AUTOPURGE_SNAPRETAINCOUNT: key('autopurge.snapRetainCount', { defaults: { official: '3' } }),
  // deviates: all three images have 0, so that the volume fills up.
  ZOO_AUTOPURGE_PURGEINTERVAL: key('autopurge.purgeInterval', { defaults: { official: '1' } }),
  ZOO_STANDALONE_ENABLED: key('standaloneEnabled', { defaults: { official: 'true' } }),
  ZOO_ADMINSERVER_ENABLED: key('admin.enableServer', { defaults: { official: 'true' } }),
  ...harmless('the server runs as user 1000, or as the user of the container', 'ZOO_USER'),
};

function bitnami(name: WrittenName, value: string, more: Partial<KeyEffect> = {}): VariableEffect {
  return key(name, { defaults: { bitnami: value }, ...more });
}

/** Returns the variables for a key store and a trust store. @param file the word for their paths */
function stores(name: string, prefix: TlsPrefix, file: string, more?: { needs: string }): Effects {
  const parts = { [file]: 'location', PASSWORD: 'password', TYPE: 'type' } as const;
  const rows = (['keyStore', 'trustStore'] as const).flatMap((store) =>
    Object.entries(parts).map(([end, part]) => [
      `${name}_${store.toUpperCase()}_${end}`,
      key(`${prefix}${store}.${part}`, more),
    ]),
  );
  return Object.fromEntries(rows);
}

const CLIENT_TLS = { needs: 'ZOO_TLS_CLIENT_ENABLE' };
const QUORUM_TLS = { needs: 'ZOO_TLS_QUORUM_ENABLE' };

const BITNAMI: Effects = {
  ZOO_SERVER_ID: read('id'),
  ZOO_HEAP_SIZE: read('memory'),
  ZOO_LOG_LEVEL: read('log level'),
  ZOO_PORT_NUMBER: bitnami('clientPort', '2181'),
  ZOO_PEER_TYPE: key('peerType'),
  ZOO_MAX_CNXNS: bitnami('maxCnxns', '0'),
  ZOO_AUTOPURGE_RETAIN_COUNT: bitnami('autopurge.snapRetainCount', '3'),
  ZOO_AUTOPURGE_INTERVAL: bitnami('autopurge.purgeInterval', '1'),
  ZOO_MAX_SESSION_TIMEOUT: bitnami('maxSessionTimeout', '40000'),
  ZOO_PRE_ALLOC_SIZE: bitnami('preAllocSize', '65536'),
  ZOO_SNAPCOUNT: bitnami('snapCount', '100000'),
  ZOO_RECONFIG_ENABLED: bitnami('reconfigEnabled', 'no', { isSwitch: true }),
  ZOO_LISTEN_ALLIPS_ENABLED: bitnami('quorumListenOnAllIPs', 'no', { isSwitch: true }),
  ZOO_FIPS_MODE: key('fips-mode', { isSwitch: true }),
  ZOO_ENABLE_ADMIN_SERVER: bitnami('admin.enableServer', 'no', { isSwitch: true }),
  ZOO_ADMIN_SERVER_ADDRESS: key('admin.serverAddress'),
  ZOO_ADMIN_SERVER_PORT_NUMBER: bitnami('admin.serverPort', '8080'),
  ZOO_ENABLE_PROMETHEUS_METRICS: feature({
    'metricsProvider.className':
      'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
    'metricsProvider.exportJvmInfo': 'true',
  }),
  ZOO_PROMETHEUS_METRICS_PORT_NUMBER: bitnami('metricsProvider.httpPort', '7000', {
    needs: 'ZOO_ENABLE_PROMETHEUS_METRICS',
  }),
  ALLOW_ANONYMOUS_LOGIN: read('users'),
  ALLOW_EMPTY_PASSWORD: read('users'),
  ZOO_ENABLE_AUTH: feature({
    'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
  }),
  ZOO_SERVER_USERS: read('users'),
  ZOO_SERVER_PASSWORDS: read('users'),
  ZOO_ENABLE_QUORUM_AUTH: feature({
    'quorum.auth.enableSasl': 'true',
    'quorum.auth.learnerRequireSasl': 'true',
    'quorum.auth.serverRequireSasl': 'true',
  }),
  ZOO_QUORUM_LEARNER_USER: read('users'),
  ZOO_QUORUM_LEARNER_PASSWORD: read('users'),
  ZOO_QUORUM_SERVER_USERS: read('users'),
  ZOO_QUORUM_SERVER_PASSWORDS: read('users'),
  ZOO_TLS_CLIENT_ENABLE: feature({ 'client.secure': 'true' }),
  ZOO_TLS_PORT_NUMBER: bitnami('secureClientPort', '3181', CLIENT_TLS),
  ZOO_TLS_CLIENT_AUTH: bitnami('ssl.clientAuth', 'need', CLIENT_TLS),
  ...stores('ZOO_TLS_CLIENT', 'ssl.', 'FILE', CLIENT_TLS),
  ZOO_TLS_QUORUM_ENABLE: feature({ sslQuorum: 'true' }),
  ZOO_TLS_QUORUM_CLIENT_AUTH: bitnami('ssl.quorum.clientAuth', 'need', QUORUM_TLS),
  ...stores('ZOO_TLS_QUORUM', 'ssl.quorum.', 'FILE', QUORUM_TLS),
  ...harmless('the first start needs no password', 'ZOO_CLIENT_USER', 'ZOO_CLIENT_PASSWORD'),
  ...harmless('health checks wait for 5 s', 'ZOO_HC_TIMEOUT'),
  ...harmless(ONE_LOG, 'ZOO_LOG_FILE', 'BITNAMI_DEBUG'),
  ...harmless(
    'Bitnami’s image replaces the value, too',
    ...['ZOO_BASE_DIR', 'ZOO_BIN_DIR', 'ZOO_VOLUME_DIR', 'ZOO_DEFAULT_CONF_DIR', 'ZOO_CONF_FILE'],
    ...['ZOO_DAEMON_USER', 'ZOO_DAEMON_GROUP'],
  ),
};

function confluentTls(name: string, prefix: TlsPrefix): Effects {
  return {
    [`${name}_CLIENT_AUTH`]: key(`${prefix}clientAuth`),
    ...stores(name, prefix, 'LOCATION'),
    [`${name}_ENABLED_PROTOCOLS`]: key(`${prefix}enabledProtocols`),
    [`${name}_CIPHER_SUITES`]: key(`${prefix}ciphersuites`),
    [`${name}_HOSTNAME_VERIFICATION`]: key(`${prefix}hostnameVerification`),
    [`${name}_CRL`]: key(`${prefix}crl`),
    // The image has the first spelling.
    [`${name}_OCPS`]: key(`${prefix}ocsp`),
    [`${name}_OCSP`]: key(`${prefix}ocsp`),
    [`${name}_HANDSHAKE_DETECTION_TIMEOUT_MILLIS`]: key(`${prefix}handshakeDetectionTimeoutMillis`),
    [`${name}_CONTEXT_SUPPLIER_CLASS`]: {
      kind: 'refused',
      why: 'Okapi cannot take the settings of TLS from a Java class',
    },
  };
}

const CONFLUENT: Effects = {
  ZOOKEEPER_SERVER_ID: read('id'),
  ZOOKEEPER_SERVERS: read('members'),
  ZOOKEEPER_GROUPS: read('members'),
  ZOOKEEPER_WEIGHTS: read('members'),
  ZOOKEEPER_LOG4J_ROOT_LOGLEVEL: read('log level'),
  ZOOKEEPER_CLIENT_PORT: key('clientPort'),
  ZOOKEEPER_CLIENT_PORT_ADDRESS: key('clientPortAddress'),
  ZOOKEEPER_SECURE_CLIENT_PORT: key('secureClientPort'),
  ZOOKEEPER_CLIENT_PORT_UNIFICATION: key('client.portUnification'),
  ZOOKEEPER_TICK_TIME: key('tickTime'),
  ZOOKEEPER_INIT_LIMIT: key('initLimit', { defaults: { confluent: '10' } }),
  ZOOKEEPER_SYNC_LIMIT: key('syncLimit', { defaults: { confluent: '5' } }),
  ZOOKEEPER_GLOBAL_OUTSTANDING_LIMIT: key('globalOutstandingLimit'),
  ZOOKEEPER_PRE_ALLOC_SIZE: key('preAllocSize'),
  ZOOKEEPER_SNAP_COUNT: key('snapCount'),
  ZOOKEEPER_MAX_CLIENT_CNXNS: key('maxClientCnxns'),
  ZOOKEEPER_MIN_SESSION_TIMEOUT: key('minSessionTimeout'),
  ZOOKEEPER_MAX_SESSION_TIMEOUT: key('maxSessionTimeout'),
  ZOOKEEPER_FSYNC_WARNING_THRESHOLDMS: key('fsync.warningthresholdms'),
  ZOOKEEPER_AUTOPURGE_SNAP_RETAIN_COUNT: key('autopurge.snapRetainCount'),
  ZOOKEEPER_AUTOPURGE_PURGE_INTERVAL: key('autopurge.purgeInterval', {
    defaults: { confluent: '1' },
  }),
  ZOOKEEPER_SYNC_ENABLED: key('syncEnabled'),
  ZOOKEEPER_ELECTION_ALG: key('electionAlg'),
  ZOOKEEPER_LEADER_SERVES: key('leaderServes'),
  ZOOKEEPER_CNX_TIMEOUT: key('cnxTimeout'),
  ZOOKEEPER_FORCE_SYNC: key('forceSync'),
  ZOOKEEPER_JUTE_MAX_BUFFER: key('jute.maxbuffer'),
  ZOOKEEPER_SKIP_ACL: key('skipACL'),
  ZOOKEEPER_QUORUM_LISTEN_ON_ALL_IPS: key('quorumListenOnAllIPs'),
  ZOOKEEPER_AUTH_PROVIDER_X509: key('authProvider.x509'),
  ZOOKEEPER_AUTH_PROVIDER_SASL: key('authProvider.sasl'),
  ZOOKEEPER_X509_AUTHENTICATION_PROVIDER_SUPER_USER: key('X509AuthenticationProvider.superUser'),
  ZOOKEEPER_SSL_AUTH_PROVIDER: key('ssl.authProvider'),
  ...confluentTls('ZOOKEEPER_SSL', 'ssl.'),
  ZOOKEEPER_SSL_QUORUM: key('sslQuorum'),
  ...confluentTls('ZOOKEEPER_SSL_QUORUM', 'ssl.quorum.'),
  ZOOKEEPER_ADMIN_ENABLE_SERVER: key('admin.enableServer'),
  ZOOKEEPER_ADMIN_SERVER_ADDRESS: key('admin.serverAddress'),
  ZOOKEEPER_ADMIN_SERVER_PORT: key('admin.serverPort'),
  ZOOKEEPER_ADMIN_IDLE_TIMEOUT: key('admin.idleTimeout'),
  ZOOKEEPER_ADMIN_COMMAND_URL: key('admin.commandURL'),
  ...harmless('election connections always have keep-alive', 'ZOOKEEPER_TCP_KEEP_ALIVE'),
  ...harmless('Apache ZooKeeper no longer writes this file either', 'ZOOKEEPER_TRACE_FILE'),
  ...harmless(
    'TLS needs no Java class',
    'ZOOKEEPER_SERVER_CNXN_FACTORY',
    'ZOOKEEPER_SERVER_CNXN_SOCKET',
    'ZOOKEEPER_CLIENT_CNXN_SOCKET',
  ),
  ...harmless(ONE_LOG, 'ZOOKEEPER_LOG4J_LOGGERS', 'ZOOKEEPER_TOOLS_LOG4J_LOGLEVEL'),
};

/** Variables of the scripts and of the JVM. They say nothing about the image. */
const OF_ALL: Effects = {
  ...Object.fromEntries(JVM_FLAG_VARIABLES.map((name) => [name, read('flags')])),
  ZK_SERVER_HEAP: read('memory'),
  ZOO_DATADIR_AUTOCREATE_DISABLE: read('flags'),
  ...harmless(
    'there is no JMX; the metrics are at /metrics on the client port',
    ...['KAFKA_JMX_PORT', 'KAFKA_JMX_HOSTNAME', 'JMX_PORT', 'JMXPORT', 'JMXHOSTNAME'],
    ...['JMXAUTH', 'JMXSSL', 'JMXLOG4J', 'JMXLOCALONLY', 'JMXDISABLE'],
  ),
};

function rowsOf(images: readonly ImageKind[], effects: Effects): readonly ImageVariable[] {
  return Object.entries(effects).map(([name, effect]) => ({ name, images, effect }));
}

/**
 * The variables of `zookeeper` (3.4 to 3.10), `bitnami/zookeeper` (3.9) and
 * `confluentinc/cp-zookeeper` (7.9), by name.
 */
export const VARIABLES: ReadonlyMap<string, ImageVariable> = new Map(
  [
    ...rowsOf(['official', 'bitnami'], OFFICIAL_AND_BITNAMI),
    ...rowsOf(['official'], OFFICIAL),
    ...rowsOf(['bitnami'], BITNAMI),
    ...rowsOf(['confluent'], CONFLUENT),
    ...rowsOf(IMAGES, OF_ALL),
  ].map((row) => [row.name, row]),
);

/** Returns the names of the variables that are read for a topic. */
export function namesOf(topic: VariableTopic): readonly string[] {
  const rows = [...VARIABLES.values()];
  return rows
    .filter(({ effect }) => effect.kind === 'read' && effect.topic === topic)
    .map((it) => it.name);
}
