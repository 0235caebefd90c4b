import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Config,
  ConfigError,
  configFromArguments,
  type ParsedConfig,
  parseConfig,
  quickStartConfig,
  warningsOfMember,
  withMyid,
} from '../../../config/config.ts';
import { FOUR_LETTER_WORDS } from '../../../config/four-letter-words.ts';

const SASL_LINE = 'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider';
const MINIMAL = 'dataDir=/data\nclientPort=2181\n';

function parse(text: string, systemProperties: Record<string, string> = {}): ParsedConfig {
  return parseConfig(text, {
    file: 'zoo.cfg',
    systemProperties: new Map(Object.entries(systemProperties)),
  });
}

/** Returns the Config of the two required keys and `lines`. */
function config(lines = '', systemProperties: Record<string, string> = {}): Config {
  return parse(MINIMAL + lines, systemProperties).config;
}

/** Returns the lines of the error; none if there is no error. */
function problems(text: string, systemProperties: Record<string, string> = {}): string[] {
  try {
    parse(text, systemProperties);
    return [];
  } catch (error) {
    assert.ok(error instanceof ConfigError);
    return error.message.split('\n');
  }
}

function warnings(lines: string, systemProperties: Record<string, string> = {}): string[] {
  return parse(MINIMAL + lines, systemProperties).warnings.map(({ message }) => message);
}

test('parseConfig uses the defaults of Apache ZooKeeper when only the two required keys are set', () => {
  const parsed = parse(MINIMAL);
  assert.deepEqual(parsed.warnings, []);
  assert.deepEqual(parsed.notApplicable, []);
  assert.deepEqual(parsed.config, {
    file: 'zoo.cfg',
    given: [
      { name: 'dataDir', value: '/data', isInFile: true },
      { name: 'clientPort', value: '2181', isInFile: true },
    ],
    dataDir: '/data',
    dataLogDir: '/data',
    datadirAutocreate: true,
    dbAutocreate: true,
    trustEmptySnapshot: false,
    clientPort: 2181,
    clientPortAddress: null,
    secureClient: null,
    clientTls: null,
    listenBacklog: null,
    tcpKeepAlive: false,
    socketThreads: 'auto',
    serverId: null,
    servers: [],
    peerType: null,
    ensemble: null,
    tickTimeMs: 3000,
    minSessionTimeoutMs: 6000,
    maxSessionTimeoutMs: 60_000,
    liveConfigFile: null,
    keepsApachePasswords: false,
    localSessionsEnabled: false,
    localSessionsUpgradingEnabled: false,
    readOnlyModeEnabled: false,
    sessionlessCnxnTimeoutMs: 10_000,
    closeSessionTxnEnabled: true,
    maxClientCnxns: 60,
    maxCnxns: 0,
    globalOutstandingLimit: 1000,
    juteMaxBufferBytes: 0xf_ffff,
    juteMaxBufferExtraBytes: 0xf_ffff,
    largeRequestMaxBytes: 100 * 1024 * 1024,
    largeRequestThresholdBytes: null,
    requestThrottle: {
      maxRequests: null,
      dropStale: true,
      staleLatencyCheck: false,
    },
    throttledOpWaitMs: null,
    maxChildrenReplyBytes: null,
    multiRead: { maxOps: 1000, maxResponseBytes: 64 << 20 },
    connectionThrottle: {
      tokens: null,
      fillTimeMs: 1,
      fillCount: 1,
      freezeTimeMs: null,
      dropIncrease: 0.02,
      dropDecrease: 0.002,
      decreaseRatio: 0,
      weightEnabled: false,
      globalSessionWeight: 3,
      renewSessionWeight: 2,
    },
    preAllocBytes: 64 * 1024 * 1024,
    txnLogSizeLimitBytes: null,
    forceSync: true,
    fsyncWarningMs: 1000,
    flushDelayMs: 0,
    maxWriteQueuePollMs: 0,
    maxBatchCount: 1000,
    snapCount: 100_000,
    snapSizeLimitBytes: 4 * 1024 ** 3,
    snapshotCompression: 'none',
    serializeLastProcessedZxid: true,
    snapRetainCount: 3,
    diskLowWaterBytes: null,
    memoryLowWaterBytes: null,
    retainBytes: null,
    purgeIntervalHours: 1,
    historyHours: 24,
    historyBytes: null,
    recordsAuthors: true,
    selfRepair: true,
    replacedRetainDays: 7,
    digestEnabled: true,
    extendedTypesEnabled: false,
    keeper: null,
    emulate353TtlNodes: false,
    enforceQuota: false,
    reconfigEnabled: false,
    container: { checkIntervalMs: 60_000, maxPerMinute: 10_000, maxNeverUsedMs: null },
    skipAcl: false,
    digestAuthEnabled: true,
    superDigest: null,
    digestAlg: 'sha1',
    superCertificate: null,
    ensembleNames: [],
    authProviders: [],
    enforceAuth: { enabled: false, schemes: [] },
    sasl: {
      jaas: null,
      users: null,
      kerberos: null,
      krb5: { file: null, realm: null, kdcs: [], needsDefaultRealm: false },
      names: {
        rules: { source: null, line: null, text: 'DEFAULT' },
        removesHost: false,
        removesRealm: false,
      },
      superPassword: null,
      superUsers: new Set(),
      anyUserId: null,
      keepsFailedClients: false,
    },
    fourLetterWords: new Set(['ruok', 'srvr', 'stat', 'mntr', 'isro', 'wchs', 'dirs']),
    hasWordWhitelist: false,
    readyDelayMs: 0,
    stopDelayMs: 0,
    stopTimeoutMs: 8000,
    slowRequestMs: 1000,
    audit: null,
    http: {
      allowedHosts: [],
      tokenFile: null,
      hasHistory: true,
      openHistoryHours: 24,
      isAnonymous: false,
      hasIpAcls: false,
      hasPrometheusProvider: false,
      isAdminKeySet: false,
      console: 'on',
      admin: null,
      adminTls: null,
      adminRestriction: null,
      trustsForwardedFor: false,
      metrics: null,
      commandUrl: '/commands',
      idleTimeoutMs: 30_000,
      rateLimitMs: 300_000,
      snapshotEnabled: true,
      isSnapshotKeySet: false,
      restoreEnabled: true,
    },
  } satisfies Config);
});

