import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FileDisk } from '../../../../storage/io/file-disk.ts';
import { NodeGzip } from '../../../../storage/io/snapshot-gzip.ts';
import { SILENT_PROGRESS } from '../../../../storage/ports.ts';
import { loadDatabase } from '../../../../storage/recovery/load-database.ts';
import { checkRecordedState } from '../../../support/vectors/recorded-state.ts';
import { readReleaseDirectories } from '../../../support/vectors/release-directories.ts';
import { TREE } from '../checkpoint-fixtures.ts';
import { ManualClock, NotedLog } from '../txn-log-fixtures.ts';

const RELEASES = ['3.4.14', '3.5.10', '3.6.4', '3.7.2', '3.8'];

describe('the data directory of an older release', () => {
  it('is recorded for each release', () => {
    const versions = readReleaseDirectories().map(({ version }) => version);
    assert.deepEqual(versions.sort(), RELEASES);
  });

  for (const { version, dataDir, state } of readReleaseDirectories()) {
    it(`Apache ZooKeeper ${version}: recovery restores exactly the data that the server returned`, async () => {
      const dir = `${dataDir}/version-2`;
      const { database, start, replay, digestMismatchCount } = await loadDatabase(
        {
          directories: { logDir: dir, snapDir: dir },
          tree: TREE,
          trustEmptySnapshot: false,
          upTo: null,
        },
        {
          disk: new FileDisk(),
          clock: new ManualClock(),
          log: new NotedLog(),
          progress: SILENT_PROGRESS,
          gzip: new NodeGzip(),
          checkpoints: null,
        },
      );
      assert.equal(start.kind, 'snapshot');
      assert.ok(replay.txnCount > 0);
      assert.equal(digestMismatchCount, 0);
      checkRecordedState(database, state);
    });
  }
});
