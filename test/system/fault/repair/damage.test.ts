/** A member with damaged files returns without an operator while the other two serve. */
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { cp, mkdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import {
  dataFiles,
  flipByte,
  newestFile,
  removeFiles,
  removeSnapshotsOfNewestLog,
} from '../../../support/damage.ts';
import { epochsOf } from '../../../support/ensemble.ts';
import { usualOrFull } from '../../../support/full-run.ts';
import { makeFolder } from '../../../support/temp-dir.ts';
import { assertKept, DAMAGED, repairMetrics, Scene, untilRepaired } from './scene.ts';

/** The `version-2` of `dataDir` and of `dataLogDir`. */
type Folders = { readonly data: string; readonly logs: string };

type Case = {
  readonly name: string;
  /** Changes files that are not kept, such as by removing them. */
  readonly lose?: (folders: Folders) => void;
  /** Corrupts files, and returns them. They must be kept. */
  readonly corrupt?: (folders: Folders) => readonly string[];
  /** Whether its other files still have all that the member has acknowledged. */
  readonly isHarmless?: boolean;
};

function overwrite(file: string, change: (bytes: Buffer) => Buffer): string {
  writeFileSync(file, change(readFileSync(file)));
  return file;
}

function removeCheckpoint(data: string): void {
  rmSync(`${data}/checkpoint`, { recursive: true });
}

const flipSnapshot = (data: string): string => flipByte(newestFile(data, 'snapshot'), 'first-10');
const zeroCheckpoint = (data: string): string =>
  overwrite(`${data}/checkpoint/data.mdb`, (it) => it.fill(0, 0, 16_384));

const USUAL: readonly Case[] = [
  {
    name: 'a flipped byte in the log',
    corrupt: ({ logs }) => [flipByte(newestFile(logs, 'log'), 'third-10')],
  },
  {
    name: 'a log that is cut before the commit record',
    corrupt: ({ logs }) => [
      overwrite(newestFile(logs, 'log'), (it) => it.subarray(0, it.indexOf('third-10'))),
    ],
  },
  { name: 'the newest log is missing', lose: ({ logs }) => rmSync(newestFile(logs, 'log')) },
  {
    name: 'a corrupt checkpoint and a corrupt snapshot',
    corrupt: ({ data }) => [zeroCheckpoint(data), flipSnapshot(data)],
  },
  {
    name: 'a corrupt checkpoint and a corrupt snapshot, with an intact older one',
    corrupt: ({ data, logs }) => {
      const later = `${data}/snapshot${path.extname(newestFile(logs, 'log'))}`;
      copyFileSync(newestFile(data, 'snapshot'), later);
      return [zeroCheckpoint(data), flipSnapshot(data)];
    },
    isHarmless: true,
  },
  { name: 'an empty currentEpoch', lose: ({ data }) => truncateSync(`${data}/currentEpoch`) },
  {
    name: 'rm version-2/*',
    lose: ({ data, logs }) => {
      removeFiles(data);
      removeFiles(logs);
    },
  },
];

const ALL: readonly Case[] = [
  ...USUAL,
  {
    name: 'a zeroed header of the log',
    corrupt: ({ logs }) => [overwrite(newestFile(logs, 'log'), (it) => it.fill(0, 0, 512))],
  },
  {
    name: 'all logs are missing',
    lose: ({ logs }) => {
      for (const file of dataFiles(logs, 'log')) rmSync(file);
    },
  },
  {
    name: 'the checkpoint and an older log are missing',
    lose: ({ data, logs }) => {
      removeCheckpoint(data);
      rmSync(dataFiles(logs, 'log').at(-2)!);
    },
  },
  {
    name: 'a corrupt snapshot without a checkpoint',
    lose: ({ data }) => removeCheckpoint(data),
    corrupt: ({ data }) => [flipSnapshot(data)],
  },
  {
    name: 'the checkpoint and the snapshots are missing',
    lose: ({ data }) => {
      removeCheckpoint(data);
      for (const file of dataFiles(data, 'snapshot')) rmSync(file);
    },
  },
  { name: 'a corrupt checkpoint', corrupt: ({ data }) => [zeroCheckpoint(data)], isHarmless: true },
  { name: 'no checkpoint', lose: ({ data }) => removeCheckpoint(data), isHarmless: true },
  { name: 'an old currentEpoch', lose: ({ data }) => writeFileSync(`${data}/currentEpoch`, '0') },
  { name: 'no currentEpoch', lose: ({ data }) => rmSync(`${data}/currentEpoch`) },
  { name: 'no acceptedEpoch', lose: ({ data }) => rmSync(`${data}/acceptedEpoch`) },
  ...['acceptedEpoch', 'epochIds', 'committed'].map(
    (name): Case => ({
      name: `a zeroed ${name}`,
      lose: ({ data }) => overwrite(`${data}/${name}`, (it) => it.fill(0)),
      isHarmless: name === 'committed',
    }),
  ),
];

/** Leaves server 1 with one snapshot, a later checkpoint, and a log after each of them. */
async function prepare(scene: Scene, dataLogDir: string): Promise<void> {
  const { ensemble } = scene;
  await ensemble.startAll([2, 3]);
  // More than the leader keeps in memory, so that it sends a snapshot.
  await scene.write('first', 600);
  const member = await ensemble.start(1, { config: { dataLogDir } });
  await scene.write('second');
  await member.end('SIGTERM');
  await ensemble.start(1);
  await scene.write('third');
  await member.end('SIGKILL');
  const [data, logs] = [scene.folderOf(1), `${dataLogDir}/version-2`];
  removeSnapshotsOfNewestLog(data, logs);
  const files = [...dataFiles(data, 'snapshot'), ...dataFiles(logs, 'log')];
  assert.match(files.map((it) => path.basename(it)).join(' '), /^snapshot\S+ log\S+ log\S+$/);
  await scene.write('missed');
}

async function tryEach(t: TestContext, cases: readonly Case[], logDir: string): Promise<void> {
  const scene = await Scene.make(t);
  const member = scene.ensemble.member(1);
  const { dataDir } = member;
  await mkdir(dataDir + logDir, { recursive: true });
  await prepare(scene, dataDir + logDir);
  const intact = makeFolder('intact');
  await cp(dataDir, intact, { recursive: true });
  const epochs = await epochsOf(scene.ensemble.member(3));

  for (const { name, lose, corrupt, isHarmless = false } of cases) {
    await t.test(name, async (each) => {
      each.after(() => member.end('SIGKILL'));
      await rm(dataDir, { recursive: true });
      await cp(intact, dataDir, { recursive: true });
      const folders = { data: scene.folderOf(1), logs: `${dataDir}${logDir}/version-2` };
      lose?.(folders);
      const files = corrupt?.(folders) ?? [];
      const damaged = await Promise.all(files.map((file) => readFile(file)));
      await scene.ensemble.start(1);
      await scene.assertServed([member]);
      assert.equal(DAMAGED.test(member.server.log()), !isHarmless, member.server.log());
      if (!isHarmless) await untilRepaired(member);
      assert.deepEqual(await repairMetrics(member), { pending: 0, recent: isHarmless ? 0 : 1 });
      for (const [index, file] of files.entries()) await assertKept(file, damaged[index]!);

      // The repaired files are enough for the next start.
      await member.end('SIGTERM');
      await scene.ensemble.start(1);
      assert.doesNotMatch(member.server.log(), DAMAGED);
      await scene.assertServed([member]);
    });
  }
  assert.deepEqual(await epochsOf(scene.ensemble.member(3)), epochs, 'there was no election');
}

test('a member repairs its data', (t) => tryEach(t, usualOrFull(USUAL, ALL), ''));

test('a member with a separate dataLogDir repairs its data', (t) =>
  tryEach(t, usualOrFull(USUAL.slice(0, 1), ALL), '/wal'));