test('parseConfig converts each key to the unit of its field', () => {
  const cases: readonly [line: string, expected: Partial<Config>][] = [
    ['dataLogDir=/logs', { dataLogDir: '/logs' }],
    ['clientPortAddress=10.0.0.1', { clientPortAddress: '10.0.0.1' }],
    ['clientPortAddress=0.0.0.0', { clientPortAddress: null }],
    ['clientPortAddress=[::1]', { clientPortAddress: '::1' }],
    ['datadir.autocreate=false', { datadirAutocreate: false }],
    ['db.autocreate=false', { dbAutocreate: false }],
    ['snapshot.trust.empty=true', { trustEmptySnapshot: true }],
    ['reconfigEnabled=true', { reconfigEnabled: true }],
    ['clientPortListenBacklog=500', { listenBacklog: 500 }],
    ['clientTcpKeepAlive=TRUE', { tcpKeepAlive: true }],
    ['socketThreads=2', { socketThreads: 2 }],
    ['socketThreads=0', { socketThreads: 0 }],
    ['socketThreads=Auto', { socketThreads: 'auto' }],
    ['tickTime=2000', { tickTimeMs: 2000, minSessionTimeoutMs: 4000, maxSessionTimeoutMs: 40_000 }],
    ['minSessionTimeout=100', { minSessionTimeoutMs: 100, maxSessionTimeoutMs: 60_000 }],
    ['maxSessionTimeout=120000', { minSessionTimeoutMs: 6000, maxSessionTimeoutMs: 120_000 }],
    ['maxClientCnxns=-1', { maxClientCnxns: 0 }],
    ['maxCnxns=5000', { maxCnxns: 5000 }],
    ['preAllocSize=1024', { preAllocBytes: 1024 * 1024 }],
    ['preAllocSize=0', { preAllocBytes: 0 }],
    ['txnLogSizeLimitInKb=4', { txnLogSizeLimitBytes: 4096 }],
    ['forceSync=no', { forceSync: false }],
    ['fsync.warningthresholdms=50', { fsyncWarningMs: 50 }],
    ['flushDelay=10', { flushDelayMs: 10, maxWriteQueuePollMs: 3 }],
    ['flushDelay=10\nmaxWriteQueuePollTime=1', { flushDelayMs: 10, maxWriteQueuePollMs: 1 }],
    ['maxBatchSize=0', { maxBatchCount: null }],
    ['snapSizeLimitInKb=0', { snapSizeLimitBytes: null }],
    ['snapshot.compression.method=gz', { snapshotCompression: 'gz' }],
    ['snapshot.compression.method=SNAPPY', { snapshotCompression: 'snappy' }],
    ['snapshot.compression.method=', { snapshotCompression: 'none' }],
    ['serializeLastProcessedZxid.enabled=false', { serializeLastProcessedZxid: false }],
    ['autopurge.purgeInterval=24', { purgeIntervalHours: 24, historyHours: null }],
    ['autopurge.purgeInterval=0', { purgeIntervalHours: null, historyHours: null }],
    ['autopurge.retainSizeInKb=1048576', { retainBytes: 1024 ** 3, historyHours: null }],
    ['autopurge.snapRetainCount=1', { snapRetainCount: 3, historyHours: null }],
    [
      'autopurge.snapRetainCount=5\nhistory.retainHours=24',
      { snapRetainCount: 5, historyHours: 24 },
    ],
    ['history.retainHours=0', { historyHours: null }],
    ['history.retainSizeInKb=2', { historyBytes: 2048 }],
    ['selfRepair=false', { selfRepair: false }],
    ['history.authors=false', { recordsAuthors: false }],
    [
      'jute.maxbuffer=0x9fffff',
      { juteMaxBufferBytes: 0x9f_ffff, juteMaxBufferExtraBytes: 0x9f_ffff },
    ],
    ['jute.maxbuffer.extrasize=1', { juteMaxBufferExtraBytes: 1024 }],
    ['jute.maxbuffer=0x7fffffff', { juteMaxBufferBytes: 0x7fff_ffff, juteMaxBufferExtraBytes: 0 }],
    ['multiRead.maxOps=0', { multiRead: { maxOps: null, maxResponseBytes: 64 << 20 } }],
    ['multiRead.maxResponseBytes=-1', { multiRead: { maxOps: 1000, maxResponseBytes: null } }],
    [
      'multiRead.maxResponseBytes=9223372036854775807',
      { multiRead: { maxOps: 1000, maxResponseBytes: 2 ** 63 } },
    ],
    ['maxChildrenReplyBytes=1000', { maxChildrenReplyBytes: 1000 }],
    ['replacedRetainDays=30', { replacedRetainDays: 30 }],
    ['replacedRetainDays=0', { replacedRetainDays: null }],
    ['diskLowWaterInKb=1000', { diskLowWaterBytes: 1_024_000 }],
    ['diskLowWaterInKb=0', { diskLowWaterBytes: 0 }],
    ['diskLowWaterInKb=-1', { diskLowWaterBytes: null }],
    ['memoryLowWaterInKb=1000', { memoryLowWaterBytes: 1_024_000 }],
    ['memoryLowWaterInKb=0', { memoryLowWaterBytes: 0 }],
    ['memoryLowWaterInKb=-1', { memoryLowWaterBytes: null }],
    ['globalOutstandingLimit=0', { globalOutstandingLimit: 0 }],
    ['largeRequestThreshold=1000', { largeRequestThresholdBytes: 1000 }],
    ['largeRequestThreshold=0', { largeRequestThresholdBytes: null }],
    ['throttled_op_wait_time=9', { throttledOpWaitMs: 9 }],
    ['throttledOpWaitTime=9', { throttledOpWaitMs: 9 }],
    ['nio.sessionlessCnxnTimeout=500', { sessionlessCnxnTimeoutMs: 500 }],
    ['skipACL=yes', { skipAcl: true }],
    ['enforceQuota=true', { enforceQuota: true }],
    ['extendedTypesEnabled=true', { extendedTypesEnabled: true }],
    [
      'clickhouse.enabled=true',
      {
        keeper: { availabilityZone: null, impliesTtl: true },
        extendedTypesEnabled: true,
        multiRead: { maxOps: null, maxResponseBytes: 256 << 20 },
      },
    ],
    [
      'clickhouse.enabled=true\nclickhouse.availabilityZone=eu-1a\nextendedTypesEnabled=false\nmultiRead.maxOps=1000\nmultiRead.maxResponseBytes=67108864',
      { keeper: { availabilityZone: 'eu-1a', impliesTtl: false } },
    ],
    ['emulate353TTLNodes=true', { emulate353TtlNodes: true }],
    ['digest.enabled=false', { digestEnabled: false }],
    ['closeSessionTxn.enabled=false', { closeSessionTxnEnabled: false }],
    ['readonlymode.enabled=true', { readOnlyModeEnabled: true }],
    ['apacheSessionPasswords=true', { keepsApachePasswords: true }],
    ['localSessionsEnabled=true', { localSessionsEnabled: true }],
    ['localSessionsUpgradingEnabled=true', { localSessionsUpgradingEnabled: true }],
    ['peerType=Observer', { peerType: 'observer' }],
    ['DigestAuthenticationProvider.enabled=false', { digestAuthEnabled: false }],
    ['DigestAuthenticationProvider.superDigest=super:x=', { superDigest: 'super:x=' }],
    ['DigestAuthenticationProvider.digestAlg=sha3-256', { digestAlg: 'sha3-256' }],
    [
      'enforce.auth.enabled=true\nenforce.auth.schemes=digest, ip',
      { enforceAuth: { enabled: true, schemes: ['digest', 'ip'] } },
    ],
    [
      'authProvider.1=org.apache.zookeeper.server.auth.IPAuthenticationProvider\nauthProvider.x=',
      {
        authProviders: [
          {
            name: '1',
            className: 'org.apache.zookeeper.server.auth.IPAuthenticationProvider',
            scheme: 'ip',
          },
          { name: 'x', className: '', scheme: null },
        ],
      },
    ],
    ['slowRequestThresholdMs=50', { slowRequestMs: 50 }],
    ['slowRequestThresholdMs=0', { slowRequestMs: null }],
    ['audit.enable=true', { audit: { directory: null } }],
    [
      'audit.enable=true\naudit.excludeSetData=/a/, /b',
      { audit: { directory: null, excludedSetData: ['/a', '/b'] } },
    ],
    ['audit.enable=true\nlog.dir=/logs', { audit: { directory: '/logs' } }],
    ['4lw.commands.whitelist=', { fourLetterWords: new Set(['srvr']) }],
    ['4lw.commands.whitelist=ruok , mntr', { fourLetterWords: new Set(['srvr', 'ruok', 'mntr']) }],
    [
      '4lw.commands.whitelist=ruok\nreadonlymode.enabled=true',
      { fourLetterWords: new Set(['srvr', 'isro', 'ruok']) },
    ],
    [
      'server.3=zk3:2888:3888:participant;10.0.0.3:2181',
      {
        servers: [
          {
            id: 3,
            addresses: [{ host: 'zk3', port: 2888, electionPort: 3888 }],
            role: 'participant',
            client: { host: '10.0.0.3', port: 2181 },
          },
        ],
      },
    ],
  ];
  for (const [line, expected] of cases) {
    const changed = config(line);
    for (const [field, value] of Object.entries(expected)) {
      assert.deepEqual(changed[field as keyof Config], value, `${field} of ${line}`);
    }
  }
});

