/**
 * Numbers of events in runs. They show whether the seeds have reached each case; a case that was
 * not reached is not tested.
 */
export class Counts {
  lives = 0;
  txns = 0;
  rolls = 0;
  checkpoints = 0;
  checkpointFailures = 0;
  /** Oversized checkpoints that were removed. */
  rebuilds = 0;
  snapshots = 0;
  snapshotFailures = 0;
  /** Passes of ConstantCompaction. */
  compactions = 0;
  /** Files removed by a purge. */
  purged = 0;
  powerCuts = 0;
  kills = 0;
  stops = 0;
  diedInRecovery = 0;
  logFailures = 0;
  /**
   * Number of times that a full disk stopped the log, that the log continued, and that the server
   * stopped first.
   */
  holds = 0;
  resumptions = 0;
  abandonments = 0;
  /** Starts from a checkpoint. */
  fromCheckpoint = 0;
  /** Starts from a snapshot file. */
  fromSnapshot = 0;
  tornTails = 0;
  /** Bits flipped at rest, and starts rejected because of them. */
  rotted = 0;
  refusedForRot = 0;
  /** Runs that ended because the result of torn sectors cannot be distinguished from damage. */
  refusedForSectors = 0;
  /** Files that cleanup jobs have removed, restores by copy, and starts rejected after them. */
  cleaned = 0;
  restores = 0;
  refusedForRestore = 0;
  /** Comparisons with `apacheView`. */
  apacheViews = 0;
  /** Simulated starts by StopAnywhere. */
  stopsTried = 0;
  /** Writes of each `RareShape`. */
  'long name' = 0;
  'name beyond ASCII' = 0;
  'deep path' = 0;
  'large value' = 0;
  /** Disk operations. */
  steps = 0;
}
