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

const packetLog = later('the log of packets');
const testHooks = later('hooks for tests');

/** Keys of the communication between the servers of an ensemble. */
export const QUORUM_KEYS: readonly ConfigKey[] = [
  used(
    'cnxTimeout',
    integer(5000, { min: 1 }),
    'ms in which an election connection must be established',
  ),
  notApplicable(
    'quorumCnxnTimeoutMs',
    'ms of silence before an election connection has its threads',
  ),
  used(
    'electionPortBindRetry',
    integer(3, { min: 0 }),
    'number of retries to listen on the election port; 0: unlimited',
  ),
  used(
    'fastleader.minNotificationInterval',
    integer(200, { min: 1 }),
    'ms before a server first repeats its vote',
  ),
  used(
    'fastleader.maxNotificationInterval',
    integer(60_000, { min: 1 }),
    'maximum ms between repeated votes',
  ),
  used(
    'leader.maxTimeToWaitForEpoch',
    integer(-1),
    'ms after which a new leader without a quorum resigns if a voter is still looking; -1: only initLimit applies',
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
  notApplicable('leader.ackLoggingFrequency', 'acknowledgements between measurements'),
  used(
    'leaderConnectDelayDuringRetryMs',
    integer(100, { min: 0 }),
    'ms between attempts to connect to the leader',
  ),
  notApplicable('leader.closeSocketAsync', 'a thread that closes connections'),
  notApplicable('learner.closeSocketAsync', 'a thread that closes the connection'),
  notApplicable('learner.asyncSending', 'a thread that sends to the leader'),
  own(
    'declaredSize',
    text(),
    'the ensemble changes its members to the first N server lines: N, a file with N, or statefulset/NAME',
  ),
  own('witness', text(), 'ids of the participants that vote without data, separated by commas'),
  used('forceSnapshotSync', boolean(false), 'always send snapshots to followers'),
  own(
    'rebalanceClients',
    boolean(false),
    '10 s after a member has joined, move clients from fuller members',
  ),
  own(
    'learnerQueueLimitInKb',
    integer(131_072, { min: 1, max: Number.MAX_SAFE_INTEGER / 1024 }),
    'KiB of unsent data above which a follower is disconnected, unless the quorum needs it; the default is lower with less than 1 GiB of memory',
  ),
  notApplicable(
    'forward_learner_requests_to_commit_processor_disabled',
    'a follower’s requests bypass the commit processor',
  ),
  notApplicable(
    'follower.skipLearnerRequestToNextProcessor',
    'an observer’s requests bypass the next processor',
  ),
  used('observer.reconnectDelayMs', integer(0, { floor: 0 }), 'ms before an observer reconnects'),
  used(
    'observer.election.DelayMs',
    integer(200, { min: 0 }),
    'maximum ms before an observer looks for a leader',
  ),
  used(
    'observerMasterPort',
    integer(0, { max: 65_535 }),
    'port on which a follower serves observers; 0: none',
  ),
  used(
    'observerMaster.sizeLimit',
    integer(33_554_432, { min: 1 }),
    'bytes of unsent data for an observer of a follower above which its connection is closed',
  ),
  used(
    'oraclePath',
    text(),
    'file that begins with 1 if this one of two voters may continue without the other',
  ),
  used(
    'multiAddress.enabled',
    boolean(false),
    'accept several addresses for one server in reconfig requests; in server lines they always are',
  ),
  notApplicable('multiAddress.reachabilityCheckEnabled', 'try which address answers'),
  notApplicable('multiAddress.reachabilityCheckTimeoutMs', 'ms to wait for that answer'),
  used('quorum.auth.enableSasl', boolean(false), 'servers can authenticate by SASL', {
    protects: true,
  }),
  used(
    'quorum.auth.serverRequireSasl',
    boolean(false),
    'reject servers that connect and do not authenticate',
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
    'section of the JAAS file with the users of servers that connect',
    { protects: true, onlyWith: ['quorum.auth.enableSasl'] },
  ),
  used(
    'quorum.auth.learner.saslLoginContext',
    text('QuorumLearner'),
    'section of the JAAS file with the user of this server',
    { protects: true, onlyWith: ['quorum.auth.enableSasl'] },
  ),
  used(
    'quorum.auth.kerberos.servicePrincipal',
    text('zkquorum/localhost'),
    'principal of the other servers; _HOST stands for the host in the line of each',
  ),
  own(
    'quorum.auth.kerberos.trustedRealms',
    text(),
    'realms of members besides the realm of this server, separated by commas',
  ),
  own(
    'quorum.auth.kerberos.trustedPrincipals',
    text(),
    'principals that may connect as any server, separated by commas',
  ),
  notApplicable('quorum.cnxn.threads.size', 'threads for authenticating peers'),
  used(
    'kerberos.canonicalizeHostNames',
    boolean(false),
    'the principals of servers have the canonical names of their hosts',
  ),
  notApplicable('commitProcessor.numWorkerThreads', 'threads that answer reads'),
  notApplicable('commitProcessor.maxReadBatchSize', 'reads between two commits'),
  notApplicable('commitProcessor.maxCommitBatchSize', 'commits between two reads'),
  notApplicable('commitProcessor.shutdownTimeout', 'ms to wait for those threads'),
  packetLog('messageTracker.BufferSize', integer(10), 'packets of a peer kept for the log'),
  packetLog('messageTracker.Enabled', boolean(false), 'keep packets of peers for the log'),
  refused(
    testHooks('testingonly.initialZxid', text(), 'first counter of a new leader'),
    'a leader would count from elsewhere',
  ),
  testHooks('test.allowDiscontinuousProposals', boolean(false), 'accept gaps between proposals'),
];