test('parseConfig allows all four-letter words when the whitelist is *', () => {
  assert.equal(config('4lw.commands.whitelist=*').fourLetterWords.size, FOUR_LETTER_WORDS.length);
});

test('parseConfig multiplies tokens by the weight of global sessions', () => {
  const lines = `connection_throttle_tokens=10
connection_throttle_fill_count=4
connection_throttle_weight_enabled=true
connection_throttle_local_session_weight=2
connection_throttle_renew_session_weight=1
`;
  const { connectionThrottle } = config(lines);
  assert.equal(connectionThrottle.tokens, 30);
  assert.equal(connectionThrottle.fillCount, 12);
  assert.equal(connectionThrottle.globalSessionWeight, 3);
  assert.equal(connectionThrottle.renewSessionWeight, 2);
});

test('parseConfig reports all errors at once, with line, key and remedy', () => {
  const text = `# comment
clientPort=abc
tickTime=0
minSessionTimeout=5
maxSessionTimeout=4
enforce.auth.enabled=yes
autopurge.purgeInterval=never
connection_throttle_drop_increase=2
peerType=leader
electionAlg=2
path=\\u12
`;
  assert.deepEqual(problems(text), [
    'zoo.cfg:2: clientPort=abc is not accepted; write a whole number from 0 to 65535 (port for clients)',
    'zoo.cfg:3: tickTime=0 is not accepted; write a whole number from 1 (length of a tick in ms, the base unit for session and ensemble timeouts)',
    'zoo.cfg:4: minSessionTimeout=5 is above maxSessionTimeout=4; lower the one or raise the other',
    'zoo.cfg:6: enforce.auth.enabled=yes is not accepted; write true or false (reject requests from unauthenticated clients)',
    'zoo.cfg:7: autopurge.purgeInterval=never is not accepted; write a whole number (purge interval in hours, or with the unit ms, s, m, h or d, as in 30m (at least 1 s is used); a purge also follows each snapshot; 0: never purge)',
    'zoo.cfg:8: connection_throttle_drop_increase=2 is not accepted; write a number from 0 to 1 (amount added to the drop rate when the token bucket is empty)',
    'zoo.cfg:9: peerType=leader is not accepted; write one of participant, observer (role of this server)',
    'zoo.cfg:10: electionAlg=2 is not accepted; write 3 (election algorithm; only 3 exists)',
    'zoo.cfg:11: \\u12 is not a character; write \\u and four hexadecimal digits, or \\\\ for a backslash',
    'zoo.cfg: dataDir is missing; add dataDir=<directory for snapshots and myid>',
  ]);
});

