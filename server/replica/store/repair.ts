import assert from 'node:assert';
import type { Config } from '../../../config/config-type.ts';
import { isWitness } from '../../../config/read-witnesses.ts';
import type { EpochIds } from '../../../election/membership/lineage.ts';
import type { Log } from '../../../lib/log.ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE } from '../../../protocol/int64.ts';
import { epochOf, type Zxid, zxidToString } from '../../../protocol/zxid.ts';
import { removeIfThere } from '../../../storage/disk/disk-promises.ts';
import { replaceFile } from '../../../storage/disk/replace-file.ts';
import { type StartWritePorts, writeAtStart } from '../../../storage/disk/retry-while-disk-full.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { zxidOfLogFile } from '../../../storage/files/log-file-name.ts';
import { namesIn } from '../../../storage/files/newest-data.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import {
  type CompletedRepair,
  encodeRepairRecord,
  type RepairRecord,
} from '../../../storage/metadata/repair-record.ts';
import { type ReplicaMetadata, readMetadata } from '../../../storage/metadata/replica-metadata.ts';
import { storedValue } from '../../../storage/metadata/stored.ts';
import type { Disk } from '../../../storage/ports.ts';
import { markOutvoted, outvoted } from '../../../storage/recovery/outvoted.ts';
import type { FoundData } from '../../../storage/recovery/recovery.ts';
import { RecoveryError } from '../../../storage/recovery-error.ts';
import type { Clock } from '../../ports.ts';
import type { HistoryPosition } from '../../server-status.ts';
import {
  type Damage,
  type Inspection,
  lossOf,
  lostCommitOf,
  refusalOf,
  salvaged,
} from './damage.ts';
import { isLogging } from './replica-store.ts';

type RepairPorts = {
  readonly disk: Disk;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly log: Log;
};

/** A member that finds damage again after this many repairs within the window does not start. */
const MAX_REPAIRS = 3;
const WINDOW_MS = 24 * 3_600_000;

const DAMAGED =
  'the data of this server is damaged: it has no vote until it has caught up from the others';

/** Directories in `version-2` that `rm version-2/*` leaves. */
const REMAINS = /^(checkpoint|authors)$/;
const LOG_VOLUME = METADATA.logDir.volume;

/**
 * The damage that a member has found, until it has caught up, and its recent repairs.
 * Both outlast a restart. This is the record of `selfRepair`: the data itself returns in the
 * synchronization with a leader, which `eligibilityOf` chooses. `Member` then calls `complete`.
 */
export class Repair {
  readonly #config: Config;
  readonly #ports: RepairPorts;
  readonly #path: string;
  #record: RepairRecord = { pending: null, done: [] };
  #damage: Damage | null = null;
  #lostCommit: Zxid | null = null;
  /** A damaged file that the completed repair removes; null if there is none. */
  #obsolete: string | null = null;
  #stored: Promise<void> = Promise.resolve();

  constructor(config: Config, ports: RepairPorts) {
    this.#config = config;
    this.#ports = ports;
    this.#path = `${dataDirectories(config).snapDir}/${METADATA.snapDir.repairs}`;
  }

  /** Null if the member has everything that it has acknowledged, as far as it can know. */
  get damage(): Damage | null {
    return this.#damage;
  }

  /** The repairs of the last 24 hours, the oldest first. */
  get recent(): readonly CompletedRepair[] {
    const nowMs = this.#ports.clock.wallMs();
    return this.#record.done.filter(({ atMs }) => Math.abs(nowMs - atMs) < WINDOW_MS);
  }

