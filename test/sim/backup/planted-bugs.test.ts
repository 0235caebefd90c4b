/** Each of these bugs must be found, by the checker that exists for it. */

import { type TestContext, test } from 'node:test';
import { BackupError, isBackupError } from '../../../backup/backup-error.ts';
import { LogSegment } from '../../../backup/copy/log-segment.ts';
import { Shipment } from '../../../backup/copy/shipment.ts';
import { BackupWriter } from '../../../backup/store/backup-writer.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import { RestoreWait } from '../../../server/clients/session/leader-sessions.ts';
import { ServerBackups } from '../../../server/ops/backend/server-backups.ts';
import { Database } from '../../../storage/database.ts';
import { NeededFiles } from '../../../storage/retention/needed-files.ts';
import { DataTree } from '../../../storage/tree/data-tree.ts';
import { QUIET_ENSEMBLE } from '../ensemble/ensemble.ts';
import { firstFailure, seedsFrom } from '../runner.ts';
import type { BackupProfile } from './backup-profile.ts';
import { BackupRun } from './backup-run.ts';

type PlantedBug = {
  readonly what: string;
  readonly property: string;
  readonly profile: Partial<BackupProfile>;
  readonly first?: number;
  plant(mock: TestContext['mock']): void;
};

const USUAL: Partial<BackupProfile> = {
  ensemble: QUIET_ENSEMBLE,
  firstZxid: INT64_ZERO,
  faults: ['crash leader'],
  faultMs: 2000,
  thinkMs: 400,
  source: 'directory',
  everyMs: 500,
  retention: { snapshotCount: null, keepMs: null },
  hasCleanupJob: false,
  accidents: [],
};
const STANDALONE = { ...QUIET_ENSEMBLE, voterCount: 1 };

const { load, write, replace } = BackupWriter.prototype;
const { copyLogs } = Shipment.prototype;
const { apply } = Database.prototype;
const { add } = LogSegment.prototype;
const { start } = RestoreWait.prototype;
const { setSequence } = DataTree.prototype;
type Start = Parameters<typeof start>;

const BUGS: readonly PlantedBug[] = [
  {
    what: 'only the checkpoint has what a cleanup job removes',
    property: 'FilesAreTheData',
    first: 2,
    profile: {
      hasCleanupJob: true,
      ensemble: { ...STANDALONE, config: { txnLogSizeLimitBytes: 1024 } },
      faults: [],
      thinkMs: 200,
    },
    plant: (mock) => {
      mock.method(NeededFiles.prototype, 'addLog', () => {});
      mock.method(NeededFiles.prototype, 'addEarlierLogs', () => {});
    },
  },
  {
    what: 'a truncation ends the backup',
    property: 'BackupFollows',
    first: 24,
    profile: { faults: ['lost write'], faultMs: 500, thinkMs: 100, everyMs: 200, store: 'folder' },
    plant: (mock) =>
      mock.method(
        BackupWriter.prototype,
        'write',
        function (this: BackupWriter, ...args: Parameters<typeof write>) {
          if (args[0].startsWith('dropped.')) throw new BackupError('OTHER_HISTORY', 'truncated');
          return write.apply(this, args);
        },
      ),
  },
  {
    what: 'a run finds nothing new on an empty server',
    property: 'StrangersAreRefused',
    profile: { accidents: ['members come back empty'] },
    plant: (mock) =>
      mock.method(Shipment.prototype, 'copyLogs', function (this: Shipment) {
        return copyLogs
          .call(this)
          .catch((error) => (isBackupError(error, 'OTHER_HISTORY') ? null : Promise.reject(error)));
      }),
  },
  {
    what: 'any restored copy counts as the owner',
    property: 'OneOwner',
    profile: { accidents: ['rehearsal'] },
    plant: (mock) =>
      mock.method(
        BackupWriter.prototype,
        'load',
        async function (this: BackupWriter, ...args: Parameters<typeof load>) {
          await load.apply(this, args);
          this.set({ owners: [{ names: ['production', 'rehearsal'], afterZxid: null }] });
        },
      ),
  },
  {
    what: 'a backup calls a missing epoch restorable',
    property: 'RestoresAreRight',
    profile: {},
    first: 3,
    plant: (mock) =>
      mock.method(
        BackupWriter.prototype,
        'replace',
        function (this: BackupWriter, ...[removed, added]: Parameters<typeof replace>) {
          return replace.call(
            this,
            removed,
            added.filter(({ firstZxid }) => firstZxid.hi !== 2),
          );
        },
      ),
  },
  {
    what: 'a zxid whose counter has carried is taken for the start of an epoch',
    property: 'RestoresAreRight',
    profile: { ensemble: STANDALONE, firstZxid: { hi: 0, lo: -4 } },
    plant: (mock) =>
      mock.method(
        LogSegment.prototype,
        'add',
        function (this: LogSegment, ...[entry]: Parameters<typeof add>) {
          if (entry.zxid.lo !== 0) add.call(this, entry);
        },
      ),
  },
  {
    what: 'sessions live through a restore',
    property: 'OneHistory',
    profile: { accidents: ['all disks lost'] },
    plant: (mock) =>
      mock.method(
        Database.prototype,
        'apply',
        function (this: Database, ...args: Parameters<typeof apply>) {
          this.sessions.clear = () => {};
          return apply.apply(this, args);
        },
      ),
  },
  {
    what: 'restored servers open sessions at once',
    property: 'OneHolder',
    profile: { accidents: ['all disks lost'] },
    plant: (mock) => mock.method(RestoreWait.prototype, 'start', (...[, end]: Start) => end()),
  },
  {
    what: 'a failover ends the wait after a restore',
    property: 'OneHolder',
    profile: { accidents: ['all disks lost'] },
    plant: (mock) => {
      let leaderCount = 0;
      // Only a restore calls this.
      mock.method(DataTree.prototype, 'setSequence', function (this: DataTree, node, next) {
        leaderCount = 0;
        setSequence.call(this, node, next);
      } as typeof setSequence);
      mock.method(RestoreWait.prototype, 'start', function (this: RestoreWait, ...args: Start) {
        if (++leaderCount > 1) args[1]();
        else start.apply(this, args);
      });
    },
  },
  {
    what: 'a restore keeps the counters of its state',
    property: 'NumbersJump',
    profile: { accidents: ['all disks lost'] },
    plant: (mock) => mock.method(DataTree.prototype, 'setSequence', () => {}),
  },
  {
    what: 'a member that is cut off confirms that its directory is current',
    property: 'SuccessIsTrue',
    first: 28,
    profile: { faults: ['cut leader'], thinkMs: 100 },
    plant: (mock) => mock.method(ServerBackups.prototype, 'confirm', async () => INT64_ZERO),
  },
  {
    what: 'a second restore of a backup repeats zxids',
    property: 'ZxidsJump',
    first: 2,
    profile: { ensemble: STANDALONE, faults: [], accidents: ['all disks lost', 'all disks lost'] },
    // This makes `epochsForAge` return 0.
    plant: (mock) => mock.method(Math, 'log1p', () => 0),
  },
];

for (const { what, property, profile, first, plant } of BUGS) {
  test(`${property} finds that ${what}`, async (t) => {
    plant(t.mock);
    const { summary } = await firstFailure(
      seedsFrom({ first, count: 40 }),
      (seed) => new BackupRun({ seed, profile: { ...USUAL, ...profile } }).run(),
      (failure) => failure.property === property,
    );
    t.diagnostic(summary);
  });
}
