/**
 * The manifest and its index pages, as JSON.
 *
 * Format 1 lists all files, each a log or snapshot under its own name. Format 2 adds index pages,
 * keys and dropped txns. Only format 2 is written. The fields that earlier releases did not write
 * are optional.
 */

import type { Int64 } from 'jute-ts';
import { formatEpochIds, NO_EPOCH_IDS, parseEpochIds } from '../../election/membership/lineage.ts';
import { decodeText } from '../../lib/decode-text.ts';
import { int32ToHex } from '../../lib/int32.ts';
import { parseTime } from '../../lib/text/moment.ts';
import { isoUtcTime } from '../../lib/utc-time.ts';
import { int64FromHex, int64ToHex } from '../../protocol/int64.ts';
import { BackupError } from '../backup-error.ts';
import { type BackupFile, type BackupManifest, newestZxid, type StoredObject } from './manifest.ts';

/** Only such keys are accepted, because their objects are opened and can be removed. */
export const KEY: RegExp = /^(\d+-[0-9a-f]+-\d+\/)?(log|snapshot|dropped|index)\.[0-9a-zA-F.-]+$/;

export function formatManifest(manifest: BackupManifest): Buffer {
  const value = {
    format: 2,
    sequence: manifest.sequence,
    owners: manifest.owners.map(({ names, afterZxid }) => ({ names, after: hexOrNull(afterZxid) })),
    dataDir: manifest.dataDir,
    dataLogDir: manifest.dataLogDir,
    myid: manifest.myid,
    acceptedEpoch: manifest.epochs.accepted,
    currentEpoch: manifest.epochs.current,
    epochIds: formatEpochIds(manifest.epochIds),
    asOf: timeOrNull(manifest.asOfMs),
    finished: timeOrNull(manifest.finishedMs),
    newestZxid: hexOrNull(newestZxid(manifest)),
    digest: hexOrNull(manifest.digest),
    cursor: manifest.cursor,
    pieces: manifest.pieces.map((piece) => ({
      from: int64ToHex(piece.fromZxid),
      to: int64ToHex(piece.toZxid),
      committed: hexOrNull(piece.committedZxid),
      asOf: timeOrNull(piece.asOfMs),
      generation: piece.generation,
    })),
    pages: manifest.pages.map((page) => ({ ...page, ...objectJson(page) })),
    files: manifest.files.map(fileJson),
    garbage: manifest.garbage,
    sweptSequence: manifest.sweptSequence,
  };
  return Buffer.from(`${JSON.stringify(value, null, 2)}\n`);
}

/**
 * @param path of the manifest, for errors
 * @throws BackupError if it is damaged, or of a later version
 */
export function parseManifest(bytes: Buffer, path: string): BackupManifest {
  const root = Field.parse(bytes, path);
  const format = root.get('format').count();
  if (format !== 1 && format !== 2) {
    throw new BackupError(
      'UNUSABLE',
      `cannot read ${path}: it has format ${format}, and this version of Okapi reads formats 1 and 2; use the version that wrote it, or name another directory`,
    );
  }
  const cursor = root.find('cursor');
  return {
    sequence: root.find('sequence')?.count() ?? 0,
    owners:
      root.find('owners')?.list((owner) => ({
        names: owner.get('names').list((name) => name.text()),
        afterZxid: owner.find('after')?.int64() ?? null,
      })) ?? [],
    dataDir: root.get('dataDir').text(),
    dataLogDir: root.get('dataLogDir').text(),
    myid: root.find('myid')?.text() ?? null,
    epochs: {
      accepted: root.find('acceptedEpoch')?.count() ?? null,
      current: root.find('currentEpoch')?.count() ?? null,
    },
    epochIds: parseEpochIds(root.find('epochIds')?.text() ?? '') ?? NO_EPOCH_IDS,
    asOfMs: root.find('asOf')?.time() ?? null,
    finishedMs: root.find('finished')?.time() ?? null,
    digest: root.find('digest')?.int64() ?? null,
    cursor: cursor && { name: cursor.get('name').text(), offset: cursor.get('offset').count() },
    pieces: root.get('pieces').list((piece) => ({
      fromZxid: piece.get('from').int64(),
      toZxid: piece.get('to').int64(),
      committedZxid: piece.find('committed')?.int64() ?? null,
      asOfMs: piece.find('asOf')?.time() ?? null,
      generation: piece.find('generation')?.count() ?? 1,
    })),
    pages:
      format === 1
        ? []
        : root.get('pages').list((page) => ({
            ...readObject(page),
            fileCount: page.get('fileCount').count(),
            snapshotCount: page.get('snapshotCount').count(),
          })),
    files: root.get('files').list(readFile),
    garbage: root.find('garbage')?.list((key) => key.key()) ?? [],
    sweptSequence: root.find('sweptSequence')?.count() ?? 0,
  };
}

