import {
  boolean,
  type ConfigKey,
  choice,
  decimal,
  integer,
  integerOrAuto,
  notApplicable,
  own,
  port,
  text,
  used,
  yesNo,
} from './key.ts';

/** The most common keys. */
export const CORE_KEYS: readonly ConfigKey[] = [
  used('dataDir', text(), 'directory of snapshots and of myid'),
  used('dataLogDir', text(), 'directory of transaction logs; default: dataDir'),
  used('clientPort', port(null), 'port for clients'),
  used('clientPortAddress', text(), 'address to listen on for clients; default: all addresses'),
  used('secureClientPort', port(null), 'port for clients that use TLS', { protects: true }),
  used(
    'secureClientPortAddress',
    text(),
    'address to listen on for clients that use TLS; default: all addresses',
  ),
  used('clientPortListenBacklog', integer(-1), 'connections waiting to be accepted; -1: 4096'),
  used('tickTime', integer(3000, { min: 1 }), 'length of a tick in ms, the unit of all timeouts'),
  used(
    'initLimit',
    integer(null, { min: 0 }),
    'ticks in which a follower must connect to the leader, and for which its synchronization may make no progress',
  ),
  used('syncLimit', integer(null, { min: 0 }), 'ticks that a follower can lag behind the leader'),
  used(
    'connectToLearnerMasterLimit',
    integer(0),
    'ticks in which a follower must connect to the leader; 0: initLimit',
  ),
  used(
    'minSessionTimeout',
    integer(-1, { min: -1 }),
    'shortest session timeout in ms; -1: 2 ticks',
  ),
  used(
    'maxSessionTimeout',
    integer(-1, { min: -1 }),
    'longest session timeout in ms; -1: 20 ticks',
  ),
  used(
    'maxClientCnxns',
    integer(60),
    'maximum number of connections from one address; 0: unlimited',
  ),
  used('maxCnxns', integer(0), 'maximum number of connections; 0: unlimited'),
  used(
    'autopurge.snapRetainCount',
    integer(3, { floor: 3 }),
    'number of snapshots to keep, with all logs after the oldest of them',
  ),
  used(
    'autopurge.purgeInterval',
    integer(1),
    'hours between purges, which also follow each snapshot; 0: never purge',
  ),
  own(
    'autopurge.retainSizeInKb',
    integer(0, { max: Number.MAX_SAFE_INTEGER / 1024 }),
    'KiB of logs and snapshots above which purging keeps fewer snapshots; 0 or less: no limit',
  ),
  own(
    'history.retainHours',
    integer(24, { min: 0 }),
    'hours of history that clients can read, as with okapi history; administrators see all that the files have. Purging keeps the files of these hours. If you set an autopurge key, it does so only if you set this key, too',
  ),
  own(
    'history.retainSizeInKb',
    integer(0, { min: 0, max: Number.MAX_SAFE_INTEGER / 1024 }),
    'KiB of logs and snapshots that are kept only for history.retainHours, at most; 0: 10% of the disk, at most 4 GiB',
  ),
  own(
    'history.authors',
    boolean(true),
    'store the address and the users of each client that writes, for as long as the logs',
  ),
  used('snapCount', integer(100_000, { floor: 2 }), 'transactions between checkpoints, at most'),
  used(
    'snapSizeLimitInKb',
    integer(4_194_304, { max: Number.MAX_SAFE_INTEGER / 1024 }),
    'KiB of logs between checkpoints, at most; 0: no limit',
  ),
  used(
    'txnLogSizeLimitInKb',
    integer(-1, { max: Number.MAX_SAFE_INTEGER / 1024 }),
    'KiB above which a new log file begins; -1: no limit',
  ),
  used('commitLogCount', integer(500, { floor: 500 }), 'transactions kept in memory for followers'),
  used(
    'snapshotSizeFactor',
    decimal(0.33, Number.NEGATIVE_INFINITY, 1),
    'part of the snapshot size up to which a follower receives transactions from the log instead of a snapshot; negative: never',
  ),
  used(
    'preAllocSize',
    integer(65_536, { max: Number.MAX_SAFE_INTEGER / 1024 }),
    'KiB that are allocated at a time for a log file; 0: as needed',
  ),
  used(
    'fsync.warningthresholdms',
    integer(1000, { floor: 0 }),
    'ms above which a sync to disk is logged',
  ),
  used('forceSync', yesNo(true), 'no: acknowledge writes before they are on disk'),
  used(
    'jute.maxbuffer',
    integer(0xf_ffff, { min: 1 }),
    'maximum bytes of a request, and so of a znode',
    {
      jvmOnly: true,
    },
  ),
  used(
    'jute.maxbuffer.extrasize',
    integer(null, { floor: 1024 }),
    'bytes by which a transaction can exceed jute.maxbuffer; default: jute.maxbuffer',
  ),
  used(
    'globalOutstandingLimit',
    integer(1000, { min: 0 }),
    'number of pending requests above which the server stops reading from clients',
  ),
  used('skipACL', yesNo(false), 'yes: check no ACLs'),
  used(
    'enforceQuota',
    boolean(false),
    'reject writes that exceed a hard quota, and log those that exceed a soft one',
  ),
  used(
    'extendedTypesEnabled',
    boolean(false),
    'enable TTL znodes; with clickhouse.enabled, the default is true',
  ),
  own(
    'clickhouse.enabled',
    boolean(false),
    'true: answer the requests of ClickHouse Keeper, and announce them in /keeper once all members have this key',
  ),
  own(
    'clickhouse.availabilityZone',
    text(),
    'zone of this server in /keeper/availability_zone, by which ClickHouse can prefer it',
  ),
  used('emulate353TTLNodes', boolean(false), 'read TTL znodes in the format of version 3.5.3'),
  used(
    '4lw.commands.whitelist',
    text(),
    'allowed four-letter words, separated by commas; *: all. srvr is always allowed, and so is isro with readonlymode.enabled. Default: ruok, srvr, mntr, conf, isro, wchs and dirs; also cons and stat, unless clients must authenticate',
  ),
  used('standaloneEnabled', boolean(true), 'false: a single server is an ensemble of one'),
  used(
    'reconfigEnabled',
    boolean(false),
    'allow reconfig requests, which change the members while the servers run',
  ),
  used('dynamicConfigFile', text(), 'file with the server lines, if they are not in zoo.cfg'),
  used('server.N', text(), 'host:port:electionPort[:role][;[address:]clientPort] of server N', {
    family: /^server\.(?!(principal|realm)$)/,
  }),
  used('group.N', text(), 'ids of the servers of group N', { family: /^group\./ }),
  used('weight.N', text(), 'votes of server N', { family: /^weight\./ }),
  used('peerType', choice('participant', ['participant', 'observer']), 'role of this server'),
  used('syncEnabled', boolean(true), 'whether an observer writes logs and snapshots'),
  used(
    'observer.syncEnabled',
    boolean(true),
    'whether an observer writes logs and snapshots; takes precedence over syncEnabled',
  ),
  used('electionAlg', integer(3, { min: 3, max: 3 }), 'election algorithm; only 3 exists'),
  used('leaderServes', yesNo(true), 'no: the leader accepts no clients'),
  used('quorumListenOnAllIPs', boolean(false), 'listen for other servers on all addresses'),
  used(
    'localSessionsEnabled',
    boolean(false),
    'enable sessions that exist only on one server of an ensemble',
  ),
  used(
    'localSessionsUpgradingEnabled',
    boolean(false),
    'make a local session global when it creates an ephemeral',
  ),
  used(
    'digest.enabled',
    boolean(true),
    'compute a digest of the tree, and compare it with that of the log',
  ),
  used(
    'closeSessionTxn.enabled',
    boolean(true),
    'write the ephemerals of a closed session to the log',
  ),
  used('serializeLastProcessedZxid.enabled', boolean(true), 'write the last zxid to snapshots'),
  used('snapshot.trust.empty', boolean(false), 'start with logs that have no snapshot before them'),
  used(
    'snapshot.compression.method',
    choice('', ['', 'gz', 'snappy']),
    'compression of snapshots: gz, snappy or nothing',
  ),
  used('datadir.autocreate', boolean(true), 'create missing data directories'),
  used(
    'db.autocreate',
    boolean(true),
    'start with an empty database without the file `initialize`',
  ),
  used('readonlymode.enabled', boolean(false), 'serve read-only clients without a quorum', {
    jvmOnly: true,
  }),
  used('clientTcpKeepAlive', boolean(false), 'TCP keep-alive on client connections'),
  own(
    'socketThreads',
    integerOrAuto(0, 64),
    'threads that serve the connections of clients and answer reads; 0: the main thread does; auto: by processors and memory',
  ),
  notApplicable('tcpKeepAlive', 'TCP keep-alive on election connections, which always have it'),
  used(
    'znode.container.checkIntervalMs',
    integer(60_000, { min: 1 }),
    'ms between checks for empty containers',
    {
      jvmOnly: true,
    },
  ),
  used(
    'znode.container.maxPerMinute',
    integer(10_000, { min: 1 }),
    'maximum number of containers removed in a minute',
    {
      jvmOnly: true,
    },
  ),
  used(
    'znode.container.maxNeverUsedIntervalMs',
    integer(0, { max: Number.MAX_SAFE_INTEGER }),
    'ms after which a container that never had a child is removed; 0: never',
    { jvmOnly: true },
  ),
  notApplicable('leader.nodelay', 'TCP_NODELAY on the leader’s connections, which always have it', {
    jvmOnly: true,
  }),
  notApplicable(
    'follower.nodelay',
    'TCP_NODELAY on a follower’s connections, which always have it',
    {
      jvmOnly: true,
    },
  ),
];
