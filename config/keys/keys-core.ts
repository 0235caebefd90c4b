import { notApplicable, own, used } from './key.ts';
import {
  atLeastZero,
  boolean,
  choice,
  decimal,
  hours,
  integer,
  integerOrAuto,
  kib,
  limit,
  list,
  MAX_KIB,
  named,
  PORT,
  text,
  unlessNegative,
  yesNo,
} from './value-types.ts';

/** The most common keys. */
export const CORE_KEYS = [
  used('dataDir', text(), { meaning: 'directory for snapshots and the myid file' }),
  used('dataLogDir', text(), {
    meaning: 'directory for the transaction log (write-ahead log); default: dataDir',
  }),
  used('clientPort', integer(null, PORT), { meaning: 'port for clients', shared: 'access' }),
  used('clientPortAddress', text(), {
    meaning: 'address to listen on for clients; default: all addresses',
  }),
  used('secureClientPort', integer(null, PORT), {
    meaning: 'port for TLS clients',
    protects: true,
  }),
  used('secureClientPortAddress', text(), {
    meaning: 'address to listen on for TLS clients; default: all addresses',
  }),
  used('clientPortListenBacklog', limit(integer(-1)), {
    meaning: 'size of the accept backlog; -1: 4096',
    field: 'listenBacklog',
  }),
  // Sessions expire, and leaders are replaced, by the ticks of different servers.
  used('tickTime', integer(3000, { min: 1 }), {
    meaning: 'length of a tick in ms, the base unit for session and ensemble timeouts',
    field: 'tickTimeMs',
    shared: 'critical',
  }),
  used('initLimit', integer(null, { min: 0 }), {
    meaning:
      'timeout in ticks for a follower to connect to the leader, and for a synchronization that makes no progress',
    shared: 'minor',
  }),
  used('syncLimit', integer(null, { min: 0 }), {
    meaning: 'maximum time in ticks that a follower can lag behind the leader',
    shared: 'critical',
  }),
  used('connectToLearnerMasterLimit', limit(integer(0)), {
    meaning:
      'longest time in ticks for a follower to connect to the leader; 0: initLimit. A silent Okapi leader is given up sooner',
  }),
  used('minSessionTimeout', integer(-1, { min: -1 }), {
    meaning: 'minimum session timeout in ms; -1: 2 ticks',
    shared: 'minor',
  }),
  used('maxSessionTimeout', integer(-1, { min: -1 }), {
    meaning: 'maximum session timeout in ms; -1: 20 ticks',
    shared: 'minor',
    reloads: true,
  }),
  own('apacheSessionPasswords', boolean(false), {
    meaning:
      'give new sessions the passwords of Apache ZooKeeper, which any client can compute, so that they survive a rollback',
    field: 'keepsApachePasswords',
    shared: 'access',
  }),
  used('maxClientCnxns', atLeastZero(integer(60)), {
    meaning: 'maximum number of connections from one address; 0: unlimited',
    field: 'maxClientCnxns',
    reloads: true,
  }),
  used('maxCnxns', atLeastZero(integer(0)), {
    meaning: 'maximum number of connections; 0: unlimited',
    field: 'maxCnxns',
    reloads: true,
  }),
  used('autopurge.snapRetainCount', integer(3, { floor: 3 }), {
    meaning: 'number of snapshots to keep, along with all logs since the oldest one',
    field: 'snapRetainCount',
  }),
  used('autopurge.purgeInterval', limit(hours(1)), {
    meaning:
      'purge interval in hours, or with the unit ms, s, m, h or d, as in 30m (at least 1 s is used); a purge also follows each snapshot; 0: never purge',
    field: 'purgeIntervalHours',
  }),
  own('autopurge.retainSizeInKb', kib(limit(integer(0, { max: MAX_KIB }))), {
    meaning:
      'total size of logs and snapshots in KiB above which purging keeps fewer snapshots; 0 or less: no limit',
    field: 'retainBytes',
  }),
  own('history.retainHours', integer(24, { min: 0 }), {
    meaning:
      'hours of history that clients can read and that purging keeps; if you set an autopurge key, purging keeps them only if you also set this key',
    field: 'http.openHistoryHours',
    shared: 'access',
  }),
  own('history.retainSizeInKb', kib(limit(integer(0, { min: 0, max: MAX_KIB }))), {
    meaning:
      'maximum size in KiB of the logs and snapshots kept only for history.retainHours; 0: 10% of the disk, at most 4 GiB',
    field: 'historyBytes',
  }),
  own('selfRepair', boolean(true), {
    meaning:
      'whether a member whose files cannot be loaded, or differ from those of a quorum, sets them aside and receives the data of its leader; false: it does not run',
    field: 'selfRepair',
  }),
  own('history.authors', boolean(true), {
    meaning:
      'record the address and users of each client that writes, and keep them as long as the logs',
    field: 'recordsAuthors',
    shared: 'access',
  }),
  used('snapCount', integer(100_000, { floor: 2 }), {
    meaning: 'maximum number of transactions between checkpoints; large ones count as several',
    field: 'snapCount',
  }),
  used('snapSizeLimitInKb', kib(limit(integer(4_194_304, { max: MAX_KIB }))), {
    meaning: 'maximum log growth in KiB between checkpoints; 0: no limit',
    field: 'snapSizeLimitBytes',
  }),
  used('txnLogSizeLimitInKb', kib(limit(integer(-1, { max: MAX_KIB }))), {
    meaning: 'size in KiB at which the transaction log rolls over to a new file; -1: no limit',
    field: 'txnLogSizeLimitBytes',
  }),
  used('commitLogCount', integer(500, { floor: 500 }), {
    meaning: 'number of recent transactions kept in memory for followers to catch up',
    field: 'ensemble.commitLogCount',
  }),
  used('snapshotSizeFactor', unlessNegative(decimal(0.33, Number.NEGATIVE_INFINITY, 1)), {
    meaning:
      'largest backlog, as a fraction of the snapshot size, that a follower receives from the log instead of as a snapshot; negative: never use the log',
    field: 'ensemble.snapshotSizeFactor',
  }),
  used('preAllocSize', kib(atLeastZero(integer(65_536, { max: MAX_KIB }))), {
    meaning: 'preallocation size for log files in KiB; 0: no preallocation',
    field: 'preAllocBytes',
  }),
  used('fsync.warningthresholdms', integer(1000, { floor: 0 }), {
    meaning: 'log any fsync that takes longer than this many ms',
    field: 'fsyncWarningMs',
    reloads: true,
  }),
  used('forceSync', yesNo(true), {
    meaning:
      'fsync the transaction log before acknowledging a write; no: a power failure can lose acknowledged writes',
    field: 'forceSync',
  }),
  used('jute.maxbuffer', integer(0xf_ffff, { min: 1 }), {
    meaning: 'maximum size of a request, and therefore of a znode, in bytes',
    field: 'juteMaxBufferBytes',
    shared: 'critical',
    jvmOnly: true,
  }),
  used('jute.maxbuffer.extrasize', integer(null, { floor: 1024 }), {
    meaning: 'bytes by which a transaction can exceed jute.maxbuffer; default: jute.maxbuffer',
    shared: 'minor',
  }),
  used('globalOutstandingLimit', integer(1000, { min: 0 }), {
    meaning: 'number of pending requests above which the server stops reading from clients',
    field: 'globalOutstandingLimit',
    reloads: true,
  }),
  used('skipACL', yesNo(false), {
    meaning: 'yes: skip all ACL checks',
    field: 'skipAcl',
    shared: 'critical',
  }),
  used('enforceQuota', boolean(false), {
    meaning: 'reject writes that exceed a hard quota, and log those that exceed a soft one',
    field: 'enforceQuota',
    shared: 'critical',
    reloads: true,
  }),
  used('extendedTypesEnabled', boolean(false), {
    meaning: 'enable TTL znodes; with clickhouse.enabled, the default is true',
    shared: 'critical',
  }),
  // One member without this key takes the feature flags from ClickHouse on all.
  own('clickhouse.enabled', boolean(false), {
    meaning:
      'support ClickHouse Keeper requests, and advertise them in /keeper once all members have this setting',
    shared: 'critical',
  }),
  own('clickhouse.availabilityZone', text(), {
    meaning:
      'availability zone published in /keeper/availability_zone, so that ClickHouse can prefer nearby servers',
  }),
  used('emulate353TTLNodes', boolean(false), {
    meaning: 'read TTL znodes in the format of version 3.5.3',
    field: 'emulate353TtlNodes',
    shared: 'critical',
  }),
  used('4lw.commands.whitelist', list(), {
    meaning:
      'comma-separated four-letter words to allow; *: all. srvr is always allowed, and so is isro with readonlymode.enabled. Default: ruok, srvr, mntr, isro, wchs, dirs, and stat without its list of clients',
    shared: 'access',
    reloads: true,
  }),
  used('standaloneEnabled', boolean(true), {
    meaning: 'false: run a single server as a one-member ensemble',
    field: 'ensemble.standaloneEnabled',
    shared: 'minor',
  }),
  used('reconfigEnabled', boolean(false), {
    meaning: 'allow dynamic reconfiguration, which changes the membership at runtime',
    field: 'reconfigEnabled',
    shared: 'critical',
  }),
  used('dynamicConfigFile', text(), {
    meaning: 'file with the server lines, if they are not in zoo.cfg',
  }),
  used('server.N', text(), {
    meaning: 'host:port:electionPort[:role][;[address:]clientPort] of server N',
    family: /^server\.(?!(principal|realm)$)/,
  }),
  used('group.N', text(), {
    meaning: 'ids of the servers in group N of a hierarchical quorum',
    family: /^group\./,
  }),
  used('weight.N', text(), { meaning: 'voting weight of server N', family: /^weight\./ }),
  used('peerType', choice('participant', ['participant', 'observer']), {
    meaning: 'role of this server',
  }),
  used('syncEnabled', boolean(true), { meaning: 'whether an observer writes logs and snapshots' }),
  used('observer.syncEnabled', boolean(true), {
    meaning: 'whether an observer writes logs and snapshots; takes precedence over syncEnabled',
  }),
  used('electionAlg', integer(3, { min: 3, max: 3 }), {
    meaning: 'election algorithm; only 3 exists',
  }),
  used('leaderServes', yesNo(true), {
    meaning: 'no: the leader accepts no clients',
    field: 'ensemble.leaderServes',
  }),
  used('quorumListenOnAllIPs', boolean(false), {
    meaning: 'listen for other servers on all addresses',
    field: 'ensemble.listensOnAllIps',
  }),
  used('localSessionsEnabled', boolean(false), {
    meaning: 'enable sessions that exist only on one server of an ensemble',
    field: 'localSessionsEnabled',
    shared: 'critical',
  }),
  used('localSessionsUpgradingEnabled', boolean(false), {
    meaning: 'upgrade a local session to a global one when it creates an ephemeral znode',
    field: 'localSessionsUpgradingEnabled',
    shared: 'critical',
  }),
  used('digest.enabled', boolean(true), {
    meaning: 'compute a digest of the tree and verify it against the transaction log',
    field: 'digestEnabled',
    shared: 'minor',
  }),
  used('closeSessionTxn.enabled', boolean(true), {
    meaning: 'list the ephemeral znodes of a session in its closeSession transaction',
    field: 'closeSessionTxnEnabled',
    shared: 'minor',
  }),
  used('serializeLastProcessedZxid.enabled', boolean(true), {
    meaning: 'write the last zxid to snapshots',
    field: 'serializeLastProcessedZxid',
  }),
  used('snapshot.trust.empty', boolean(false), {
    meaning: 'allow startup from transaction logs that have no preceding snapshot',
    field: 'trustEmptySnapshot',
  }),
  used('snapshot.compression.method', named('', { '': 'none', gz: 'gz', snappy: 'snappy' }), {
    meaning: 'snapshot compression: gz, snappy, or empty for none',
    field: 'snapshotCompression',
  }),
  used('datadir.autocreate', boolean(true), {
    meaning: 'create missing data directories',
    field: 'datadirAutocreate',
  }),
  used('db.autocreate', boolean(true), {
    meaning: 'allow startup with an empty database even if the `initialize` file is missing',
    field: 'dbAutocreate',
  }),
  used('readonlymode.enabled', boolean(false), {
    meaning: 'serve read-only clients during quorum loss',
    field: 'readOnlyModeEnabled',
    shared: 'access',
    jvmOnly: true,
  }),
  used('clientTcpKeepAlive', boolean(false), {
    meaning: 'TCP keep-alive on client connections',
    field: 'tcpKeepAlive',
  }),
  own('socketThreads', integerOrAuto(0, 64), {
    meaning:
      'number of threads that handle client connections and serve reads; 0: use the main thread; auto: based on CPUs and memory',
    field: 'socketThreads',
  }),
  notApplicable('tcpKeepAlive', 'TCP keep-alive on election connections; always enabled'),
  used('znode.container.checkIntervalMs', integer(60_000, { min: 1 }), {
    meaning: 'interval in ms between checks for empty containers and expired TTL znodes',
    field: 'container.checkIntervalMs',
    jvmOnly: true,
  }),
  used('znode.container.maxPerMinute', integer(10_000, { min: 1 }), {
    meaning: 'maximum number of container and TTL znodes removed per minute',
    field: 'container.maxPerMinute',
    jvmOnly: true,
  }),
  used(
    'znode.container.maxNeverUsedIntervalMs',
    limit(integer(0, { max: Number.MAX_SAFE_INTEGER })),
    {
      meaning: 'age in ms at which a container that never had a child is removed; 0: never',
      field: 'container.maxNeverUsedMs',
      shared: 'critical',
      jvmOnly: true,
    },
  ),
  notApplicable('leader.nodelay', 'TCP_NODELAY on leader connections; always enabled', {
    jvmOnly: true,
  }),
  notApplicable('follower.nodelay', 'TCP_NODELAY on follower connections; always enabled', {
    jvmOnly: true,
  }),
];