export function formatPage(files: readonly BackupFile[]): Buffer {
  return Buffer.from(JSON.stringify(files.map(fileJson)));
}

/** @throws BackupError if it is damaged */
export function parsePage(bytes: Buffer, path: string): BackupFile[] {
  return Field.parse(bytes, path).list(readFile);
}

function objectJson(object: StoredObject): object {
  return {
    bytes: object.bytes,
    crc32: int32ToHex(object.crc32),
    firstZxid: int64ToHex(object.firstZxid),
    lastZxid: int64ToHex(object.lastZxid),
  };
}

function fileJson(file: BackupFile): object {
  return {
    name: file.name,
    key: file.key === file.name ? undefined : file.key,
    kind: file.kind,
    ...objectJson(file),
    lastEntry: file.lastEntry === null ? null : int32ToHex(file.lastEntry),
    ...file.times,
    source: file.source,
    copied: isoUtcTime(file.copiedMs),
  };
}

function readObject(field: Field): StoredObject {
  return {
    key: (field.find('key') ?? field.get('name')).key(),
    bytes: field.get('bytes').count(),
    crc32: field.get('crc32').int32(),
    firstZxid: field.get('firstZxid').int64(),
    lastZxid: field.get('lastZxid').int64(),
  };
}

function readFile(field: Field): BackupFile {
  const minMs = field.find('minMs');
  return {
    ...readObject(field),
    name: field.get('name').key(),
    kind: field.get('kind').matching(/^(log|snapshot|dropped)$/, 'a kind') as BackupFile['kind'],
    lastEntry: field.find('lastEntry')?.int32() ?? null,
    times: minMs && { minMs: minMs.number(), maxMs: field.get('maxMs').number() },
    source: field.get('source').text(),
    copiedMs: field.get('copied').time(),
  };
}

/** A value of the JSON, which errors name. */
class Field {
  readonly #value: unknown;
  readonly #name: string;
  readonly #path: string;

  private constructor(value: unknown, name: string, path: string) {
    this.#value = value;
    this.#name = name;
    this.#path = path;
  }

  static parse(bytes: Buffer, path: string): Field {
    try {
      return new Field(JSON.parse(decodeText(bytes)), 'its content', path);
    } catch (cause) {
      throw damaged(path, `it is not JSON (${(cause as Error).message})`);
    }
  }

  get(name: string): Field {
    const value = this.#value;
    if (typeof value !== 'object' || value === null) return this.#isNot('an object');
    return new Field((value as Record<string, unknown>)[name], `"${name}"`, this.#path);
  }

  /** Returns null for a field that is absent or null. */
  find(name: string): Field | null {
    const field = this.get(name);
    return field.#value === undefined || field.#value === null ? null : field;
  }

  list<T>(read: (item: Field) => T): T[] {
    if (!Array.isArray(this.#value)) return this.#isNot('a list');
    return this.#value.map((item) => read(new Field(item, `an item of ${this.#name}`, this.#path)));
  }

  text(): string {
    return typeof this.#value === 'string' ? this.#value : this.#isNot('a string');
  }

  matching(pattern: RegExp, expected: string): string {
    return pattern.test(this.text()) ? this.text() : this.#isNot(expected);
  }

  key(): string {
    return this.matching(KEY, 'the name of a log or snapshot');
  }

  number(): number {
    return typeof this.#value === 'number' ? this.#value : this.#isNot('a number');
  }

  count(): number {
    const count = this.number();
    return Number.isSafeInteger(count) && count >= 0 ? count : this.#isNot('a count');
  }

  int32(): number {
    return Number.parseInt(this.matching(/^[0-9a-f]{8}$/, '8 hexadecimal digits'), 16) | 0;
  }

  int64(): Int64 {
    return int64FromHex(this.text()) ?? this.#isNot('a hexadecimal number');
  }

  time(): number {
    return parseTime(this.text()) ?? this.#isNot('a time');
  }

  #isNot(expected: string): never {
    throw damaged(this.#path, `${this.#name} is not ${expected}`);
  }
}

function damaged(path: string, problem: string): BackupError {
  return new BackupError(
    'DAMAGED',
    `${path} is damaged: ${problem}; replace it from a copy, or back up to a new directory. Without it, okapi restore still reads the logs and snapshots from a version-2 directory`,
  );
}

function timeOrNull(ms: number | null): string | null {
  return ms === null ? null : isoUtcTime(ms);
}

function hexOrNull(value: Int64 | null): string | null {
  return value === null ? null : int64ToHex(value);
}
