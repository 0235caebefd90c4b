import type { ConnectionThrottleConfig, KeeperConfig } from '../config-type.ts';
import type { KeyName } from '../keys/keys.ts';
import type { Settings } from '../settings.ts';

const INT_MAX = 0x7fff_ffff;
/** Enough for a block of a KeeperMap, 65,409 rows, with values of 4 KB. */
const KEEPER_RESPONSE_BYTES = 256 << 20;

const AUTOPURGE_KEYS: readonly KeyName[] = [
  'autopurge.snapRetainCount',
  'autopurge.purgeInterval',
  'autopurge.retainSizeInKb',
];

/** Reads the limits whose values or defaults depend on other keys. */
export function readLimits(settings: Settings) {
  const maxBuffer = settings.value('jute.maxbuffer');
  const extra = settings.value('jute.maxbuffer.extrasize') ?? Math.max(1024, maxBuffer);
  // An operator who has configured purging has sized the disk for it, so the default is off then.
  const hasHistory =
    settings.has('history.retainHours') || !AUTOPURGE_KEYS.some((name) => settings.has(name));
  return {
    // Java adds both values, up to its largest int (BinaryInputArchive).
    juteMaxBufferExtraBytes: Math.min(extra, INT_MAX - maxBuffer),
    maxWriteQueuePollMs:
      settings.value('maxWriteQueuePollTime') ?? Math.floor(settings.value('flushDelay') / 3),
    historyHours: (hasHistory && settings.value('history.retainHours')) || null,
    connectionThrottle: readConnectionThrottle(settings),
  };
}

/**
 * Reads the connection throttle. With weights, tokens are multiplied by the weight of global
 * sessions, and no weight is below that of local ones.
 */
function readConnectionThrottle(settings: Settings): ConnectionThrottleConfig {
  const fields = settings.fields('connectionThrottle.');
  const local = settings.value('connection_throttle_local_session_weight');
  const global = Math.max(local, settings.value('connection_throttle_global_session_weight'));
  const renew = Math.max(local, settings.value('connection_throttle_renew_session_weight'));
  const perToken = fields.weightEnabled ? global : 1;
  const tokens = settings.value('connection_throttle_tokens');
  return {
    ...fields,
    tokens: tokens === null ? null : tokens * perToken,
    fillCount: settings.value('connection_throttle_fill_count') * perToken,
    globalSessionWeight: global,
    renewSessionWeight: renew,
  };
}

/** Reads what the server offers to ClickHouse, and the keys whose defaults ClickHouse changes. */
export function readKeeper(settings: Settings) {
  const isEnabled = settings.value('clickhouse.enabled');
  const isImplied = (name: KeyName): boolean => isEnabled && !settings.has(name);
  const zone = 'clickhouse.availabilityZone';
  if (!isEnabled && settings.value(zone) !== null) {
    const text = `${zone} has no effect: without clickhouse.enabled=true there is no /keeper; set that key, or remove this one`;
    settings.warn('DISABLED', zone, text);
  }
  const keeper: KeeperConfig = {
    availabilityZone: settings.value(zone),
    impliesTtl: isImplied('extendedTypesEnabled'),
  };
  return {
    keeper: isEnabled ? keeper : null,
    extendedTypesEnabled: settings.value('extendedTypesEnabled') || keeper.impliesTtl,
    multiRead: {
      // ClickHouse reads all rows of a block with one multiRead.
      maxOps: isImplied('multiRead.maxOps') ? null : settings.value('multiRead.maxOps'),
      maxResponseBytes: isImplied('multiRead.maxResponseBytes')
        ? KEEPER_RESPONSE_BYTES
        : settings.value('multiRead.maxResponseBytes'),
    },
  };
}
