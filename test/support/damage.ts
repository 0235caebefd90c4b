/** Damage to the files of a stopped server. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { compareInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { decodeCommitRecord } from '../../storage/metadata/commit-record.ts';
import { until } from './until.ts';

function zxidOf(file: string): number {
  return Number.parseInt(path.basename(file).split('.')[1]!, 16);
}

/** Returns the paths of the logs or snapshots in a `version-2`, the oldest first. */
export function dataFiles(folder: string, kind: 'log' | 'snapshot'): readonly string[] {
  return readdirSync(folder)
    .filter((name) => name.startsWith(`${kind}.`))
    .sort((a, b) => zxidOf(a) - zxidOf(b))
    .map((name) => path.join(folder, name));
}

export function newestFile(folder: string, kind: 'log' | 'snapshot'): string {
  return dataFiles(folder, kind).at(-1) ?? assert.fail(`${folder} has no ${kind}`);
}

/**
 * Leaves the newest log as the only copy of its txns. A server writes a snapshot for each new log
 * in the background, so it depends on timing whether a killed one has that, and up to which txn.
 */
export function removeSnapshotsOfNewestLog(snapDir: string, logDir: string = snapDir): void {
  const first = zxidOf(newestFile(logDir, 'log'));
  for (const file of dataFiles(snapDir, 'snapshot')) if (zxidOf(file) >= first) rmSync(file);
}

/** Inverts the byte at an offset, or the first byte of a text. Returns the path. */
export function flipByte(file: string, at: number | string): string {
  const bytes = readFileSync(file);
  const offset = typeof at === 'number' ? at : bytes.indexOf(at);
  assert(offset >= 0 && offset < bytes.length, `${file} lacks ${at}`);
  bytes[offset]! ^= 0xff;
  writeFileSync(file, bytes);
  return file;
}

/** Does what `rm FOLDER/*` does, which leaves directories. */
export function removeFiles(folder: string): void {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.isFile()) rmSync(path.join(folder, entry.name));
  }
}

/** Resolves when the commit record of a running server covers a zxid, and so does its log. */
export function untilRecorded(dataDir: string, zxid: Zxid): Promise<void> {
  const file = path.join(dataDir, 'version-2/committed');
  return until(async () => {
    const record = await readFile(file).then(decodeCommitRecord, () => null);
    return record !== null && 'zxid' in record && compareInt64(record.zxid, zxid) >= 0;
  }, `${file} has the last write`);
}
