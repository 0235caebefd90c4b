import { normalize } from 'node:path';
import { ConfigFiles } from '../config/config-files.ts';
import type { Config } from '../config/config-type.ts';
import { isWitness } from '../config/read-witnesses.ts';
import { pathFrom, withSlashes } from '../lib/file-path.ts';
import { WatchedDisk } from '../storage/disk/watched-disk.ts';
import { dataDirectories } from '../storage/files/data-directories.ts';
import type { ReplicaMetadata } from '../storage/metadata/replica-metadata.ts';
import { pendingRestore } from '../storage/metadata/restore-record.ts';
import type { Disk, Progress } from '../storage/ports.ts';
import { type FoundData, type Recovery, recover } from '../storage/recovery/recovery.ts';
import { SecretStore } from './clients/secrets/secret-store.ts';
import { ServerOps, type ServerOpsPorts } from './ops/server-ops.ts';
import { QuorumPeer } from './quorum-peer.ts';
import { configIn } from './replica/role/membership.ts';
import { checkDamagedMembers } from './replica/store/damaged-members.ts';
import { openEpochs } from './replica/store/open-epochs.ts';
import { openWitness } from './replica/store/open-witness.ts';
import { ProgressWatchdog, progressOptionsOf } from './replica/store/progress-watchdog.ts';
import { Repair } from './replica/store/repair.ts';
import {
  checkStandaloneCommits,
  openStandaloneCommits,
} from './replica/store/standalone-commits.ts';

export type CreatePeerOptions = {
  readonly config: Config;
  /** Version in the output of `srvr`. */
  readonly version: string;
  /** A secret int32; see `DataTreeOptions`. */
  readonly hashSeed: number;
};

export type CreatePeerPorts = Omit<ServerOpsPorts, 'disk'> & {
  readonly disk: Disk;
  /** Receives the progress of recovery; by default, it is not reported. */
  readonly progress?: Progress;
  /** Receives what watches the disk until the server is created. */
  readonly onStartWatch?: (watch: ProgressWatchdog) => void;
};

/** A server that is about to start, and how its data was recovered. */
export type CreatedPeer = {
  readonly peer: QuorumPeer;
  readonly ops: ServerOps;
  readonly recovery: Recovery;
};

/**
 * Recovers the data of a server, and creates the server. The caller starts it.
 *
 * @throws RecoveryError if the data is invalid; the disk's errors
 */
export async function createPeer(
  options: CreatePeerOptions,
  given: CreatePeerPorts,
): Promise<CreatedPeer> {
  const { config } = options;
  const { logDir, snapDir } = dataDirectories(config);
  const isBesideLog = (path: string): boolean =>
    snapDir !== logDir && (path === config.dataDir || path.startsWith(snapDir));
  const ports = { ...given, disk: new WatchedDisk(given.disk, isBesideLog) };
  // No probes: the directories may not exist yet, and recovery keeps the disk busy.
  const watch = new ProgressWatchdog(
    { ...progressOptionsOf(config), isProbing: false },
    { ...ports, logPausedMs: () => 0, waitsAfter: () => null, onStep: () => {}, onFatal: () => {} },
  );
  given.onStartWatch?.(watch);
  watch.start();
  try {
    return await recoverPeer(options, ports);
  } finally {
    watch.stop();
  }
}

async function recoverPeer(
  { config, version, hashSeed }: CreatePeerOptions,
  ports: CreatePeerPorts & ServerOpsPorts,
): Promise<CreatedPeer> {
  const pending = await pendingRestore(dataDirectories(config).snapDir, ports.disk);
  if (pending !== null) throw pending;
  const tree = {
    digestEnabled: config.digestEnabled,
    extendedTypesEnabled: config.extendedTypesEnabled,
    emulate353TtlNodes: config.emulate353TtlNodes,
    hashSeed,
    maxReplyBytes: config.juteMaxBufferBytes,
  };
  const repair = new Repair(config, ports);
  let salvaged = null as ReplicaMetadata | null;
  const inspect = async (found: FoundData): Promise<boolean> => {
    await checkStandaloneCommits(config, found, ports);
    if (config.ensemble !== null) salvaged = await repair.inspect(found, ports);
    return salvaged !== null;
  };
  const recovery = await recover(
    {
      dataDir: config.dataDir,
      dataLogDir: config.dataLogDir,
      autocreate: config.datadirAutocreate,
      dbAutocreate: config.dbAutocreate,
      trustEmptySnapshot: config.trustEmptySnapshot,
      tree,
    },
    { ...ports, inspect },
  );
  checkDamagedMembers(config, repair.damage === null ? configIn(recovery.database.tree) : null);
  const epochs = await openEpochs(config, recovery, ports, salvaged);
  const onFatal = (error: Error): void =>
    ports.onFatal(error, 'cannot store what this witness acknowledges');
  const witness = isWitness(config)
    ? await openWitness({ config, tree, recovery, epochs, salvaged }, { ...ports, onFatal })
    : null;
  repair.onLoaded(recovery.lastZxid, witness?.position.current ?? null);
  const start = {
    database: witness?.database ?? recovery.database,
    checkpoint: witness === null ? recovery.checkpoint : null,
    replayedTxnCount: recovery.txnCount,
    unreadable: recovery.unreadable?.message,
    isDamaged: salvaged !== null,
  };
  const position = witness?.position ?? null;
  const configFiles = await openConfigFiles(config, ports);
  const history = { database: recovery.database, epoch: epochs.accepted };
  const standaloneCommits =
    config.ensemble === null ? await openStandaloneCommits(config, history, ports) : undefined;
  const secrets = await SecretStore.open(config, ports);
  const peer = new QuorumPeer(
    { config, start, tree, epochs, repair, standaloneCommits, position, configFiles, secrets },
    ports,
  );
  countRecovery(peer, recovery);
  return { peer, ops: new ServerOps(peer, { version, start }, ports), recovery };
}

/** Returns the files of the ensemble if it can be changed; else null. */
async function openConfigFiles(
  { file, dataDir, ensemble, reconfigEnabled }: Config,
  ports: CreatePeerPorts,
): Promise<ConfigFiles | null> {
  const onFatal = (error: Error): void =>
    ports.onFatal(error, `cannot store the members of the ensemble in ${dataDir}`);
  if (ensemble?.declared)
    return new ConfigFiles({ file: null, dataDir, ensemble }, { ...ports, onFatal });
  if (file === null || ensemble === null || !reconfigEnabled) return null;
  const path = withSlashes(normalize(pathFrom(ports.system.workingDirectory(), file)));
  const files = new ConfigFiles({ file: path, dataDir, ensemble }, { ...ports, onFatal });
  if (ensemble.hasServerLinesInFile) await files.backUp();
  return files;
}

function countRecovery({ metrics }: QuorumPeer, recovery: Recovery): void {
  const { start, txnCount, elapsedMs, digestMismatchCount } = recovery;
  metrics.startup_txns_loaded.add(txnCount);
  metrics.startup_txns_load_time.add(Math.round(elapsedMs));
  metrics.dbinittime.add(Math.round(elapsedMs));
  if (start.kind !== 'nothing') metrics.startup_snap_load_time.add(Math.round(start.ms));
  metrics.digest_mismatches_count.add(digestMismatchCount);
}
