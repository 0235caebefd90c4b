/**
 * Data of earlier versions of Okapi can be opened completely: data directories, single checkpoints,
 * and backups.
 */

import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, describe, test } from 'node:test';
import { readBackupRecords } from '../../../../backup/backup-reports.ts';
import { membersFileOf, parseStoredMembers } from '../../../../config/stored-members.ts';
import { parseEpochIds } from '../../../../election/membership/lineage.ts';
import { recordFirstRun } from '../../../../history/files/first-run.ts';
import { int64FromHex } from '../../../../protocol/int64.ts';
import { SystemClock } from '../../../../server/io/system-clock.ts';
import { FileDisk } from '../../../../storage/io/file-disk.ts';
import { LmdbCheckpointStore } from '../../../../storage/io/lmdb-checkpoint-store.ts';
import { NodeGzip } from '../../../../storage/io/snapshot-gzip.ts';
import { startEpochs } from '../../../../storage/metadata/epoch-files.ts';
import { readEpochs, readMetadata } from '../../../../storage/metadata/replica-metadata.ts';
import { type Recovery, recover } from '../../../../storage/recovery/recovery.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../support/tool-run.ts';
import {
  type OkapiVector,
  readOkapiVectors,
  versionsWith,
} from '../../../support/vectors/okapi-vectors.ts';
import { checkRecordedState } from '../../../support/vectors/recorded-state.ts';
import type { EnsembleRecord } from '../../../support/vectors/stored-ensemble.ts';
import { TREE } from '../checkpoint-fixtures.ts';
import { NotedLog } from '../txn-log-fixtures.ts';

const temp = await makeTempDir('earlier');
after(() => temp.remove());

const VECTORS = readOkapiVectors();
const DIRECTORIES = VECTORS.filter(({ name }) =>
  ['stopped', 'killed', 'member', 'repaired'].includes(name),
);

/** Starts from a data directory, like a server. */
async function start(
  dataDir: string,
  options: { readonly withCheckpoints?: boolean } = {},
): Promise<Recovery> {
  const { withCheckpoints = true } = options;
  const disk = new FileDisk();
  const store = new LmdbCheckpointStore(path.join(dataDir, 'version-2/checkpoint'));
  const checkpoints = withCheckpoints ? store : null;
  const log = new NotedLog();
  const ports = { disk, clock: new SystemClock(), log, gzip: new NodeGzip(), checkpoints };
  const where = { dataDir, dataLogDir: dataDir, autocreate: true, dbAutocreate: false };
  const recovery = await recover({ ...where, trustEmptySnapshot: false, tree: TREE }, ports);
  await store.close();
  assert.deepEqual([recovery.skipped, recovery.digestMismatchCount], [[], 0], `${log.notes}`);
  return recovery;
}

function stateOf({ states }: OkapiVector): Parameters<typeof checkRecordedState>[1] {
  const state = states.get('');
  assert(state !== undefined);
  return state;
}

test('the vectors contain directories and a backup of each earlier version', () => {
  const names = VECTORS.map(({ version, name }) => `${version} ${name}`);
  const kinds = ['backup', 'killed', 'member', 'stopped'];
  assert.deepEqual(
    names.sort(),
    ['0.1.0', '0.1.0-aab277fb', '0.2.0', '0.3.0', '0.4.0', '0.5.0']
      .flatMap((version) => kinds.map((kind) => `${version} ${kind}`))
      .concat('0.1.0-aab277fb ensemble', '0.2.0 ensemble', '0.2.0 recipes', '0.2.0 secure')
      .concat('0.3.0 ensemble', '0.3.0 recipes', '0.3.0 secure', '0.3.0 saved')
      .concat('0.4.0 ensemble', '0.4.0 recipes', '0.4.0 secure', '0.4.0 saved', '0.4.0 alone')
      .concat('0.4.0 long-backup', '0.4.0 restored', '0.4.0 leases')
      .concat('0.5.0 ensemble', '0.5.0 recipes', '0.5.0 secure', '0.5.0 saved', '0.5.0 alone')
      .concat('0.5.0 long-backup', '0.5.0 restored', '0.5.0 leases')
      .concat('0.5.0 repairing', '0.5.0 repaired', '0.5.0 owned-backup')
      .sort(),
  );
});

for (const vector of DIRECTORIES) {
  const { version, name, directory } = vector;
  describe(`the data directory '${name}' of version ${version}`, () => {
    const at = (copy: string): string => path.join(temp.path, version, name, copy);

    test('is restored unchanged from its checkpoint', async () => {
      await cp(directory, at('whole'), { recursive: true });
      const recovery = await start(at('whole'));
      assert.equal(recovery.start.kind, 'checkpoint');
      checkRecordedState(recovery.database, stateOf(vector));
    });

    test('is restored unchanged from its logs and snapshots', async () => {
      await cp(directory, at('logs'), { recursive: true });
      const recovery = await start(at('logs'), { withCheckpoints: false });
      assert.equal(recovery.start.kind, 'snapshot');
      checkRecordedState(recovery.database, stateOf(vector));
    });
  });
}

