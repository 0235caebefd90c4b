import type { Config, ConnectionThrottleConfig, RequestThrottleConfig } from '../config-type.ts';
import type { Settings } from '../settings.ts';
import { isLeftToKeeper } from './build-keeper.ts';

const INT_MAX = 0x7fff_ffff;
/** Enough for a block of a KeeperMap, 65,409 rows, with values of 4 KB. */
const KEEPER_RESPONSE_BYTES = 256 << 20;

type Limits = Pick<
  Config,
  | 'maxClientCnxns'
  | 'maxCnxns'
  | 'globalOutstandingLimit'
  | 'juteMaxBufferBytes'
  | 'juteMaxBufferExtraBytes'
  | 'largeRequestMaxBytes'
  | 'largeRequestThresholdBytes'
  | 'requestThrottle'
  | 'throttledOpWaitMs'
  | 'maxChildrenReplyBytes'
  | 'multiRead'
  | 'connectionThrottle'
>;

/** Reads the limits of connections, requests and replies. */
export function readLimits(settings: Settings): Limits {
  const juteMaxBufferBytes = settings.number('jute.maxbuffer');
  // Java adds both values, up to its largest int (BinaryInputArchive).
  const extra =
    settings.numberOrNull('jute.maxbuffer.extrasize') ?? Math.max(1024, juteMaxBufferBytes);
  return {
    maxClientCnxns: Math.max(0, settings.number('maxClientCnxns')),
    maxCnxns: Math.max(0, settings.number('maxCnxns')),
    globalOutstandingLimit: settings.number('globalOutstandingLimit'),
    juteMaxBufferBytes,
    juteMaxBufferExtraBytes: Math.min(extra, INT_MAX - juteMaxBufferBytes),
    largeRequestMaxBytes: settings.number('largeRequestMaxBytes'),
    largeRequestThresholdBytes: settings.limit('largeRequestThreshold'),
    requestThrottle: readRequestThrottle(settings),
    throttledOpWaitMs: settings.limit('throttled_op_wait_time'),
    maxChildrenReplyBytes: settings.numberOrNull('maxChildrenReplyBytes'),
    multiRead: {
      // ClickHouse reads all rows of a block with one multiRead.
      maxOps: isLeftToKeeper(settings, 'multiRead.maxOps')
        ? null
        : settings.limit('multiRead.maxOps'),
      maxResponseBytes: isLeftToKeeper(settings, 'multiRead.maxResponseBytes')
        ? KEEPER_RESPONSE_BYTES
        : settings.limit('multiRead.maxResponseBytes'),
    },
    connectionThrottle: readConnectionThrottle(settings),
  };
}

function readRequestThrottle(settings: Settings): RequestThrottleConfig {
  return {
    maxRequests: settings.limit('request_throttle_max_requests'),
    dropStale: settings.boolean('request_throttle_drop_stale'),
    staleLatencyCheck: settings.boolean('request_stale_latency_check'),
  };
}

/**
 * Reads the connection throttle. With weights, tokens are multiplied by the weight of global
 * sessions, and no weight is below that of local ones.
 */
function readConnectionThrottle(settings: Settings): ConnectionThrottleConfig {
  const weightEnabled = settings.boolean('connection_throttle_weight_enabled');
  const local = settings.number('connection_throttle_local_session_weight');
  const global = Math.max(local, settings.number('connection_throttle_global_session_weight'));
  const renew = Math.max(local, settings.number('connection_throttle_renew_session_weight'));
  const perToken = weightEnabled ? global : 1;
  const tokens = settings.limit('connection_throttle_tokens');
  return {
    tokens: tokens === null ? null : tokens * perToken,
    fillTimeMs: settings.number('connection_throttle_fill_time'),
    fillCount: settings.number('connection_throttle_fill_count') * perToken,
    freezeTimeMs: settings.limit('connection_throttle_freeze_time'),
    dropIncrease: settings.number('connection_throttle_drop_increase'),
    dropDecrease: settings.number('connection_throttle_drop_decrease'),
    decreaseRatio: settings.number('connection_throttle_decrease_ratio'),
    weightEnabled,
    globalSessionWeight: global,
    renewSessionWeight: renew,
  };
}