const MEMBERS = `initLimit=10\nsyncLimit=5\n${['a', 'b', 'c']
  .map((host, i) => `server.${i + 1}=${host}:2888:3888`)
  .join('\n')}`;

test('parseConfig warns if no client of a standalone server can authenticate', () => {
  assert.deepEqual(warnings(`${SASL_LINE}\nsessionRequireClientSASLAuth=true`), [
    'zoo.cfg:4: sessionRequireClientSASLAuth=true: no client could authenticate, because java.security.auth.login.config is missing; all requests are rejected; add java.security.auth.login.config=<file with the section Server>',
  ]);
});

test('parseConfig reports each error in one line', () => {
  const cases: readonly [text: string, problem: string][] = [
    ['dataDir=/data', 'zoo.cfg: clientPort is missing; add clientPort=2181'],
    [
      'dataDir=/data\nclientPortAddress=::1',
      'zoo.cfg:2: clientPort is missing although clientPortAddress is given; add clientPort=2181',
    ],
    [
      `${MINIMAL}minSessionTimeout=100000`,
      'zoo.cfg:3: minSessionTimeout=100000 is above maxSessionTimeout=60000 (20 ticks); lower the one or raise the other',
    ],
    [
      `${MINIMAL}maxSessionTimeout=1000`,
      'zoo.cfg:3: minSessionTimeout=6000 (2 ticks) is above maxSessionTimeout=1000; lower the one or raise the other',
    ],
    [
      `${MINIMAL}server.x=a:2888:3888`,
      'zoo.cfg:3: server.x has no number after the dot; write server.1, server.2 and so on',
    ],
    [
      `${MINIMAL}server.1=a:2888:2888`,
      'zoo.cfg:3: server.1=a:2888:2888 uses port 2888 for peers and for elections; they must differ; write server.N=host:port:electionPort[:participant|observer][;[address:]clientPort][;[address:]secureClientPort]',
    ],
    [
      `${MINIMAL}${SASL_LINE}\nsessionRequireClientSASLAuth=true\n${MEMBERS}`,
      'zoo.cfg:4: sessionRequireClientSASLAuth=true: no client could authenticate, because java.security.auth.login.config is missing; add java.security.auth.login.config=<file with the section Server>',
    ],
    [
      `${MINIMAL}sessionRequireClientSASLAuth=true\njava.security.auth.login.config=/jaas`,
      `zoo.cfg:3: sessionRequireClientSASLAuth=true needs the scheme sasl; add ${SASL_LINE}`,
    ],
    [
      `${MINIMAL}enforce.auth.enabled=true`,
      'zoo.cfg:3: enforce.auth.schemes is missing; add enforce.auth.schemes=digest, or disable enforce.auth.enabled',
    ],
    [
      `${MINIMAL}enforce.auth.enabled=true\nenforce.auth.schemes=digest,sasl`,
      `zoo.cfg:4: enforce.auth.schemes names sasl, which is not available; add ${SASL_LINE}`,
    ],
  ];
  for (const [text, problem] of cases) assert.deepEqual(problems(text), [problem]);
});

