import type { Int64 } from 'jute-ts';
import { compareInt64, int64FromHex, int64ToHex } from '../../../protocol/int64.ts';
import { CommandError } from '../../command/exit.ts';
import type { WallClock } from '../../output/output.ts';

/** Name of the file that describes the content of a backup folder; it is beside `version-2`. */
export const MANIFEST_NAME = 'okapi-backup.json';
/** Format that this version writes. Folders of a later format are not changed. */
const FORMAT = 1;

/**
 * A file of the backup in `version-2`. Bytes after the first `bytes` are from an interrupted run,
 * and are ignored.
 */
export type BackupFile = {
  readonly name: string;
  readonly kind: 'snapshot' | 'log';
  readonly bytes: number;
  /** CRC-32 of these bytes. */
  readonly crc32: number;
  /** Of a log, its first txn; of a snapshot, the zxid in its name. */
  readonly firstZxid: Int64;
  /**
   * Of a log, its last txn; of a snapshot, the last txn of which it can contain parts. At this zxid
   * the state is consistent: for Okapi's snapshots at once, for those of Apache's server after the
   * logs up to it are replayed.
   */
  readonly lastZxid: Int64;
  /**
   * Adler-32 of the last entry of a log, which shows whether the server's log continues it; null
   * for a snapshot.
   */
  readonly lastEntry: number | null;
  /** Path of the server's file; of a snapshot that was made from a checkpoint, the checkpoint. */
  readonly source: string;
  readonly copiedMs: number;
};

/**
 * A range of history without a gap. Every txn from `fromZxid` to `toZxid` can be restored. If
 * `toZxid` is lower, none can yet, because the first snapshot contains parts of txns that are not
 * in the backup.
 */
export type BackupPiece = { readonly fromZxid: Int64; readonly toZxid: Int64 };

export type BackupManifest = {
  /** Directory of the server's snapshots. */
  readonly dataDir: string;
  readonly dataLogDir: string;
  /**
   * Start of the last run, up to which the backup is complete; null before the first run has
   * completed.
   */
  readonly asOfMs: number | null;
  readonly finishedMs: number | null;
  /** Digest of the tree at the newest zxid; null if the server has none there. */
  readonly digest: Int64 | null;
  /** Ascending. There are several if the server purged txns before they were copied. */
  readonly pieces: readonly BackupPiece[];
  /** Ascending by zxid. */
  readonly files: readonly BackupFile[];
};

/** Returns the manifest of a new folder. */
export function emptyManifest(source: {
  readonly dataDir: string;
  readonly dataLogDir: string;
}): BackupManifest {
  const { dataDir, dataLogDir } = source;
  const nothing = { asOfMs: null, finishedMs: null, digest: null, pieces: [], files: [] };
  return { dataDir, dataLogDir, ...nothing };
}

/** Returns the last zxid that can be restored; null if there is none. */
export function newestZxid({ pieces }: BackupManifest): Int64 | null {
  return pieces.at(-1)?.toZxid ?? null;
}

export function filesOf(manifest: BackupManifest, kind: BackupFile['kind']): BackupFile[] {
  return manifest.files.filter((file) => file.kind === kind);
}

/** Returns the manifest with an additional file, which replaces one of the same name. */
export function withFile(manifest: BackupManifest, file: BackupFile): BackupManifest {
  const others = manifest.files.filter(({ name }) => name !== file.name);
  const files = [...others, file].sort(
    (a, b) => compareInt64(a.firstZxid, b.firstZxid) || (a.kind < b.kind ? -1 : 1),
  );
  return { ...manifest, files };
}

/** Returns the manifest with the last piece extended to `toZxid`. */
export function extended(manifest: BackupManifest, toZxid: Int64): BackupManifest {
  const last = manifest.pieces.at(-1);
  if (last === undefined || compareInt64(toZxid, last.toZxid) <= 0) return manifest;
  return { ...manifest, pieces: [...manifest.pieces.slice(0, -1), { ...last, toZxid }] };
}

export function formatManifest(manifest: BackupManifest, time: WallClock): string {
  const timeText = (ms: number | null): string | null => (ms === null ? null : time.format(ms));
  const value = {
    format: FORMAT,
    dataDir: manifest.dataDir,
    dataLogDir: manifest.dataLogDir,
    asOf: timeText(manifest.asOfMs),
    finished: timeText(manifest.finishedMs),
    newestZxid: hexOrNull(newestZxid(manifest)),
    digest: hexOrNull(manifest.digest),
    pieces: manifest.pieces.map(({ fromZxid, toZxid }) => ({
      from: int64ToHex(fromZxid),
      to: int64ToHex(toZxid),
    })),
    files: manifest.files.map((file) => ({
      name: file.name,
      kind: file.kind,
      bytes: file.bytes,
      crc32: int32Text(file.crc32),
      firstZxid: int64ToHex(file.firstZxid),
      lastZxid: int64ToHex(file.lastZxid),
      lastEntry: file.lastEntry === null ? null : int32Text(file.lastEntry),
      source: file.source,
      copied: time.format(file.copiedMs),
    })),
  };
  return `${JSON.stringify(value, null, 2)}\n`;
}

