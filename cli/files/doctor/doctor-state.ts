import { toPlural } from '../../../lib/text/quantities.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { CHANGE_OWNER } from '../../../server/ops/startup/check-directories.ts';
import { Repair } from '../../../server/replica/store/repair.ts';
import { checkStandaloneCommits } from '../../../server/replica/store/standalone-commits.ts';
import { LogReplay, type Seam } from '../../../storage/log/log-replay.ts';
import { EpochFileError, type Epochs } from '../../../storage/metadata/epoch-files.ts';
import { readEpochs, readMetadata } from '../../../storage/metadata/replica-metadata.ts';
import { validValue } from '../../../storage/metadata/stored.ts';
import { loadDatabase } from '../../../storage/recovery/load-database.ts';
import { type FoundData, lacksLogDir } from '../../../storage/recovery/recovery.ts';
import { readPlan } from '../../../storage/recovery/replace-history.ts';
import { RecoveryError } from '../../../storage/recovery-error.ts';
import { listFileSizes } from '../../../storage/retention/file-listing.ts';
import { retryOnPurge } from '../../../storage/retention/retry-on-purge.ts';
import { findLostAcls, LOST_ACL_REMEDY } from '../../../storage/tree/lost-acls.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { hexText } from '../../output/value-text.ts';
import type { DataSource } from '../data-source.ts';
import { dataDirectoriesOf, type LoadedData, loadData, treeOptionsOf } from '../load-data.ts';
import { NO_LOGS_TEXT, orphansText } from '../origin-text.ts';
import type { Diagnosis } from './diagnosis.ts';
import { examineStoredKeeper } from './doctor-keeper.ts';
import { examineLargeTxns } from './doctor-large-txns.ts';
import { examineLimits } from './doctor-limits.ts';
import { examineDisk, examineMemory } from './doctor-needs.ts';
import { examinePurge, historyText } from './doctor-purge.ts';

/** The state that a server would start with, and what it needs. */
export type ExaminedState = {
  readonly loaded: LoadedData;
  /** Duration of the load, which a start would take, too. */
  readonly loadMs: number;
  /** Approximate memory that a server needs. */
  readonly memoryBytes: number;
  /** Approximate disk space after some time of operation, and the space in use now. */
  readonly diskBytes: number;
  readonly usedBytes: number;
  readonly epochs: Epochs | null;
  /** How far back the files reach; null if they have no history. */
  readonly history: string | null;
};

const REPAIRS =
  'the member repairs itself from a quorum of the others; check its disk, and run okapi status --watch';

/**
 * Loads and examines what a start would load. Null if it cannot be loaded; the diagnosis then
 * contains the reason.
 *
 * @throws errors that neither the data nor the disk has caused
 */
