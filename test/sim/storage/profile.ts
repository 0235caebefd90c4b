import type { SnapshotCompression } from '../../../storage/snapshot/snapshot-format.ts';
import type { Random } from '../../support/random.ts';
import { drawMaxValueBytes } from '../../support/shapes.ts';
import type { TearMode } from '../disk.ts';

/** Kinds of faults in a run, besides the power failures and kills that end each life. */
export const FAULTS = ['power', 'errors', 'full', 'rot', 'sectors', 'operator', 'all'] as const;

/**
 * - 'power': no other faults; writes are torn at any byte.
 * - 'errors': operations fail with EIO or ENOSPC.
 * - 'full': other programs fill the disk and free space again.
 * - 'rot': bits change on a disk at rest.
 * - 'sectors': writes are torn by sectors, each of them complete or lost.
 * - 'operator': cleanup jobs run, and the directory is emptied or restored by copy.
 * - 'all': errors, full disks and rot together.
 */
export type Faults = (typeof FAULTS)[number];

/** Settings of one run, determined by its seed. */
export type Profile = {
  readonly faults: Faults;
  readonly tearMode: TearMode;
  readonly lives: number;
  readonly digestEnabled: boolean;
  readonly trustEmptySnapshot: boolean;
  readonly maxValueBytes: number;
  readonly preAllocBytes: number;
  readonly sizeLimitBytes: number | null;
  readonly maxBatchCount: number | null;
  readonly flushDelayMs: number;
  readonly snapCount: number;
  readonly snapSizeLimitBytes: number | null;
  readonly compression: SnapshotCompression;
  /** Minimum number of log bytes between two snapshot files, if the last file is not larger. */
  readonly minLogBytes: number;
  readonly snapRetainCount: number;
  readonly retainBytes: number | null;
  readonly purgeIntervalMs: number | null;
  /** Number of nodes that a checkpoint or snapshot processes at a time. */
  readonly sliceNodes: number;
  /** Percentage of lives in which a disk operation fails. */
  readonly errorPercent: number;
  /**
   * Percentage of moments, about ten per life, at which the disk becomes full or has free space
   * again.
   */
  readonly fullPercent: number;
  /** Percentage of starts before which data on the disk is damaged. */
  readonly rotPercent: number;
};

/** @param faults kind of faults; by default, the seed determines it */
export function drawProfile(random: Random, faults: Faults = random.pick(FAULTS)): Profile {
  const hasErrors = faults === 'errors' || faults === 'all';
  const hasFullDisk = faults === 'full' || faults === 'all';
  const hasRot = faults === 'rot' || faults === 'all';
  return {
    faults,
    tearMode: faults === 'sectors' ? 'sectors' : 'prefix',
    lives: random.between(3, 5) + (faults === 'operator' ? 3 : 0),
    digestEnabled: random.chance(85),
    preAllocBytes: random.pick([0, 1024, 8192, 16_384]),
    sizeLimitBytes: random.pick([null, null, 4000]),
    maxBatchCount: random.pick([null, 1, 3, 1000]),
    flushDelayMs: random.pick([0, 0, 0, 5]),
    snapCount: random.pick([6, 20, 60, 1000]),
    snapSizeLimitBytes: random.pick([null, null, 3000]),
    compression: random.pick(['none', 'none', 'gz', 'snappy']),
    minLogBytes: random.pick([0, 2000, 8000]),
    snapRetainCount: random.pick([1, 2, 3]),
    retainBytes: random.pick([null, null, 10_000, 40_000]),
    purgeIntervalMs: random.pick([null, 60_000, 3_600_000]),
    sliceNodes: random.pick([1, 5, 50]),
    errorPercent: hasErrors ? 60 : 0,
    fullPercent: hasFullDisk ? 30 : 0,
    rotPercent: hasRot ? 60 : 0,
    maxValueBytes: drawMaxValueBytes(random),
    trustEmptySnapshot: faults === 'operator' && random.chance(50),
  };
}
