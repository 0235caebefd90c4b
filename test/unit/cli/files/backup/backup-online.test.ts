/**
 * Backups of a running server, which writes, rolls its log, takes snapshots and purges at any step.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newestZxid } from '../../../../../backup/store/manifest.ts';
import type { DiskPorts } from '../../../../../cli/command/disk-ports.ts';
import { parseArguments } from '../../../../../cli/command/io/yargs-parser.ts';
import { backup } from '../../../../../cli/files/backup/backup.ts';
import { compareInt64, int64ToHex } from '../../../../../protocol/int64.ts';
import { NOTHING_STORED } from '../../../../../storage/checkpoint/checkpoint-writer.ts';
import { SimCheckpointStore } from '../../../../sim/checkpoint-store.ts';
import type { SimDisk } from '../../../../sim/disk.ts';
import { Random } from '../../../../support/random.ts';
import { KeptOutput, runTool, type ToolRun } from '../../../../support/tool-run.ts';
import { checkpointNow } from '../../../storage/checkpoint-fixtures.ts';
import {
  assertRestores,
  drive,
  FOLDER,
  manifestOf,
  newDisk,
  runBackupTool,
  SOURCE,
  SOURCE_VERSION,
  SourceServer,
  simPorts,
} from './backup-fixtures.ts';

const ARGS = parseArguments([SOURCE, FOLDER], backup);
const VERIFY = parseArguments([FOLDER, '--verify'], backup);

/** Runs a backup, and calls `between` before each step of the disk. */
async function backUpBeside(
  disk: SimDisk,
  between: (step: number) => void | Promise<void>,
  changed: Partial<DiskPorts> = {},
): Promise<ToolRun> {
  const out = new KeptOutput();
  const end: { exitCode: number | null } = { exitCode: null };
  const running = runTool(backup, ARGS, simPorts(disk, out, changed)).then((code) => {
    end.exitCode = code;
  });
  for (let step = 0; end.exitCode === null; step++) {
    assert.ok(step < 10_000, 'the backup does not end');
    await between(step);
    await new Promise(setImmediate);
    disk.step();
    await new Promise(setImmediate);
  }
  await running;
  return { exitCode: end.exitCode, out: out.lines, errors: out.errors };
}

test('okapi backup restores every zxid that it names when the server runs meanwhile', async () => {
  for (let seed = 1; seed <= 12; seed++) {
    const disk = newDisk(seed);
    const random = new Random(seed);
    const server = new SourceServer(disk, seed);
    server.write(10);
    for (let round = 0; round < 3; round++) {
      const before = server.last;
      const run = await backUpBeside(disk, async () => {
        if (random.chance(20)) server.write(random.between(1, 3));
        if (random.chance(5)) server.rollAndSnapshot();
        if (random.chance(3)) await server.purge(2);
      });
      assert.equal(run.exitCode, 0, `seed ${seed}: ${run.errors.join('\n')}`);
      const newest = newestZxid(manifestOf(disk)!)!;
      assert.ok(compareInt64(newest, before) >= 0, `seed ${seed}`);
      await assertRestores(disk, FOLDER, server.history, newest);
    }
    const { exitCode, out } = await runBackupTool(disk, VERIFY);
    assert.equal(exitCode, 0, `seed ${seed}: ${out.join('\n')}`);
  }
});

test('okapi backup holds files of an Okapi server only while it runs', async () => {
  const disk = newDisk();
  const server = new SourceServer(disk, 31);
  server.write(10);
  const holds: string[] = [];
  const look = (): void => {
    for (const path of disk.paths) {
      if (!path.startsWith(`${SOURCE_VERSION}/hold.`)) continue;
      const text = disk.contentOf(path)!.toString();
      if (holds.at(-1) !== text) holds.push(text);
    }
  };
  const running = { directoryUser: async () => 'process 7' };
  await backUpBeside(disk, look, running);
  assert.deepEqual(holds.splice(0), ['{"zxid":"0","ttlMs":600000,"beat":0}']);
  const first = int64ToHex(server.last);
  server.write(3);
  await backUpBeside(disk, look, running);
  assert.deepEqual(holds.splice(0), [`{"zxid":"${first}","ttlMs":600000,"beat":0}`]);
  assert.deepEqual(
    disk.paths.filter((path) => path.includes('hold.')),
    [],
  );
  await backUpBeside(disk, look);
  assert.deepEqual(holds, [], "it writes nothing to Apache's directory");
});