test('parseConfig names the -D property when its value is invalid', () => {
  assert.deepEqual(problems(MINIMAL, { 'zookeeper.cnxTimeout': 'long' }), [
    '-Dzookeeper.cnxTimeout: cnxTimeout=long is not accepted; write a whole number from 1 (connect timeout for leader election connections in ms)',
  ]);
});

test('parseConfig returns warnings about accepted settings', () => {
  const cases: readonly [lines: string, properties: Record<string, string>, warning: string][] = [
    ['clientport=2182', {}, 'zoo.cfg:3: clientport is not a known key; did you mean clientPort?'],
    ['foo=1', {}, 'zoo.cfg:3: foo is not a known key; it has no effect'],
    ['//limits', {}, 'zoo.cfg:3: //limits is not a known key; a comment begins with #'],
    [
      'tickTime=1000\ntickTime=2000',
      {},
      'zoo.cfg:4: tickTime takes precedence over tickTime in line 3, as in Apache ZooKeeper; remove one of them',
    ],
    [
      'maxCnxns=1',
      { 'zookeeper.maxCnxns': '2' },
      'zoo.cfg:3: maxCnxns takes precedence over -Dzookeeper.maxCnxns, as in Apache ZooKeeper; remove one of them',
    ],
    [
      'requestThrottleLimit=4',
      {},
      'zoo.cfg:3: requestThrottleLimit works here, but Apache ZooKeeper reads request_throttle_max_requests and ignores this',
    ],
    [
      'jute.maxbuffer=4194304',
      {},
      'zoo.cfg:3: jute.maxbuffer works here, but Apache ZooKeeper reads it from -Djute.maxbuffer only and ignores this',
    ],
    [
      'zookeeper.maxCnxns=4',
      {},
      'zoo.cfg:3: zookeeper.maxCnxns works here, but Apache ZooKeeper reads maxCnxns and ignores this',
    ],
    [
      'autopurge.snapRetainCount=2',
      {},
      'zoo.cfg:3: autopurge.snapRetainCount=2 is too small; 3 is used',
    ],
    [
      'forceSync=no',
      {},
      'zoo.cfg:3: forceSync=no: a power cut loses acknowledged writes; remove the line',
    ],
    [
      'skipACL=yes',
      {},
      'zoo.cfg:3: skipACL=yes: every client can read and change everything; remove the line',
    ],
    [
      '4lw.commands.whitelist=mntrr',
      {},
      'zoo.cfg:3: mntrr is not a four-letter word; did you mean mntr?',
    ],
    [
      'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      {},
      'zoo.cfg:3: authProvider.1: no client can authenticate by SASL, because java.security.auth.login.config is missing; add java.security.auth.login.config=<file with the section Server>',
    ],
    [
      '',
      { 'znode.container.checkInterval': '1' },
      '-Dznode.container.checkInterval: znode.container.checkInterval is not a known key; did you mean znode.container.checkIntervalMs?',
    ],
  ];
  for (const [lines, properties, warning] of cases) {
    assert.deepEqual(warnings(lines, properties), [warning]);
  }
});

