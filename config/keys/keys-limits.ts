import {
  boolean,
  type ConfigKey,
  decimal,
  integer,
  later,
  notApplicable,
  own,
  used,
} from './key.ts';

const pathStats = later('path statistics');
const stalls = later('the monitor of event loop stalls');

/** Keys of throttling, batching, caches and connections. */
export const LIMIT_KEYS: readonly ConfigKey[] = [
  used(
    'request_throttle_max_requests',
    integer(0),
    'number of pending requests above which new ones wait in the throttle queue; 0: no throttling',
    {
      aliases: ['requestThrottleLimit'],
    },
  ),
  notApplicable(
    'request_throttle_stall_time',
    'polling interval for throttled requests; Okapi resumes them as soon as there is capacity',
    { aliases: ['requestThrottleStallTime'] },
  ),
  used(
    'request_throttle_drop_stale',
    boolean(true),
    'drop a stale request from the throttle queue and close its connection',
    {
      aliases: ['requestThrottleDropStale'],
    },
  ),
  used(
    'request_stale_latency_check',
    boolean(false),
    'treat a request as stale if it waits longer than its session timeout',
    {
      aliases: ['requestStaleLatencyCheck'],
    },
  ),
  notApplicable(
    'request_stale_connection_check',
    'drop queued requests from closed connections; always enabled',
    { aliases: ['requestStaleConnectionCheck'] },
  ),
  notApplicable('request_throttler.shutdownTimeout', 'shutdown timeout for the throttler thread'),
  used(
    'throttled_op_wait_time',
    integer(0),
    'time in ms in the throttle queue after which a request is rejected; 0: never',
    {
      aliases: ['throttledOpWaitTime'],
    },
  ),
  used(
    'connection_throttle_tokens',
    integer(0),
    'token bucket size (burst) of the connection rate limit; 0: no limit',
    {
      aliases: ['connectionMaxTokens'],
    },
  ),
  used(
    'connection_throttle_fill_time',
    integer(1, { min: 1 }),
    'refill interval of the token bucket in ms',
    {
      aliases: ['connectionTokenFillTime'],
    },
  ),
  used(
    'connection_throttle_fill_count',
    integer(1, { min: 0 }),
    'number of tokens added at each refill',
    {
      aliases: ['connectionTokenFillCount'],
    },
  ),
  used(
    'connection_throttle_freeze_time',
    integer(-1),
    'interval in ms between adjustments of the connection drop rate; -1: never adjust',
    {
      aliases: ['connectionFreezeTime'],
    },
  ),
  used(
    'connection_throttle_drop_increase',
    decimal(0.02, 0, 1),
    'amount added to the drop rate when the token bucket is empty',
    {
      aliases: ['connectionDropIncrease'],
    },
  ),
  used(
    'connection_throttle_drop_decrease',
    decimal(0.002, 0, 1),
    'amount subtracted from the drop rate when enough tokens are left',
    {
      aliases: ['connectionDropDecrease'],
    },
  ),
  used(
    'connection_throttle_decrease_ratio',
    decimal(0, 0, 1),
    'fraction of the tokens that must be left for the drop rate to decrease',
    {
      aliases: ['connectionDecreaseRatio'],
    },
  ),
  used(
    'connection_throttle_weight_enabled',
    boolean(false),
    'weight new and resumed sessions differently in the connection rate limit',
  ),
  used(
    'connection_throttle_global_session_weight',
    integer(3, { min: 1 }),
    'weight of a new session',
  ),
  used(
    'connection_throttle_local_session_weight',
    integer(1, { min: 1 }),
    'lower bound for the global and renew weights; a new local session has the global weight',
  ),
  used(
    'connection_throttle_renew_session_weight',
    integer(2, { min: 1 }),
    'weight of a resumed session',
  ),
  used(
    'largeRequestMaxBytes',
    integer(104_857_600, { min: 1 }),
    'maximum total size of pending large requests in bytes',
  ),
  used(
    'largeRequestThreshold',
    integer(-1),
    'size in bytes above which a request is considered large; -1: disabled',
  ),
  used(
    'multiRead.maxOps',
    integer(1000),
    'maximum number of reads in a multiRead; 0: no limit, which is the default with clickhouse.enabled',
  ),
  used(
    'multiRead.maxResponseBytes',
    integer(67_108_864, { max: 2 ** 63 }),
    'maximum bytes of data and names that a multiRead returns; 0: only the fixed limit of 512 MiB; with clickhouse.enabled, the default is 256 MiB',
  ),
  own(
    'maxChildrenReplyBytes',
    integer(null, { min: 1 }),
    'size of the getChildren reply in bytes above which creating another child is rejected; default: no limit',
  ),
  own(
    'diskLowWaterInKb',
    integer(-1, { min: -1, max: Number.MAX_SAFE_INTEGER / 1024 }),
    'free disk space in KiB below which clients cannot add data; -1: 128 MiB, capped at 5% of the disk; 0: no limit',
  ),
  own(
    'replacedRetainDays',
    integer(7, { floor: 0 }),
    'days to keep replaced logs and snapshots that are known to be redundant; others are never removed; 0: forever',
  ),
  own(
    'memoryLowWaterInKb',
    integer(-1, { min: -1, max: Number.MAX_SAFE_INTEGER / 1024 }),
    'available memory in KiB below which clients cannot add data; -1: 112 MiB plus 32 MiB per socket thread plus a tenth of the tree size, capped at 40% of memory; 0: no limit',
  ),
  used(
    'flushDelay',
    integer(0, { floor: 0 }),
    'group commit delay: time in ms that a batch waits for more writes',
  ),
  used(
    'maxWriteQueuePollTime',
    integer(null, { min: 0 }),
    'time in ms that a batch waits for the next write; default: a third of flushDelay',
  ),
  used(
    'maxBatchSize',
    integer(1000),
    'maximum number of transactions in one write to the log; a full batch does not wait; 0: unlimited',
  ),
  notApplicable('maxResponseCacheSize', 'size of the getData response cache'),
  notApplicable('maxGetChildrenResponseCacheSize', 'size of the getChildren response cache'),
  notApplicable('intBufferStartingSizeBytes', 'initial buffer size'),
  notApplicable('nio.numSelectorThreads', 'number of NIO selector threads'),
  notApplicable('nio.numWorkerThreads', 'number of NIO worker threads'),
  notApplicable('nio.directBufferBytes', 'direct buffer size per NIO thread'),
  notApplicable('nio.shutdownTimeout', 'shutdown timeout for the worker threads'),
  used(
    'nio.sessionlessCnxnTimeout',
    integer(10_000, { min: 1 }),
    'timeout in ms for a connection that has no session',
  ),
  notApplicable('netty.advancedFlowControl.enabled', 'Netty flow control', {
    aliases: ['advancedFlowControlEnabled'],
  }),
  used(
    'netty.server.outstandingHandshake.limit',
    integer(-1),
    'maximum number of concurrent TLS handshakes, above which new clients are disconnected; -1: unlimited',
    {
      aliases: ['outstandingHandshake.limit'],
    },
  ),
  notApplicable(
    'netty.server.earlyDropSecureConnectionHandshakes',
    'reject clients before the TLS handshake while the server is not serving',
  ),
  own(
    'slowRequestThresholdMs',
    integer(1000),
    'log any request that takes longer than this many ms from arrival to reply, with the time spent in each stage; 0: disabled',
  ),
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