test('okapi backup begins with a snapshot of the checkpoint when there is no other state', async () => {
  const disk = newDisk();
  // With this seed no epoch ends at the checkpoint; a server would not start on such files either.
  const server = new SourceServer(disk, 34);
  server.write(20);
  server.roll();
  server.snapshot();
  const base = server.last;
  const store = new SimCheckpointStore(new Random(1));
  await checkpointNow(server.database, store, NOTHING_STORED);
  server.write(7);
  await server.purge(1);
  await drive(disk, disk.remove(`${SOURCE_VERSION}/snapshot.${int64ToHex(base)}`));
  await drive(disk, disk.makeDirectory(`${SOURCE_VERSION}/checkpoint`));
  const run = await backUpBeside(disk, () => {}, { checkpoints: () => store });
  assert.equal(run.exitCode, 0, run.errors.join('\n'));
  assert.equal(
    run.out[1],
    `restorable: every zxid from 0x${int64ToHex(base)} to 0x${int64ToHex(server.last)}`,
  );
  await assertRestores(disk, FOLDER, server.history, base);
  await assertRestores(disk, FOLDER, server.history, server.last);
});

test('okapi backup --every continues after an error of the disk until a signal arrives', async () => {
  const disk = newDisk();
  const server = new SourceServer(disk, 33);
  server.write(5);
  const stop = new AbortController();
  const out = new KeptOutput();
  const waits: (() => void)[] = [];
  const clock = {
    monotonicMs: () => 0,
    wallMs: () => 0,
    setTimer: (delayMs: number, fire: () => void) => {
      // The other timer is that of the lock.
      if (delayMs !== 60_000) return { cancel: () => {} };
      waits.push(fire);
      return { cancel: () => void waits.pop() };
    },
  };
  const args = parseArguments([SOURCE, FOLDER, '--every', '60'], backup);
  const ports = simPorts(disk, out, { clock, stopSignal: () => stop.signal });
  const running = runTool(backup, args, ports);
  const untilWaiting = async (): Promise<void> => {
    for (let turn = 0; waits.length === 0; turn++) {
      assert.ok(turn < 10_000, 'it waits');
      await new Promise(setImmediate);
      disk.step();
    }
  };
  await untilWaiting();
  server.write(5);
  disk.failAt(disk.steps + 12, Object.assign(new Error('ENOSPC: injected'), { code: 'ENOSPC' }));
  waits.shift()!();
  await untilWaiting();
  assert.deepEqual(out.errors, ['ENOSPC: injected; next attempt in 60 seconds']);
  waits.shift()!();
  await untilWaiting();
  stop.abort();
  assert.equal(await drive(disk, running), 0);
  assert.equal(out.lines.filter((line) => line.startsWith('backed up to')).length, 2);
  assert.deepEqual(newestZxid(manifestOf(disk)!), server.last);
});

for (const [runMs, pauseMs] of [
  [20_000, 40_000],
  [90_000, 1000],
] as const) {
  test(`okapi backup --every 60 pauses for ${pauseMs} ms after a run of ${runMs} ms`, async () => {
    const disk = newDisk();
    new SourceServer(disk, 34).write(5);
    const stop = new AbortController();
    const out = new KeptOutput();
    const pauses: number[] = [];
    const clock = {
      monotonicMs: () => (out.lines.length === 0 ? 0 : runMs),
      wallMs: () => 0,
      setTimer: (delayMs: number) => {
        if (out.lines.length > 0) {
          pauses.push(delayMs);
          queueMicrotask(() => stop.abort());
        }
        return { cancel: () => {} };
      },
    };
    const args = parseArguments([SOURCE, FOLDER, '--every', '60'], backup);
    const ports = simPorts(disk, out, { clock, stopSignal: () => stop.signal });
    assert.equal(await drive(disk, runTool(backup, args, ports)), 0);
    assert.deepEqual(pauses, [pauseMs]);
  });
}