for (const vector of DIRECTORIES.filter(({ name }) => name !== 'killed')) {
  const { version, name, directory } = vector;
  test(`the checkpoint of '${name}' of version ${version} is complete without logs`, async () => {
    const dataDir = path.join(temp.path, version, name, 'checkpoint');
    const checkpoint = 'version-2/checkpoint/data.mdb';
    await cp(path.join(directory, checkpoint), path.join(dataDir, checkpoint));
    await writeFile(path.join(dataDir, 'version-2/use-checkpoint'), '');
    const recovery = await start(dataDir);
    assert.equal(recovery.txnCount, 0);
    checkRecordedState(recovery.database, stateOf(vector));
  });
}

for (const { version, directory } of DIRECTORIES.filter(({ name }) => name === 'member')) {
  test(`the epochs of a member of version ${version} match its history`, async () => {
    const epochs = await readEpochs(path.join(directory, 'version-2'), new FileDisk());
    assert.deepEqual(epochs, { accepted: 1, current: 1 });
    assert.deepEqual(startEpochs(epochs, { hi: 1, lo: 5 }), epochs);
  });
}

for (const { version, file } of versionsWith(membersFileOf('ensemble/1/data'))) {
  test(`the stored members of version ${version} are those of its last reconfig`, async () => {
    const vector = VECTORS.find((it) => it.version === version && it.name === 'ensemble')!;
    const { config, ports } = stateOf(vector) as EnsembleRecord;
    const members = parseStoredMembers(await readFile(file, 'utf8'));
    assert(typeof members !== 'string', `${members}`);
    assert.deepEqual(
      { ...members, committed: members.committed?.text },
      {
        committed: config,
        proposed: null,
        firstAddresses: ports.slice(0, 3).map(([, , election]) => `127.0.0.1:${election}`),
      },
    );
  });
}

for (const { version, directory, states } of VECTORS.filter(({ name }) => name === 'backup')) {
  describe(`the backup of version ${version}`, () => {
    test('is verified', async () => {
      const { exitCode, errors } = await runOkapiTool(['backup', '--verify', directory]);
      assert.deepEqual([exitCode, errors], [0, []]);
    });

    test('can be restored to the end of each run', async () => {
      assert.equal(states.size, 2);
      for (const [zxid, state] of states) {
        const target = path.join(temp.path, version, `restored-${zxid}`);
        const run = await runOkapiTool(['restore', directory, target, '--to', zxid, '--exact']);
        assert.deepEqual([run.exitCode, run.errors], [0, []]);
        checkRecordedState((await start(target)).database, state);
      }
    });

    test('can be continued', async () => {
      const [copy, source] = ['continued', 'source'].map((it) => path.join(temp.path, version, it));
      await cp(directory, copy!, { recursive: true });
      await cp(path.join(directory, '../stopped'), source!, { recursive: true });
      for (const first of [['--allow-stale', source!], ['--verify']]) {
        const { exitCode, errors, out } = await runOkapiTool(['backup', ...first, copy!]);
        assert.deepEqual([exitCode, errors], [0, []]);
        assert.match(
          out.filter((it) => it.startsWith('restorable')).join(),
          /^[^,]* from 0x0 [^,]*$/,
        );
      }
    });

    test('can be restored to txns in between, with equal digests', async () => {
      for (const zxid of ['1', '14', '15', '30', '44']) {
        const target = path.join(temp.path, version, `between-${zxid}`);
        const run = await runOkapiTool(['restore', directory, target, '--to', zxid, '--json']);
        assert.deepEqual([run.exitCode, run.errors], [0, []]);
        const { zxid: restored, verified } = JSON.parse(run.out[0]!);
        assert.deepEqual([restored, verified], [`0x${zxid}`, true]);
      }
    });
  });
}

for (const vector of VECTORS.filter(({ name }) => name === 'saved')) {
  const { version, directory } = vector;
  test(`a saved snapshot of version ${version} starts and restores, also as a dated backup of chart 0.3.0`, async () => {
    const at = (name: string): string => path.join(temp.path, version, 'saved', name);
    const dated = at('claim/20260301T120000Z');
    await cp(directory, dated, { recursive: true });
    const run = await runOkapiTool(['restore', dated, at('restored'), '--exact']);
    assert.deepEqual([run.exitCode, run.errors], [0, []]);
    checkRecordedState((await start(at('restored'))).database, stateOf(vector));
    // Without --exact, as the chart restores the folder that restore.folder names.
    const ofChart = await runOkapiTool(['restore', dated, at('new')]);
    assert.deepEqual([ofChart.exitCode, ofChart.errors], [0, []]);
    const ofClaim = await runOkapiTool(['restore', at('claim'), at('newest'), '--exact']);
    assert.deepEqual([ofClaim.exitCode, ofClaim.errors], [0, []]);
    checkRecordedState((await start(at('newest'))).database, stateOf(vector));
    checkRecordedState((await start(dated)).database, stateOf(vector));
  });
}

