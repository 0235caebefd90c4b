/** `okapi backup` as a process, on the store of `ObjectStore.start`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import type { Bucket } from '../../backup/ports.ts';
import {
  type BackupManifest,
  EMPTY_MANIFEST,
  MANIFEST_NAME,
  newestRestorable,
} from '../../backup/store/manifest.ts';
import { parseManifest } from '../../backup/store/manifest-codec.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { ChildHandle } from './child-handle.ts';
import { OKAPI_MAIN } from './okapi-server.ts';
import { makeFolder } from './temp-dir.ts';
import { until } from './until.ts';

/** Returns a file for `http.tokenFile` and `--token-file`. */
export function makeTokenFile(): string {
  const file = `${makeFolder('token')}/token`;
  writeFileSync(file, randomUUID(), { mode: 0o600 });
  return file;
}

/** Starts `okapi` as on a new machine: it finds no file of an earlier job. */
export function startJob(args: readonly string[], variables: NodeJS.ProcessEnv = {}): ChildHandle {
  const cwd = makeFolder('job');
  const env = { ...process.env, HOME: cwd, TMPDIR: cwd, ...variables };
  return new ChildHandle(spawn(process.execPath, [OKAPI_MAIN, ...args], { cwd, env }));
}

export async function manifestIn(bucket: Bucket): Promise<BackupManifest> {
  const record = await bucket.get(MANIFEST_NAME);
  return record === null ? EMPTY_MANIFEST : parseManifest(record.bytes, bucket.url);
}

/** Returns the newest zxid that can be restored; -1 if there is none. */
export function reachOf(manifest: BackupManifest): bigint {
  const zxid = newestRestorable(manifest);
  return zxid === null ? -1n : toBigInt(zxid);
}

export function toBigInt(zxid: Zxid): bigint {
  return BigInt(zxidToString(zxid));
}

/** Rejects if the job ends before. */
export function untilBackedUp(job: ChildHandle, bucket: Bucket, zxid: bigint): Promise<void> {
  return until(
    async () => {
      assert(!job.ended, `the job has ended with ${job.exitText}: ${job.log}`);
      return reachOf(await manifestIn(bucket)) >= zxid;
    },
    () => `the backup does not reach 0x${zxid.toString(16)}: ${job.log}`,
  );
}