test('parseConfig returns no warning when a key has its default or is repeated with the same value', () => {
  const lines = `admin.enableServer=true
sslQuorum=false
standaloneEnabled=true
autopurge.purgeInterval=0
peerType=participant
tickTime=2000
tickTime=2000
initLimit=10
syncLimit=5
server.1=localhost:2888:3888
`;
  assert.deepEqual(warnings(lines), []);
  assert.deepEqual(warnings('admin.enableServer=false'), []);
});

test('parseConfig lists the keys that apply only to Java, as written', () => {
  const parsed = parse(
    `${MINIMAL}serverCnxnFactory=x\nnio.numWorkerThreads=many\njmx.log4j.disable=true`,
    {
      'zookeeper.log.file': 'zookeeper.log',
      'java.net.preferIPv4Stack': 'true',
    },
  );
  assert.deepEqual(parsed.notApplicable, [
    'log.file',
    'java.net.preferIPv4Stack',
    'serverCnxnFactory',
    'nio.numWorkerThreads',
    'jmx.log4j.disable',
  ]);
  assert.deepEqual(parsed.warnings, []);
});

test('parseConfig uses the same setting as Apache ZooKeeper when a key is set several times', () => {
  const cases: readonly [
    lines: string,
    properties: Record<string, string>,
    expected: Partial<Config>,
  ][] = [
    ['maxCnxns=1\nmaxCnxns=2', {}, { maxCnxns: 2 }],
    ['maxCnxns=1', { 'zookeeper.maxCnxns': '2' }, { maxCnxns: 1 }],
    ['', { 'zookeeper.maxCnxns': '2' }, { maxCnxns: 2 }],
    ['', { maxCnxns: '2' }, { maxCnxns: 2 }],
    ['', { tickTime: '100' }, { tickTimeMs: 100 }],
    ['jute.maxbuffer=5000', { 'jute.maxbuffer': '6000' }, { juteMaxBufferBytes: 6000 }],
    ['jute.maxbuffer=5000', {}, { juteMaxBufferBytes: 5000 }],
    ['throttledOpWaitTime=5\nthrottled_op_wait_time=6', {}, { throttledOpWaitMs: 6 }],
    ['throttled_op_wait_time=6\nthrottledOpWaitTime=5', {}, { throttledOpWaitMs: 6 }],
    [
      'throttledOpWaitTime=5',
      { 'zookeeper.throttled_op_wait_time': '6' },
      { throttledOpWaitMs: 6 },
    ],
  ];
  for (const [lines, properties, expected] of cases) {
    const changed = config(lines, properties);
    for (const [field, value] of Object.entries(expected)) {
      assert.equal(
        changed[field as keyof Config],
        value,
        `${field} of ${lines} and ${JSON.stringify(properties)}`,
      );
    }
  }
});

