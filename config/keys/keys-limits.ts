import { later, notApplicable, own, used } from './key.ts';
import { boolean, decimal, integer, kib, limit, MAX_KIB, unlessNegative } from './value-types.ts';

const pathStats = later('path statistics');
const stalls = later('the monitor of event loop stalls');

/** Keys of throttling, batching, caches and connections. */
export const LIMIT_KEYS = [
  used('request_throttle_max_requests', limit(integer(0)), {
    meaning:
      'number of pending requests above which new ones wait in the throttle queue; 0: no throttling',
    field: 'requestThrottle.maxRequests',
    aliases: ['requestThrottleLimit'],
    reloads: true,
  }),
  notApplicable(
    'request_throttle_stall_time',
    'polling interval for throttled requests; Okapi resumes them as soon as there is capacity',
    { aliases: ['requestThrottleStallTime'] },
  ),
  used('request_throttle_drop_stale', boolean(true), {
    meaning: 'drop a stale request from the throttle queue and close its connection',
    field: 'requestThrottle.dropStale',
    aliases: ['requestThrottleDropStale'],
    reloads: true,
  }),
  used('request_stale_latency_check', boolean(false), {
    meaning: 'treat a request as stale if it waits longer than its session timeout',
    field: 'requestThrottle.staleLatencyCheck',
    aliases: ['requestStaleLatencyCheck'],
    reloads: true,
  }),
  notApplicable(
    'request_stale_connection_check',
    'drop queued requests from closed connections; always enabled',
    { aliases: ['requestStaleConnectionCheck'] },
  ),
  notApplicable('request_throttler.shutdownTimeout', 'shutdown timeout for the throttler thread'),
  used('throttled_op_wait_time', limit(integer(0)), {
    meaning: 'time in ms in the throttle queue after which a request is rejected; 0: never',
    field: 'throttledOpWaitMs',
    aliases: ['throttledOpWaitTime'],
    reloads: true,
  }),
  used('connection_throttle_tokens', limit(integer(0)), {
    meaning: 'token bucket size (burst) of the connection rate limit; 0: no limit',
    aliases: ['connectionMaxTokens'],
    reloads: true,
  }),
  used('connection_throttle_fill_time', integer(1, { min: 1 }), {
    meaning: 'refill interval of the token bucket in ms',
    field: 'connectionThrottle.fillTimeMs',
    aliases: ['connectionTokenFillTime'],
    reloads: true,
  }),
  used('connection_throttle_fill_count', integer(1, { min: 0 }), {
    meaning: 'number of tokens added at each refill',
    aliases: ['connectionTokenFillCount'],
    reloads: true,
  }),
  used('connection_throttle_freeze_time', limit(integer(-1)), {
    meaning: 'interval in ms between adjustments of the connection drop rate; -1: never adjust',
    field: 'connectionThrottle.freezeTimeMs',
    aliases: ['connectionFreezeTime'],
    reloads: true,
  }),
  used('connection_throttle_drop_increase', decimal(0.02, 0, 1), {
    meaning: 'amount added to the drop rate when the token bucket is empty',
    field: 'connectionThrottle.dropIncrease',
    aliases: ['connectionDropIncrease'],
    reloads: true,
  }),
  used('connection_throttle_drop_decrease', decimal(0.002, 0, 1), {
    meaning: 'amount subtracted from the drop rate when enough tokens are left',
    field: 'connectionThrottle.dropDecrease',
    aliases: ['connectionDropDecrease'],
    reloads: true,
  }),
  used('connection_throttle_decrease_ratio', decimal(0, 0, 1), {
    meaning: 'fraction of the tokens that must be left for the drop rate to decrease',
    field: 'connectionThrottle.decreaseRatio',
    aliases: ['connectionDecreaseRatio'],
    reloads: true,
  }),
  used('connection_throttle_weight_enabled', boolean(false), {
    meaning: 'weight new and resumed sessions differently in the connection rate limit',
    field: 'connectionThrottle.weightEnabled',
    reloads: true,
  }),
  used('connection_throttle_global_session_weight', integer(3, { min: 1 }), {
    meaning: 'weight of a new session',
    reloads: true,
  }),
  used('connection_throttle_local_session_weight', integer(1, { min: 1 }), {
    meaning:
      'lower bound for the global and renew weights; a new local session has the global weight',
    reloads: true,
  }),
  used('connection_throttle_renew_session_weight', integer(2, { min: 1 }), {
    meaning: 'weight of a resumed session',
    reloads: true,
  }),
  used('largeRequestMaxBytes', integer(104_857_600, { min: 1 }), {
    meaning: 'maximum total size of pending large requests in bytes',
    field: 'largeRequestMaxBytes',
    reloads: true,
  }),
  used('largeRequestThreshold', limit(integer(-1)), {
    meaning: 'size in bytes above which a request is considered large; -1: disabled',
    field: 'largeRequestThresholdBytes',
    reloads: true,
  }),
  used('multiRead.maxOps', limit(integer(1000)), {
    meaning:
      'maximum number of reads in a multiRead; 0: no limit, which is the default with clickhouse.enabled',
    reloads: true,
  }),
  used('multiRead.maxResponseBytes', limit(integer(67_108_864, { max: 2 ** 63 })), {
    meaning:
      'maximum bytes of data and names that a multiRead returns; 0: only the fixed limit of 512 MiB; with clickhouse.enabled, the default is 256 MiB',
    reloads: true,
  }),
  own('maxChildrenReplyBytes', integer(null, { min: 1 }), {
    meaning:
      'size of the getChildren reply in bytes above which creating another child is rejected; default: no limit',
    field: 'maxChildrenReplyBytes',
    shared: 'minor',
    reloads: true,
  }),
  own('diskLowWaterInKb', kib(unlessNegative(integer(-1, { min: -1, max: MAX_KIB }))), {
    meaning:
      'free disk space in KiB below which clients cannot add data, unless other members with room carry on; -1: 128 MiB, capped at 5% of the disk; 0: no limit',
    field: 'diskLowWaterBytes',
  }),
  own('replacedRetainDays', limit(integer(7, { floor: 0 })), {
    meaning:
      'days to keep replaced logs and snapshots that are known to be redundant; others are never removed; 0: forever',
    field: 'replacedRetainDays',
  }),
  own('memoryLowWaterInKb', kib(unlessNegative(integer(-1, { min: -1, max: MAX_KIB }))), {
    meaning:
      'available memory in KiB below which the clients of this server cannot add data; -1: 112 MiB plus 32 MiB per socket thread plus a tenth of the tree size, capped at 40% of memory; 0: no limit',
    field: 'memoryLowWaterBytes',
  }),
  used('flushDelay', integer(0, { floor: 0 }), {
    meaning: 'group commit delay: time in ms that a batch waits for more writes',
    field: 'flushDelayMs',
    reloads: true,
  }),
  used('maxWriteQueuePollTime', integer(null, { min: 0 }), {
    meaning: 'time in ms that a batch waits for the next write; default: a third of flushDelay',
    reloads: true,
  }),
  used('maxBatchSize', limit(integer(1000)), {
    meaning:
      'maximum number of transactions in one write to the log; a full batch does not wait; 0: unlimited',
    field: 'maxBatchCount',
    reloads: true,
  }),
  notApplicable('maxResponseCacheSize', 'size of the getData response cache'),
  notApplicable('maxGetChildrenResponseCacheSize', 'size of the getChildren response cache'),
  notApplicable('intBufferStartingSizeBytes', 'initial buffer size'),
  notApplicable('nio.numSelectorThreads', 'number of NIO selector threads'),
  notApplicable('nio.numWorkerThreads', 'number of NIO worker threads'),
  notApplicable('nio.directBufferBytes', 'direct buffer size per NIO thread'),
  notApplicable('nio.shutdownTimeout', 'shutdown timeout for the worker threads'),
  used('nio.sessionlessCnxnTimeout', integer(10_000, { min: 1 }), {
    meaning: 'timeout in ms for a connection that has no session',
    field: 'sessionlessCnxnTimeoutMs',
  }),
  notApplicable('netty.advancedFlowControl.enabled', 'Netty flow control', {
    aliases: ['advancedFlowControlEnabled'],
  }),
  used('netty.server.outstandingHandshake.limit', limit(integer(-1)), {
    meaning:
      'maximum number of concurrent TLS handshakes, above which new clients are disconnected; -1: unlimited',
    field: 'clientTls.maxHandshakes',
    aliases: ['outstandingHandshake.limit'],
  }),
  notApplicable(
    'netty.server.earlyDropSecureConnectionHandshakes',
    'reject clients before the TLS handshake while the server is not serving',
  ),
  own('slowRequestThresholdMs', limit(integer(1000)), {
    meaning:
      'log any request that takes longer than this many ms from arrival to reply, with the time spent in each stage; 0: disabled',
    field: 'slowRequestMs',
    reloads: true,
  }),
  notApplicable('serverCnxnFactory', 'Java class of the connection factory'),
  notApplicable('watchManagerName', 'Java class of the watch manager'),
  notApplicable('watcherCleanThreadsNum', 'number of watcher cleanup threads'),
  notApplicable('watcherCleanThreshold', 'batch size for watcher cleanup'),
  notApplicable('watcherCleanIntervalInSeconds', 'interval between watcher cleanups'),
  notApplicable('maxInProcessingDeadWatchers', 'maximum number of watchers awaiting cleanup'),
  notApplicable('bitHashCacheSize', 'cache size of the watch manager'),
  pathStats('pathStats.enabled', boolean(false), 'log the busiest paths'),
  pathStats('pathStats.slotCapacity', integer(60), 'number of time slots to keep'),
  pathStats('pathStats.slotDuration', integer(15), 'length of a time slot in seconds'),
  pathStats('pathStats.maxDepth', integer(6), 'maximum path depth to track'),
  pathStats('pathStats.sampleRate', decimal(0.1, 0, 1), 'fraction of requests to sample'),
  pathStats('pathStats.initialDelay', integer(5), 'delay before the first report in minutes'),
  pathStats('pathStats.delay', integer(5), 'interval between reports in minutes'),
  pathStats('pathStats.topPathMax', integer(20), 'number of paths per report'),
  stalls('jvm.pause.monitor', boolean(false), 'log process pauses'),
  stalls(
    'jvm.pause.info-threshold.ms',
    integer(1000),
    'pause length in ms that is logged at info level',
  ),
  stalls(
    'jvm.pause.warn-threshold.ms',
    integer(10_000),
    'pause length in ms that is logged as a warning',
  ),
  stalls('jvm.pause.sleep.time.ms', integer(500), 'sampling interval in ms'),
];