for (const { version, file } of versionsWith('member/version-2/first-run')) {
  test(`the first run that version ${version} has recorded is kept`, async () => {
    const snapDir = path.join(temp.path, version, 'first-run');
    await cp(file, path.join(snapDir, 'first-run'));
    const [, , hex, wallMs] = JSON.parse(await readFile(file, 'utf8'));
    const present = { zxid: { hi: 9, lo: 0 }, wallMs: wallMs + 1000 };
    const ports = { disk: new FileDisk(), log: new NotedLog() };
    assert.deepEqual(await recordFirstRun(snapDir, present, ports), {
      zxid: int64FromHex(hex),
      wallMs,
    });
  });
}

for (const { version, file } of versionsWith('alone')) {
  const snapDir = (name: string): string => path.join(file, '..', name, 'version-2');

  test(`the commit record, epoch bases and backup time of version ${version} are read`, async () => {
    const disk = new FileDisk();
    const member = await readMetadata(snapDir('member'), disk);
    assert(member.committed.kind === 'valid' && member.committed.value.zxid.hi === 1);
    const alone = await readMetadata(snapDir('alone'), disk);
    assert(alone.standaloneEpoch.kind === 'valid');
    const { epoch, previous } = alone.standaloneEpoch.value;
    assert.deepEqual([epoch, previous], [2, 1]);
    assert(alone.epochIds.kind === 'valid');
    assert.equal(parseEpochIds(alone.epochIds.value)?.bases?.get(2)?.hi, 1);
    const manifest = JSON.parse(
      await readFile(path.join(file, '../backup/okapi-backup.json'), 'utf8'),
    );
    const [record, ...others] = await readBackupRecords(snapDir('stopped'), disk);
    assert.deepEqual(others, []);
    assert(Math.abs(record!.timeMs - Date.parse(manifest.finished)) < 60_000, `${record!.timeMs}`);
  });
}

for (const vector of VECTORS.filter(({ name }) => name === 'long-backup')) {
  const { version, directory } = vector;
  test(`a backup of version ${version} with index pages is verified and restored`, async () => {
    const manifest = JSON.parse(await readFile(path.join(directory, 'okapi-backup.json'), 'utf8'));
    assert.equal(manifest.format, 2);
    const target = path.join(temp.path, version, 'long-restored');
    for (const args of [
      ['backup', '--verify', directory],
      ['restore', directory, `${target}-early`, '--to', '5', '--exact'],
      ['restore', directory, target, '--exact'],
    ]) {
      const { exitCode, errors } = await runOkapiTool(args);
      assert.deepEqual([exitCode, errors], [0, []]);
    }
    checkRecordedState((await start(target)).database, stateOf(vector));
  });
}

/** Returns the number of fences in the logs of a data directory or a backup. */
async function countFences(directory: string): Promise<number> {
  const { exitCode, out } = await runOkapiTool(['txnlog', 'dump', directory]);
  assert.equal(exitCode, 0);
  return out.filter((line) => /cxid -1 +error +SESSIONMOVED/.test(line)).length;
}

for (const { version, file } of versionsWith('repaired')) {
  test(`the repair records and the fences of version ${version} are read`, async () => {
    const repairsOf = async (name: string) => {
      const { repairs } = await readMetadata(`${file}/../${name}/version-2`, new FileDisk());
      assert(repairs.kind === 'valid');
      return repairs.value;
    };
    const [before, after] = [await repairsOf('repairing'), await repairsOf('repaired')];
    assert.match(`${before.pending}`, /currentEpoch: expected a decimal number/);
    assert.deepEqual([before.done, after.pending], [[], null]);
    assert.deepEqual(
      after.done.map(({ problem }) => problem),
      [before.pending],
    );
    assert.equal(await countFences(file), 4);
  });
}

for (const vector of VECTORS.filter(({ name }) => name === 'owned-backup')) {
  const { version, directory } = vector;
  test(`a backup of version ${version} with two owners and fences is verified and restored`, async () => {
    assert.equal(await countFences(directory), 2);
    const target = path.join(temp.path, version, 'owned-restored');
    for (const args of [
      ['backup', '--verify', directory],
      ['restore', directory, target, '--exact'],
    ]) {
      const { exitCode, errors } = await runOkapiTool(args);
      assert.deepEqual([exitCode, errors], [0, []]);
    }
    checkRecordedState((await start(target)).database, stateOf(vector));
  });
}