test('quickStartConfig uses port 2181 and ./data', () => {
  const { config: quick, warnings: quickWarnings } = quickStartConfig(new Map());
  assert.deepEqual(
    [quick.file, quick.clientPort, quick.dataDir, quick.maxClientCnxns, quickWarnings],
    [null, 2181, './data', 60, []],
  );
  const moved = quickStartConfig(
    new Map([
      ['zookeeper.clientPort', '2182'],
      ['dataDir', '/d'],
    ]),
  );
  assert.deepEqual(
    [moved.config.clientPort, moved.config.dataDir, moved.warnings],
    [2182, '/d', []],
  );
});

test('configFromArguments sets no limit of connections from one address', () => {
  const given = { clientPort: 2182, dataDir: '/d', tickTimeMs: null, maxClientCnxns: null };
  const few = configFromArguments(given, new Map([['maxCnxns', '7']])).config;
  assert.deepEqual(
    [few.file, few.clientPort, few.dataDir, few.tickTimeMs, few.maxClientCnxns, few.maxCnxns],
    [null, 2182, '/d', 3000, 0, 7],
  );
  const all = configFromArguments(
    { ...given, tickTimeMs: 500, maxClientCnxns: 5 },
    new Map(),
  ).config;
  assert.deepEqual([all.tickTimeMs, all.maxClientCnxns, all.maxSessionTimeoutMs], [500, 5, 10_000]);
});

test('configFromArguments reports invalid arguments without a place', () => {
  assert.throws(
    () =>
      configFromArguments(
        { clientPort: 70_000, dataDir: '/d', tickTimeMs: null, maxClientCnxns: null },
        new Map(),
      ),
    {
      message:
        'clientPort=70000 is not accepted; write a whole number from 0 to 65535 (port for clients)',
    },
  );
});

test('withMyid reads the number in the first line', () => {
  const base = config('server.3=zk3:2888:3888;10.0.0.3:2181');
  assert.equal(withMyid(base, null), base);
  assert.equal(withMyid(base, '7\n').serverId, 7);
  assert.equal(withMyid(base, '7\n').clientPortAddress, null);
  assert.equal(withMyid(base, ' 3 \r\nrest').clientPortAddress, '10.0.0.3');
});