  /**
   * Judges what recovery has found, before it changes any file, and records damage durably, for
   * which it waits on a full disk. Resolves with the metadata with which a damaged member starts;
   * null if there is no damage.
   *
   * @throws the error of damage that the member does not repair; the disk's errors
   */
  async inspect(found: FoundData, ports: StartWritePorts): Promise<ReplicaMetadata | null> {
    const metadata = await this.judge(found);
    const { disk, log } = this.#ports;
    const { snapDir, logDir } = dataDirectories(this.#config);
    if (this.#damage !== null) {
      const { text: pending, remedy } = this.#damage;
      log.error({ dir: snapDir, damage: pending, withoutQuorum: remedy }, DAMAGED);
      if (pending !== this.#record.pending) {
        await writeAtStart(this.#path, () => this.#store({ ...this.#record, pending }), ports);
      }
    }
    // A snapshot from the leader leaves no log, so a file marks the volume, once its loss has been
    // recorded. A full disk must not stop the start: a missing mark costs at most one more repair.
    if ((await namesOnLogVolume(this.#config, disk))?.includes(LOG_VOLUME) === false) {
      await replaceFile(disk, `${logDir}/${LOG_VOLUME}`, Buffer.alloc(0)).catch((error: unknown) =>
        log.warn({ dir: logDir, error: String(error) }, 'cannot mark the volume of the log'),
      );
    }
    return metadata;
  }

  /** As `inspect`, but writes nothing. */
  async judge(found: FoundData): Promise<ReplicaMetadata | null> {
    const config = this.#config;
    const { disk } = this.#ports;
    const { snapDir, logDir } = dataDirectories(config);
    const metadata = await readMetadata(snapDir, disk);
    for (const it of Object.values(metadata)) if (it.kind === 'unreadable') throw it.error;
    const entries = (await disk.listDirectory(snapDir)) ?? [];
    const names = await namesOnLogVolume(config, disk);
    const inspection: Inspection = {
      found,
      metadata,
      writes: isWitness(config) ? 'position' : isLogging(config) ? 'log' : 'epochs',
      hasRemains: entries.some(({ name }) => REMAINS.test(name)),
      isLogVolumeNew: names?.some((it) => it === LOG_VOLUME || zxidOfLogFile(it)) === false,
    };
    this.#record = storedValue(metadata.repairs) ?? this.#record;
    // No leader replaces this file, which says nothing about the history after a repair.
    if (metadata.standaloneEpoch.kind === 'invalid') {
      this.#obsolete = `${snapDir}/${METADATA.snapDir.standaloneEpoch}`;
    }
    const refusal = refusalOf(inspection);
    if (refusal !== null && !mayRepair(config, found)) throw refusal;
    // With `declaredSize`, volumes are replaced without an operator.
    if (found.error !== null && found.isLogDirNew && !config.ensemble?.declared) {
      throw new RecoveryError({
        code: 'MISSING_DIRECTORY',
        file: logDir,
        offset: null,
        problem: `the directory does not exist, and the data needs its logs (${found.error.message})`,
        remedy:
          'check dataLogDir, and mount its disk; or, if the disk was replaced, create the directory, so that this server repairs its data',
      });
    }
    const { error } = found;
    const text =
      (error && `${error.place}: ${error.problem}`) ??
      refusal?.message ??
      lossOf(inspection) ??
      this.#record.pending;
    if (text === null) return null;
    this.#lostCommit = refusal === null ? lostCommitOf(inspection) : null;
    // Without fsync, the operator has accepted that a power failure loses committed writes.
    const committed = config.forceSync ? this.#lostCommit : null;
    this.#damage = {
      needsQuorum: refusal !== null,
      committed,
      text,
      ...(error && { remedy: error.remedy }),
    };
    if (this.#record.pending === null) this.#refuseIfRepeated(text);
    return salvaged(inspection);
  }

  /**
   * With `db.autocreate=false`, an empty directory is a lost one. Nothing needs to record that.
   *
   * @param witness the position of a witness, which is all its data; null for other members
   */
  onLoaded(lastZxid: Zxid, witness: HistoryPosition | null): void {
    if (this.#config.ensemble?.declared || !equalInt64(lastZxid, INT64_MINUS_ONE)) return;
    if (witness !== null && (witness.epoch > 0 || !equalInt64(witness.zxid, lastZxid))) return;
    const text = `there is no data, and db.autocreate is false; for a new ensemble, create the file ${this.#config.dataLogDir}/initialize, and restart this server`;
    // A disk that is not mounted may have the only copy of a write, but not that of a witness.
    this.#damage = { needsQuorum: witness === null, committed: null, text };
  }

  /**
   * Takes the vote from a running member whose tree differs from that of a quorum. Resolves when
   * that is on disk, or cannot be written.
   *
   * @throws the error of damage that the member does not repair
   */
  async onOutvoted(problem: string): Promise<void> {
    const { disk, log } = this.#ports;
    const directories = dataDirectories(this.#config);
    const error = outvoted(directories);
    this.#damage = { needsQuorum: true, committed: null, text: problem, remedy: error.remedy };
    this.#lostCommit = null;
    log.error({ dir: directories.snapDir, damage: problem, withoutQuorum: error.remedy }, DAMAGED);
    const warn = (cause: unknown): void =>
      log.warn(
        { dir: directories.snapDir, error: String(cause) },
        'cannot record the damage: after a restart, this server serves until it finds it again',
      );
    await this.#stored;
    await markOutvoted(directories, disk).catch(warn);
    if (!this.#config.selfRepair) throw error;
    this.#refuseIfRepeated(problem);
    await this.#store({ ...this.#record, pending: problem }).catch(warn);
  }

  /** Called when the member has the history of an established leader, with these ids, on disk. */
  complete({ bases }: EpochIds): void {
    const { clock, log } = this.#ports;
    const [damage, lost] = [this.#damage, this.#lostCommit];
    const { pending: problem } = this.#record;
    this.#damage = null;
    if (damage === null || problem === null) return;
    const isGone =
      lost !== null &&
      [...(bases ?? [])].some(
        ([epoch, base]) => epoch > epochOf(lost) && compareInt64(base, lost) < 0,
      );
    if (isGone) {
      log.error(
        { committed: zxidToString(lost), damage: problem },
        'the ensemble continues without writes that this server had committed: no voter has them; this is expected only after a power failure with forceSync=no',
      );
    } else {
      log.warn({ damage: problem }, 'repaired the data of this server; check its disk');
    }
    // A power failure without fsync shows no failing disk.
    const isExpected = isGone || (!this.#config.forceSync && !damage.needsQuorum);
    const done = isExpected ? this.recent : [...this.recent, { atMs: clock.wallMs(), problem }];
    this.#stored = this.#store({ pending: null, done }).catch((error: unknown) =>
      log.warn(
        { file: this.#path, error: String(error) },
        'cannot record the repair: after a restart, this server catches up again before it votes',
      ),
    );
  }

  /** Resolves when the record is on disk. Never rejects. */
  settled(): Promise<void> {
    return this.#stored;
  }

  #refuseIfRepeated(problem: string): void {
    assert(this.#damage !== null, 'only damage can be repeated');
    if (this.recent.length < MAX_REPAIRS) return;
    throw new RecoveryError({
      code: 'REPEATED_DAMAGE',
      file: this.#path,
      offset: null,
      problem: `the data is damaged again after ${MAX_REPAIRS} repairs within 24 hours, so the disk is probably failing (${problem})`,
      remedy: 'replace the disk; or, to repair the data once more, remove this file',
    });
  }

  async #store(record: RepairRecord): Promise<void> {
    const { disk } = this.#ports;
    this.#record = record;
    if (record.pending === null && this.#obsolete !== null)
      await removeIfThere(disk, this.#obsolete);
    await replaceFile(disk, this.#path, encodeRepairRecord(record));
  }
}

/** Returns the names beside the logs if they have a volume that is replaced without an operator. */
async function namesOnLogVolume(config: Config, disk: Disk): Promise<readonly string[] | null> {
  const { snapDir, logDir } = dataDirectories(config);
  return config.ensemble?.declared && logDir !== snapDir ? namesIn(logDir, disk) : null;
}

/** Whether a member starts with files that it would refuse, because the others can be a quorum. */
function mayRepair(config: Config, found: FoundData): boolean {
  const { ensemble, serverId, selfRepair } = config;
  if (ensemble === null || !selfRepair || (found.error !== null && isWitness(config))) return false;
  const { voters, verifier } = ensemble.quorum;
  return verifier.containsQuorum(new Set([...voters].filter((id) => id !== serverId)));
}
