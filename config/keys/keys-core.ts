import {
  boolean,
  type ConfigKey,
  choice,
  decimal,
  hours,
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
  used('dataDir', text(), 'directory for snapshots and the myid file'),
  used(
    'dataLogDir',
    text(),
    'directory for the transaction log (write-ahead log); default: dataDir',
  ),
  used('clientPort', port(null), 'port for clients'),
  used('clientPortAddress', text(), 'address to listen on for clients; default: all addresses'),
  used('secureClientPort', port(null), 'port for TLS clients', { protects: true }),
  used(
    'secureClientPortAddress',
    text(),
    'address to listen on for TLS clients; default: all addresses',
  ),
  used('clientPortListenBacklog', integer(-1), 'size of the accept backlog; -1: 4096'),
  used(
    'tickTime',
    integer(3000, { min: 1 }),
    'length of a tick in ms, the base unit for session and ensemble timeouts',
  ),
  used(
    'initLimit',
    integer(null, { min: 0 }),
    'timeout in ticks for a follower to connect to the leader, and for a synchronization that makes no progress',
  ),
  used(
    'syncLimit',
    integer(null, { min: 0 }),
    'maximum time in ticks that a follower can lag behind the leader',
  ),
  used(
    'connectToLearnerMasterLimit',
    integer(0),
    'timeout in ticks for a follower to connect to the leader; 0: initLimit',
  ),
  used('minSessionTimeout', integer(-1, { min: -1 }), 'minimum session timeout in ms; -1: 2 ticks'),
  used(
    'maxSessionTimeout',
    integer(-1, { min: -1 }),
    'maximum session timeout in ms; -1: 20 ticks',
  ),
  own(
    'apacheSessionPasswords',
    boolean(false),
    'give new sessions the passwords of Apache ZooKeeper, which any client can compute, so that they survive a rollback to it or to Okapi 0.5.0',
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
    'number of snapshots to keep, along with all logs since the oldest one',
  ),
  used(
    'autopurge.purgeInterval',
    hours(1),
    'purge interval in hours, or with the unit ms, s, m, h or d, as in 30m (at least 1 s is used); a purge also follows each snapshot; 0: never purge',
  ),
  own(
    'autopurge.retainSizeInKb',
    integer(0, { max: Number.MAX_SAFE_INTEGER / 1024 }),
    'total size of logs and snapshots in KiB above which purging keeps fewer snapshots; 0 or less: no limit',
  ),
  own(
    'history.retainHours',
    integer(24, { min: 0 }),
    'hours of history that clients can read and that purging keeps; if you set an autopurge key, purging keeps them only if you also set this key',
  ),
  own(
    'history.retainSizeInKb',
    integer(0, { min: 0, max: Number.MAX_SAFE_INTEGER / 1024 }),
    'maximum size in KiB of the logs and snapshots kept only for history.retainHours; 0: 10% of the disk, at most 4 GiB',
  ),
  own(
    'selfRepair',
    boolean(true),
    'whether a member whose files cannot be loaded, or differ from those of a quorum, sets them aside and receives the data of its leader; false: it does not run',
  ),
  own(
    'history.authors',
    boolean(true),
    'record the address and users of each client that writes, and keep them as long as the logs',
  ),
  used(
    'snapCount',
    integer(100_000, { floor: 2 }),
    'maximum number of transactions between checkpoints',
  ),
  used(
    'snapSizeLimitInKb',
    integer(4_194_304, { max: Number.MAX_SAFE_INTEGER / 1024 }),
    'maximum log growth in KiB between checkpoints; 0: no limit',
  ),
  used(
    'txnLogSizeLimitInKb',
    integer(-1, { max: Number.MAX_SAFE_INTEGER / 1024 }),
    'size in KiB at which the transaction log rolls over to a new file; -1: no limit',
  ),
  used(
    'commitLogCount',
    integer(500, { floor: 500 }),
    'number of recent transactions kept in memory for followers to catch up',
  ),
  used(
    'snapshotSizeFactor',
    decimal(0.33, Number.NEGATIVE_INFINITY, 1),
    'largest backlog, as a fraction of the snapshot size, that a follower receives from the log instead of as a snapshot; negative: never use the log',
  ),
  used(
    'preAllocSize',
    integer(65_536, { max: Number.MAX_SAFE_INTEGER / 1024 }),
    'preallocation size for log files in KiB; 0: no preallocation',
  ),
  used(
    'fsync.warningthresholdms',
    integer(1000, { floor: 0 }),
    'log any fsync that takes longer than this many ms',
  ),
  used(
    'forceSync',
    yesNo(true),
    'fsync the transaction log before acknowledging a write; no: a power failure can lose acknowledged writes',
  ),
  used(
    'jute.maxbuffer',
    integer(0xf_ffff, { min: 1 }),
    'maximum size of a request, and therefore of a znode, in bytes',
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
  used('skipACL', yesNo(false), 'yes: skip all ACL checks'),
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
    'support ClickHouse Keeper requests, and advertise them in /keeper once all members have this setting',
  ),
  own(
    'clickhouse.availabilityZone',
    text(),
    'availability zone published in /keeper/availability_zone, so that ClickHouse can prefer nearby servers',
  ),
  used('emulate353TTLNodes', boolean(false), 'read TTL znodes in the format of version 3.5.3'),
  used(
    '4lw.commands.whitelist',
    text(),
    'allowed four-letter words, separated by commas; *: all. srvr is always allowed, and so is isro with readonlymode.enabled. Default: ruok, srvr, mntr, isro, wchs, dirs, and stat without its list of clients',
  ),
  used('standaloneEnabled', boolean(true), 'false: run a single server as a one-member ensemble'),
  used(
    'reconfigEnabled',
    boolean(false),
    'allow dynamic reconfiguration, which changes the membership at runtime',
  ),
  used('dynamicConfigFile', text(), 'file with the server lines, if they are not in zoo.cfg'),
  used('server.N', text(), 'host:port:electionPort[:role][;[address:]clientPort] of server N', {
    family: /^server\.(?!(principal|realm)$)/,
  }),
  used('group.N', text(), 'ids of the servers in group N of a hierarchical quorum', {
    family: /^group\./,
  }),
  used('weight.N', text(), 'voting weight of server N', { family: /^weight\./ }),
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
    'upgrade a local session to a global one when it creates an ephemeral znode',
  ),
  used(
    'digest.enabled',
    boolean(true),
    'compute a digest of the tree and verify it against the transaction log',
  ),
  used(
    'closeSessionTxn.enabled',
    boolean(true),
    'list the ephemeral znodes of a session in its closeSession transaction',
  ),
  used('serializeLastProcessedZxid.enabled', boolean(true), 'write the last zxid to snapshots'),
  used(
    'snapshot.trust.empty',
    boolean(false),
    'allow startup from transaction logs that have no preceding snapshot',
  ),
  used(
    'snapshot.compression.method',
    choice('', ['', 'gz', 'snappy']),
    'snapshot compression: gz, snappy, or empty for none',
  ),
  used('datadir.autocreate', boolean(true), 'create missing data directories'),
  used(
    'db.autocreate',
    boolean(true),
    'allow startup with an empty database even if the `initialize` file is missing',
  ),
  used('readonlymode.enabled', boolean(false), 'serve read-only clients during quorum loss', {
    jvmOnly: true,
  }),
  used('clientTcpKeepAlive', boolean(false), 'TCP keep-alive on client connections'),
  own(
    'socketThreads',
    integerOrAuto(0, 64),
    'number of threads that handle client connections and serve reads; 0: use the main thread; auto: based on CPUs and memory',
  ),
  notApplicable('tcpKeepAlive', 'TCP keep-alive on election connections; always enabled'),
  used(
    'znode.container.checkIntervalMs',
    integer(60_000, { min: 1 }),
    'interval in ms between checks for empty containers and expired TTL znodes',
    {
      jvmOnly: true,
    },
  ),
  used(
    'znode.container.maxPerMinute',
    integer(10_000, { min: 1 }),
    'maximum number of container and TTL znodes removed per minute',
    {
      jvmOnly: true,
    },
  ),
  used(
    'znode.container.maxNeverUsedIntervalMs',
    integer(0, { max: Number.MAX_SAFE_INTEGER }),
    'age in ms at which a container that never had a child is removed; 0: never',
    { jvmOnly: true },
  ),
  notApplicable('leader.nodelay', 'TCP_NODELAY on leader connections; always enabled', {
    jvmOnly: true,
  }),
  notApplicable('follower.nodelay', 'TCP_NODELAY on follower connections; always enabled', {
    jvmOnly: true,
  }),
];