export async function examineState(
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<ExaminedState | null> {
  const startMs = ports.clock.monotonicMs();
  // The diagnosis contains everything that a load logs as a warning.
  const quiet = { ...ports, log: { debug() {}, info() {}, warn() {}, error() {} } };
  const loaded = await load(source, quiet, diagnosis);
  if (loaded === null) return null;
  const loadMs = ports.clock.monotonicMs() - startMs;
  const { database, replay, start, user } = loaded;
  const hasFiles = replay.txnCount > 0 || start.kind !== 'nothing';
  const found = user === null ? { error: null, zxid: database.lastProcessedZxid, hasFiles } : null;
  const isDamaged = await examineRepair(found, source, quiet, diagnosis);
  if (!isDamaged) {
    examineStart(loaded, source, diagnosis);
    examineEnd(loaded, diagnosis);
  }
  examineContent(loaded, source, diagnosis);
  const epochs = isDamaged ? null : await examineEpochs(loaded, source, ports, diagnosis);
  await examinePurge(loaded, source, ports, diagnosis);
  const memoryBytes = examineMemory(loaded, source, ports, diagnosis);
  await examineCompleteness(loaded, source, quiet, diagnosis);
  await examineLargeTxns(source, ports, diagnosis);
  const disk = await examineDisk(loaded, source, ports, diagnosis);
  const history = await historyText(source, ports);
  return { loaded, loadMs, memoryBytes, ...disk, epochs, history };
}

async function load(
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<LoadedData | null> {
  try {
    await readPlan(dataDirectoriesOf(source).snapDir, ports.disk);
    return await loadData(source, ports, { placesHold: false });
  } catch (error) {
    const topic = 'data';
    if (error instanceof RecoveryError) {
      const found = { error, zxid: INT64_ZERO, hasFiles: true };
      if (error.isRepairable && (await examineRepair(found, source, ports, diagnosis))) return null;
      diagnosis.prevents({ topic, what: problemText(error), remedy: error.remedy });
      return null;
    }
    const { code, path, message } = error as Error & { code?: unknown; path?: string };
    if (code === undefined) throw error;
    const remedy =
      code === 'EACCES' || code === 'EPERM'
        ? CHANGE_OWNER
        : 'check the disk, and the log of the operating system';
    diagnosis.prevents({
      topic,
      what: path === undefined || message.includes(path) ? message : `${path}: ${message}`,
      remedy,
    });
    return null;
  }
}

function problemText({
  file,
  offset,
  problem,
}: Pick<RecoveryError, 'file' | 'offset' | 'problem'>): string {
  return `${offset === null ? file : `${file} at offset ${offset}`}: ${problem}`;
}

/** Reports the states that a start would skip, and an empty data directory. */
function examineStart(
  { skipped, start, replay }: LoadedData,
  { config }: DataSource,
  diagnosis: Diagnosis,
): void {
  for (const { kind, error } of skipped) {
    const what = `${problemText(error)}; it is skipped without loss of data`;
    if (kind === 'incomplete') {
      diagnosis.note({ topic: 'start', what, remedy: 'it can be removed' });
    } else if (kind === 'outdated') {
      diagnosis.warn({ topic: 'start', what, remedy: 'a start moves it aside' });
    } else if (kind === 'unavailable') {
      diagnosis.note({ topic: 'start', what, remedy: error.remedy });
    } else {
      diagnosis.warn({ topic: 'start', what, remedy: 'check the disk' });
    }
  }
  if (start.kind !== 'nothing') return;
  if (replay.txnCount > 0) return;
  if (config?.dbAutocreate === false) {
    diagnosis.warn({
      topic: 'start',
      what: 'there is no data, and db.autocreate is false: a disk may be missing',
      remedy: 'mount the missing disk; or, for an empty server, create the file initialize',
    });
    return;
  }
  diagnosis.note({
    topic: 'start',
    what: 'there is no data: the server starts with an empty tree',
  });
}

/** Reports what a start would truncate. */
function examineEnd({ replay, user, mayLackLogs }: LoadedData, diagnosis: Diagnosis): void {
  if (mayLackLogs) diagnosis.note({ topic: 'logs', what: NO_LOGS_TEXT });
  // A running server can be in the middle of a write.
  if (user !== null) return;
  const { tornTail, emptyFiles } = replay.uncleanEnd;
  if (tornTail !== null) {
    diagnosis.note({
      topic: 'logs',
      what: `${tornTail.file} ends with an incomplete write at offset ${tornTail.offset}, as after a crash: a start truncates ${toPlural(tornTail.bytes, 'byte')}, which were not acknowledged`,
    });
  }
  for (const file of emptyFiles) {
    const what = `${file} contains no complete txn; a start removes it`;
    diagnosis.note({ topic: 'logs', what });
  }
}

function examineContent(
  { database, digestMismatchCount, orphans }: LoadedData,
  { config }: DataSource,
  diagnosis: Diagnosis,
): void {
  if (digestMismatchCount > 0) {
    diagnosis.error({
      topic: 'digest',
      what: `the digest of the tree differs from the logged digest after ${toPlural(digestMismatchCount, 'txn')}: the server had other znodes`,
      remedy: 'find the correct data with okapi snapshot compare',
    });
  }
  if (orphans.ttlCount > 0) {
    diagnosis.error({
      topic: 'znodes',
      what: orphansText(orphans),
      remedy: `set ${config?.extendedTypesEnabled ? 'emulate353TTLNodes' : 'extendedTypesEnabled'}=true`,
    });
  } else if (orphans.count > 0) {
    diagnosis.note({ topic: 'znodes', what: orphansText(orphans) });
  }
  const lost = findLostAcls(database.tree);
  if (lost !== null) {
    diagnosis.warn({
      topic: 'znodes',
      what: `the ACL of ${toPlural(lost.count, 'znode')} is lost, so access is denied: ${lost.paths.join(', ')}`,
      remedy: LOST_ACL_REMEDY,
    });
  }
  examineLimits(database, config, diagnosis);
  examineStoredKeeper(database, config, diagnosis);
}

async function examineEpochs(
  { database }: LoadedData,
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<Epochs | null> {
  const { snapDir } = dataDirectoriesOf(source);
  let epochs: Epochs;
  try {
    epochs = await readEpochs(snapDir, ports.disk);
  } catch (error) {
    if (!(error instanceof EpochFileError)) throw error;
    diagnosis.warn({ topic: 'epochs', what: error.message });
    return null;
  }
  const { accepted, current } = epochs;
  const zxid = database.lastProcessedZxid;
  if (current !== null && zxid.hi > current) {
    diagnosis.warn({
      topic: 'epochs',
      what: `currentEpoch is ${current}, but the last zxid ${hexText(zxid)} has epoch ${zxid.hi}, so a member does not start`,
      remedy: `write ${zxid.hi} to currentEpoch if the data is correct`,
    });
  }
  if (accepted !== null && current !== null && accepted < current) {
    diagnosis.warn({
      topic: 'epochs',
      what: `acceptedEpoch is ${accepted}, below currentEpoch ${current}, so a member does not start`,
      remedy: `write ${current} to acceptedEpoch`,
    });
  }
  return epochs;
}

/** Reports data that only the checkpoint has. */
async function examineCompleteness(
  loaded: LoadedData,
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<void> {
  if (loaded.start.kind !== 'checkpoint') return;
  let reason = '';
  try {
    if (await retryOnPurge(() => isComplete(loaded, source, ports))) return;
  } catch (error) {
    if ((error as { code?: unknown }).code === undefined) throw error;
    reason = ` (${error instanceof RecoveryError ? `${error.file}: ${error.problem}` : error})`;
  }
  diagnosis.error({
    topic: 'data',
    what: `the snapshots and logs are incomplete${reason}: only the checkpoint has all data`,
    remedy: 'keep it until Okapi has written a snapshot, and replace cleanup jobs with autopurge',
  });
}

async function isComplete(
  { start, database }: LoadedData,
  source: DataSource,
  ports: DiskPorts,
): Promise<boolean> {
  const directories = dataDirectoriesOf(source);
  const { logs, snapshots } = await listFileSizes(directories, ports.disk);
  const afterZxid = snapshots.findLast(({ isWhole }) => isWhole)?.zxid ?? INT64_ZERO;
  if (compareInt64(afterZxid, start.zxid) >= 0) return true;
  let seamCount = 0;
  const onSeam = ({ beginsFile }: Seam): void => {
    if (beginsFile) seamCount++;
  };
  const replay = new LogReplay(
    { logs, afterZxid, upTo: start.zxid, mayBeginWith: 'the next txn', onSeam },
    ports,
    () => {},
  );
  await replay.run();
  if (!equalInt64(replay.lastZxid, start.zxid)) return false;
  // A second tree takes memory, so it is loaded only if the zxids cannot decide.
  if (seamCount === 0) return true;
  const options = { directories, tree: treeOptionsOf(source, ports), trustEmptySnapshot: false };
  const other = await loadDatabase(
    { ...options, upTo: database.lastProcessedZxid },
    { ...ports, checkpoints: null },
  );
  return other.database.tree.nodeCount === database.tree.nodeCount;
}

/**
 * Reports lost writes, a pending repair, and what a member would do about damage. Resolves with
 * whether it has reported damage; `loaded.error` is left to the caller if the start would fail with
 * it.
 *
 * @param loaded null if a running server writes the files, which then need not fit together
 */
async function examineRepair(
  loaded: FoundData | null,
  source: DataSource,
  { disk, time, log }: DiskPorts,
  diagnosis: Diagnosis,
): Promise<boolean> {
  const { config } = source;
  if (!config) return false;
  const directories = dataDirectoriesOf(source);
  const found = loaded && { ...loaded, isLogDirNew: await lacksLogDir(directories, disk) };
  if (found !== null) {
    try {
      await checkStandaloneCommits(config, found, { disk, log });
    } catch (error) {
      diagnosis.prevents({ topic: 'data', what: (error as Error).message });
      return true;
    }
  }
  if (!config.ensemble) return false;
  const { repairs } = await readMetadata(directories.snapDir, disk, ['repairs']);
  const pending = validValue(repairs)?.pending ?? null;
  const clock = { wallMs: () => time.nowMs() };
  const repair = new Repair(config, { disk, clock, log });
  try {
    if (found !== null) await repair.judge(found);
  } catch (error) {
    if (error === found?.error) return false;
    diagnosis.prevents({ topic: 'data', what: (error as Error).message });
    return true;
  }
  const damage = repair.damage?.text ?? pending;
  if (damage === null) return false;
  const state = pending === null ? 'the data is damaged' : 'a repair is pending';
  const facts = { topic: 'repair', what: `${state}: ${damage}`, remedy: REPAIRS };
  // Scripts detect damaged data by the exit code, although the member would start.
  if (pending === null) diagnosis.error(facts);
  else diagnosis.warn(facts);
  return true;
}
