import type { MonotonicClock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Progress } from '../../storage/ports.ts';
import type { GzipCodec } from '../../storage/snapshot/snapshot-stream.ts';
import { BackupError } from '../backup-error.ts';
import type { ServerFiles } from '../ports.ts';
import type { BackupWriter } from '../store/backup-writer.ts';
import type { BackupFile, BackupOwner } from '../store/manifest.ts';
import type { SnapshotFacts } from './snapshot-facts.ts';

export type JobPorts = {
  readonly clock: MonotonicClock;
  readonly time: { nowMs(): number };
  readonly gzip: GzipCodec;
  readonly log: Log;
  readonly progress: Progress;
};

/** A file of the backup that is missing or has changed. */
export type Damage = { readonly file: BackupFile; readonly problem: string };

/** What a job has learned of a server's snapshot, so that it does not read it at each run. */
export type KnownSnapshot = { facts?: SnapshotFacts; problem?: string; isRelated?: boolean };

/** A job's `Claim`, compared with the backup before a run changes it. */
export type Standing = {
  readonly names: readonly string[];
  readonly takeOverAt: Zxid | null;
  /** For messages; null if the claim has one of the owner's names, or the backup is new. */
  readonly otherOwner: string | null;
  readonly mayTakeOver: boolean;
  /** The owners after a run that succeeds. */
  readonly nextOwners: readonly BackupOwner[];
};

/** One attempt to update a backup from one server. */
export type CopyContext = {
  readonly writer: BackupWriter;
  readonly serverName: string;
  readonly standing: Standing;
  readonly files: ServerFiles;
  readonly ports: JobPorts;
  /** Size from which copied txns are committed, although more follow. */
  readonly segmentBytes: number;
  /** By name, size and checksum. */
  readonly known: Map<string, KnownSnapshot>;
  /** The attempt adds its findings to these lists; see `BackupRun`. */
  readonly damage: Damage[];
  readonly problems: Set<string>;
  readonly gaps: string[];
  readonly notes: string[];
};

export function otherHistory({ writer, serverName }: CopyContext, reason: string): BackupError {
  return new BackupError(
    'OTHER_HISTORY',
    `cannot continue the backup ${writer.catalog.store.name} from ${serverName}: ${reason}. The server is empty, behind, or has other data, so nothing was changed; if its data is lost, run okapi restore; if it is right, back up to a new directory or prefix`,
  );
}
