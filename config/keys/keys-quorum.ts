import {
  boolean,
  type ConfigKey,
  integer,
  later,
  notApplicable,
  own,
  refused,
  text,
  used,
} from './key.ts';

/** Default of `learnerQueueLimitInKb`, if the machine has enough memory. */
export const LEARNER_QUEUE_BYTES: number = 128 << 20;

const packetLog = later('the log of packets');
const testHooks = later('hooks for tests');

/** Keys of the communication between the servers of an ensemble. */
export const QUORUM_KEYS: readonly ConfigKey[] = [
  used(
    'cnxTimeout',
    integer(5000, { min: 1 }),
    'connect timeout for leader election connections in ms',
  ),
  notApplicable('quorumCnxnTimeoutMs', 'read timeout while an election connection is being set up'),
  used(
    'electionPortBindRetry',
    integer(3, { min: 0 }),
    'number of times to retry binding the election port; 0: unlimited',
  ),
  used(
    'fastleader.minNotificationInterval',
    integer(200, { min: 1 }),
    'initial interval in ms before a server resends its vote',
  ),
  used(
    'fastleader.maxNotificationInterval',
    integer(60_000, { min: 1 }),
    'maximum interval in ms between resent votes',
  ),
  used(
    'leader.maxTimeToWaitForEpoch',
    integer(-1),
    'time in ms after which a new leader without a quorum steps down if a voter is still LOOKING; -1: only initLimit applies',
    {
      aliases: ['maxTimeToWaitForEpoch'],
    },
  ),
  used(
    'leader.maxConcurrentSnapSyncs',
    integer(10, { min: 1 }),
    'maximum number of followers that receive a snapshot at the same time',
    {
      aliases: ['maxConcurrentSnapSyncs'],
    },
  ),
  used(
    'leader.maxConcurrentDiffSyncs',
    integer(100, { min: 1 }),
    'maximum number of followers that receive transactions from the log at the same time',
    {
      aliases: ['maxConcurrentDiffSyncs'],
    },
  ),
  notApplicable('leader.ackLoggingFrequency', 'sampling frequency for acknowledgement latency'),
  used(
    'leaderConnectDelayDuringRetryMs',
    integer(100, { min: 0 }),
    'delay in ms between attempts to connect to the leader',
  ),
  notApplicable('leader.closeSocketAsync', 'close learner connections on a separate thread'),
  notApplicable('learner.closeSocketAsync', 'close the leader connection on a separate thread'),
  notApplicable('learner.asyncSending', 'send to the leader on a separate thread'),
  own(
    'declaredSize',
    text(),
    'reconfigure the ensemble automatically to the first N server lines; the value is N, a file containing N, or statefulset/NAME',
  ),
  own(
    'witness',
    text(),
    'ids of the witnesses (participants that vote but store no data), separated by commas',
  ),
  used('forceSnapshotSync', boolean(false), 'always send snapshots to followers'),
  own('rebalanceClients', boolean(false), 'rebalance client connections 10 s after a member joins'),
  own(
    'learnerQueueLimitInKb',
    integer(LEARNER_QUEUE_BYTES / 1024, { min: 1, max: Number.MAX_SAFE_INTEGER / 1024 }),
    'send queue size in KiB above which a follower is disconnected, unless the quorum needs it; the default is lower with less than 1 GiB of memory',
  ),
  notApplicable(
    'forward_learner_requests_to_commit_processor_disabled',
    'a follower’s requests bypass the commit processor',
  ),
  notApplicable(
    'follower.skipLearnerRequestToNextProcessor',
    'an observer’s requests bypass the next processor',
  ),
  used(
    'observer.reconnectDelayMs',
    integer(0, { floor: 0 }),
    'delay in ms before an observer reconnects',
  ),
  used(
    'observer.election.DelayMs',
    integer(200, { min: 0 }),
    'maximum delay in ms before an observer looks for a leader',
  ),
  used(
    'observerMasterPort',
    integer(0, { max: 65_535 }),
    'port on which a follower serves observers; 0: none',
  ),
  used(
    'observerMaster.sizeLimit',
    integer(33_554_432, { min: 1 }),
    'send queue size in bytes above which a follower disconnects an observer',
  ),
  used(
    'oraclePath',
    text(),
    'oracle file for an ensemble of two voters; if it begins with 1, this voter may continue alone',
  ),
  used(
    'multiAddress.enabled',
    boolean(false),
    'accept multiple addresses per server in reconfig requests; server lines always accept them',
  ),
  notApplicable('multiAddress.reachabilityCheckEnabled', 'check which addresses are reachable'),
  notApplicable('multiAddress.reachabilityCheckTimeoutMs', 'timeout for the reachability check'),
  used('quorum.auth.enableSasl', boolean(false), 'enable SASL authentication between servers', {
    protects: true,
  }),
  used(
    'quorum.auth.serverRequireSasl',
    boolean(false),
    'require SASL authentication from connecting servers',
    { protects: true },
  ),
  used(
    'quorum.auth.learnerRequireSasl',
    boolean(false),
    'authenticate when connecting to other servers',
    { protects: true },
  ),
  used(
    'quorum.auth.server.saslLoginContext',
    text('QuorumServer'),
    'JAAS section used to authenticate connecting servers',
    { protects: true, onlyWith: ['quorum.auth.enableSasl'] },
  ),
  used(
    'quorum.auth.learner.saslLoginContext',
    text('QuorumLearner'),
    'JAAS section with the credentials that this server presents',
    { protects: true, onlyWith: ['quorum.auth.enableSasl'] },
  ),
  used(
    'quorum.auth.kerberos.servicePrincipal',
    text('zkquorum/localhost'),
    'service principal of the other servers; _HOST is replaced with the host in each server line',
  ),
  own(
    'quorum.auth.kerberos.trustedRealms',
    text(),
    'realms accepted for members in addition to this server’s realm, separated by commas',
  ),
  own(
    'quorum.auth.kerberos.trustedPrincipals',
    text(),
    'principals that may connect as any server, separated by commas',
  ),
  notApplicable('quorum.cnxn.threads.size', 'number of threads for authenticating peers'),
  used(
    'kerberos.canonicalizeHostNames',
    boolean(false),
    'use canonical host names in server principals',
  ),
  notApplicable('commitProcessor.numWorkerThreads', 'number of commit processor worker threads'),
  notApplicable('commitProcessor.maxReadBatchSize', 'maximum number of reads between commits'),
  notApplicable('commitProcessor.maxCommitBatchSize', 'maximum number of commits between reads'),
  notApplicable('commitProcessor.shutdownTimeout', 'shutdown timeout for the worker threads'),
  packetLog(
    'messageTracker.BufferSize',
    integer(10),
    'number of recent packets kept per peer for logging',
  ),
  packetLog('messageTracker.Enabled', boolean(false), 'keep recent peer packets for logging'),
  refused(
    testHooks('testingonly.initialZxid', text(), 'initial zxid counter of a new leader'),
    'a leader would count from elsewhere',
  ),
  testHooks('test.allowDiscontinuousProposals', boolean(false), 'accept gaps between proposals'),
];
