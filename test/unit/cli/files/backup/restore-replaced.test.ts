import assert from 'node:assert/strict';
import { cp, mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { after, test } from 'node:test';
import { SystemClock } from '../../../../../server/io/system-clock.ts';
import { Database } from '../../../../../storage/database.ts';
import { dataDirectories } from '../../../../../storage/files/data-directories.ts';
import { newReplacedFolder } from '../../../../../storage/files/replaced-folder.ts';
import { FileDisk } from '../../../../../storage/io/file-disk.ts';
import { LmdbCheckpointStore } from '../../../../../storage/io/lmdb-checkpoint-store.ts';
import { NodeGzip } from '../../../../../storage/io/snapshot-gzip.ts';
import { replaceHistory } from '../../../../../storage/recovery/replace-history.ts';
import { NEEDS_LMDB } from '../../../../support/platform.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { TREE } from '../../../storage/checkpoint-fixtures.ts';
import { NotedLog } from '../../../storage/txn-log-fixtures.ts';
import { apacheData, start, writeConfig } from '../doctor/doctor-fixtures.ts';

const dir = await makeTempDir('replaced');
after(() => dir.remove());

const at = (...names: string[]): string => path.join(dir.path, ...names);

/** Replaces the data in a directory by an empty tree. Returns the folder of the replaced files. */
async function replace(dataDir: string, dataLogDir: string): Promise<string> {
  const ports = {
    disk: new FileDisk(),
    clock: new SystemClock(),
    log: new NotedLog(),
    gzip: new NodeGzip(),
    checkpoints: new LmdbCheckpointStore(path.join(dataDir, 'version-2/checkpoint')),
  };
  const directories = dataDirectories({ dataDir, dataLogDir });
  const folder = await newReplacedFolder(directories, ports);
  const facts = { reason: 'replaced by the history of a leader', lastZxid: { hi: 0, lo: 0x45 } };
  const { lastZxid } = facts;
  const keep = { folder, facts };
  const options = { compression: 'none', namesLastZxid: true, keep, lastZxid } as const;
  await replaceHistory(new Database(TREE), directories, options, ports);
  return folder.path;
}

async function isRestored(folder: string, original: string, target: string): Promise<void> {
  const restored = await runOkapiTool(['restore', folder, target, '--exact']);
  assert.equal(restored.exitCode, 0, restored.errors.join('\n'));
  assert.match(restored.out.join('\n'), /restored zxid 0x45/);
  const compared = await runOkapiTool(['snapshot', 'compare', original, target]);
  assert.equal(compared.exitCode, 0, compared.out.join('\n'));
}

test('okapi restore reads replaced files whose checkpoint is newer than all snapshots', {
  skip: NEEDS_LMDB,
}, async () => {
  const [original, data] = [at('original'), at('data')];
  await apacheData(original);
  await start(original, { withCheckpoint: true });
  await rm(path.join(original, 'version-2/snapshot.45'));
  await cp(original, data, { recursive: true });
  const folder = await replace(data, data);
  assert.deepEqual((await readdir(path.join(folder, 'version-2'))).sort(), [
    'checkpoint',
    'log.1',
    'snapshot.0',
  ]);
  await isRestored(folder, original, at('restored'));
});

test('okapi restore finds the logs of replaced files that had a separate dataLogDir', async () => {
  const [original, data, logs] = [at('together'), at('snapshots'), at('logs')];
  await apacheData(original);
  await rm(path.join(original, 'version-2/snapshot.45'));
  await cp(original, data, { recursive: true });
  await mkdir(path.join(logs, 'version-2'), { recursive: true });
  await rename(path.join(data, 'version-2/log.1'), path.join(logs, 'version-2/log.1'));
  await isRestored(await replace(data, logs), original, at('from-both'));
});

test('a restore of replaced files jumps past the history that has replaced them', async () => {
  await apacheData(at('undone'));
  const folder = await replace(at('undone'), at('undone'));
  await writeFile(at('undone/version-2/acceptedEpoch'), '212000');
  const { out } = await runOkapiTool(['restore', folder, at('again')]);
  assert.match(out.join('\n'), /epoch 400000/);
});

test('okapi doctor reports a folder of replaced files with its age, size and reason', async () => {
  const data = at('examined');
  await apacheData(data);
  const folder = await replace(data, data);
  const config = await writeConfig(at('config/zoo.cfg'), data);
  const { out, exitCode } = await runOkapiTool(['doctor', config]);
  const text = out.join('\n').replaceAll(folder, 'FOLDER');
  assert.match(
    text,
    /note {5}replaced files: FOLDER \(0 hours old, 9\.\d kB\) is unused: replaced by the history of a leader; .*; to restore it, run okapi restore FOLDER <new directory>/,
  );
  assert.equal(exitCode, 0);
});
