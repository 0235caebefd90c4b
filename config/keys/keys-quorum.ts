import { later, notApplicable, own, refused, used } from './key.ts';
import { boolean, integer, kib, limit, MAX_KIB, text, unlessNegative } from './value-types.ts';

/** Default of `learnerQueueLimitInKb`, if the machine has enough memory. */
export const LEARNER_QUEUE_BYTES = 128 << 20;

const packetLog = later('the log of packets');
const testHooks = later('hooks for tests');

/** Keys of the communication between the servers of an ensemble. */
export const QUORUM_KEYS = [
  used('cnxTimeout', integer(5000, { min: 1 }), {
    meaning: 'connect timeout for leader election connections in ms',
    field: 'ensemble.electionConnectTimeoutMs',
  }),
  notApplicable('quorumCnxnTimeoutMs', 'read timeout while an election connection is being set up'),
  used('electionPortBindRetry', limit(integer(3, { min: 0 })), {
    meaning: 'number of times to retry binding the election port; 0: unlimited',
    field: 'ensemble.electionPortBindRetryCount',
  }),
  used('fastleader.minNotificationInterval', integer(200, { min: 1 }), {
    meaning: 'initial interval in ms before a server resends its vote',
    field: 'ensemble.minNotificationIntervalMs',
  }),
  used('fastleader.maxNotificationInterval', integer(60_000, { min: 1 }), {
    meaning: 'maximum interval in ms between resent votes',
    field: 'ensemble.maxNotificationIntervalMs',
  }),
  used('leader.maxTimeToWaitForEpoch', unlessNegative(integer(-1)), {
    meaning:
      'time in ms after which a new leader without a quorum steps down if a voter is still LOOKING; -1: initLimit, or less among Okapi members',
    field: 'ensemble.maxTimeToWaitForEpochMs',
    aliases: ['maxTimeToWaitForEpoch'],
  }),
  used('leader.maxConcurrentSnapSyncs', integer(10, { min: 1 }), {
    meaning: 'maximum number of followers that receive a snapshot at the same time',
    field: 'ensemble.maxConcurrentSnapSyncs',
    aliases: ['maxConcurrentSnapSyncs'],
    reloads: true,
  }),
  used('leader.maxConcurrentDiffSyncs', integer(100, { min: 1 }), {
    meaning: 'maximum number of followers that receive transactions from the log at the same time',
    field: 'ensemble.maxConcurrentDiffSyncs',
    aliases: ['maxConcurrentDiffSyncs'],
    reloads: true,
  }),
  notApplicable('leader.ackLoggingFrequency', 'sampling frequency for acknowledgement latency'),
  used('leaderConnectDelayDuringRetryMs', integer(100, { min: 0 }), {
    meaning: 'delay in ms between attempts to connect to the leader',
    field: 'ensemble.connectRetryDelayMs',
  }),
  notApplicable('leader.closeSocketAsync', 'close learner connections on a separate thread'),
  notApplicable('learner.closeSocketAsync', 'close the leader connection on a separate thread'),
  notApplicable('learner.asyncSending', 'send to the leader on a separate thread'),
  own('declaredSize', text(), {
    meaning:
      'reconfigure the ensemble automatically to the first N server lines; the value is N, a file containing N, or statefulset/NAME',
  }),
  own('witness', text(), {
    meaning: 'comma-separated ids of the witnesses, which vote but store no data',
    shared: 'minor',
  }),
  used('forceSnapshotSync', boolean(false), {
    meaning: 'always send snapshots to followers',
    field: 'ensemble.forceSnapshotSync',
  }),
  own('rebalanceClients', boolean(false), {
    meaning: 'rebalance client connections 10 s after a member joins',
    field: 'ensemble.rebalancesClients',
  }),
  own('learnerQueueLimitInKb', kib(integer(LEARNER_QUEUE_BYTES / 1024, { min: 1, max: MAX_KIB })), {
    meaning:
      'send queue size in KiB above which a follower is disconnected, unless the quorum needs it; the default is lower with less than 1 GiB of memory',
  }),
  notApplicable(
    'forward_learner_requests_to_commit_processor_disabled',
    'a follower’s requests bypass the commit processor',
  ),
  notApplicable(
    'follower.skipLearnerRequestToNextProcessor',
    'an observer’s requests bypass the next processor',
  ),
  used('observer.reconnectDelayMs', integer(0, { floor: 0 }), {
    meaning: 'delay in ms before an observer reconnects',
    field: 'ensemble.observerReconnectDelayMs',
    reloads: true,
  }),
  used('observer.election.DelayMs', integer(200, { min: 0 }), {
    meaning: 'maximum delay in ms before an observer looks for a leader',
    field: 'ensemble.observerElectionDelayMs',
    reloads: true,
  }),
  used('observerMasterPort', limit(integer(0, { max: 65_535 })), {
    meaning: 'port on which a follower serves observers; 0: none',
    field: 'ensemble.observerMasterPort',
    shared: 'minor',
  }),
  used('observerMaster.sizeLimit', integer(33_554_432, { min: 1 }), {
    meaning: 'send queue size in bytes above which a follower disconnects an observer',
    field: 'ensemble.observerMasterLimitBytes',
    reloads: true,
  }),
  used('oraclePath', text(), {
    meaning:
      'oracle file for an ensemble of two voters; if it begins with 1, this voter may continue alone',
    field: 'ensemble.oraclePath',
  }),
  used('multiAddress.enabled', boolean(false), {
    meaning:
      'accept multiple addresses per server in reconfig requests; server lines always accept them',
    field: 'ensemble.multiAddressEnabled',
  }),
  notApplicable('multiAddress.reachabilityCheckEnabled', 'check which addresses are reachable'),
  notApplicable('multiAddress.reachabilityCheckTimeoutMs', 'timeout for the reachability check'),
  used('quorum.auth.enableSasl', boolean(false), {
    meaning: 'enable SASL authentication between servers',
    protects: true,
  }),
  used('quorum.auth.serverRequireSasl', boolean(false), {
    meaning: 'require SASL authentication from connecting servers',
    field: 'ensemble.sasl.isRequired',
    shared: 'minor',
    protects: true,
  }),
  used('quorum.auth.learnerRequireSasl', boolean(false), {
    meaning: 'authenticate when connecting to other servers',
    field: 'ensemble.sasl.dialsSasl',
    protects: true,
  }),
  used('quorum.auth.server.saslLoginContext', text('QuorumServer'), {
    meaning: 'JAAS section used to authenticate connecting servers',
    field: 'ensemble.sasl.serverSection',
    protects: true,
    onlyWith: ['quorum.auth.enableSasl'],
  }),
  used('quorum.auth.learner.saslLoginContext', text('QuorumLearner'), {
    meaning: 'JAAS section with the credentials that this server presents',
    field: 'ensemble.sasl.learnerSection',
    protects: true,
    onlyWith: ['quorum.auth.enableSasl'],
  }),
  used('quorum.auth.kerberos.servicePrincipal', text('zkquorum/localhost'), {
    meaning:
      'service principal of the other servers; _HOST is replaced with the host in each server line',
  }),
  own('quorum.auth.kerberos.trustedRealms', text(), {
    meaning: 'comma-separated realms of members, besides this server’s own',
  }),
  own('quorum.auth.kerberos.trustedPrincipals', text(), {
    meaning: 'comma-separated principals that may connect as any server',
  }),
  notApplicable('quorum.cnxn.threads.size', 'number of threads for authenticating peers'),
  used('kerberos.canonicalizeHostNames', boolean(false), {
    meaning: 'use canonical host names in server principals',
  }),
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
