import assert from 'node:assert/strict';
import { test } from 'node:test';
import { int64ToHex } from '../../../../../protocol/int64.ts';
import { KeptOutput } from '../../../../support/tool-run.ts';
import { NotedLog } from '../../../storage/txn-log-fixtures.ts';
import {
  backUp,
  FOLDER,
  newDisk,
  runOnSim,
  SOURCE,
  SourceServer,
  simPorts,
} from './backup-fixtures.ts';

const METRICS = `${SOURCE}/backup.prom`;
const CONFIG = `${SOURCE}/zoo.cfg`;

test('okapi backup warns of a directory without logs, and does not count as fresh', async () => {
  const [disk, log] = [newDisk(), new NotedLog()];
  const server = new SourceServer(disk, 1);
  server.write(3);
  server.rollAndSnapshot();
  await server.purge(1);
  await runOnSim(['backup', SOURCE, FOLDER, '--metrics-file', METRICS], disk, { log });
  assert.match(log.notes.join(), /no logs in this directory: if zoo.cfg sets dataLogDir/);
  assert.equal(disk.paths.includes(METRICS), false);
  server.write(1);
  await backUp(disk, '--metrics-file', METRICS);
  assert.match(String(disk.contentOf(METRICS)), /timestamp_seconds.* 1700001000$/m);
});

test('okapi backup of a member counts as fresh only while that has a quorum', async () => {
  const disk = newDisk();
  const server = new SourceServer(disk, 1);
  server.write(3);
  const members = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`);
  const lines = [`dataDir=${SOURCE}`, 'clientPort=2181', 'initLimit=5', 'syncLimit=2', ...members];
  disk.putFile(CONFIG, Buffer.from(lines.join('\n')));
  disk.putFile(`${SOURCE}/myid`, Buffer.from('1'));
  const { machine } = simPorts(disk, new KeptOutput());
  for (const mode of [null, 'read-only', 'follower']) {
    machine.askWord = async () => mode && `Zxid: 0x${int64ToHex(server.last)}\nMode: ${mode}\n`;
    const run = await runOnSim(['backup', CONFIG, FOLDER, '--metrics-file', METRICS], disk, {
      machine,
    });
    assert.deepEqual([run.errors, disk.paths.includes(METRICS)], [[], mode === 'follower']);
  }
});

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