/**
 * @param path of the manifest, for errors
 * @throws CommandError if it is damaged, or of a later version
 */
export function parseManifest(text: string, path: string, time: WallClock): BackupManifest {
  const reader = new FieldReader(path, time);
  const value = reader.object(parseJson(text, path), 'its content');
  if (value['format'] !== FORMAT) {
    throw new CommandError(
      `cannot read ${path}: it has format ${JSON.stringify(value['format'])}, and this version of Okapi reads format ${FORMAT}; use the version that wrote it, or name another folder`,
    );
  }
  return {
    dataDir: reader.text(value, 'dataDir'),
    dataLogDir: reader.text(value, 'dataLogDir'),
    asOfMs: value['asOf'] === null ? null : reader.time(value, 'asOf'),
    finishedMs: value['finished'] === null ? null : reader.time(value, 'finished'),
    digest: value['digest'] === null ? null : reader.zxid(value, 'digest'),
    pieces: reader.list(value, 'pieces').map((piece) => ({
      fromZxid: reader.zxid(piece, 'from'),
      toZxid: reader.zxid(piece, 'to'),
    })),
    files: reader.list(value, 'files').map((file) => ({
      name: reader.fileName(file),
      kind: reader.text(file, 'kind') === 'log' ? 'log' : 'snapshot',
      bytes: reader.count(file, 'bytes'),
      crc32: reader.int32(file, 'crc32'),
      firstZxid: reader.zxid(file, 'firstZxid'),
      lastZxid: reader.zxid(file, 'lastZxid'),
      lastEntry: file['lastEntry'] === null ? null : reader.int32(file, 'lastEntry'),
      source: reader.text(file, 'source'),
      copiedMs: reader.time(file, 'copied'),
    })),
  };
}

function parseJson(text: string, path: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw damaged(path, `it is not JSON (${(cause as Error).message})`);
  }
}

function damaged(path: string, problem: string): CommandError {
  return new CommandError(
    `${path} is damaged: ${problem}; put a copy of it back, or back up to a new folder. If you remove it, okapi restore still reads the other files`,
  );
}

type Fields = Readonly<Record<string, unknown>>;

/** Reads fields, and names the invalid one in errors. */
class FieldReader {
  readonly #path: string;
  readonly #time: WallClock;

  constructor(path: string, time: WallClock) {
    this.#path = path;
    this.#time = time;
  }

  object(value: unknown, what: string): Fields {
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
      return value as Fields;
    }
    throw damaged(this.#path, `${what} is not an object`);
  }

  list(fields: Fields, name: string): Fields[] {
    const value = fields[name];
    if (!Array.isArray(value)) throw this.#wrong(name, 'a list');
    return value.map((item) => this.object(item, `an item of ${JSON.stringify(name)}`));
  }

  text(fields: Fields, name: string): string {
    const value = fields[name];
    if (typeof value !== 'string') throw this.#wrong(name, 'a string');
    return value;
  }

  /** Accepts only a plain file name, because this file is opened and can be removed. */
  fileName(fields: Fields): string {
    const name = this.text(fields, 'name');
    if (!/^(log|snapshot)\.[0-9a-fA-F.a-z]+$/.test(name)) {
      throw this.#wrong('name', 'the name of a log or snapshot');
    }
    return name;
  }

  count(fields: Fields, name: string): number {
    const value = fields[name];
    if (!Number.isSafeInteger(value) || (value as number) < 0) throw this.#wrong(name, 'a count');
    return value as number;
  }

  int32(fields: Fields, name: string): number {
    const text = this.text(fields, name);
    if (!/^[0-9a-f]{8}$/.test(text)) throw this.#wrong(name, '8 hexadecimal digits');
    return Number.parseInt(text, 16) | 0;
  }

  zxid(fields: Fields, name: string): Int64 {
    const zxid = int64FromHex(this.text(fields, name));
    if (zxid === undefined) throw this.#wrong(name, 'a hexadecimal number');
    return zxid;
  }

  time(fields: Fields, name: string): number {
    const ms = this.#time.parse(this.text(fields, name));
    if (ms === null) throw this.#wrong(name, 'a time');
    return ms;
  }

  #wrong(name: string, expected: string): CommandError {
    return damaged(this.#path, `${JSON.stringify(name)} is not ${expected}`);
  }
}

function hexOrNull(value: Int64 | null): string | null {
  return value === null ? null : int64ToHex(value);
}

function int32Text(value: number): string {
  return (value >>> 0).toString(16).padStart(8, '0');
}
