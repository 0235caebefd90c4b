import type { Log } from '../../../lib/log.ts';
import { NOTHING_STORED } from '../../../storage/checkpoint/checkpoint-writer.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { TxnLog } from '../../../storage/log/txn-log.ts';
import type { CheckpointStore, Disk } from '../../../storage/ports.ts';
import { type Recovery, recover } from '../../../storage/recovery/recovery.ts';
import { StorageMaintenance } from '../../../storage/storage-maintenance.ts';
import type { DataTreeOptions } from '../../../storage/tree/data-tree.ts';
import type { Txn } from '../../../storage/txn/txn-codec.ts';
import { encoded } from '../../support/encode-txn.ts';
import type { Random } from '../../support/random.ts';
import type { History, LoggedTxn } from '../checkers/history.ts';
import type { SimClock } from '../clock.ts';
import { SIM_GZIP } from '../sim-gzip.ts';
import type { Counts } from './counts.ts';
import type { Profile } from './profile.ts';
import type { Sabotage } from './sabotage.ts';

export const DATA_DIR = '/data';
export const LOG_DIR = '/data/version-2';

/** Environment of a server's storage. */
export type StackPorts = {
  readonly disk: Disk;
  readonly store: CheckpointStore;
  readonly clock: SimClock;
  readonly log: Log;
  readonly random: Random;
};

export function treeOptions({ digestEnabled }: Profile): DataTreeOptions {
  return { digestEnabled, extendedTypesEnabled: true, emulate353TtlNodes: false };
}

/** Runs recovery with the options that `server/io` uses. */
export function recoverStack(profile: Profile, ports: StackPorts): Promise<Recovery> {
  return recover(
    {
      dataDir: DATA_DIR,
      dataLogDir: DATA_DIR,
      autocreate: true,
      dbAutocreate: true,
      trustEmptySnapshot: profile.trustEmptySnapshot,
      tree: treeOptions(profile),
    },
    {
      disk: ports.disk,
      clock: ports.clock,
      log: ports.log,
      checkpoints: ports.store,
      gzip: SIM_GZIP,
    },
  );
}

/**
 * Storage of a server after recovery, connected as in QuorumPeer: log, database, checkpoints and
 * purge.
 */
export class StorageStack {
  /** Error after which the server cannot continue; null if there is none. */
  failure: Error | null = null;
  /** Whether a stop has discarded transactions that a full disk did not accept. */
  hasAbandoned = false;
  readonly txnLog: TxnLog;
  readonly maintenance: StorageMaintenance;
  readonly #recovery: Recovery;
  readonly #profile: Profile;
  readonly #ports: StackPorts;
  readonly #history: History;
  readonly #counts: Counts;
  readonly #sabotage: Sabotage;
  #isStopped = false;

  constructor(
    recovery: Recovery,
    profile: Profile,
    ports: StackPorts,
    parts: { readonly history: History; readonly counts: Counts; readonly sabotage: Sabotage },
  ) {
    this.#recovery = recovery;
    this.#profile = profile;
    this.#ports = ports;
    this.#history = parts.history;
    this.#counts = parts.counts;
    this.#sabotage = parts.sabotage;
    this.txnLog = this.#openLog();
    this.maintenance = this.#makeKeeper();
  }

  start(): void {
    this.maintenance.start();
  }

  append({ txn, bytes }: LoggedTxn): void {
    this.txnLog.append(txn.header.zxid, bytes);
    if (this.#sabotage.acknowledgeAt === 'append') this.#acknowledge(txn.header.zxid);
  }

  /** Stops in an orderly way; see QuorumPeer.stop. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.maintenance.stop();
    await this.txnLog.close();
  }

  #openLog(): TxnLog {
    const { preAllocBytes, sizeLimitBytes, maxBatchCount, flushDelayMs } = this.#profile;
    const { disk, clock } = this.#ports;
    return new TxnLog(
      {
        dir: this.#recovery.logDir,
        preAllocBytes,
        sizeLimitBytes,
        maxBatchCount,
        flushDelayMs,
        forceSync: true,
        fsyncWarningMs: 1000,
        maxWriteQueuePollMs: 2,
      },
      {
        disk,
        clock,
        events: {
          onDurable: (zxid) => {
            this.#acknowledge(zxid);
            const { lastBatchTxnCount, lastBatchByteCount, lastBatchFile } = this.txnLog.stats;
            if (!this.#sabotage.hidesLogs) this.maintenance.neededFiles.addLog(lastBatchFile);
            this.maintenance.onLogged(lastBatchTxnCount, lastBatchByteCount);
          },
          onFailed: (error) => {
            this.failure = error;
            this.#counts.logFailures++;
          },
          onPaused: () => {
            this.#counts.holds++;
          },
          onResumed: () => {
            this.#counts.resumptions++;
          },
          onAbandoned: () => {
            this.hasAbandoned = true;
            this.#counts.abandonments++;
          },
          onSlowSync: () => {},
          onRoll: () => {
            this.#counts.rolls++;
          },
        },
      },
    );
  }

  /** Applies and acknowledges durable transactions. */
  #acknowledge(zxid: Recovery['lastZxid']): void {
    const { database } = this.#recovery;
    const { aroundApply } = this.#sabotage;
    const apply = (txn: Txn): void => void database.apply(encoded(txn));
    this.#history.acknowledge(zxid, (txn) => {
      this.#counts.txns++;
      if (aroundApply === undefined) apply(txn);
      else aroundApply(txn, () => apply(txn));
    });
  }

  #makeKeeper(): StorageMaintenance {
    const { snapCount, snapSizeLimitBytes, digestEnabled, sliceNodes, ...profile } = this.#profile;
    const { disk, store, clock, log, random } = this.#ports;
    const { database, checkpoint, txnCount } = this.#recovery;
    const counts = this.#counts;
    return new StorageMaintenance(
      {
        directories: dataDirectories({ dataDir: DATA_DIR, dataLogDir: DATA_DIR }),
        checkpoints: { snapCount, snapSizeLimitBytes, digestEnabled, sliceNodes },
        snapshots: {
          compression: profile.compression,
          namesLastZxid: true,
          isNeeded: checkpoint?.needsSnapshot ?? false,
          minLogBytes: profile.minLogBytes,
          sliceNodes,
        },
        retention: { snapRetainCount: profile.snapRetainCount, retainBytes: profile.retainBytes },
        purgeIntervalMs: profile.purgeIntervalMs,
      },
      {
        database,
        store,
        disk,
        gzip: SIM_GZIP,
        clock,
        log,
        random: () => random.fraction(),
        events: {
          spareBytes: () => Infinity,
          isUncertain: () => false,
          logged: async () => {},
          onCut: () => {
            if (!this.#isStopped) this.txnLog.roll();
          },
          onCheckpoint: () => {
            counts.checkpoints++;
          },
          onSnapshot: () => {
            counts.snapshots++;
          },
          onCheckpointFailed: () => {
            counts.checkpointFailures++;
          },
          onSnapshotFailed: () => {
            counts.snapshotFailures++;
          },
          onPurged: ({ fileCount }) => {
            counts.purged += fileCount;
          },
        },
      },
      {
        stored: checkpoint?.stored ?? NOTHING_STORED,
        zxid: checkpoint?.zxid ?? null,
        txnCount,
      },
    );
  }
}
