import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backUp, FOLDER, newDisk, runOnSim, SOURCE, SourceServer } from './backup-fixtures.ts';

const CONFIG = `${SOURCE}/zoo.cfg`;

test('swapped operands and mistyped URLs change nothing', async () => {
  const disk = newDisk();
  new SourceServer(disk, 1).write(3);
  await backUp(disk);
  const before = disk.paths;
  for (const [line, message] of [
    [`restore ${SOURCE} s3://bucket/prod`, /name the backup first/],
    [`restore ${SOURCE} ${FOLDER}`, /name the backup first/],
    [`backup s3://bucket/prod ${SOURCE}`, /name the destination last/],
    [`backup ${SOURCE} gs://bucket/prod`, /gs:\/\/ is not supported/],
    [`backup ${SOURCE} ${FOLDER} --snapshots-only`, /is for a backup over the network/],
  ] as const) {
    const { exitCode, errors } = await runOnSim(line.split(' '), disk);
    assert.match(errors.join(), message);
    assert.notEqual(exitCode, 0);
  }
  assert.deepEqual(disk.paths, before);
});

test('okapi restore takes both directories from a zoo.cfg', async () => {
  const disk = newDisk();
  new SourceServer(disk, 1).write(3);
  await backUp(disk);
  const restore = (logDir: string) => {
    disk.putFile(CONFIG, Buffer.from(`dataDir=/new\ndataLogDir=${logDir}\nclientPort=2181\n`));
    return runOnSim(['restore', FOLDER, CONFIG], disk);
  };
  assert.match((await restore(SOURCE)).errors.join(), /it has data \(\/server\/version-2\/log\.1/);
  assert.deepEqual((await restore('/logs')).errors, []);
  assert.ok(disk.paths.some((path) => path.startsWith('/new/version-2/snapshot.')));
});
