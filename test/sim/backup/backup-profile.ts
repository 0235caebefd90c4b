import type { JobLimits } from '../../../backup/backup-job.ts';
import type { RetentionOptions } from '../../../backup/retention.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { Random } from '../../support/random.ts';
import { QUIET_ENSEMBLE } from '../ensemble/ensemble.ts';
import { FAULTS, type Profile } from '../ensemble/profile.ts';

export const ACCIDENTS = [
  /** One member gets an empty disk, or an older copy of its own. */
  'one disk replaced',
  /** All disks are lost, and the operator restores them. */
  'all disks lost',
  /** The same, but the members first come back empty, and clients fill them with other data. */
  'members come back empty',
  /** All machines are reset to older copies of their disks, and run on these. */
  'older copies',
  /** One member is left, for `okapi recover`. */
  'quorum lost',
] as const;

/** A rehearsal of a restore runs the backup job, too. No profile draws it. */
export type Accident = (typeof ACCIDENTS)[number] | 'rehearsal';

/** Settings of a run, determined by its seed. An ensemble of one voter is a standalone server. */
export type BackupProfile = Pick<Profile, 'ensemble' | 'faults' | 'faultMs' | 'thinkMs'> & {
  /** The directory is that of the first member. */
  readonly source: 'directory' | 'network' | 'snapshots';
  readonly store: 'folder' | 'bucket';
  /** Otherwise each run is a process of its own. */
  readonly isContinuous: boolean;
  readonly everyMs: number;
  readonly retention: RetentionOptions;
  readonly limits: Partial<JobLimits>;
  /** Whether cron keeps only the newest three logs and snapshots of each server. */
  readonly hasCleanupJob: boolean;
  /** Each follows a phase with faults. */
  readonly accidents: readonly Accident[];
  /** The counter of a standalone server can be about to carry into the epoch. */
  readonly firstZxid: Zxid;
};

export function drawBackupProfile(random: Random): BackupProfile {
  const hasCleanupJob = random.chance(30);
  const voterCount = random.pick([1, 3, 3, 3]);
  return {
    ensemble: {
      ...QUIET_ENSEMBLE,
      voterCount,
      hasFiles: true,
      settings: {
        commitLogCount: random.pick([5, 500]),
        snapshotSizeFactor: random.pick([-1, 0.33, 1]),
        snapCount: random.pick([20, 100, 100_000]),
        'snapshot.compression.method': random.pick(['', '', 'gz']),
        'digest.enabled': random.chance(85),
        skipACL: 'yes',
      },
      config: {
        // With this limit, a cleanup job destroys the data of Apache's server, too.
        txnLogSizeLimitBytes: hasCleanupJob ? null : random.pick([null, 4096]),
        preAllocBytes: random.pick([0, 8192]),
      },
    },
    faults: ['lost write', 'crash leader', ...FAULTS.filter(() => random.chance(40))],
    faultMs: random.pick([500, 1500, 3000]),
    thinkMs: random.pick([200, 800, 3000]),
    source: random.weighted([
      [5, 'directory'],
      [4, 'network'],
      [1, 'snapshots'],
    ] as const),
    store: random.pick(['folder', 'bucket'] as const),
    isContinuous: random.chance(50),
    everyMs: random.pick([300, 1000, 4000]),
    retention: {
      snapshotCount: random.pick([null, null, 1, 2]),
      keepMs: random.pick([null, null, 5000]),
    },
    limits: random.pick([
      {},
      { manifestFiles: 4, pageFiles: 6, segmentBytes: 1000, sweepCommits: 3 },
    ]),
    hasCleanupJob,
    accidents: [random.pick(ACCIDENTS), random.pick(ACCIDENTS)],
    firstZxid:
      voterCount === 1 && random.chance(50) ? { hi: 0, lo: -random.between(2, 40) } : INT64_ZERO,
  };
}
