import type { Int64 } from 'jute-ts';
import {
  compareInt64,
  equalInt64,
  INT64_MINUS_ONE,
  incrementInt64,
} from '../../../protocol/int64.ts';
import { adler32 } from '../../../storage/adler32.ts';
import { SnapshotError } from '../../../storage/snapshot/snapshot-error.ts';
import type { Arguments } from '../../command/arguments.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { textTable, toBytesText, toPlural } from '../../output/text-table.ts';
import { hexText } from '../../output/value-text.ts';
import { namesIn } from '../data-source.ts';
import { scanLog } from '../txnlog/txnlog-scan.ts';
import { verifyAuthors } from './backup-authors.ts';
import { readManifest } from './backup-folder.ts';
import { type BackupFile, type BackupManifest, MANIFEST_NAME } from './backup-manifest.ts';
import { checksumOf, describe } from './backup-snapshots.ts';

const REMEDY =
  'take the file from a copy of the backup, or back up to a new folder and keep this one for its other txns';

/**
 * Checks a backup, and prints its problems. @throws CommandError if the folder is not a backup; the
 * disk's errors
 */
export async function verifyBackup(
  folder: string,
  args: Arguments,
  ports: DiskPorts,
): Promise<Exit> {
  const manifest = await readManifest(folder, ports);
  if (manifest === null) {
    throw new CommandError(
      `${folder} is not a backup: it has no ${MANIFEST_NAME}; name a folder that okapi backup wrote`,
    );
  }
  const verifier = new Verifier(`${folder}/version-2`, manifest, ports);
  const problems = await verifier.run();
  if (args.flag('json')) {
    ports.out.json({ files: manifest.files.length, pieces: piecesText(manifest), problems });
  } else {
    for (const line of report(manifest, problems)) ports.out.line(line);
  }
  return problems.length === 0 ? Exit.FINE : Exit.FOUND_PROBLEM;
}

/** Returns a line for each piece of history that can be restored. */
export function piecesText({ pieces }: BackupManifest): string[] {
  return pieces.map(({ fromZxid, toZxid }) =>
    compareInt64(fromZxid, toZxid) > 0
      ? `not yet restorable: zxid ${hexText(toZxid)}, because the snapshot contains parts of txns up to ${hexText(fromZxid)}`
      : `restorable: every zxid from ${hexText(fromZxid)} to ${hexText(toZxid)}`,
  );
}

function report(manifest: BackupManifest, problems: readonly string[]): string[] {
  const rows = manifest.files.map(({ name, bytes, firstZxid, lastZxid }) => [
    name,
    toBytesText(bytes),
    hexText(firstZxid),
    hexText(lastZxid),
  ]);
  const lines = textTable([['file', 'size', 'first', 'last'], ...rows], { right: [1] });
  lines.push('', ...piecesText(manifest));
  if (problems.length > 0)
    lines.push('', 'problems:', ...problems.map((problem) => `  ${problem}`));
  const verdict =
    problems.length === 0 ? 'no problems found' : toPlural(problems.length, 'problem');
  lines.push('', `${toPlural(manifest.files.length, 'file')}: ${verdict}`);
  return lines;
}

type SeenLog = { first: Int64 | null; last: Int64; crc: number | null; gap: string | null };

class Verifier {
  readonly #version: string;
  readonly #manifest: BackupManifest;
  readonly #ports: DiskPorts;
  readonly #problems: string[] = [];
  #lastLogged: Int64 | null = null;

  constructor(version: string, manifest: BackupManifest, ports: DiskPorts) {
    this.#version = version;
    this.#manifest = manifest;
    this.#ports = ports;
  }

  async run(): Promise<readonly string[]> {
    if (this.#manifest.files.length === 0) {
      this.#problems.push('the backup is empty: no run has completed; run okapi backup');
    }
    const names = new Set((await namesIn(this.#version, this.#ports)) ?? []);
    for (const file of this.#manifest.files) {
      const path = `${this.#version}/${file.name}`;
      if (!names.has(file.name)) {
        this.#problems.push(`${path} is missing; ${REMEDY}`);
      } else if (await this.#hasItsBytes(path, file)) {
        if (file.kind === 'log') await this.#checkLog(path, file);
        else await this.#checkSnapshot(path, file);
      }
    }
    return [...this.#problems, ...(await verifyAuthors(this.#version, this.#ports.disk))];
  }

  async #hasItsBytes(path: string, file: BackupFile): Promise<boolean> {
    const found = await checksumOf(path, file.bytes, this.#ports.disk);
    if (found.bytes < file.bytes) {
      this.#problems.push(
        `${path} is truncated to ${found.bytes} of ${file.bytes} bytes; ${REMEDY}`,
      );
      return false;
    }
    if (found.crc32 === file.crc32) return true;
    // The checksums within the file locate the damage. If they are correct, the file was replaced.
    const before = this.#problems.length;
    if (file.kind === 'log') await this.#checkLog(path, file);
    else await this.#checkSnapshot(path, file);
    if (this.#problems.length === before) {
      this.#problems.push(`${path} was replaced by another file; ${REMEDY}`);
    }
    return false;
  }

  async #checkLog(path: string, file: BackupFile): Promise<void> {
    const seen: SeenLog = { first: null, last: INT64_MINUS_ONE, crc: null, gap: null };
    const options = { afterZxid: INT64_MINUS_ONE };
    const end = await scanLog(path, options, this.#ports, ({ zxid, bytes, offset }) => {
      if (offset >= file.bytes) return;
      seen.first ??= zxid;
      seen.gap ??= this.#gapBefore(zxid);
      seen.last = zxid;
      this.#lastLogged = zxid;
      seen.crc = adler32(bytes, 0, bytes.length);
    });
    if (end.kind === 'damaged' && end.offset < file.bytes) {
      this.#problems.push(end.problem);
    } else if (
      seen.first === null ||
      !equalInt64(seen.first, file.firstZxid) ||
      !equalInt64(seen.last, file.lastZxid) ||
      seen.crc !== file.lastEntry
    ) {
      this.#problems.push(
        `${path} does not contain the copied txns ${hexText(file.firstZxid)} to ${hexText(file.lastZxid)}; ${REMEDY}`,
      );
    } else if (seen.gap !== null) {
      this.#problems.push(`${path}: ${seen.gap}; ${REMEDY}`);
    }
  }

  /** Returns a description of the gap before a txn; null if there is none. */
  #gapBefore(zxid: Int64): string | null {
    const last = this.#lastLogged;
    if (last === null || equalInt64(incrementInt64(last), zxid)) return null;
    if (zxid.hi > last.hi && zxid.lo === 1) return null;
    const isStart = this.#manifest.files.some(
      ({ kind, firstZxid }) =>
        kind === 'snapshot' &&
        compareInt64(firstZxid, last) > 0 &&
        compareInt64(firstZxid, zxid) < 0,
    );
    return isStart ? null : `the txns between ${hexText(last)} and ${hexText(zxid)} are missing`;
  }

  async #checkSnapshot(path: string, file: BackupFile): Promise<void> {
    try {
      await describe(path, { name: file.name, zxid: file.firstZxid }, this.#ports);
    } catch (error) {
      if (!(error instanceof SnapshotError)) throw error;
      this.#problems.push(error.message);
    }
  }
}