test('withMyid names the file when myid is invalid', () => {
  const cases: readonly [text: string, message: string][] = [
    ['', '/data/myid: is empty; write this server’s number from its server line, 1 to 255'],
    [
      'zk1\n',
      '/data/myid: "zk1" is not a number; write this server’s number from its server line, 1 to 255',
    ],
  ];
  const member = config('initLimit=10\nsyncLimit=5\nserver.1=a:2888:3888\nserver.2=b:2888:3888');
  for (const [text, message] of cases) assert.throws(() => withMyid(member, text), { message });
  assert.throws(() => withMyid(config('server.3=zk3:2888:3888;2182'), '3'), {
    message: 'zoo.cfg: clientPort=2181 but server.3 says 2182; make them equal',
  });
});

test('withMyid ignores a myid without a number when the server is standalone', () => {
  const standalone = config();
  for (const text of ['-1\n', '', 'zk1']) {
    assert.equal(withMyid(standalone, text), standalone, text);
  }
  // Apache ZooKeeper uses -1 for a server without a number.
  assert.deepEqual(warningsOfMember(standalone, '-1\n'), []);
  assert.deepEqual(
    warningsOfMember(standalone, 'zk1').map(({ message }) => message),
    [
      '/data/myid: "zk1" is not a number, and a standalone server does without; remove the file, or write a number',
    ],
  );
});

test('withMyid takes the client port from the server line when clientPort is absent', () => {
  const parsed = parse('dataDir=/data\nserver.1=zk1:2888:3888;10.0.0.1:2183');
  assert.deepEqual([parsed.config.clientPort, parsed.config.clientPortAddress], [2183, '10.0.0.1']);
});

test('parseConfig warns of enforce.auth.schemes without enforce.auth.enabled', () => {
  assert.deepEqual(warnings('enforce.auth.schemes=digest'), [
    'zoo.cfg:3: enforce.auth.schemes has no effect: clients need not authenticate; add enforce.auth.enabled=true',
  ]);
  assert.deepEqual(warnings('enforce.auth.schemes=digest\nenforce.auth.enabled=false'), []);
});

test('parseConfig warns of ensembleAuthName without its provider', () => {
  const provider =
    'authProvider.ensemble=org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider';
  assert.deepEqual(warnings('ensembleAuthName=prod'), [
    `zoo.cfg:3: ensembleAuthName has no effect, and a client that presents any name is rejected; add ${provider}`,
  ]);
  assert.deepEqual(warnings(`ensembleAuthName=prod\n${provider}`), []);
});

test('parseConfig refuses an audit.excludeSetData that is no path', () => {
  assert.deepEqual(problems(`${MINIMAL}audit.enable=true\naudit.excludeSetData=/a,b`), [
    'zoo.cfg:4: audit.excludeSetData: b is not the path of a znode; write paths such as /okapi-vip, separated by commas',
  ]);
});

test('autopurge.purgeInterval has the units of Apache ZooKeeper 3.10', () => {
  const hours = (value: string) =>
    parseConfig(`dataDir=/d\nclientPort=1\nautopurge.purgeInterval=${value}`, {
      file: 'zoo.cfg',
      systemProperties: new Map(),
    }).config.purgeIntervalHours;
  const values = ['2', '30m', '030M', '900s', '1800000ms', '3H', '2d', '0m', '-1h', '0xd'];
  assert.deepEqual(values.map(hours), [2, 0.5, 0.5, 0.25, 0.5, 3, 48, null, null, 13]);
  for (const value of ['m', '1.5h', '30 m', '30min', '1w', '1h30m']) {
    assert.throws(() => hours(value), /is not accepted.*as in 30m/, value);
  }
});

test('ensembleAuthName without its provider causes a warning that names it', () => {
  const warnings = (more: string) =>
    parseConfig(`dataDir=/d\nclientPort=1\nensembleAuthName=a\n${more}`, {
      file: 'zoo.cfg',
      systemProperties: new Map(),
    }).warnings;
  const [, remedy = ''] = warnings('')[0]!.message.split('; add ');
  assert.deepEqual(warnings(remedy), []);
});
