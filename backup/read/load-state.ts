import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import {
  type LoadedDatabase,
  type LoadPorts,
  loadDatabase,
} from '../../storage/recovery/load-database.ts';
import { RecoveryError } from '../../storage/recovery-error.ts';
import type { DataTreeOptions } from '../../storage/tree/data-tree.ts';
import { digestAfter } from '../../storage/txn/txn-scanner.ts';
import { BackupError, isBackupError, unlessDamaged } from '../backup-error.ts';
import { type BackupFile, pieceOf, piecesText } from '../store/manifest.ts';
import type { BackupReader } from './backup-reader.ts';
import { timeOf } from './txn-facts.ts';

export type StatePorts = Omit<LoadPorts, 'disk' | 'checkpoints'>;

export type StateOptions = {
  readonly zxid: Zxid;
  readonly tree: DataTreeOptions;
  /** Whether `zxid` may be one that the ensemble has truncated. Default false. */
  readonly allowsDropped?: boolean;
};

export type BackupState = LoadedDatabase & {
  /** Time of the last txn; null if no log has it. */
  readonly txnMs: number | null;
  /** Whether a log has the digest of this state, which then matches. */
  readonly isVerified: boolean;
};

/**
 * Loads the state after a txn. In place of a damaged snapshot, it uses an older one.
 *
 * @throws BackupError
 */
export async function loadState(
  reader: BackupReader,
  options: StateOptions,
  ports: StatePorts,
): Promise<BackupState> {
  const { catalog } = reader;
  const { zxid } = options;
  const dropped = await droppedLogs(reader, options);
  let failure: BackupError | null = null;
  for await (const base of catalog.basesOf(zxid)) {
    try {
      const files = [...(await catalog.chain(base, zxid)), ...dropped];
      const state = await loadChain(reader, files, options, ports);
      if (failure !== null)
        ports.log.warn({ error: failure.message }, 'an older snapshot was used');
      return state;
    } catch (error) {
      if (!isBackupError(error, 'DAMAGED')) throw error;
      // The same log fails from every snapshot.
      if (error.message === failure?.message) break;
      failure = error;
    }
  }
  throw failure ?? notInBackup(reader, zxid);
}

/**
 * Loads a state from these files, with the code that starts a server. A restore writes the result,
 * and `--verify` discards it.
 *
 * @throws BackupError
 */
export async function loadChain(
  reader: BackupReader,
  files: readonly BackupFile[],
  { zxid, tree }: StateOptions,
  ports: StatePorts,
): Promise<BackupState> {
  const { name } = reader.catalog.store;
  const failure = `cannot restore zxid ${zxidToString(zxid)} from ${name}`;
  const remedy =
    'restore an earlier state with --to, or from another backup; okapi backup --verify lists the intact states, but reads the whole backup';
  const options = { directories: reader.directories, tree, trustEmptySnapshot: false, upTo: zxid };
  const disk = reader.disk(files, zxid);
  const loaded = await loadDatabase(options, { ...ports, disk, checkpoints: null }).catch(
    (cause: unknown) => {
      if (!(cause instanceof RecoveryError)) throw cause;
      const message = `${failure}: ${cause.place}: ${cause.problem}; ${remedy}`;
      throw new BackupError('DAMAGED', message, { cause });
    },
  );
  const { lastProcessedZxid, tree: nodes } = loaded.database;
  if (!equalInt64(lastProcessedZxid, zxid)) {
    throw new BackupError(
      'NOT_IN_BACKUP',
      `${name} has no txn ${zxidToString(zxid)}; the last one before it is ${zxidToString(lastProcessedZxid)}; okapi history --from lists the changes`,
    );
  }
  // The state of a snapshot does not need the log before it.
  const logged = await unlessDamaged(reader.findTxn(zxid));
  const digest = logged !== null && nodes.digestEnabled ? digestAfter(logged.txn) : null;
  if (loaded.digestMismatchCount > 0 || (digest !== null && !equalInt64(digest, nodes.digest))) {
    throw new BackupError(
      'DAMAGED',
      `${failure}: its digest differs from that in the log, so txns are missing or the server had another state; ${remedy}`,
    );
  }
  const isVerified = digest !== null || loaded.hasLoggedDigest;
  return { ...loaded, txnMs: logged && timeOf(logged.txn), isVerified };
}

/** Returns the dropped txns that lead to the zxid; none if it is part of the history. */
async function droppedLogs(
  reader: BackupReader,
  { zxid, allowsDropped }: StateOptions,
): Promise<BackupFile[]> {
  const { catalog } = reader;
  const kinds = (await catalog.files(zxid, zxid)).map(({ kind }) => kind);
  if (kinds.length === 0 || kinds.some((kind) => kind !== 'dropped')) {
    if (pieceOf(catalog.manifest, zxid) === null) throw notInBackup(reader, zxid);
    return [];
  }
  if (allowsDropped !== true) {
    throw new BackupError(
      'NOT_IN_BACKUP',
      `cannot restore zxid ${zxidToString(zxid)}: the ensemble has discarded this txn as uncommitted; name another zxid, or add --exact to inspect it`,
    );
  }
  const files = await catalog.files({ hi: zxid.hi, lo: 0 }, zxid);
  return files
    .filter(({ kind }) => kind === 'dropped')
    .sort((a, b) => compareInt64(a.lastZxid, b.lastZxid));
}

function notInBackup({ catalog }: BackupReader, zxid: Zxid): BackupError {
  return new BackupError(
    'NOT_IN_BACKUP',
    `zxid ${zxidToString(zxid)} is not in the backup ${catalog.store.name}; ${piecesText(catalog.manifest).join('; ')}`,
  );
}
