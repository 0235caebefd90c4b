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
    'number of pending requests above which others wait in a queue; 0: no queue',
    {
      aliases: ['requestThrottleLimit'],
    },
  ),
  notApplicable(
    'request_throttle_stall_time',
    'ms between checks of a waiting request; it continues as soon as there is room',
    { aliases: ['requestThrottleStallTime'] },
  ),
  used(
    'request_throttle_drop_stale',
    boolean(true),
    'close the connection of a stale request in that queue',
    {
      aliases: ['requestThrottleDropStale'],
    },
  ),
  used(
    'request_stale_latency_check',
    boolean(false),
    'a request is stale if it waits longer than its session timeout',
    {
      aliases: ['requestStaleLatencyCheck'],
    },
  ),
  notApplicable(
    'request_stale_connection_check',
    'waiting requests of a closed connection are always dropped',
    { aliases: ['requestStaleConnectionCheck'] },
  ),
  notApplicable('request_throttler.shutdownTimeout', 'ms to wait for the thread of that queue'),
  used(
    'throttled_op_wait_time',
    integer(0),
    'ms in the queue after which a request is rejected; 0: never',
    {
      aliases: ['throttledOpWaitTime'],
    },
  ),
  used(
    'connection_throttle_tokens',
    integer(0),
    'number of new connections accepted at once; 0: no limit',
    {
      aliases: ['connectionMaxTokens'],
    },
  ),
  used(
    'connection_throttle_fill_time',
    integer(1, { min: 1 }),
    'ms after which connection_throttle_fill_count more connections are accepted',
    {
      aliases: ['connectionTokenFillTime'],
    },
  ),
  used(
    'connection_throttle_fill_count',
    integer(1, { min: 0 }),
    'number of connections accepted after each connection_throttle_fill_time',
    {
      aliases: ['connectionTokenFillCount'],
    },
  ),
  used(
    'connection_throttle_freeze_time',
    integer(-1),
    'ms between adjustments of the drop rate; -1: never',
    {
      aliases: ['connectionFreezeTime'],
    },
  ),
  used(
    'connection_throttle_drop_increase',
    decimal(0.02, 0, 1),
    'increase of the drop rate when no tokens are left',
    {
      aliases: ['connectionDropIncrease'],
    },
  ),
  used(
    'connection_throttle_drop_decrease',
    decimal(0.002, 0, 1),
    'decrease of the drop rate when enough tokens are left',
    {
      aliases: ['connectionDropDecrease'],
    },
  ),
  used(
    'connection_throttle_decrease_ratio',
    decimal(0, 0, 1),
    'part of the tokens that must be left before the drop rate decreases',
    {
      aliases: ['connectionDecreaseRatio'],
    },
  ),
  used(
    'connection_throttle_weight_enabled',
    boolean(false),
    'count new and resumed sessions with different weights',
  ),
  used(
    'connection_throttle_global_session_weight',
    integer(3, { min: 1 }),
    'weight of a new session',
  ),
  used(
    'connection_throttle_local_session_weight',
    integer(1, { min: 1 }),
    'lower bound of the other two weights; a new local session weighs as much as a global one',
  ),
  used(
    'connection_throttle_renew_session_weight',
    integer(2, { min: 1 }),
    'weight of a resumed session',
  ),
  used(
    'largeRequestMaxBytes',
    integer(104_857_600, { min: 1 }),
    'maximum bytes of all pending large requests',
  ),
  used('largeRequestThreshold', integer(-1), 'bytes above which a request is large; -1: no limit'),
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
    'bytes of a reply to getChildren above which creates are rejected; no limit unless given',
  ),
  own(
    'diskLowWaterInKb',
    integer(-1, { min: -1, max: Number.MAX_SAFE_INTEGER / 1024 }),
    'KiB of free disk space below which clients cannot add data; -1: 131072, at most 5% of the disk; 0: no limit',
  ),
  own(
    'replacedRetainDays',
    integer(7, { floor: 0 }),
    'days to keep files that the history of a leader has replaced; 0: forever',
  ),
  own(
    'memoryLowWaterInKb',
    integer(-1, { min: -1, max: Number.MAX_SAFE_INTEGER / 1024 }),
    'KiB of available memory below which clients cannot add data; -1: 114688, 32768 for each socket thread and a tenth of the tree, at most 40% of the memory; 0: no limit',
  ),
  used('flushDelay', integer(0, { floor: 0 }), 'ms that a batch of writes waits for more'),
  used(
    'maxWriteQueuePollTime',
    integer(null, { min: 0 }),
    'ms to wait for one more write; default: a third of flushDelay',
  ),
  used(
    'maxBatchSize',
    integer(1000),
    'maximum number of transactions in one write to the log; a full batch does not wait; 0: unlimited',
  ),
  notApplicable('maxResponseCacheSize', 'replies to getData kept; replies need no cache here'),
  notApplicable(
    'maxGetChildrenResponseCacheSize',
    'replies to getChildren kept; replies need no cache here',
  ),
  notApplicable('intBufferStartingSizeBytes', 'first size of a buffer'),
  notApplicable('nio.numSelectorThreads', 'threads that wait for connections'),
  notApplicable('nio.numWorkerThreads', 'threads that read from connections'),
  notApplicable('nio.directBufferBytes', 'buffer of a thread'),
  notApplicable('nio.shutdownTimeout', 'ms to wait for those threads'),
  used(
    'nio.sessionlessCnxnTimeout',
    integer(10_000, { min: 1 }),
    'ms after which a connection without a session is closed',
  ),
  notApplicable('netty.advancedFlowControl.enabled', 'how Netty reads', {
    aliases: ['advancedFlowControlEnabled'],
  }),
  used(
    'netty.server.outstandingHandshake.limit',
    integer(-1),
    'TLS handshakes at one time, above which new clients are disconnected; -1: unlimited',
    {
      aliases: ['outstandingHandshake.limit'],
    },
  ),
  notApplicable(
    'netty.server.earlyDropSecureConnectionHandshakes',
    'reject clients before the TLS handshake while the server does not serve',
  ),
  own(
    'slowRequestThresholdMs',
    integer(1000),
    'ms from the arrival of a request to its reply, above which it is logged with the time of each stage; 0: never',
  ),
  notApplicable('serverCnxnFactory', 'class of the listener'),
  notApplicable('watchManagerName', 'class of the watch table'),
  notApplicable('watcherCleanThreadsNum', 'threads that remove watches'),
  notApplicable('watcherCleanThreshold', 'watches removed at one time'),
  notApplicable('watcherCleanIntervalInSeconds', 'seconds between removals'),
  notApplicable('maxInProcessingDeadWatchers', 'watches waiting to be removed'),
  notApplicable('bitHashCacheSize', 'cache of the watch table'),
  pathStats('pathStats.enabled', boolean(false), 'log the busiest paths'),
  pathStats('pathStats.slotCapacity', integer(60), 'slots of time kept'),
  pathStats('pathStats.slotDuration', integer(15), 'seconds of a slot'),
  pathStats('pathStats.maxDepth', integer(6), 'components of a path that count'),
  pathStats('pathStats.sampleRate', decimal(0.1, 0, 1), 'part of the requests that are counted'),
  pathStats('pathStats.initialDelay', integer(5), 'minutes to the first line'),
  pathStats('pathStats.delay', integer(5), 'minutes between lines'),
  pathStats('pathStats.topPathMax', integer(20), 'paths in a line'),
  stalls('jvm.pause.monitor', boolean(false), 'log pauses of the process'),
  stalls('jvm.pause.info-threshold.ms', integer(1000), 'ms of a pause that is logged'),
  stalls('jvm.pause.warn-threshold.ms', integer(10_000), 'ms of a pause that is a warning'),
  stalls('jvm.pause.sleep.time.ms', integer(500), 'ms between measurements'),
];
