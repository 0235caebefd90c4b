import type { SnapshotCompression } from '../../storage/snapshot/snapshot-format.ts';
import type { Findings } from '../config-error.ts';
import type { Config } from '../config-type.ts';
import type { Settings } from '../settings.ts';
import { isLeftToKeeper } from './build-keeper.ts';

const KIB = 1024;
const AUTOPURGE_KEYS = [
  'autopurge.snapRetainCount',
  'autopurge.purgeInterval',
  'autopurge.retainSizeInKb',
];

type Storage = Pick<
  Config,
  | 'dataDir'
  | 'dataLogDir'
  | 'datadirAutocreate'
  | 'dbAutocreate'
  | 'trustEmptySnapshot'
  | 'preAllocBytes'
  | 'txnLogSizeLimitBytes'
  | 'forceSync'
  | 'fsyncWarningMs'
  | 'flushDelayMs'
  | 'maxWriteQueuePollMs'
  | 'maxBatchCount'
  | 'diskLowWaterBytes'
  | 'memoryLowWaterBytes'
  | 'snapCount'
  | 'snapSizeLimitBytes'
  | 'snapshotCompression'
  | 'serializeLastProcessedZxid'
  | 'snapRetainCount'
  | 'retainBytes'
  | 'purgeIntervalHours'
  | 'historyHours'
  | 'historyBytes'
  | 'recordsAuthors'
  | 'selfRepair'
  | 'replacedRetainDays'
  | 'digestEnabled'
  | 'extendedTypesEnabled'
  | 'emulate353TtlNodes'
  | 'enforceQuota'
  | 'reconfigEnabled'
  | 'container'
>;

/** Reads the keys of directories, logs, snapshots and the tree. */
export function readStorage(file: string | null, settings: Settings, findings: Findings): Storage {
  const dataDir = settings.text('dataDir');
  if (dataDir === null) {
    const place = settings.get('dataDir') ?? { source: file, line: null };
    const remedy = 'add dataDir=<directory for snapshots and myid>';
    settings.missing('dataDir', place, 'dataDir is missing', remedy);
  }
  const forceSync = settings.boolean('forceSync');
  const unsafe = settings.get('forceSync');
  if (!forceSync && unsafe !== undefined) {
    const text = 'forceSync=no: a power cut loses acknowledged writes; remove the line';
    findings.warn('UNSAFE', unsafe, 'forceSync', text);
  }
  const diskLowWaterKib = settings.number('diskLowWaterInKb');
  const memoryLowWaterKib = settings.number('memoryLowWaterInKb');
  const flushDelayMs = settings.number('flushDelay');
  return {
    dataDir: dataDir ?? '',
    dataLogDir: settings.text('dataLogDir') ?? dataDir ?? '',
    datadirAutocreate: settings.boolean('datadir.autocreate'),
    dbAutocreate: settings.boolean('db.autocreate'),
    trustEmptySnapshot: settings.boolean('snapshot.trust.empty'),
    preAllocBytes: Math.max(0, settings.number('preAllocSize')) * KIB,
    txnLogSizeLimitBytes: kibibytes(settings.limit('txnLogSizeLimitInKb')),
    forceSync,
    fsyncWarningMs: settings.number('fsync.warningthresholdms'),
    flushDelayMs,
    maxWriteQueuePollMs:
      settings.numberOrNull('maxWriteQueuePollTime') ?? Math.floor(flushDelayMs / 3),
    maxBatchCount: settings.limit('maxBatchSize'),
    diskLowWaterBytes: diskLowWaterKib === -1 ? null : diskLowWaterKib * KIB,
    memoryLowWaterBytes: memoryLowWaterKib === -1 ? null : memoryLowWaterKib * KIB,
    snapCount: settings.number('snapCount'),
    snapSizeLimitBytes: kibibytes(settings.limit('snapSizeLimitInKb')),
    snapshotCompression: compressionOf(settings.text('snapshot.compression.method')),
    serializeLastProcessedZxid: settings.boolean('serializeLastProcessedZxid.enabled'),
    snapRetainCount: settings.number('autopurge.snapRetainCount'),
    retainBytes: kibibytes(settings.limit('autopurge.retainSizeInKb')),
    purgeIntervalHours: settings.limit('autopurge.purgeInterval'),
    historyHours: historyHoursOf(settings),
    historyBytes: kibibytes(settings.limit('history.retainSizeInKb')),
    recordsAuthors: settings.boolean('history.authors'),
    selfRepair: settings.boolean('selfRepair'),
    replacedRetainDays: settings.limit('replacedRetainDays'),
    digestEnabled: settings.boolean('digest.enabled'),
    extendedTypesEnabled:
      settings.boolean('extendedTypesEnabled') || isLeftToKeeper(settings, 'extendedTypesEnabled'),
    emulate353TtlNodes: settings.boolean('emulate353TTLNodes'),
    enforceQuota: settings.boolean('enforceQuota'),
    reconfigEnabled: settings.boolean('reconfigEnabled'),
    container: {
      checkIntervalMs: settings.number('znode.container.checkIntervalMs'),
      maxPerMinute: settings.number('znode.container.maxPerMinute'),
      maxNeverUsedMs: settings.limit('znode.container.maxNeverUsedIntervalMs'),
    },
  };
}

/** An operator who has configured purging has sized the disk for it, so the default is off then. */
function historyHoursOf(settings: Settings): number | null {
  const isSet = (name: string): boolean => settings.get(name) !== undefined;
  const isOff = !isSet('history.retainHours') && AUTOPURGE_KEYS.some(isSet);
  return isOff ? null : settings.limit('history.retainHours');
}

function compressionOf(method: string | null): SnapshotCompression {
  return method === 'gz' || method === 'snappy' ? method : 'none';
}

function kibibytes(count: number | null): number | null {
  return count === null ? null : count * KIB;
}
