import assert from 'node:assert/strict';
import { chmod, cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { DiskPorts } from '../../../../../cli/command/disk-ports.ts';
import { SystemClock } from '../../../../../server/io/system-clock.ts';
import { NOTHING_STORED } from '../../../../../storage/checkpoint/checkpoint-writer.ts';
import { FileDisk } from '../../../../../storage/io/file-disk.ts';
import { LmdbCheckpointStore } from '../../../../../storage/io/lmdb-checkpoint-store.ts';
import { NodeGzip } from '../../../../../storage/io/snapshot-gzip.ts';
import { type Recovery, recover } from '../../../../../storage/recovery/recovery.ts';
import { fingerprintOf } from '../../../../support/fingerprint.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { checkpointNow, TREE } from '../../../storage/checkpoint-fixtures.ts';
import { VECTORS } from '../tool-fixtures.ts';

/** Of a line of the doctor, with its remedy and without its paths. */
const MAX_LINE_LENGTH = 200;

/** Output of the doctor, which must not change the directory. */
export type Examination = {
  readonly lines: readonly string[];
  readonly exitCode: number;
  /** The last object of `--json`. */
  readonly total: Readonly<Record<string, unknown>>;
};

/** Copies the data that Apache's server wrote to a `dataDir`. */
export async function apacheData(dataDir: string): Promise<void> {
  await cp(path.join(VECTORS, 'apache-3.9.5/data'), dataDir, { recursive: true });
  await chmod(dataDir, 0o750);
}

/**
 * Runs the doctor on `place`, a directory or a zoo.cfg, and fails if a file of the directory
 * changes.
 */
export async function examine(
  place: string,
  directory: string,
  changed: Partial<DiskPorts> = {},
): Promise<Examination> {
  const before = await fingerprintOf(directory);
  const run = await runOkapiTool(['doctor', place], changed);
  const json = await runOkapiTool(['doctor', place, '--json'], changed);
  assert.deepEqual(await fingerprintOf(directory), before);
  assert.deepEqual(run.errors, []);
  assert.deepEqual(json.errors, []);
  assert.equal(json.exitCode, run.exitCode);
  const objects = json.out.map((line) => JSON.parse(line) as Record<string, unknown>);
  const total = objects.at(-1)!;
  assert.equal(total['total'], true);
  const lines = run.out.map((line) => line.replaceAll(`${directory}/`, ''));
  // The JSON output contains the same findings as the text.
  const texts = run.out.join('\n');
  for (const finding of objects.slice(0, -1)) {
    assert.ok(texts.includes(`${finding['topic']}: ${finding['what']}`), String(finding['what']));
  }
  // A finding about damaged data keeps its evidence, and all steps of its remedy.
  for (const line of lines.filter((it) => !/^\w+ +(data|repair): /.test(it))) {
    const words = line.replaceAll(/\S*\/\S*/g, '');
    assert.ok(words.length <= MAX_LINE_LENGTH, `too long for one finding: ${line}`);
  }
  return { lines, exitCode: run.exitCode, total };
}

/**
 * Starts on a directory like a server, with its own checkpoint store. This changes the directory.
 */
export async function start(
  dataDir: string,
  options: { readonly withCheckpoint?: boolean } = {},
): Promise<Recovery> {
  const disk = new FileDisk();
  const quiet = { debug() {}, info() {}, warn() {}, error() {} };
  const directory = path.join(dataDir, 'version-2/checkpoint');
  const checkpoints = new LmdbCheckpointStore(directory);
  const recovery = await recover(
    {
      dataDir,
      dataLogDir: dataDir,
      autocreate: true,
      dbAutocreate: true,
      trustEmptySnapshot: false,
      tree: TREE,
    },
    { disk, clock: new SystemClock(), log: quiet, gzip: new NodeGzip(), checkpoints },
  );
  if (options.withCheckpoint === true) {
    await checkpointNow(recovery.database, checkpoints, NOTHING_STORED);
  }
  await checkpoints.close();
  await new Promise<void>((resolve) => disk.unlockDirectory(recovery.logDir, () => resolve()));
  return recovery;
}

/** Writes a zoo.cfg with this dataDir and no client port. */
export async function writeConfig(
  file: string,
  dataDir: string,
  lines: readonly string[] = [],
): Promise<string> {
  await mkdir(path.dirname(file), { recursive: true });
  const isSet = lines.some((line) => line.startsWith('extendedTypesEnabled='));
  const types = isSet ? [] : ['extendedTypesEnabled=true'];
  const all = [`dataDir=${dataDir}`, 'clientPort=0', ...types, ...lines];
  await writeFile(file, `${all.join('\n')}\n`);
  return file;
}
