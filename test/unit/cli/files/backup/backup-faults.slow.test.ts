/**
 * Backups that a power cut, a kill or an error of the disk interrupts at each step: the folder
 * keeps every txn of the last complete run, and the next run completes it.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Int64 } from 'jute-ts';
import { newestZxid } from '../../../../../backup/store/manifest.ts';
import { parseArguments } from '../../../../../cli/command/io/yargs-parser.ts';
import { backup } from '../../../../../cli/files/backup/backup.ts';
import type { BackupArguments } from '../../../../../cli/files/backup/backup-text.ts';
import { diskError, type SimDisk } from '../../../../sim/disk.ts';
import { Random } from '../../../../support/random.ts';
import { KeptOutput, runTool } from '../../../../support/tool-run.ts';
import {
  assertRestores,
  backUp,
  FOLDER,
  manifestOf,
  newDisk,
  runBackupTool,
  SOURCE,
  SourceServer,
  simPorts,
} from './backup-fixtures.ts';

type Scene = {
  readonly what: string;
  /** Changes the server between the last complete backup and the interrupted one. */
  readonly goOn: (server: SourceServer) => Promise<void>;
  readonly args: BackupArguments;
  /** Whether the interrupted backup is the first one. */
  readonly isFirst?: boolean;
};

const KEEP_ALL = parseArguments([SOURCE, FOLDER], backup);
const KEEP_ONE = parseArguments([SOURCE, FOLDER, '--keep', '1'], backup);
const VERIFY = parseArguments([FOLDER, '--verify'], backup);

const SCENES: readonly Scene[] = [
  {
    what: 'first backup',
    goOn: async (server) => server.write(3),
    args: KEEP_ALL,
    isFirst: true,
  },
  {
    what: 'longer log, new log and new snapshot',
    goOn: async (server) => {
      server.write(4);
      server.roll();
      server.snapshot();
      server.write(3);
    },
    args: KEEP_ALL,
  },
  {
    what: 'gap in the history',
    goOn: async (server) => {
      server.roll();
      server.write(4);
      server.roll();
      server.snapshot();
      server.write(3);
      await server.purge(1);
    },
    args: KEEP_ALL,
  },
  {
    what: 'removal of old files',
    goOn: async (server) => {
      server.write(3);
      server.roll();
      server.snapshot();
      server.write(2);
    },
    args: KEEP_ONE,
  },
];

type Prepared = {
  readonly disk: SimDisk;
  readonly server: SourceServer;
  /** Newest txn of the last complete backup. */
  readonly end: Int64;
};

/** Returns a disk with a server, a backup of it, and later changes of the server. */
async function prepared({ goOn, isFirst }: Scene): Promise<Prepared> {
  const disk = newDisk(11);
  const server = new SourceServer(disk, 12);
  server.write(6);
  server.roll();
  server.snapshot();
  server.write(4);
  if (isFirst !== true) await backUp(disk);
  const end = server.last;
  await goOn(server);
  return { disk, server, end };
}

/** Returns a copy of the disk. */
function copyOf(disk: SimDisk): SimDisk {
  return disk.imageAfter('kill', { random: new Random(1), tearMode: 'prefix' });
}

/**
 * Fails unless the last complete backup is still there, the manifest is correct, and the next run
 * copies everything.
 */
async function assertGoesOn(disk: SimDisk, scene: Scene, { server, end }: Prepared): Promise<void> {
  const { history } = server;
  // If old files are removed, the manifest defines what the backup contains.
  const isKept = scene.args === KEEP_ALL && scene.isFirst !== true;
  const samples = isKept ? [history.txns[2]!.txn.header.zxid, end] : [];
  const { pieces } = manifestOf(disk) ?? { pieces: [] };
  const promised = pieces.flatMap(({ fromZxid, toZxid }) => [fromZxid, toZxid]);
  for (const zxid of [...samples, ...promised]) await assertRestores(disk, FOLDER, history, zxid);
  const again = await runBackupTool(disk, scene.args);
  assert.equal(again.exitCode, 0, again.errors.join('\n'));
  for (const zxid of [...samples, server.last]) await assertRestores(disk, FOLDER, history, zxid);
  assert.deepEqual(newestZxid(manifestOf(disk)!), server.last);
  const { exitCode, out } = await runBackupTool(disk, VERIFY);
  assert.equal(exitCode, 0, out.join('\n'));
}

for (const scene of SCENES) {
  test(`okapi backup keeps earlier txns when a power cut or kill interrupts it: ${scene.what}`, async () => {
    const start = await prepared(scene);
    const disk = copyOf(start.disk);
    const out = new KeptOutput();
    let exitCode: number | null = null;
    const running = runTool(backup, scene.args, simPorts(disk, out));
    const ended = running.then((code) => {
      exitCode = code;
    });
    let steps = 0;
    for (; exitCode === null; steps++) {
      const event = steps % 2 === 0 ? 'crash' : 'kill';
      const image = disk.imageAfter(event, { random: new Random(steps), tearMode: 'prefix' });
      await assertGoesOn(image, scene, start);
      await new Promise(setImmediate);
      disk.step();
      await new Promise(setImmediate);
    }
    await ended;
    assert.equal(exitCode, 0, out.errors.join('\n'));
    assert.ok(steps > 30, `${steps} steps`);
  });

  test(`okapi backup keeps earlier txns when the disk fails: ${scene.what}`, async () => {
    const start = await prepared(scene);
    let isThrough = false;
    let failures = 0;
    for (let step = 0; !isThrough; step++) {
      const disk = copyOf(start.disk);
      const at = disk.steps + step;
      disk.failAt(at, diskError(step % 2 === 0 ? 'EIO' : 'ENOSPC', 'injected'));
      const run = await runBackupTool(disk, scene.args);
      isThrough = disk.steps <= at;
      if (run.exitCode !== 0) {
        failures++;
        assert.match(run.errors[0]!, /the disk reports an error|the disk is full/);
      }
      // Ends the process, which releases its lock.
      await assertGoesOn(copyOf(disk), scene, start);
    }
    assert.ok(failures > 20, `${failures} failures`);
  });
}
