/**
 * Names of the small files that a replica keeps beside its data, by the directory that has them;
 * `snapDir` and `logDir` are the `version-2` directories. A name that ends with a dot is the prefix
 * of several files, and `recovery.*` are folders. docs/reference/data-directory.md describes each.
 */
export const METADATA = {
  dataDir: {
    myid: 'myid',
    adminToken: 'admin.token',
    adminSalt: 'admin.salt',
    restoredFrom: 'restored-from',
    unfinishedRecovery: 'recovery.new',
    pendingRecovery: 'recovery.pending',
    rootUnprotected: 'root-unprotected',
  },
  dataLogDir: { initialize: 'initialize' },
  logDir: { volume: 'txnlog-volume' },
  snapDir: {
    acceptedEpoch: 'acceptedEpoch',
    currentEpoch: 'currentEpoch',
    spareEpoch: 'currentEpoch.tmp',
    epochs: 'epochs',
    epochIds: 'epochIds',
    committed: 'committed',
    repairs: 'repairs',
    sessionKeys: 'sessionKeys',
    standaloneEpoch: 'standaloneEpoch',
    members: 'members',
    witness: 'witness.',
    pendingRestore: 'restore.pending',
    completeRestore: 'restore.done',
    outvoted: 'outvoted',
    replacedBy: 'replaced-by',
    useCheckpoint: 'use-checkpoint',
    firstRun: 'first-run',
    lastBackup: 'lastBackup.',
    hold: 'hold.',
  },
} as const;
